import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { pathId } from '#http/core/routes/input.ts'
import { pathField, readOnlyField, requestObject } from '#http/core/routes/request-schemas.ts'
import {
  validateUrl,
  webhookEventsMax,
  webhookNamePattern,
  webhookUrlLengthMax,
} from '#node/shop/webhooks/webhook.ts'
import { requireFound } from '#util/errors.ts'

/** The request body that creates or updates a webhook. */
export const webhookBody = requestObject('NewWebhook', {
  url: z
    .string()
    .max(webhookUrlLengthMax)
    .superRefine((url, context) => {
      const message = validateUrl(url)
      if (message !== null) context.addIssue({ code: 'custom', message })
    })
    .openapi({ example: 'https://example.com/souk' }),
  events: z
    .array(z.string())
    .max(webhookEventsMax)
    .default([])
    .openapi({
      description:
        'Event types (`order.placed`) or subjects (`product`). Empty means all, including future types',
      example: ['order'],
    }),
  enabled: z.boolean().default(true).describe('When re-enabled, delivery resumes where it stopped'),
  name: pathField,
  disabled: readOnlyField,
  state: readOnlyField,
  deliveries: readOnlyField,
})

/**
 * Returns the webhook name in the request path.
 * @throws `not-found` if it is not a valid name
 */
export function webhookName(context: Context): string {
  return pathId(context, 'name', (raw) => z.string().regex(webhookNamePattern).parse(raw), 'webhook')
}

/**
 * Returns a webhook with its recent deliveries.
 * @throws `not-found`
 */
export async function requireWebhook(shop: AppContext, name: string) {
  return requireFound(await shop.node.webhooks.find(name), 'there is no such webhook')
}

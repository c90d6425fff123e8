import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { SoukError } from '../../../node/util/errors.ts'
import {
  validateUrl,
  webhookEventsMax,
  webhookNamePattern,
  webhookUrlLengthMax,
} from '../../../node/shop/webhooks/webhook.ts'
import type { Delivery, WebhookView } from '../../../node/shop/webhooks/webhook.ts'
import type { Endpoint } from '../endpoint.ts'
import { administrator } from '../endpoint.ts'
import { parseFeedCursor, feedCursorSchema, eventTypeFilter } from './event-serializer.ts'
import { pathId, requireSameAsPath } from '../../common/input.ts'
import { pathField, readOnlyField } from '../../common/request-schemas.ts'

/** The request body that creates or updates a webhook. */
export const webhookBody = z
  .strictObject({
    url: z
      .string()
      .max(webhookUrlLengthMax)
      .superRefine((url, context) => {
        const message = validateUrl(url)
        if (message !== null) context.addIssue({ code: 'custom', message })
      })
      .openapi({ example: 'https://example.com/souk' }),
    events: z
      .array(eventTypeFilter)
      .max(webhookEventsMax)
      .default([])
      .openapi({
        description:
          'Like `order.placed`, or `product` for all of a subject. Empty: everything, also what later releases add',
        example: ['order'],
      }),
    enabled: z.boolean().default(true).openapi({ description: 'Once on again, it goes on where it was' }),
    name: pathField,
    disabled: readOnlyField,
    state: readOnlyField,
    deliveries: readOnlyField,
  })
  .openapi('NewWebhook')

const timestamp = z.iso.datetime()

const webhookResponseSchema = z
  .object({
    name: z.string(),
    url: z.string(),
    events: z.array(z.string()),
    enabled: z.boolean(),
    disabled: z
      .object({
        at: timestamp,
        why: z.string().nullable().openapi({ description: 'Null when an operator wanted it' }),
      })
      .nullable(),
    state: z
      .object({
        waiting: z.int().openapi({ description: 'Events that were begun and not accepted yet' }),
        oldestAt: timestamp.nullable().openapi({ description: 'When the oldest of them happened' }),
        failingSince: timestamp.nullable().openapi({ description: 'Nothing was accepted since then' }),
        givenUp: z
          .array(z.object({ event: z.string(), at: timestamp }))
          .openapi({ description: 'The last events that were refused for three days' }),
      })
      .nullable()
      .openapi({ description: 'Null while the primary can’t be asked' }),
  })
  .openapi('Webhook')

const deliveryResponseSchema = z
  .object({
    at: timestamp,
    event: z.string().nullable().openapi({ description: 'The `id` of the event; null for a test' }),
    type: z.string(),
    subject: z.string().openapi({ description: 'The order, the account, or the handle of the product' }),
    status: z.int().nullable().openapi({ description: 'Null when no answer came' }),
    durationMs: z.number(),
    answer: z.string().openapi({ description: 'How the answer begins, or why there was none' }),
  })
  .openapi('WebhookDelivery')

const secretResponseSchema = z
  .object({ secret: z.string().openapi({ description: 'Checks signatures. It is not shown again' }) })
  .openapi('WebhookSecret')

const replayBody = z
  .strictObject({
    after: feedCursorSchema.openapi({ description: 'The `id` of an event. `latest` skips all that waits' }),
  })
  .openapi('WebhookReplay')

type WebhookResponse = z.input<typeof webhookResponseSchema>

function serializeWebhook({ off, state, ...webhook }: WebhookView): WebhookResponse {
  const { name, url, events } = webhook
  const document = { name, url, events, enabled: off === null, disabled: off }
  if (state === null) return { ...document, state }
  const { waiting, oldestAt, failingSince } = state
  const givenUp = state.givenUp.map(({ event, at }) => ({ event: String(event), at }))
  return { ...document, state: { waiting, oldestAt, failingSince, givenUp } }
}

function serializeDelivery(delivery: Delivery): z.input<typeof deliveryResponseSchema> {
  return { ...delivery, event: delivery.event === null ? null : String(delivery.event) }
}

/** Returns the webhook name in the request path. @throws `not-found` if it is not a valid name */
export function webhookName(context: Context): string {
  return pathId(context, 'name', (raw) => z.string().regex(webhookNamePattern).parse(raw), 'webhook')
}

/** Returns the `not-found` error for a webhook. */
export function unknownWebhook(): SoukError {
  return new SoukError('not-found', 'there is no such webhook')
}

const writeProblems = ['conflict', 'no-primary', 'outcome-unknown'] as const

/** The endpoints that manage, test and replay webhooks. */
export const webhookRoutes: readonly Endpoint[] = [
  administrator('system').get('/api/admin/webhooks', {
    summary: 'Programs elsewhere that the shop tells what happens, and how far each is',
    responses: { 200: z.object({ items: z.array(webhookResponseSchema) }) },
    handler: async ({ shop }) =>
      shop.responses.json({ items: (await shop.node.webhooks.list()).map(serializeWebhook) }),
  }),
  administrator('system').get('/api/admin/webhooks/{name}', {
    summary: 'One of them, with its last deliveries and their answers',
    responses: { 200: webhookResponseSchema.extend({ deliveries: z.array(deliveryResponseSchema) }) },
    problems: ['not-found'],
    handler: async ({ shop, context }) => {
      const found = await shop.node.webhooks.find(webhookName(context))
      if (found === null) throw unknownWebhook()
      return shop.responses.json({
        ...serializeWebhook(found),
        deliveries: found.deliveries.map(serializeDelivery),
      })
    },
  }),
  administrator('system').put('/api/admin/webhooks/{name}', {
    summary:
      'Makes a webhook, which hears of everything from now on, or changes one. Its name has small letters, digits and dashes',
    body: webhookBody,
    responses: { 200: webhookResponseSchema, 201: webhookResponseSchema.extend(secretResponseSchema.shape) },
    problems: ['not-found', ...writeProblems],
    handler: async ({ shop, context, body }) => {
      const { url, events, enabled } = body
      const { webhooks } = shop.node
      const name = webhookName(context)
      requireSameAsPath('name', name, body.name)
      const secret = await webhooks.save(name, { url, events, isOn: enabled })
      const saved = await webhooks.find(name)
      if (saved === null) throw unknownWebhook()
      const document = serializeWebhook(saved)
      return secret === null
        ? shop.responses.json(document)
        : shop.responses.json({ ...document, secret }, 201)
    },
  }),
  administrator('system').delete('/api/admin/webhooks/{name}', {
    summary: 'Deletes a webhook, also when it is not there',
    responses: { 204: 'Deleted' },
    problems: writeProblems,
    handler: async ({ shop, context }) => {
      await shop.node.webhooks.delete(webhookName(context))
      return shop.responses.empty(204)
    },
  }),
  administrator('system').post('/api/admin/webhooks/{name}/secret', {
    summary: 'Makes another secret. For a day the old one signs, too',
    responses: { 200: secretResponseSchema },
    problems: ['not-found', ...writeProblems],
    handler: async ({ shop, context }) =>
      shop.responses.json({ secret: await shop.node.webhooks.rotateSecret(webhookName(context)) }),
  }),
  administrator('system').post('/api/admin/webhooks/{name}/replay', {
    summary: 'Sends everything after an event once more, under the same ids',
    body: replayBody,
    responses: { 204: 'It begins' },
    problems: ['not-found', 'too-old', 'other-timeline', ...writeProblems],
    handler: async ({ shop, context, body: { after } }) => {
      await shop.node.webhooks.replay(webhookName(context), parseFeedCursor(after))
      return shop.responses.empty(204)
    },
  }),
  administrator('system').post('/api/admin/webhooks/{name}/test', {
    summary: 'Sends an event `webhook.test` from this node, and waits up to 15 seconds for the answer',
    responses: { 200: deliveryResponseSchema },
    problems: ['not-found'],
    handler: async ({ shop, context }) =>
      shop.responses.json(serializeDelivery(await shop.node.webhooks.test(webhookName(context)))),
  }),
]

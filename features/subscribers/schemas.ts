import { z } from '@hono/zod-openapi'
import type { EventFormat } from '#http/core/events.ts'
import { pickFields, responseObject, timeField } from '#http/core/routes/response-schemas.ts'
import type { ShopEvent } from '#node/api.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import type { subscribersModule } from './node/module.ts'
import {
  consentSchema,
  subscriberStatuses,
  type Subscriber,
  toLinkToken,
  subscriberEventTypes,
} from './node/subscriber.ts'

/** Whether shoppers can subscribe. */
export const mailingListSchema = z.object({
  enabled: z.boolean().describe('Whether the footer and the checkout offer the list, once email is set up'),
})
/** The setting that turns the mailing list on or off. */
export const mailingListSetting: Setting<z.output<typeof mailingListSchema>> = {
  name: 'mailing-list',
  schema: mailingListSchema,
  initial: { enabled: false },
}

/** The response schema of a subscriber. */
export const subscriberResponse = responseObject('Subscriber', {
  id: z.string(),
  email: z.string(),
  status: z.enum(subscriberStatuses).describe('Send campaigns only to `subscribed`'),
  source: z.enum(consentSchema.shape.source.options),
  wording: z
    .string()
    .describe('The text that was agreed to. For an import, what staff said about the consent'),
  requestedAt: timeField,
  confirmedAt: timeField.nullable(),
  unsubscribedAt: timeField.nullable(),
  locale: z
    .string()
    .optional()
    .describe('The language in which the person subscribed, unless it is the shop’s own'),
})

/** Serializes a subscriber without its secrets. */
export function serializeSubscriber(subscriber: Subscriber): object {
  return pickFields(subscriberResponse, subscriber)
}

/** The `data` of the `subscriber.*` events. */
export const subscriberEvents: EventFormat<ShopEvent<typeof subscribersModule>> = {
  subject: 'subscriber',
  types: subscriberEventTypes,
  fields: {
    subscriber: z
      .object({
        id: z.string(),
        now: z.union([subscriberResponse, z.null()]),
        unsubscribePath: z
          .string()
          .nullable()
          .describe('Follows the shop’s URL in the link that unsubscribes. Null for roles that only read'),
      })
      .optional()
      .describe('`now` is the current subscriber, or null if it was erased or its request has expired'),
  },
  serialize: ({ subject: id, subscriber }, _currency, _links, isReadOnly) => ({
    subscriber: {
      id,
      now: subscriber ? serializeSubscriber(subscriber) : null,
      unsubscribePath: subscriber && !isReadOnly ? toLinkPath(subscriber, 'unsubscribe') : null,
    },
  }),
}

/** The paths of the pages that the confirmation and unsubscribe links open. */
export const linkPaths = { confirm: '/subscribe/confirm', unsubscribe: '/unsubscribe' } as const

/**
 * Returns the path and query of a subscriber's link. The link that unsubscribes has the subscriber's language.
 * That link keeps working if the language is removed (see `lastingPaths` of the feature `languages`).
 */
export function toLinkPath(subscriber: Subscriber, kind: keyof typeof linkPaths): string {
  const prefix = kind === 'unsubscribe' && subscriber.locale ? `/${subscriber.locale.toLowerCase()}` : ''
  return `${prefix}${linkPaths[kind]}?token=${toLinkToken(subscriber, kind)}`
}

/**
 * Defines the JSON of shop events, as the event feed and webhooks deliver it. Each feature supplies the
 * `data` field of its own events.
 */

import { z } from '@hono/zod-openapi'
import { type ShopEvent, essentialEventTypes } from '#node/api.ts'
import type { Currency } from '#util/currencies.ts'
import { PasswordLinks } from './auth/password-links.ts'
import { responseObject } from './routes/response-schemas.ts'

/**
 * Describes the `data` field of all events about one kind of subject, such as orders. An optional feature
 * passes its own event type as `Event`.
 */
export type EventFormat<Event = ShopEvent> = {
  /** The prefix of the events' type names, such as `order` for `order.placed`. */
  readonly subject: string
  /**
   * The events' type names. Only optional features list them, because the essential types are already known.
   */
  readonly types?: readonly string[]
  /**
   * The schemas of the fields that `serialize` returns. They are optional, because all events share one
   * schema.
   */
  readonly fields: Readonly<Record<string, z.ZodOptional>>
  /**
   * Returns an event's `data`. `links` is null if the recipient must not get password reset links, which
   * grant access to accounts. If `isReadOnly` is true, the result must contain no link that can change
   * anything.
   */
  readonly serialize: (
    event: Event,
    currency: Currency,
    links: PasswordLinks | null,
    isReadOnly?: boolean,
  ) => object
}

/** Returns the types, the schema and the serializer of all events. */
export function combineEventFormats(formats: readonly EventFormat[]) {
  const findFormat = (type: string) => formats.find(({ subject }) => type.startsWith(`${subject}.`))
  const types = [...new Set([...essentialEventTypes, ...formats.flatMap((format) => format.types ?? [])])]
  return {
    types,
    schema: responseObject('ShopEvent', {
      id: z.string().describe('Unique. Pass it as `after` to resume after this event'),
      type: z.string().describe(`One of ${types.join(', ')}. Later releases may add others`),
      timestamp: z.iso.datetime(),
      data: z.object(Object.fromEntries(formats.flatMap(({ fields }) => Object.entries(fields)))),
    }),
    serialize: (event: ShopEvent, currency: Currency, links: PasswordLinks | null, isReadOnly = false) => {
      // Use empty `data` if no format matches. That happens for a webhook's test event, and for events from a
      // newer release or a removed feature.
      const data = findFormat(event.type)?.serialize(event, currency, links, isReadOnly) ?? {}
      return { id: String(event.number), type: event.type, timestamp: event.at, data }
    },
  }
}

/** The JSON of events, as the feed and webhooks deliver it. Each feature supplies the `data` of its own. */

import { z } from '@hono/zod-openapi'
import { type ShopEvent, essentialEventTypes } from '#node/api.ts'
import type { Currency } from '#util/currencies.ts'
import { PasswordLinks } from './auth/password-links.ts'
import { responseObject } from './routes/response-schemas.ts'

/** The `data` of all events about one kind of subject. An optional feature names its own `Event`. */
export type EventFormat<Event = ShopEvent> = {
  /** The first part of their types: `order` for `order.placed`. */
  readonly subject: string
  /** The types of these events, if an optional module appends them. */
  readonly types?: readonly string[]
  /**
   * The schemas of the fields that `serialize` returns. They are optional, because all events share one
   * schema.
   */
  readonly fields: { readonly [name: string]: z.ZodOptional }
  /**
   * `links` is null for a consumer who may not get password reset links, which grant access to accounts. One
   * that `isReadOnly` may get no link that changes anything.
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
      // A webhook's test has no format. Neither has an event of a newer release, or of a removed feature.
      const data = findFormat(event.type)?.serialize(event, currency, links, isReadOnly) ?? {}
      return { id: String(event.number), type: event.type, timestamp: event.at, data }
    },
  }
}

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import type { EventFormat } from '#http/core/events.ts'
import { check } from '#http/core/routes/input.ts'

/** Serializes an attempt to deliver an event. The API returns event ids as strings. */
export function serializeDelivery({ event, ...delivery }: { readonly event: number | null }): object {
  return { event: event === null ? null : String(event), ...delivery }
}

/** Returns the first parts of all event types: `order` for `order.placed`. */
export function listEventSubjects({ events }: AppContext): string[] {
  return [...new Set(events.types.map((type) => type.split('.')[0]!))]
}

/**
 * Checks that each item of a filter is a known event type (`order.placed`) or subject (`order`), because a
 * typo would silently match nothing.
 * @param filters Maps the name of a request field, such as `types`, to its items.
 * @param what The part of the request to name in the error, such as `query`.
 * @throws `invalid-request`
 */
export function checkEventFilters(shop: AppContext, filters: Record<string, string[]>, what: string): void {
  const known = [...shop.events.types, ...listEventSubjects(shop)]
  const item = z.string().refine((type) => known.includes(type), `not one of ${known.join(', ')}`)
  check(z.record(z.string(), z.array(item)), filters, what)
}

/** A cursor into the event feed: an event id, `oldest` or `latest`. */
export const feedCursorSchema = z
  .string()
  .regex(/^(\d{1,15}|oldest|latest)$/, 'the `id` of an event, `oldest`, or `latest`')

/** Converts a validated cursor to the feed's `after` argument. `oldest` becomes null. */
export function parseFeedCursor(text: string): number | 'latest' | null {
  if (text === 'latest') return text
  return text === 'oldest' ? null : Number(text)
}

/** The `data` of the `shop.*` events. */
export const shopEvents: EventFormat = {
  subject: 'shop',
  fields: {
    fork: z
      .string()
      .optional()
      .describe(
        'For `shop.restored`: the `id` of the last surviving event. ' +
          'Later events that you received before this one are lost',
      ),
  },
  serialize: ({ fork }) => ({ fork: fork?.toString() }),
}

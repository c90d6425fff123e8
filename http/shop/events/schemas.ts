import { z } from '@hono/zod-openapi'
import { eventTypes } from '../../../node/api.ts'
import type { EventFormat } from '../../core/events.ts'

/** Serializes an attempt to deliver an event. The API has event numbers as text. */
export function serializeDelivery({ event, ...delivery }: { readonly event: number | null }): object {
  return { event: event === null ? null : String(event), ...delivery }
}

/** The first parts of all event types: `order` for `order.placed`. */
export const eventSubjects = new Set(eventTypes.map((type) => type.split('.')[0] as string))
const knownTypes: ReadonlySet<string> = new Set([...eventTypes, ...eventSubjects])

/**
 * An event type (`order.placed`) or its prefix (`order`) to filter by. Unknown names are rejected, because a
 * typo would silently match nothing.
 */
export const eventTypeFilter = z
  .string()
  .refine((type) => knownTypes.has(type), `not one of ${[...knownTypes].join(', ')}`)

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

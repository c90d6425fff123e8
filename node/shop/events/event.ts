import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** The fields that every event has. The module that declares its type adds others. */
export const feedEventSchema = z.object({
  /**
   * The event's increasing number. A restore or recovery skips ahead, so no number is reused for another
   * event.
   */
  number: z.int().min(1),
  type: text().max(60),
  at: text(),
  /** The id of what the event is about, such as an order id or a product handle. */
  subject: text(),
  /**
   * Set on an event about an order or an invoice, if its command has appended several of those. It lists them
   * all, oldest first. They concern one order and its exchanges, and the customer gets one email about them.
   * Only a payment's receipt and its invoice are two emails.
   */
  batch: z.array(z.object({ number: z.int(), type: text() })).optional(),
})
/** An event of the feed. `ShopEvent` in `node/api.ts` also names the fields that the modules add. */
export type FeedEvent = z.infer<typeof feedEventSchema>

/**
 * Returns true if `type` matches the filter. `order` matches every `order.*` type, and an empty filter
 * matches all.
 */
export function matchesTypeFilter(types: readonly string[], type: string): boolean {
  return types.length === 0 || types.some((wanted) => type === wanted || type.startsWith(`${wanted}.`))
}

/** Selects a page of the event feed. */
export type FeedQuery = {
  /**
   * The cursor: an event number, null for the oldest event, or `latest` to get only the current end of the
   * feed.
   */
  readonly after: number | 'latest' | null
  readonly types: readonly string[]
  readonly limit: number
  /** True by default. A stale read may lack the newest events, but never returns wrong ones. */
  readonly isLinearizable?: boolean
}
/**
 * A page of events. `next` is the cursor for the following page, and `isEnd` means that no later event exists
 * yet.
 */
export type FeedPage = { readonly events: FeedEvent[]; readonly next: number; readonly isEnd: boolean }

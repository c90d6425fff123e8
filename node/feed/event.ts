/** The shop's events, for programs that work with it. */
import { z } from 'zod'
import { text, userIdSchema } from '../kit/id-schemas.ts'
import { orderRecordSchema } from '../orders/order.ts'

export const eventTypes = [
  'order.placed',
  'order.refused',
  'order.paid',
  'order.shipped',
  'order.cancelled',
  'order.refunded',
  'order.changed',
  'account.created',
  'account.password-changed',
  'account.password-forgotten',
  'account.deleted',
  'product.created',
  'product.updated',
  'product.deleted',
  'shop.opened',
  'shop.restored',
] as const
export type EventType = (typeof eventTypes)[number]

export const shopEventSchema = z.object({
  /** Counts up, and skips ahead at a restore or recovery. No two timelines of a shop give one number to different events. */
  number: z.int().min(1),
  /** One of `eventTypes`, or one that a later release knows. */
  type: text().max(60),
  at: text(),
  /** Of the order or the account, or the handle of the product. */
  subject: text(),
  /** With the status that it had then. Its personal data are as they are now. */
  order: orderRecordSchema.optional(),
  /** As it is now; absent when it is gone. */
  account: z.object({ id: userIdSchema, email: text(), name: text().optional() }).optional(),
  /** With a forgotten password: the account's `sessionsSince` then. Absent when they ended since, as with a new password. */
  sessionsSince: z.int().min(0).optional(),
  /** The stored JSON, as it is now; absent when it is gone. */
  product: text().optional(),
  /** With `shop.restored`: the last event that was kept. Absent when none was. */
  fork: z.int().min(1).optional(),
})
export type ShopEvent = z.infer<typeof shopEventSchema>

/** `order` wants all events of orders. An empty list wants everything. */
export function isWanted(types: readonly string[], type: string): boolean {
  return types.length === 0 || types.some((wanted) => type === wanted || type.startsWith(`${wanted}.`))
}

export type FeedQuery = {
  /** The number of an event. Null: from the oldest event on. `latest`: nothing, but the place where the feed ends now. */
  readonly after: number | 'latest' | null
  readonly types: readonly string[]
  readonly limit: number
  /** False for a reader that goes on: a voter that is behind has fewer events, but never others. Else with all that was decided. */
  readonly isCurrent?: boolean
}
/** `next` is the place to go on from. `isEnd`: nothing came after it yet. */
export type FeedPage = { readonly events: ShopEvent[]; readonly next: number; readonly isEnd: boolean }

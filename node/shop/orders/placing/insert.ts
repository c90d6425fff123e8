/** Stores a new order, and reports the change of an order to every voter. */

import type { OrderIntent } from '#crdt/types.ts'
import type { ApplyOutcome, Effect } from '#node/core/log/outcome.ts'
import { effect, succeeded } from '#node/core/module.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { putInReview } from '#node/shop/orders/ledger/holds.ts'
import { getPublishedName, findImpliedStatus } from '#node/shop/orders/ledger/published.ts'
import { hasOffer } from '#node/shop/orders/offered-texts.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { pickPersonalData, omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { listUnfinishedBusiness } from '#node/shop/orders/unfinished-business.ts'
import type { LogIndex, Tag, UserId } from '#util/ids.ts'

/**
 * A summary of an order's change, which lets each voter react to the change without reading the order's row.
 */
type OrderChangeReport = Pick<OrderRecord, 'id' | 'user' | 'reason'> & {
  readonly revision: number
  /**
   * The status of the order's latest history entry, followed by `cancelled` if that entry canceled the order
   * as a side effect.
   */
  readonly steps: readonly string[]
}

/** Reports the order that a command created or changed. */
export const orderChanged = effect<OrderChangeReport>('order.changed')

/** Returns the effect of a command that has stored this order. `earlier` are its steps before the latest. */
export function reportChange(order: OrderRecord, ...earlier: string[]): Effect {
  const { id, user, reason } = order
  const steps = [
    ...earlier,
    getPublishedName(order),
    ...(findImpliedStatus(order) === 'cancelled' ? ['cancelled'] : []),
  ]
  return orderChanged({ id, user, reason, revision: getRevision(order), steps })
}

/** An order without personal data, with the tags of the cart entries that it bought. */
export type PlaceResult = OrderRecord & { readonly tags: readonly Tag[] }

/** Stores a new order. The result is the order, without personal data, and the tags that it bought. */
export function insert(
  { currency, deadlines, orders, timelines }: OrderRows,
  created: OrderRecord,
  index: LogIndex,
  tags: readonly Tag[],
): ApplyOutcome<PlaceResult> {
  const cards = created.payment && findLatest(created, 'paid')?.giftCards
  const isRestored =
    timelines.current() !== null &&
    (orders.review.hasIntent(created.id) || (cards !== undefined && orders.giftCards!.isInReview(cards)))
  const order = isRestored ? putInReview(created, 0) : created
  if (isRestored) deadlines.suspend(order.id)
  const stored = orders.insert(order, index, tags)
  if (order.conversion !== undefined) currency.markUsed(order.currency, index)
  return succeeded(
    { ...omitPersonalData(stored), tags },
    cards ? reportChange(order, 'placed') : reportChange(order),
  )
}

/**
 * Adds an order request's personal data to a new order. If the account was erased meanwhile, the data is
 * stored only until the order closes.
 */
export function withPersonal(
  tables: OrderRows,
  order: OrderRecord,
  intent: Pick<OrderIntent, 'user' | 'contact' | 'note'>,
  index: LogIndex,
): OrderRecord {
  const personal = pickPersonalData(intent)
  if (!isErased(tables, intent.user)) return { ...order, ...personal }
  if (Object.keys(personal).length === 0 && !hasOffer(order)) return order
  // Record an erasure, which makes the voters compact their Raft log. This order's log entry contains
  // personal data of the erased user, and must not stay on disk.
  tables.erasures.append({ index })
  return listUnfinishedBusiness(tables, order).length === 0
    ? order
    : { ...order, ...personal, erasure: 'pending' }
}

/**
 * Returns whether the user's account was erased. A guest counts as the account that they later logged in to.
 */
export function isErased(tables: OrderRows, user: UserId): boolean {
  return tables.accounts.isErased(tables.addresses.findOwner(user))
}

/**
 * The review of orders after a restore or recovery. The lost data may have contained later changes to an
 * older order, such as its payment or shipment. So the shop sends no email, issues no document and expires
 * nothing for that order, until staff have checked and released it.
 */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { effect, failed, succeeded } from '#node/core/module.ts'
import type { OrderBody, Release } from '#node/shop/orders/changes/order-change.ts'
import { noSuchOrder } from '#node/shop/orders/changes/outcome.ts'
import { restartDeadline } from '#node/shop/orders/changes/reopening.ts'
import { publishEntry } from '#node/shop/orders/changes/store-change.ts'
import { isCardPurchase, listCardShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { isInReview, withHold } from '#node/shop/orders/ledger/holds.ts'
import { issueDocuments, listDocuments, listDueDocuments } from '#node/shop/orders/ledger/invoicing.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import type { OrderId } from '#util/ids.ts'

/** Reports an order that has left the review. */
export const orderReleased = effect<{ id: OrderId }>('order.released')

/**
 * Puts all existing orders in review, and adds the unfinished ones to the review's list. `intents` are the
 * orders that are still pending in carts. The work grows with the number of open orders, so call this only
 * while the node is stopped. Idempotent.
 */
export function beginReview(tables: OrderRows, intents: Iterable<OrderId>): void {
  const { orders, deadlines, invoices } = tables
  orders.review.setThroughIndex(orders.newestIndex())
  for (const id of intents) orders.review.addIntent(id)
  for (const id of orders.review.listUnfinished()) {
    orders.rewrite(orders.get(id)!, null)
    deadlines.suspend(id)
  }
  // Some documents are waiting to be issued, because the servers' clocks had jumped. Move them to
  // `withheldDocuments`, so that they are no longer issued automatically. They may already have been issued
  // in the data that the restore lost.
  for (const id of invoices.listHeld(Number.MAX_SAFE_INTEGER)) {
    invoices.release(id)
    const order = orders.get(id)!
    const due = [...(order.withheldDocuments ?? []), ...listDueDocuments(tables, order, true)]
    if (due.length > 0) orders.rewrite({ ...order, withheldDocuments: due }, null)
  }
}

/** Publishes the events of an order's history after `revision`. */
function publishSince(tables: OrderRows, order: OrderRecord, revision: number): void {
  for (let count = Math.max(1, revision); count < getRevision(order); count += 1)
    publishEntry(tables, getOrderAtRevision(order, count).status, getOrderAtRevision(order, count + 1))
  if (order.isRefusedLate) tables.orders.appendEvent(order, 'changed')
}

/**
 * Releases an order from the review. If its withheld documents are not issued now, a later release can still
 * issue them. A new order that was held only for its gift cards always gets its documents and events, because
 * its customer can't have them already.
 */
export function applyRelease(
  tables: OrderRows,
  { order: id, ...release }: Release & OrderBody,
  position: EntryPosition,
): ApplyOutcome<OrderRecord> {
  const { index, atMs } = position
  const before = tables.orders.get(id)
  if (before === null) return noSuchOrder
  const { publishedRevision = 0, withheldDocuments, ...rest } = withHold(before, 'restored', false)
  const isNew = listCardShares([before]).length > 0 && tables.orders.review.isNew(id)
  const due = isNew || release.issueDocuments ? (withheldDocuments ?? []) : []
  const { seller } = tables.pricing.checkoutSettings
  if (due.length > 0 && seller === null && listDocuments(tables, before).length === 0)
    return failed('conflict', 'the checkout settings name no seller for the invoice', {
      status: before.status,
    })
  const kept = withheldDocuments === undefined || due.length > 0 ? rest : { ...rest, withheldDocuments }
  const after = isInReview(before) ? restartDeadline(tables, kept, atMs) : kept
  if (isInReview(before)) {
    tables.orders.update(after, index, 'released')
    if (isNew || release.notify) publishSince(tables, after, publishedRevision)
  } else if (due.length > 0) tables.orders.rewrite(after, index)
  issueDocuments(tables, after, due, seller, formatInstant(atMs))
  if (isCardPurchase(after)) tables.orders.giftCards?.followPurchase(after, position)
  return succeeded(omitPersonalData(after), orderReleased({ id: after.id }))
}

/**
 * Ends the review if its list is empty, which releases all remaining older orders. Returns whether the review
 * is over.
 */
export function applyReviewEnd({ orders: { review } }: OrderRows): ApplyOutcome<boolean> {
  if (review.count(1) > 0) return succeeded(false)
  review.setThroughIndex(null)
  return succeeded(true)
}

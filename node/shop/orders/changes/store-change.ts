/**
 * Stores one changed order, with all that follows from its latest event: stock, holds, events and documents.
 */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { getLatest } from '#node/shop/orders/ledger/events.ts'
import { isInReview, withHold } from '#node/shop/orders/ledger/holds.ts'
import {
  issueDocuments,
  listDueDocuments,
  withInvoicedRevision,
  isDueForInvoice,
} from '#node/shop/orders/ledger/invoicing.ts'
import { isAborted, isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { canExpire } from '#node/shop/orders/ledger/lifecycle.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { getPublishedName, findImpliedStatus } from '#node/shop/orders/ledger/published.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { listPreorderedDownloads, isReadyToComplete } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment, isShipment, isShipmentUndo } from '#node/shop/orders/shipments/shipments.ts'
import { listStockChanges } from '#node/shop/orders/stock/order-units.ts'
import { toExistingStock, withExistingStore } from '#node/shop/orders/stock/restocking.ts'
import type { LogIndex } from '#util/ids.ts'
import { bySystem } from './entries.ts'
import { withSettlement } from './settlement.ts'

/**
 * Applies the side effects of an order's change. It restocks units, and releases the uses of its discounts
 * if the order ends unshipped. It also removes the payment deadline and the order's share of the limits on
 * unpaid orders, once they no longer apply.
 */
function release(tables: OrderRows, before: OrderRecord, after: OrderRecord, index: LogIndex): void {
  const { deadlines, discounts, stock, unpaid } = tables
  const { returned, other } = listStockChanges(before, after)
  for (const units of returned)
    stock.add(toExistingStock(tables, units), { reason: 'return', order: after.id }, index)
  for (const units of other) stock.add(units, { reason: 'order', order: after.id }, index)
  const code = after.quote?.discountCode ?? null
  if (isAborted(before.status, after.status) && !hasShipment(after)) {
    if (code !== null) discounts.release(code, after.id)
    if (!after.exchangeFor) discounts.addUses(after.quote?.promotions, -1)
  }
  const isShipping = isShipment(getLatest(after))
  // Stop counting the order as unpaid once it ships, or changes to any status other than `placed`. Don't
  // require the old status to be `placed`: a reopened order can go straight from `cancelled` to `paid`.
  if (isShipping || (before.status !== after.status && after.status !== 'placed')) {
    unpaid.delete(after.id)
    if (code !== null) discounts.confirm(after.id)
  }
  if (isShipping || after.status !== 'placed' || (after.payment !== undefined && !canExpire(after)))
    deadlines.delete(after.id)
}

/**
 * Publishes the event of an order's latest history entry, and a second event if that entry implies a new
 * status. `before` is the order's status before the entry.
 */
export function publishEntry({ orders }: OrderRows, before: OrderRecord['status'], order: OrderRecord): void {
  // A request for a return, and its answer, are published as the events of a withdrawal.
  if ('claim' in getLatest(order)) return
  orders.appendEvent(order, getPublishedName(order))
  if (getLatest(order).kind === 'collected') orders.appendEvent(order, 'collected')
  const implied = order.status === before ? null : findImpliedStatus(order)
  if (implied !== null) orders.appendEvent(order, implied)
}

/**
 * Returns the order with `packedAt` and its holds updated for its latest history entry:
 * - A shipment clears `packedAt`.
 * - The hold `cancellation-requested` ends with a shipment, or when the order is no longer open.
 * - The hold `overshipped` starts when too many units ship, and ends when those shipments are canceled.
 */
function withMarks(order: OrderRecord): OrderRecord {
  const event = getLatest(order)
  const { packedAt: _packedAt, ...unpacked } = order
  const marked = isShipment(event) ? unpacked : order
  const isOvershipped = isShipment(event) && event.overshipped !== undefined
  const isDecided = isShipment(event) || !isOpenStatus(order.status)
  const decided = isDecided ? withHold(marked, 'cancellation-requested', false) : marked
  const isBack = isShipmentUndo(event) && !countPlaces(order).overshipped.some(Boolean)
  return isOvershipped || isBack ? withHold(decided, 'overshipped', isOvershipped) : decided
}

/**
 * Stores an order with a new history entry, publishes the entry's events, and updates the stock. Returns the stored
 * order.
 */
export function recordEntry(
  tables: OrderRows,
  before: OrderRecord,
  given: OrderRecord,
  index: LogIndex,
): OrderRecord {
  const after = withExistingStore(tables, given)
  const stored = tables.orders.rewrite(after, index)
  publishEntry(tables, before.status, after)
  release(tables, before, after, index)
  return stored
}

/**
 * Stores a changed order like `recordEntry`, and issues the documents that are due. Returns the stored order.
 * Unlike `storeChange`, it never appends a further history entry.
 * @param before The order before the whole change, including any offsets that `settleAhead` has recorded.
 */
export function recordChange(
  tables: OrderRows,
  before: OrderRecord,
  given: OrderRecord,
  { index, atMs }: EntryPosition,
): OrderRecord {
  const changed = withInvoicedRevision(tables, withMarks(withSettlement(tables, before, given)))
  const { withheldDocuments: withheld = [] } = changed
  const { seller } = tables.pricing.checkoutSettings
  const due = listDueDocuments(tables, changed, seller !== null && isDueForInvoice(before, changed))
  // After a restore, the lost data may already have had this order's documents. So issue none while the order
  // is in review. If its invoice is already withheld (listed as 0), withhold its credit notes too, because
  // they must print the invoice's number.
  const isWithheld = due.length > 0 && (isInReview(changed) || withheld.includes(0))
  const after = isWithheld ? { ...changed, withheldDocuments: [...withheld, ...due] } : changed
  const stored = recordEntry(tables, before, after, index)
  if (hasShipment(before)) tables.orders.returns?.settle(after, atMs)
  if (!isWithheld) issueDocuments(tables, after, due, seller, formatInstant(atMs))
  return stored
}

/**
 * Stores a changed order like `recordChange`. Then it marks the order as `shipped` if it needs no further
 * parcel.
 */
export function storeChange(
  tables: OrderRows,
  before: OrderRecord,
  changed: OrderRecord,
  position: EntryPosition,
): OrderRecord {
  const stored = recordChange(tables, before, changed, position)
  completeIfReady(tables, stored, position)
  return stored
}

/**
 * Records an order as `shipped` if it needs no further parcel. An order with a pre-ordered
 * download is left to `completeReleased`, because this command may not know the shop's day.
 */
export function completeIfReady(tables: OrderRows, order: OrderRecord, position: EntryPosition): void {
  if (isReadyToComplete(order) && listPreorderedDownloads(order).length === 0)
    storeChange(tables, order, withEntry(order, bySystem('completed', position.atMs)), position)
}

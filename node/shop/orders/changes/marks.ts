/**
 * Changes the parts of an order that are not in its history: its holds, whether it is being packed, and
 * whether staff have confirmed it.
 */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { hasHold, withHold } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import type { Hold, OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { reportChange } from '#node/shop/orders/placing/insert.ts'
import { isReadyToComplete } from '#node/shop/orders/shipments/fulfillment.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { nested, withValues } from '#util/message.ts'
import type { HoldBody, OrderBody } from './order-change.ts'
import { noSuchOrder } from './outcome.ts'
import { restartDeadline } from './reopening.ts'
import { completeIfReady } from './store-change.ts'

function setHold(tables: OrderRows, before: OrderRecord, hold: Hold, isHeld: boolean, index: LogIndex): void {
  const after = withHold(before, hold, isHeld)
  if (after !== before) tables.orders.update(after, index, isHeld ? 'held' : 'released')
}

/**
 * Sets or clears a hold on an order, and then on its exchanges. An order gets the hold if `hasReason` is true
 * for it. An exchange also gets the hold if its original order has it.
 */
export function updateHold(
  tables: OrderRows,
  id: OrderId,
  hold: Hold,
  hasReason: (id: OrderId) => boolean,
  index: LogIndex,
): void {
  const order = tables.orders.get(id)!
  const first = order.exchangeFor && tables.orders.get(order.exchangeFor.order)!
  setHold(tables, order, hold, hasReason(id) || (first !== undefined && hasHold(first, hold)), index)
  for (const exchange of listExchanges(order)) updateHold(tables, exchange.order, hold, hasReason, index)
}

/**
 * Ends a hold, because staff have dealt with its cause. A later update to a dispute or a withdrawal can start
 * the hold again. A paid order without a parcel is completed if it has only waited for the check of its buyer.
 */
export function applyHoldRelease(
  tables: OrderRows,
  { order: id, hold }: HoldBody,
  position: EntryPosition,
): ApplyOutcome<null> {
  const order = tables.orders.get(id)
  if (order === null) return noSuchOrder
  setHold(tables, order, hold, false, position.index)
  const released = tables.orders.read(id)
  if (isReadyToComplete(order) || !isReadyToComplete(released)) return succeeded(null)
  completeIfReady(tables, released, position)
  return succeeded(null, reportChange(tables.orders.read(id)))
}

/**
 * Marks orders as being packed, and skips those that are not open or are on hold. An order's deadline
 * restarts when it is first marked. Its revision does not change, so the admin page that printed the pick
 * list can still ship the order. Returns each order's revision, or null for a skipped order.
 */
export function applyPacking(
  tables: OrderRows,
  { orders: ids }: { readonly orders: readonly OrderId[] },
  { atMs }: EntryPosition,
): ApplyOutcome<(number | null)[]> {
  const revisions = ids.map((id) => {
    const order = tables.orders.get(id)
    if (order === null || !isOpenStatus(order.status) || order.holds !== undefined) return null
    if (order.packedAt === undefined) {
      const hasDeadline = (order.payBy ?? order.confirmBy) !== undefined
      const packed = { ...order, packedAt: formatInstant(atMs) }
      tables.orders.rewrite(hasDeadline ? restartDeadline(tables, packed, atMs) : packed, null)
    }
    return getRevision(order)
  })
  return succeeded(revisions)
}

/**
 * Confirms an order that is paid on delivery. The order then no longer expires, and no longer counts toward
 * its shopper's limits on unpaid orders.
 */
export function applyConfirmation(tables: OrderRows, { order: id }: OrderBody): ApplyOutcome<null> {
  const order = tables.orders.get(id)
  if (order === null) return noSuchOrder
  const { confirmBy, ...confirmed } = order
  if (!isOpenStatus(order.status))
    return failed(
      'conflict',
      withValues("an order that is {status} can't be confirmed", { status: nested(order.status) }),
      { status: order.status },
    )
  if (confirmBy === undefined) return succeeded(null)
  tables.orders.rewrite(confirmed, null)
  tables.deadlines.delete(id)
  tables.unpaid.delete(id)
  return succeeded(null)
}

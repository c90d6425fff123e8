/** Ties a refund, a credit or an exchange to the return requests that it settles. */

import { getLatest } from '#node/shop/orders/ledger/events.ts'
import { withLatest } from '#node/shop/orders/ledger/history.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { ReturnHint } from '#node/shop/orders/return-hooks.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import type { Rejection } from './order-change.ts'

/** Rejects a change that names anything but an open return of its order. Returns null otherwise. */
export function checkSettlement(
  { orders }: OrderRows,
  { id }: OrderRecord,
  { settles }: ReturnHint,
): Rejection | null {
  return settles === undefined || orders.returns?.isOpen(id, settles)
    ? null
    : { problem: 'the order has no such open return', path: 'settles' }
}

/** Returns the order with the returns that its latest entry settles stored in that entry, unless it has them. */
export function withSettlement(
  { orders }: OrderRows,
  before: OrderRecord,
  after: OrderRecord,
  hint: ReturnHint = {},
): OrderRecord {
  if (!hasShipment(before) || 'settles' in getLatest(after)) return after
  const settles = orders.returns?.planSettlement(before, after, hint) ?? []
  return settles.length === 0 ? after : withLatest(after, { settles })
}

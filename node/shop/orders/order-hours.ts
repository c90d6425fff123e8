/** Writes the table `order_hours`: running sums of the orders by the UTC hour of their creation. */

import type { Connection } from '../../core/sqlite/connection.ts'
import { getLedger, isSale, sumCredits } from './ledger.ts'
import type { OrderRecord } from './order.ts'

/** The length of the hour in an instant, such as `2026-12-24T08`. */
const hourLength = 13

const upsert = `INSERT INTO order_hours (hour, placed, total, refused, unpaid, unpaid_amount, shipped_unpaid,
    shipped_unpaid_amount, refund_due, refund_due_amount, withheld) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
  ON CONFLICT (hour) DO UPDATE SET placed = placed + excluded.placed, total = total + excluded.total,
    refused = refused + excluded.refused, withheld = withheld + excluded.withheld,
    unpaid = unpaid + excluded.unpaid, unpaid_amount = unpaid_amount + excluded.unpaid_amount,
    shipped_unpaid = shipped_unpaid + excluded.shipped_unpaid,
    shipped_unpaid_amount = shipped_unpaid_amount + excluded.shipped_unpaid_amount,
    refund_due = refund_due + excluded.refund_due, refund_due_amount = refund_due_amount + excluded.refund_due_amount`

/** Adds an order to the sales and the open balances of its hour, or with a `sign` of -1 takes it out. */
export function addToHour(connection: Connection, order: OrderRecord, sign: 1 | -1): void {
  const { status, payment } = order
  const kept = order.total - sumCredits(order)
  // Most orders have no money yet, or are settled, which spares them the ledger.
  const isSettled = payment === 'paid' || payment === 'refunded' || payment === 'partially-refunded'
  const balance = order.history.length <= 2 ? kept : isSettled ? 0 : getLedger(order).balance
  const count = (isCounted: boolean, amount: number) => (isCounted ? [sign, sign * amount] : [0, 0])
  connection.run(
    upsert,
    order.createdAt.slice(0, hourLength),
    ...count(isSale(status), kept),
    status === 'refused' ? sign : 0,
    ...count(status === 'placed' && balance > 0, balance),
    ...count(status === 'shipped' && balance > 0, balance),
    ...count(payment === 'refund-due', -balance),
    order.withheldDocuments === undefined ? 0 : sign,
  )
}

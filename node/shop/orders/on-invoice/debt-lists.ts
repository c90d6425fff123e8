/** Lists the orders on invoice for which money is due, for the admin's lists and counts. */

import { chunk } from 'es-toolkit/array'
import type { Reader, Steps } from '#node/core/state/reports/report.ts'
import { dueMethod, methodField, valueOf } from '#node/shop/orders/stored-order.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { hasPassed } from './due-day.ts'
import { readInvoiceDue } from './invoice-due.ts'

/** How many invoices one step reads (at most about 20 ms). */
const ordersPerStep = 250

const openDebts =
  'FROM order_debts INDEXED BY open_debts CROSS JOIN orders USING (log_index) WHERE amount IS NOT NULL'

/** Returns the unpaid orders on invoice that can ship. The index `open_orders` has them as awaiting a transfer. */
export function listShippable(reader: Reader): { index: LogIndex; isPickup: 0 | 1 }[] {
  return reader.all(`SELECT log_index AS "index", ${methodField('pickup')} IS NOT NULL AS isPickup
    ${openDebts} AND status = 'placed' AND ${dueMethod} = 'bank-transfer'`)
}

/** Returns the log indexes of the orders on invoice that are still unpaid after their due day. */
export function* listOverdue(reader: Reader, nowMs: number): Steps<LogIndex[]> {
  const sql = `SELECT id, ifnull(${valueOf('voidedDocuments')}, 0) AS voidedDocuments FROM orders WHERE log_index = ?`
  const unpaid = reader.numbers(`SELECT log_index ${openDebts} AND status IN ('placed', 'shipped')`)
  const overdue: LogIndex[] = []
  for (const step of chunk(unpaid, ordersPerStep)) {
    for (const index of step) {
      const due = readInvoiceDue(reader, reader.one<{ id: OrderId; voidedDocuments: number }>(sql, index)!)
      if (due !== undefined && hasPassed(due, nowMs)) overdue.push(index)
    }
    yield
  }
  return overdue
}

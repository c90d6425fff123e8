/** Reads when an order on invoice is due. The invoice has that date, so the order stores none. */

import type { Reader } from '#node/core/state/reports/report.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/** An invoice is due `days` calendar days after the instant `from`. */
export type InvoiceDue = NonNullable<OrderRecord['invoiceDue']>

// An invoice without a due date was issued as paid. What is owed again, as after a returned debit, is due at once.
const dueSql = `SELECT ifnull(json ->> '$.due.from', issued_at) AS "from", ifnull(json ->> '$.due.days', 0) AS days,
    json ->> 'timeZone' AS timeZone
  FROM invoices INDEXED BY invoices_by_order WHERE "order" = ? ORDER BY id LIMIT 1 OFFSET ?`

/** Returns when an order's current invoice is due, or undefined if it has none. */
export function readInvoiceDue(
  reader: Reader,
  { id, voidedDocuments = 0 }: Pick<OrderRecord, 'id' | 'voidedDocuments'>,
): InvoiceDue | undefined {
  const row = reader.one<InvoiceDue>(dueSql, id, voidedDocuments)
  return row && { ...row }
}

/** Adds `invoiceDue` to an order that was just read, if it is on invoice and has its invoice. */
export function withInvoiceDue(reader: Reader, order: OrderRecord): OrderRecord {
  const invoiceDue = order.isOnInvoice && readInvoiceDue(reader, order)
  return invoiceDue ? { ...order, invoiceDue } : order
}

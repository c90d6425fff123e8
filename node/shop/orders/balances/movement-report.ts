import type { Reader, Report } from '#node/core/state/reports/report.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import { stepEndSql } from './balance-scan.ts'
import type { Movement, MovementPage, MovementPageQuery } from './movements.ts'
import { candidatesSql, listMovements } from './order-movements.ts'

/** How many orders one step parses (about 20 ms). */
const ordersPerStep = 250
/** A page ends after the order that brings it to at least this many movements. */
const pageLengthMin = 2_000

const stepSql = `${candidatesSql} LIMIT ${ordersPerStep}`
const invoicesSql = `SELECT number, issued_at AS issuedAt FROM invoices INDEXED BY invoices_by_order
  WHERE "order" = ? AND kind = 'invoice' AND issued_at < ? ORDER BY id`

function listWithInvoices(reader: Reader, order: OrderRecord, request: MovementPageQuery): Movement[] {
  const movements = listMovements(order, request)
  if (movements.length === 0) return []
  const invoices = reader.all<{ number: string; issuedAt: string }>(invoicesSql, order.id, request.to)
  // Money that comes before the first invoice belongs to that invoice.
  for (const movement of movements)
    movement.invoice = (invoices.findLast(({ issuedAt }) => issuedAt <= movement.at) ?? invoices[0])?.number
  return movements
}

/** Lists the payments, refunds and chargebacks that were recorded in a period, and their voids and reversals. */
export const movementReport: Report<MovementPageQuery, MovementPage> = {
  url: import.meta.url,
  *read(reader, request) {
    const items: Movement[] = []
    for (let { after } = request, last = 0; ;) {
      if (after >= last) last = reader.oneValue<LogIndex>(stepEndSql, after) ?? 0
      if (after >= last) return { items, next: null }
      const indexes = reader.numbers(stepSql, after, last, request.to, request.from)
      for (const index of indexes) {
        const order = parseOrder(reader.oneValue('SELECT json FROM orders WHERE log_index = ?', index)!)
        items.push(...listWithInvoices(reader, order, request))
        if (items.length >= pageLengthMin) return { items, next: index }
      }
      after = indexes[ordersPerStep - 1] ?? last
      if (yield) return { items, next: after }
    }
  },
}

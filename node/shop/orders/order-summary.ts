import type { Reader, Report, Steps } from '../../core/state/reports/report.ts'
import { getVariantId } from '../catalog/variant.ts'
import { countOrders } from './order-pages.ts'
import type { OrderRecord, OrderSummary } from './order.ts'

/** Most hours in a summary: about two months. */
const hoursMax = 1_500
/** The most orders from which best sellers are computed. Each takes about 5 µs, and the dashboard waits for them. */
export const rankedOrdersMax = 50_000
const ordersPerStep = 1_000
const bestSellersMax = 8

type Ranking = Pick<OrderSummary, 'best' | 'lookedAt' | 'isComplete'>

/** Ranks the variants of the latest orders since the hour `from` by revenue. */
function* findBestSellers(reader: Reader, from: string): Steps<Ranking> {
  const latestSql = `SELECT decided_index FROM orders INDEXED BY orders_by_created
    WHERE json_extract(json, '$.createdAt') >= ? ORDER BY json_extract(json, '$.createdAt') DESC LIMIT ?`
  const linesSql = `SELECT json -> '$.lines' AS lines FROM orders NOT INDEXED
    WHERE decided_index IN (SELECT value FROM json_each(?)) AND status IN ('placed', 'paid', 'shipped')`
  const latest = reader.numbers(latestSql, from, rankedOrdersMax + 1)
  const sold = new Map<string, OrderSummary['best'][number]>()
  let lookedAt = 0
  for (let at = 0; at < Math.min(latest.length, rankedOrdersMax); at += ordersPerStep) {
    yield
    const rows = reader.all<{ lines: string }>(linesSql, JSON.stringify(latest.slice(at, at + ordersPerStep)))
    lookedAt += rows.length
    for (const { lines } of rows)
      for (const line of JSON.parse(lines) as OrderRecord['lines']) {
        const { sku, title, quantity, unitPrice } = line
        const variant = getVariantId(line)
        const sums = sold.getOrInsertComputed(variant, () => ({ variant, sku, title, quantity: 0, total: 0 }))
        sums.quantity += quantity
        sums.total += quantity * unitPrice
      }
  }
  const best = [...sold.values()].sort((one, other) => other.total - one.total).slice(0, bestSellersMax)
  return { best, lookedAt, isComplete: latest.length <= rankedOrdersMax }
}

/** Summarizes the sales since an hour such as `2026-12-24T08`, and counts the orders that need attention. */
export const summaryReport: Report<string, OrderSummary> = {
  url: import.meta.url,
  *read(reader, from) {
    const sql = 'SELECT hour, placed, refused, total FROM order_hours WHERE hour >= ? ORDER BY hour LIMIT ?'
    return {
      toShip: countOrders(reader, { open: 'unpaid' }),
      paid: countOrders(reader, { open: 'paid' }),
      refundDue: countOrders(reader, { payment: 'refund-due' }),
      hours: reader.all<OrderSummary['hours'][number]>(sql, from, hoursMax),
      ...(yield* findBestSellers(reader, from)),
    }
  },
}

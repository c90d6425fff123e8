/** Measures the sales report against a baseline: a plain ranking of best sellers. */

import { setTimeout as sleep } from 'node:timers/promises'
import { median } from '#bench/statistics.ts'
import { bestSellersReport } from '#features/reports/node/best-sellers.ts'
import { groupingSchema } from '#features/reports/node/report.ts'
import { periodOrdersMax } from '#features/reports/node/scan.ts'
import type { Reader } from '#node/core/state/reports/report.ts'
import { mayHaveFact } from '#node/shop/orders/facts/fact-sql.ts'
import { listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import type { Totals } from '#node/shop/quotes/totals.ts'
import { runReport, summarize } from '#test/fixtures/reports.ts'
import { descending } from '#util/comparators.ts'
import { dayMs } from '#util/durations.ts'
import { openShop, type BuiltShop } from './build.ts'
import type { Shoppers } from './shoppers.ts'
import type { Staff } from './staff.ts'

/** The figures of the phase `reports`. */
export type ReportFigures = Record<
  'rankingMicroseconds' | 'reportSeconds' | 'reportRatio' | 'dashboardRatio' | 'orderRatio',
  number
>
type Scene = {
  readonly built: BuiltShop
  readonly shoppers: Shoppers
  readonly staff: Staff
  readonly limitMs: number
}

const rounds = 3
const localRounds = 9
const latestSql = `SELECT log_index FROM orders INDEXED BY orders_by_created
  WHERE json_extract(json, '$.createdAt') >= ? ORDER BY json_extract(json, '$.createdAt') DESC LIMIT 50000`
const linesSql = `SELECT json_extract(json, '$.lines', '$.quote.lines') AS lines,
  iif(${mayHaveFact('orders', 'adjusted')}, json, NULL) AS whole FROM orders NOT INDEXED
  WHERE log_index IN (SELECT value FROM json_each(?)) AND status IN ('placed', 'paid', 'shipped')`

/** Ranks the variants of the latest orders, and returns the number of orders that it has read. */
function rankBestSellers(reader: Reader, from: string): number {
  const latest = reader.numbers(latestSql, from)
  const sold = new Map<string, { title: string; quantity: number; total: number }>()
  for (let at = 0; at < latest.length; at += 1_000) {
    const step = JSON.stringify(latest.slice(at, at + 1_000))
    for (const row of reader.all<{ lines: string; whole: string | null }>(linesSql, step)) {
      const [lines, priced] = JSON.parse(row.lines) as [OrderRecord['lines'], Totals['lines'] | null]
      const kept = lines.map((line, index) => {
        const { quantity, unitPrice } = line
        return { line, quantity, total: quantity * unitPrice - (priced?.[index]?.discount ?? 0) }
      })
      const credits = row.whole === null ? [] : listStoredCredits(parseOrder(row.whole))
      for (const { line, quantity, amount } of credits.flatMap((credit) => credit.lines)) {
        kept[line]!.quantity -= quantity
        kept[line]!.total -= amount
      }
      for (const { line, quantity, total } of kept.filter((one) => one.quantity > 0)) {
        const sums = sold.getOrInsertComputed(line.variant, () => ({
          title: line.title,
          quantity: 0,
          total: 0,
        }))
        sums.quantity += quantity
        sums.total += total
      }
    }
  }
  Array.from(sold.values()).sort(descending(({ total }) => total))
  return latest.length
}

async function timeMs(work: () => unknown): Promise<number> {
  const startedMs = performance.now()
  await work()
  return performance.now() - startedMs
}

/** Times the dashboard's reads on the built shop's own database, in turns with the former ranking. */
async function measureDashboard({ directory, nowMs }: BuiltShop) {
  using stores = openShop(directory)
  const { shop, connections } = stores
  const from = new Date(nowMs - 30 * dayMs).toISOString()
  const count = rankBestSellers(connections.shop, from)
  const request = { bounds: [from, '3000'], limit: 8 }
  const times = { summary: [] as number[], ranking: [] as number[], report: [] as number[] }
  for (let round = 0; round < localRounds; round += 1) {
    times.summary.push(await timeMs(() => summarize(shop, from)))
    times.ranking.push(await timeMs(() => rankBestSellers(connections.shop, from)))
    times.report.push(await timeMs(() => runReport(shop, bestSellersReport, request)))
    // Let the shoppers' requests go on.
    await sleep(0)
  }
  const summaryMs = median(times.summary)
  return {
    rankingMicroseconds: (1_000 * median(times.ranking)) / count,
    dashboardRatio: (summaryMs + median(times.report)) / (summaryMs + median(times.ranking)),
  }
}

/** Returns how much longer an order takes while `report` runs again and again. */
async function measureOrders({ shoppers, limitMs }: Scene, report: () => Promise<void>): Promise<number> {
  const usualMs: number[] = []
  const busyMs: number[] = []
  for (let round = 0; round < rounds; round += 1) {
    shoppers.ordersMs.length = 0
    await sleep(limitMs / 2)
    usualMs.push(...shoppers.ordersMs.splice(0))
    for (const endMs = performance.now() + limitMs / 2; performance.now() < endMs;) await report()
    busyMs.push(...shoppers.ordersMs)
  }
  return median(busyMs) / median(usualMs)
}

/** Runs reports while shoppers buy, and returns the figures. */
export async function measureReports(scene: Scene): Promise<ReportFigures> {
  const { built, staff } = scene
  const { size, nowMs } = built
  // A report also reads as many days before its period. In a shop with too many orders for a year's report,
  // the period and those days are each shorter than half a year.
  const isWhole = size.orders < 0.9 * periodOrdersMax
  const days = isWhole ? 366 : Math.floor((0.3 * 365 * periodOrdersMax) / size.orders)
  const count = isWhole ? size.orders : (2 * days * size.orders) / 365
  const toDay = (ms: number): string => new Date(ms).toISOString().slice(0, 10)
  const period = `from=${toDay(nowMs - days * dayMs)}&to=${toDay(nowMs + dayMs)}`
  const report = (by = 'product') => staff.open(`/api/admin/reports/sales?${period}&by=${by}`)
  // The first requests start the voters' worker threads.
  await staff.openAll(['/admin', '/admin/reports', '/admin/reports/export'])
  const orderRatio = await measureOrders(scene, report)
  const slowestMs: number[] = []
  for (const by of groupingSchema.options) {
    const timesMs: number[] = []
    for (let round = 0; round < rounds; round += 1) timesMs.push(await timeMs(() => report(by)))
    slowestMs.push(median(timesMs))
  }
  const reportMs = Math.max(...slowestMs)
  const dashboard = await measureDashboard(built)
  const reportRatio = (1_000 * reportMs) / count / dashboard.rankingMicroseconds
  return { ...dashboard, reportSeconds: reportMs / 1_000, reportRatio, orderRatio }
}

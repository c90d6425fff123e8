/** Reads a sales report for the page, the API and the CSV file. */

import type { z } from '@hono/zod-openapi'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import type { Cell, Columns } from '#http/core/csv/report.ts'
import { formatCsvPages } from '#http/core/routes/responses.ts'
import { toDay, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { toMoneyCell } from '#http/shop/invoices/export.ts'
import { invalidField, invalidRequest } from '#util/field-errors.ts'
import { Temporal } from '#util/temporal.ts'
import { reportsModule } from './node/module.ts'
import { listColumns, type PeriodTotals, type Row, type SalesRequest } from './node/report.ts'
import type { Choice, salesExportQuery, salesQuery } from './schemas.ts'

/** The length of the default period, in days. */
export const defaultDays = 30
/** The longest period whose series has an entry for each day. */
export const dailyDaysMax = 92
/** Ten years. */
const periodDaysMax = 3_653

/** Returns today's date in the shop's time zone. */
export function getToday(shop: AppContext): Temporal.PlainDate {
  return Temporal.PlainDate.from(toDay(new Date(shop.now()).toISOString(), shop.i18n.timeZone))
}

/**
 * Fills in the defaults of a period. `end` is the day after its last one.
 * @throws `invalid-request`
 */
export function resolveDays(shop: AppContext, { from, to }: Partial<Choice>) {
  const end = to ? Temporal.PlainDate.from(to) : getToday(shop).add({ days: 1 })
  const first = from ? Temporal.PlainDate.from(from) : end.subtract({ days: defaultDays })
  const { days } = first.until(end)
  if (days < 1) throw invalidRequest('the period must end after its first day')
  if (days > periodDaysMax) throw invalidRequest('a period has at most ten years')
  return { first, end, days }
}

/**
 * Returns a page of a report, with its period and the totals of the period before.
 * @throws `invalid-request`, `no-primary` or `overloaded`
 */
export async function loadSales(
  shop: AppContext,
  { by, sort, direction, unsold, limit, cursor = '0', ...period }: z.output<typeof salesQuery>,
  overrides?: Partial<SalesRequest>,
) {
  if (sort !== 'title' && !listColumns(by).includes(sort))
    throw invalidField('sort', 'this report has no such column')
  const { first, end, days } = resolveDays(shop, period)
  const from = first.toString()
  const to = end.toString()
  const starts: string[] = []
  for (let day = first; Temporal.PlainDate.compare(day, end) < 0;) {
    starts.push(day.toString())
    day = days > dailyDaysMax ? day.with({ day: 1 }).add({ months: 1 }) : day.add({ days: 1 })
  }
  const { timeZone } = shop.i18n
  const offset = Number(cursor)
  const { series, ...result } = await shop.node.servicesOf(reportsModule).readSales({
    bounds: [...starts, to].map((day) => toStartOfDay(day, timeZone)),
    previousFrom: toStartOfDay(from, timeZone, -days),
    isAscending: direction === 'asc',
    ...(unsold === 'false' && { omitsUnsold: true }),
    days,
    by,
    sort,
    offset,
    limit,
    ...overrides,
  })
  const count = offset + result.items.length
  return {
    from,
    to,
    ...result,
    series: starts.map((start, index) => ({ from: start, netSales: series[index]! })),
    next: count < result.total ? String(count) : null,
  }
}

/** A page of a report. */
export type SalesPage = Awaited<ReturnType<typeof loadSales>>

/**
 * Returns the figures of the totals that are in no row. Without a refund of a plain amount, they have no
 * margin.
 */
export function toAdjustmentRow({
  adjustments,
  marginAdjustments,
}: PeriodTotals): Pick<Row, 'netSales' | 'margin'> {
  return marginAdjustments ? { netSales: adjustments, margin: marginAdjustments } : { netSales: adjustments }
}

function listCsvColumns({ node }: AppContext, { by }: Choice): Columns<Row> {
  const { code, digits } = node.catalog.currency()
  const cell =
    (name: Exclude<keyof Row, 'isDeleted'>, decimals = 0) =>
    (row: Row): Cell => {
      const value = row[name]
      return typeof value === 'number' ? toMoneyCell(value, decimals) : value
    }
  const named = { ID: cell('id'), Title: cell('title') }
  const sales = { Currency: () => code, 'Net sales': cell('netSales', digits) }
  if (by === 'discount')
    return {
      ...named,
      Orders: cell('orders'),
      ...sales,
      Discount: cell('discount', digits),
      'Orders without amount': cell('ordersWithoutAmount'),
    }
  return {
    ...named,
    ...(by === 'variant' && { SKU: cell('sku') }),
    Units: cell('units'),
    Returned: cell('returned'),
    ...sales,
    Margin: cell('margin', digits),
    'Variants without cost': cell('variantsWithoutCost'),
    'Days of stock': cell('daysOfStock'),
  }
}

/**
 * Responds with all rows of a report as CSV. The file has the row of adjustments but no row of totals, so
 * that the sums of its net sales and margins are the period's totals.
 * @throws what `loadSales` throws
 */
export async function exportSales(
  { shop, context }: AppRequest,
  { decimalMark, ...choice }: z.output<typeof salesExportQuery>,
): Promise<Response> {
  const read = async (cursor: string) => {
    const page = await loadSales(shop, { ...choice, cursor, limit: 1e9 }, { previousFrom: undefined })
    if (page.next === null && choice.by !== 'discount')
      page.items.push({ id: null, title: 'Shipping and adjustments', ...toAdjustmentRow(page.totals) })
    return page
  }
  let first = await read('0')
  // Each page is a scan of its own, and a sale between two scans could move a row to a page that was already
  // read. So sort a file of several pages by title, which a sale does not change.
  if (first.next !== null) {
    choice = { ...choice, from: first.from, to: first.to, sort: 'title', direction: 'asc' }
    first = await read('0')
  }
  const parts = formatCsvPages(first, read, ({ title }) => title, listCsvColumns(shop, choice), decimalMark)
  return shop.responses.file(context, `sales-by-${choice.by}-${first.from}-${first.to}`, 'csv', parts)
}

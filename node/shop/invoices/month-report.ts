import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { sumBy } from '#util/lists.ts'
import { Temporal } from '#util/temporal.ts'
import { addMonths, toMonths, type EuSalesRow, type MonthAmounts, type MonthSummary } from './month.ts'
import { getWidestRange, toPeriod } from './periods.ts'

const monthsShown = 12

// Use SQLite's total(), not sum(), which throws on integer overflow. An earlier release may have accepted
// huge amounts. total() is as exact as a JavaScript number.
const sumOf = (column: string, kind: string): string =>
  `total(${column}) FILTER (WHERE kind = '${kind}') AS ${kind}`
const byKind = (column: string): string =>
  ['sales', 'refunds', 'reissues'].map((kind) => sumOf(column, kind)).join(', ')
const amounts = `${byKind('net')}, total(net) AS net, total(tax) AS tax, total(net + tax) AS gross,
  total(shipping_net) AS shippingNet, total(shipping_gross) AS shippingGross`
const rate = `nullif(tax_country, '') AS taxCountry, rate, nullif(exemption, '') AS exemption`
const ofMonth = `FROM invoice_totals
  WHERE (period, time_zone) IN (SELECT value ->> 0, value ->> 1 FROM json_each(?))`
/**
 * Hides groups whose amounts are all 0. They exist because a credit note lists every tax rate of its invoice,
 * even if it credits nothing at that rate.
 */
const isUsed = 'HAVING max(net != 0 OR tax != 0 OR shipping_gross != 0)'

const totalSql = `SELECT ${amounts} ${ofMonth} AND scope != 'part'`
const countsSql = `SELECT ${byKind('documents')} ${ofMonth}`
const rowsSql = `SELECT nullif(destination_country, '') AS destinationCountry, ${rate}, ${amounts} ${ofMonth}
  AND scope != 'part'
  GROUP BY destination_country, tax_country, rate, exemption ${isUsed}
  ORDER BY destination_country, tax_country, CAST(rate AS REAL) DESC, exemption`
const taxesSql = `SELECT ${rate}, nullif(name, '') AS name, total(net) AS net, total(tax) AS tax ${ofMonth}
  AND scope != 'sum'
  GROUP BY tax_country, name, rate, exemption ${isUsed}
  ORDER BY tax_country, name, CAST(rate AS REAL) DESC, exemption`
// These documents have no tax, so their total is their net amount.
const euDocumentsSql = `SELECT buyer ->> 'vatId' AS vatId, json ->> '$.exemption.euSale' AS reason,
    iif(kind = 'invoice', total, -total) AS net, invoices.issued_at AS at, json ->> 'timeZone' AS zone
  FROM invoices INDEXED BY invoices_of_eu_sales LEFT JOIN invoice_buyers USING (id)
  WHERE json ->> '$.exemption.euSale' IS NOT NULL AND at >= ? AND at < ? ORDER BY vatId, reason`

/** Returns the instant at which a month (`YYYY-MM`) begins in a time zone. */
function findStart(month: string, timeZone: string): string {
  const start = Temporal.PlainDate.from(`${month}-01`).toZonedDateTime(timeZone)
  return start.toInstant().toString({ fractionalSecondDigits: 3 })
}

/**
 * Returns, as JSON, the `[period, time zone]` keys of the rows in `invoice_totals` whose documents are dated
 * in a month or a year.
 */
function findPeriods(reader: Reader, monthOrYear: string): string {
  const [first, last] = toMonths(monthOrYear)
  const { from } = getWidestRange(first)
  const { to } = getWidestRange(last)
  const sql = 'SELECT DISTINCT period, time_zone AS zone FROM invoice_totals WHERE period >= ? AND period < ?'
  const byZone = Map.groupBy(reader.all<{ period: string; zone: string }>(sql, from, to), ({ zone }) => zone)
  const own = [...byZone].flatMap(([zone, periods]) => {
    const start = findStart(first, zone)
    const end = findStart(addMonths(last, 1), zone)
    return periods.filter(({ period }) => period >= start && period < end)
  })
  return JSON.stringify(own.map(({ period, zone }) => [period, zone]))
}

/**
 * Sums the tax-free sales to companies in other member states by VAT ID and reason, for the recapitulative
 * statement. This reads the documents themselves, because `invoice_totals` must hold no personal data.
 * @param periods The result of `findPeriods` for `monthOrYear`.
 */
function sumEuSales(reader: Reader, monthOrYear: string, periods: string): EuSalesRow[] {
  const [first, last] = toMonths(monthOrYear)
  const range = [getWidestRange(first).from, getWidestRange(last).to]
  const documents = reader
    .all<EuSalesRow & { at: string; zone: string }>(euDocumentsSql, ...range)
    .filter(({ at, zone }) => periods.includes(JSON.stringify([toPeriod(at), zone])))
  const groups = Map.groupBy(documents, ({ vatId, reason }) => `${vatId} ${reason}`)
  return Array.from(groups.values(), (group) => {
    const { vatId, reason } = group[0]!
    return { vatId, reason, net: sumBy(group, ({ net }) => net) }
  })
}

/**
 * Sums the documents whose printed date is in a month (`YYYY-MM`) or a year (`YYYY`). The totals and tables
 * of that period are read without yielding in between, so they are consistent with each other.
 */
export const monthReport: Report<{ readonly month: string }, MonthSummary> = {
  url: import.meta.url,
  *read(reader, request) {
    const [, month] = toMonths(request.month)
    const isYear = month !== request.month
    const months: MonthSummary['months'] = []
    for (let count = 1 - monthsShown; count < Number(isYear); count += 1) {
      const earlier = addMonths(month, count)
      months.push({ month: earlier, ...reader.one<MonthAmounts>(totalSql, findPeriods(reader, earlier))! })
      yield
    }
    const periods = findPeriods(reader, request.month)
    const total = reader.one<MonthAmounts>(totalSql, periods)!
    return {
      month,
      ...(isYear && { year: request.month }),
      documents: reader.one<MonthSummary['documents']>(countsSql, periods)!,
      total,
      rows: reader.all<MonthSummary['rows'][number]>(rowsSql, periods),
      taxes: reader.all<MonthSummary['taxes'][number]>(taxesSql, periods),
      euSales: sumEuSales(reader, request.month, periods),
      months: isYear ? months : [...months, { month, ...total }],
    }
  },
}

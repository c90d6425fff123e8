import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { Temporal } from '#util/temporal.ts'
import {
  addMonths,
  toMonths,
  type CurrencySums,
  type EuSalesRow,
  type MonthAmounts,
  type MonthSummary,
} from './month.ts'
import { getWidestRange } from './periods.ts'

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
/** The result of `findRanges` as a table. `CROSS JOIN` makes SQLite search the next table once per range. */
const ranges = `FROM (SELECT value ->> 0 AS zone, value ->> 1 AS starts_at, value ->> 2 AS ends_at
  FROM json_each(?)) CROSS JOIN`
const allOfMonth = `${ranges} invoice_totals
  WHERE time_zone = zone AND period >= starts_at AND period < ends_at`
/** The sale of a gift card is a debt, and no sale. The goods that the card pays for are. */
const ofMonth = `${allOfMonth} AND invoice_totals.exemption != 'voucher'`
/**
 * Hides groups whose amounts are all 0. They exist because a credit note lists every tax rate of its invoice,
 * even if it credits nothing at that rate.
 */
const isUsed = 'HAVING max(net != 0 OR tax != 0 OR shipping_gross != 0)'

const totalSql = `SELECT ${amounts} ${ofMonth} AND scope IN ('unnamed', 'sum')`
const countsSql = `SELECT ${byKind('documents')} ${ofMonth}`
const cardCountSql = `SELECT sum(documents) AS giftCards ${allOfMonth} AND invoice_totals.exemption = 'voucher'
  HAVING giftCards > 0`
const rowsSql = `SELECT nullif(destination_country, '') AS destinationCountry, ${rate}, ${amounts} ${ofMonth}
  AND scope IN ('unnamed', 'sum')
  GROUP BY destination_country, tax_country, rate, exemption ${isUsed}
  ORDER BY destination_country, tax_country, CAST(rate AS REAL) DESC, exemption`
const taxName = "iif(scope = 'part', name, NULL)"
const taxesSql = `SELECT ${rate}, ${taxName} AS name, total(net) AS net, total(tax) AS tax ${ofMonth}
  AND scope IN ('unnamed', 'part')
  GROUP BY tax_country, ${taxName}, rate, exemption ${isUsed}
  ORDER BY tax_country, ${taxName}, CAST(rate AS REAL) DESC, exemption`
const printed = "FILTER (WHERE scope = 'currency' OR name = '')"
const booked = "FILTER (WHERE scope != 'currency')"
const currenciesSql = `SELECT nullif(name, '') AS currency,
    total(net) ${printed} AS net, total(tax) ${printed} AS tax, total(net + tax) ${printed} AS gross,
    total(net) ${booked} AS bookNet, total(tax) ${booked} AS bookTax, total(net + tax) ${booked} AS bookGross
  ${ofMonth} AND scope != 'part' GROUP BY name ORDER BY name`
/**
 * Sums the tax-free sales to companies in other member states. It reads the documents themselves, because
 * `invoice_totals` must hold no personal data. These documents have no tax, so a total is a net amount.
 */
const euSalesSql = `SELECT buyer ->> 'vatId' AS vatId, json ->> '$.exemption.euSale' AS reason,
    total(iif(kind = 'invoice', 1, -1) * ifnull(json ->> '$.books.total', total)) AS net
  ${ranges} invoices INDEXED BY invoices_of_eu_sales LEFT JOIN invoice_buyers USING (id)
  WHERE json ->> '$.exemption.euSale' IS NOT NULL AND json ->> 'timeZone' = zone
    AND invoices.issued_at >= starts_at AND invoices.issued_at < ends_at
  GROUP BY vatId, reason ORDER BY vatId, reason`

/** Returns the instant at which a month (`YYYY-MM`) begins in a time zone. */
function findStart(month: string, timeZone: string): string {
  const start = Temporal.PlainDate.from(`${month}-01`).toZonedDateTime(timeZone)
  return start.toInstant().toString({ fractionalSecondDigits: 3 })
}

/**
 * Returns, as JSON, `[time zone, start, end]` for each time zone in which documents may be dated in a month
 * or a year. `start` and `end` are the instants that bound the month or year in that zone.
 */
function findRanges(reader: Reader, monthOrYear: string): string {
  const [first, last] = toMonths(monthOrYear)
  const { from } = getWidestRange(first)
  const { to } = getWidestRange(last)
  const sql = 'SELECT DISTINCT time_zone FROM invoice_totals WHERE period >= ? AND period < ?'
  const zones = reader.column<string>(sql, from, to)
  return JSON.stringify(
    zones.map((zone) => [zone, findStart(first, zone), findStart(addMonths(last, 1), zone)]),
  )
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
      months.push({ month: earlier, ...reader.one<MonthAmounts>(totalSql, findRanges(reader, earlier))! })
      yield
    }
    const bounds = findRanges(reader, request.month)
    const total = reader.one<MonthAmounts>(totalSql, bounds)!
    const currencies = reader.all<CurrencySums>(currenciesSql, bounds)
    return {
      month,
      ...(isYear && { year: request.month }),
      documents: {
        ...reader.one<MonthSummary['documents']>(countsSql, bounds)!,
        ...reader.one<{ giftCards: number }>(cardCountSql, bounds),
      },
      total,
      rows: reader.all<MonthSummary['rows'][number]>(rowsSql, bounds),
      taxes: reader.all<MonthSummary['taxes'][number]>(taxesSql, bounds),
      euSales: reader.all<EuSalesRow>(euSalesSql, bounds),
      ...(currencies.some(({ currency }) => currency !== null) && { currencies }),
      months: isYear ? months : [...months, { month, ...total }],
    }
  },
}

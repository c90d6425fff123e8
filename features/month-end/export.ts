import type { z } from '@hono/zod-openapi'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { formatHeader, formatRows, type Columns, type DecimalMark } from '#http/core/csv/report.ts'
import { formatCsvPages } from '#http/core/routes/responses.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'
import { toMoneyCell } from '#http/shop/invoices/export.ts'
import { hasForeignOrders } from '#http/shop/orders/export.ts'
import type { CurrencySums, EuSalesRow, MonthSummary } from '#node/shop/invoices/month.ts'
import type { BalancePage } from '#node/shop/orders/balances/balances.ts'
import { loadCardDebts, type CardDebt, debtNames } from './gift-cards.ts'
import { createPageReader, formatPayments } from './payments.ts'
import type { sumsExportQuery } from './schemas.ts'
import { getCurrency, resolveQuery } from './summary.ts'

type Rate = Omit<MonthSummary['taxes'][number], 'name'>
type Open = BalancePage['items'][number]

function listDebtColumns(shop: AppContext): Columns<CardDebt> {
  const amounts = debtNames.map(
    (name) =>
      [
        capitalize(name),
        (debt: CardDebt) => toMoneyCell(debt.amounts[name], getCurrency(shop, debt.currency).digits),
      ] as const,
  )
  return { Currency: ({ currency }) => currency, ...Object.fromEntries(amounts) }
}

/**
 * Returns the tables of a month or a year as CSV. They have no row of totals, so that each column of
 * amounts can be summed.
 */
export async function formatSums(shop: AppContext, summary: MonthSummary, decimalMark: DecimalMark) {
  const { code, digits } = shop.node.catalog.currency()
  const money =
    <Field extends string>(field: Field) =>
    (row: Record<Field, number>) =>
      toMoneyCell(row[field], digits)
  const format = <Row>(columns: Columns<Row>, rows: readonly Row[]): string => {
    const { month, year } = summary
    const all = { [year === undefined ? 'Month' : 'Year']: () => ({ value: year ?? month }), ...columns }
    return formatHeader(all, decimalMark) + formatRows(all, rows, decimalMark)
  }
  const rate: Columns<Rate> = {
    'Tax country': ({ taxCountry }) => taxCountry,
    'Tax rate': (row) => ({ value: row.rate }),
    Exemption: ({ exemption }) => exemption,
    Currency: () => code,
  }
  const amounts: Columns<Rate> = { Net: money('net'), Tax: money('tax') }
  const sales: Columns<MonthSummary['rows'][number]> = {
    'Destination country': ({ destinationCountry }) => destinationCountry,
    ...rate,
    'Net sales': money('sales'),
    'Net refunds': money('refunds'),
    'Net reissues': money('reissues'),
    ...amounts,
    Gross: money('gross'),
    'Shipping in net': money('shippingNet'),
    'Shipping in gross': money('shippingGross'),
  }
  const taxes: Columns<MonthSummary['taxes'][number]> = {
    'Tax name': ({ name }) => name,
    ...rate,
    ...amounts,
  }
  const euSales: Columns<EuSalesRow> = {
    'VAT ID': ({ vatId }) => vatId,
    Exemption: ({ reason }) => reason,
    Currency: () => code,
    Net: money('net'),
  }
  const printed = (field: 'net' | 'tax' | 'gross') => (row: CurrencySums) =>
    toMoneyCell(row[field], getCurrency(shop, row.currency).digits)
  const currencies: Columns<CurrencySums> = {
    Currency: ({ currency }) => currency ?? code,
    Net: printed('net'),
    Tax: printed('tax'),
    Gross: printed('gross'),
    'Book currency': () => code,
    'Book net': money('bookNet'),
    'Book tax': money('bookTax'),
    'Book gross': money('bookGross'),
  }
  const period = summary.year ? { year: summary.year } : { month: summary.month }
  return {
    'gift-cards': format(listDebtColumns(shop), await loadCardDebts(shop, resolveQuery(shop, period))),
    sales: format(sales, summary.rows),
    taxes: format(taxes, summary.taxes),
    'eu-sales': format(euSales, summary.euSales),
    currencies: format(currencies, summary.currencies ?? []),
  }
}

/**
 * Streams the orders with an open balance as CSV. The first page is read before the response starts, so that
 * a failure of that read still becomes an error response.
 */
async function formatBalances(shop: AppContext, asOf: string, before: string, decimalMark: DecimalMark) {
  const { balances, catalog } = shop.node
  const { code, digits } = catalog.currency()
  const columns: Columns<Open> = {
    'As of': () => ({ value: asOf }),
    Order: ({ number }) => number,
    'Order date': ({ createdAt }) => ({ value: toDay(createdAt, shop.i18n.timeZone) }),
    Kind: ({ kind }) => kind,
    Currency: ({ currency = code }) => currency,
    Balance: ({ balance, currency }) => toMoneyCell(balance, getCurrency(shop, currency).digits),
    ...(hasForeignOrders(shop.node) && {
      'Book currency': () => code,
      'Book balance': ({ balance, bookBalance = balance }) => toMoneyCell(bookBalance, digits),
    }),
  }
  const read = (after: number) => balances.list({ before, after })
  return formatCsvPages(await read(0), read, ({ number }) => number, columns, decimalMark)
}

/**
 * Responds with one table of a month or a year as CSV.
 * @throws `invalid-request`, `no-primary`, `overloaded`
 */
export async function exportSums(
  { shop, context }: AppRequest,
  { table, decimalMark, ...query }: z.output<typeof sumsExportQuery>,
): Promise<Response> {
  const { period, asOf, before, ...instants } = resolveQuery(shop, query)
  if (table === 'payments') {
    const parts = await formatPayments(shop, createPageReader(shop, instants), decimalMark)
    return shop.responses.file(context, `payments-${period}`, 'csv', parts)
  }
  if (table === 'balances')
    return shop.responses.file(
      context,
      `balances-${asOf}`,
      'csv',
      await formatBalances(shop, asOf, before, decimalMark),
    )
  const text = (await formatSums(shop, await shop.node.invoices.summarizeMonth(period), decimalMark))[table]
  return shop.responses.file(context, `${table}-${period}`, 'csv', ReadableStream.from([text]))
}

import type { z } from '@hono/zod-openapi'
import type { MonthSummary } from '../../../node/shop/invoices/month.ts'
import type { AppContext, AppRequest } from '../../core/context.ts'
import { formatHeader, formatRows, type Columns, type DecimalMark } from '../imports/csv/report.ts'
import { toMoneyCell } from '../invoices/export.ts'
import type { sumsExportQuery } from './schemas.ts'
import { getCurrentMonth } from './summary.ts'

type Rate = Omit<MonthSummary['taxes'][number], 'name'>

/** Returns a month's two tables as CSV. They have no row of totals, so that each column of amounts can be summed. */
export function formatSums({ node }: AppContext, summary: MonthSummary, decimalMark: DecimalMark) {
  const { code, digits } = node.catalog.currency()
  const money = (amount: number) => toMoneyCell(amount, digits)
  const format = <Row>(columns: Columns<Row>, rows: readonly Row[]): string => {
    const all = { Month: () => ({ value: summary.month }), ...columns }
    return formatHeader(all, decimalMark) + formatRows(all, rows, decimalMark)
  }
  const rate: Columns<Rate> = {
    'Tax country': ({ taxCountry }) => taxCountry,
    'Tax rate': (row) => ({ value: row.rate }),
    Exemption: ({ exemption }) => exemption,
    Currency: () => code,
  }
  const amounts: Columns<Rate> = { Net: ({ net }) => money(net), Tax: ({ tax }) => money(tax) }
  const sales: Columns<MonthSummary['rows'][number]> = {
    'Destination country': ({ destinationCountry }) => destinationCountry,
    ...rate,
    'Net sales': (row) => money(row.sales),
    'Net refunds': ({ refunds }) => money(refunds),
    'Net reissues': ({ reissues }) => money(reissues),
    ...amounts,
    Gross: ({ gross }) => money(gross),
    'Shipping in net': ({ shippingNet }) => money(shippingNet),
    'Shipping in gross': ({ shippingGross }) => money(shippingGross),
  }
  const taxes: Columns<MonthSummary['taxes'][number]> = {
    'Tax name': ({ name }) => name,
    ...rate,
    ...amounts,
  }
  return { sales: format(sales, summary.rows), taxes: format(taxes, summary.taxes) }
}

/** Responds with one of a month's tables as CSV. @throws `no-primary`, `overloaded` */
export async function exportSums(
  { shop, context }: AppRequest,
  { month = getCurrentMonth(shop), table, decimalMark }: z.output<typeof sumsExportQuery>,
): Promise<Response> {
  const text = formatSums(shop, await shop.node.invoices.summarizeMonth(month), decimalMark)[table]
  return shop.responses.file(context, `${table}-${month}`, 'csv', ReadableStream.from([text]))
}

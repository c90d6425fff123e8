import type { z } from '@hono/zod-openapi'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { formatHeader, formatRows, type Cell, type Columns, type DecimalMark } from '#http/core/csv/report.ts'
import { listLimitMax } from '#http/core/limits.ts'
import { formatPages, type ExportPart } from '#http/core/routes/responses.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { hasForeignOrders } from '#http/shop/orders/export.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { getReason } from '#node/shop/quotes/exemption.ts'
import type { TaxLine } from '#node/shop/quotes/totals.ts'
import { serializeInvoiceForStaff, toInvoiceQuery, type invoiceExportQuery } from './schemas.ts'

type Formatted = TaxLine & { readonly money: (amount: number) => { value: string } }
/** `booked` has the row's amounts in the shop's currency. */
type Row = Invoice & Formatted & { readonly booked: Formatted }

function dateColumn(read: (row: Row) => string | null | undefined) {
  return (row: Row): Cell => {
    const time = read(row)
    return time && { value: toDay(time, row.timeZone) }
  }
}

/**
 * One row per document and tax rate. A credit note is negative, so that each column of amounts can be summed.
 */
const printedColumns: Columns<Row> = {
  Number: ({ number }) => number,
  Type: ({ kind }) => kind,
  Date: dateColumn(({ issuedAt }) => issuedAt),
  Corrects: ({ corrects }) => corrects,
  Order: ({ orderNumber }) => orderNumber,
  'Order date': dateColumn(({ orderedAt }) => orderedAt),
  'Shipping date': dateColumn(({ shippedAt }) => shippedAt),
  'Payment date': dateColumn(({ paidAt }) => paidAt),
  'Buyer name': ({ buyer }) => buyer?.name,
  'Buyer address': ({ buyer }) => buyer?.address,
  'Buyer postal code': ({ buyer }) => buyer?.postalCode,
  'Buyer city': ({ buyer }) => buyer?.city,
  'Buyer region': ({ buyer }) => buyer?.region,
  'Buyer country': ({ buyer }) => buyer?.country,
  Currency: ({ currency }) => currency,
  'Tax rate': ({ rate }) => ({ value: rate }),
  Net: ({ net, money }) => money(net),
  Tax: ({ tax, money }) => money(tax),
  Gross: ({ net, tax, money }) => money(net + tax),
  'Buyer company': ({ buyer }) => buyer?.company,
  'Buyer VAT ID': ({ buyer }) => buyer?.vatId,
  'Destination country': ({ destinationCountry }) => destinationCountry,
  'Tax country': ({ taxCountry }) => taxCountry,
  Exemption: ({ exemption, rate }) => (rate === '0' && exemption ? getReason(exemption) : null),
  'Named taxes': ({ parts, money }) =>
    parts?.map(({ name, rate, tax }) => `${name} ${rate}%: ${money(tax).value}`).join('; '),
  Replaces: ({ replaces }) => replaces,
}

function listColumns({ node }: AppContext): Columns<Row> {
  return {
    ...printedColumns,
    ...(hasForeignOrders(node) && {
      'Book currency': ({ books, currency }) => books?.currency ?? currency,
      'Book rate': ({ books }) => ({ value: books?.bookRate ?? '1' }),
      'Book net': ({ booked }) => booked.money(booked.net),
      'Book tax': ({ booked }) => booked.money(booked.tax),
      'Book gross': ({ booked }) => booked.money(booked.net + booked.tax),
    }),
  }
}

/** Returns the cell of an amount in minor units, which may be negative. */
export function toMoneyCell(amount: number, digits: number): { value: string } {
  return { value: formatPrice(amount, digits) }
}

function toRows(invoice: Invoice, ownDigits: number): Row[] {
  const { kind, taxes, books } = invoice
  const sign = kind === 'invoice' ? 1 : -1
  const format = (line: TaxLine, digits = ownDigits): Formatted => ({
    ...line,
    money: (amount) => toMoneyCell(sign * amount, digits),
  })
  const rows = taxes.map((line, index) => ({
    ...invoice,
    ...format(line, books?.digits),
    booked: format(books?.taxes[index] ?? line),
  }))
  const used = rows.filter(({ net, tax }) => net !== 0 || tax !== 0)
  // Keep one row even for an invoice whose amounts are all zero. Otherwise the export would seem to have a
  // gap in the invoice numbers.
  return used.length > 0 ? used : rows.slice(0, 1)
}

/** Yields the CSV export of some documents. */
export async function* formatInvoicesCsv(
  shop: AppContext,
  invoices: AsyncIterable<Invoice>,
  decimalMark: DecimalMark,
): AsyncGenerator<ExportPart> {
  const columns = listColumns(shop)
  yield formatHeader(columns, decimalMark)
  for await (const invoice of invoices)
    yield {
      id: invoice.number,
      format: () => formatRows(columns, toRows(invoice, shop.node.catalog.currency().digits), decimalMark),
    }
}

/**
 * Streams the matching invoices and credit notes as CSV or JSON Lines. The first page is read before
 * streaming starts, so that a failure to read it can be sent as an error response.
 */
export async function exportInvoices(
  { shop, context }: AppRequest,
  { format, decimalMark, ...query }: z.output<typeof invoiceExportQuery>,
): Promise<Response> {
  const { invoices, catalog } = shop.node
  const filter = toInvoiceQuery({ ...query, limit: listLimitMax }, shop.i18n.timeZone)
  const first = await invoices.list(filter)
  const columns = listColumns(shop)
  const toText = (invoice: Invoice): string =>
    format === 'csv'
      ? formatRows(columns, toRows(invoice, catalog.currency().digits), decimalMark)
      : `${JSON.stringify(serializeInvoiceForStaff(shop, invoice))}\n`
  const header = format === 'csv' ? formatHeader(columns, decimalMark) : ''
  const texts = formatPages(
    first,
    (cursor) => invoices.list({ ...filter, cursor }),
    ({ number }) => number,
    toText,
    header,
  )
  return shop.responses.file(context, 'invoices', format, texts)
}

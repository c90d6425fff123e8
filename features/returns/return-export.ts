/** Exports returns for a spreadsheet. */

import type { AppRequest } from '#http/core/context.ts'
import { formatHeader, formatRows, type Cell, type Columns, type DecimalMark } from '#http/core/csv/report.ts'
import { formatPages } from '#http/core/routes/responses.ts'
import { toLocalTimestamp } from '#http/core/ui/i18n/days.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { findOutcome, listUnsettled, type ReturnItem } from './node/returns.ts'
import type { WithdrawalQuery } from './node/withdrawal.ts'
import { listSettled } from './progress.ts'
import { listReturns, type ListedReturn } from './returns.ts'

/** The units of a return's item that have had the same `result`. */
type Row = ListedReturn & { readonly item: ReturnItem; readonly result: string }

/** How many returns the export reads at a time. It reads the order of each. */
const returnsPerPage = 50

const results = {
  'order.refunded': 'refunded',
  'order.exchanged': 'exchanged',
  'order.credited': 'credited',
  'withdraw.unsettled': 'closed',
} as const

function toRows({ one, order }: ListedReturn): Row[] {
  const settled = listSettled(order, one).map((item) => ({ item, result: results[item.result] }))
  const rest = listUnsettled(one.return!.items).map((item) => ({ item, result: findOutcome(one) ?? 'open' }))
  return [...settled, ...rest].map((row) => ({ ...row, one, order }))
}

function createColumns({ shop: { i18n, node } }: AppRequest): Columns<Row> {
  const time = (iso: string | null | undefined): Cell => iso && { code: toLocalTimestamp(iso, i18n.timeZone) }
  return {
    Return: ({ one }) => ({ code: one.id }),
    'Requested at': ({ one }) => time(one.receivedAt),
    Order: ({ one }) => one.order!.number,
    Name: ({ one }) => one.statement?.name,
    Email: ({ one }) => one.statement?.email,
    SKU: ({ item }) => item.sku,
    Item: ({ item }) => item.title,
    Quantity: ({ item }) => ({ value: String(item.quantity) }),
    'Unit price': ({ order, item }) => ({
      value: formatPrice(order.lines[item.line]!.unitPrice, node.currency.resolve(order.currency).digits),
    }),
    Currency: ({ order }) => order.currency,
    Reason: ({ item }) => item.reason,
    Wish: ({ item }) => (item.exchangeFor ? 'exchange' : 'refund'),
    'Exchange for': ({ item }) => item.exchangeFor && node.catalog.variantLabel(item.exchangeFor).title,
    Result: ({ result }) => result,
    'Arrived at': ({ one }) => time(one.return!.arrivedAt),
    'Ended at': ({ one }) => time(one.resolvedAt),
    Message: ({ one }) => one.statement?.reply,
  }
}

/** Streams returns as CSV, newest first, with a row for each item and result. */
export async function exportReturns(
  request: AppRequest,
  status: WithdrawalQuery['status'],
  decimalMark: DecimalMark,
): Promise<Response> {
  const { shop, context } = request
  const columns = createColumns(request)
  const read = (cursor?: string) => listReturns(shop, { status, cursor, limit: returnsPerPage })
  const texts = formatPages(
    await read(),
    read,
    ({ one }) => one.id,
    (listed) => formatRows(columns, toRows(listed), decimalMark),
    formatHeader(columns, decimalMark),
  )
  return shop.responses.file(context, 'returns', 'csv', texts)
}

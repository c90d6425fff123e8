/** Orders as files. Either a majority of the voters confirms all of a file, or its headers say that none did. */
import { stringify } from 'csv-stringify/sync'
import type { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { OrderPage, OrderRecord, OrderStep } from '../../../node/orders/order.ts'
import { Fault } from '../../../node/kit/faults.ts'
import type { FileFormat } from '../../kit/answers.ts'
import { formatPrice } from '../../kit/price.ts'
import { orderExportPageMax } from '../../kit/limits.ts'
import type { orderExportQuery } from '../../kit/schemas.ts'
import type { Shop } from '../../shop.ts'
import { orderDocumentOf, staleHeaders } from '../../kit/views.ts'
import { orderQueryOf } from './query.ts'
import type { Currency } from '../../../node/kit/currencies.ts'

/** `line` is absent when the order was cancelled before the log saw its lines. */
type Row = {
  readonly order: OrderRecord
  readonly line: OrderRecord['lines'][number] | undefined
  readonly price: (amount: number) => string
}

function happened({ history }: OrderRecord, step: OrderStep): OrderRecord['history'] {
  return history.filter(({ status }) => status === step)
}

/** Nearly always one. */
function referencesOf(order: OrderRecord, step: OrderStep): string {
  return happened(order, step)
    .map(({ reference }) => reference)
    .join(', ')
}

/** Each line of an order is a row with all that is known of the order, so that rows can be filtered and summed. */
const columns: { readonly [title: string]: (row: Row) => string | null | undefined } = {
  Number: ({ order }) => order.number,
  Id: ({ order }) => order.id,
  User: ({ order }) => order.user,
  Status: ({ order }) => order.status,
  Reason: ({ order }) => order.reason,
  'Created at': ({ order }) => order.createdAt,
  'Placed at': ({ order }) => order.placedAt,
  'Changed at': ({ order }) => order.history.at(-1)?.at,
  Currency: ({ order }) => order.currency,
  Total: ({ order, price }) => price(order.total),
  'Line SKU': ({ line }) => line?.sku,
  'Line title': ({ line }) => line?.title,
  'Line quantity': ({ line }) => line && String(line.quantity),
  'Line price': ({ line, price }) => line && price(line.unitPrice),
  'Line total': ({ line, price }) => line && price(line.unitPrice * line.quantity),
  'Contact name': ({ order }) => order.contact?.name,
  'Contact e-mail': ({ order }) => order.contact?.email,
  'Contact address': ({ order }) => order.contact?.address,
  'Contact postal code': ({ order }) => order.contact?.postalCode,
  'Contact city': ({ order }) => order.contact?.city,
  'Contact region': ({ order }) => order.contact?.region,
  'Contact country': ({ order }) => order.contact?.country,
  'Contact phone': ({ order }) => order.contact?.phone,
  Note: ({ order }) => order.note,
  Carrier: ({ order }) => order.shipment?.carrier,
  'Tracking number': ({ order }) => order.shipment?.tracking,
  Payment: ({ order }) => order.payment,
  'Paid at': ({ order }) => happened(order, 'paid')[0]?.at,
  'Payment reference': ({ order }) => referencesOf(order, 'paid'),
  'Refunded at': ({ order }) => happened(order, 'refunded')[0]?.at,
  'Refund reference': ({ order }) => referencesOf(order, 'refunded'),
}

/** Shoppers write names and notes, and spreadsheets run a cell that begins with =, +, - or @: it gets an apostrophe. */
function csvText(rows: string[][]): string {
  return stringify(rows, { escape_formulas: true })
}

function rowsOf(order: OrderRecord, { digits }: Currency): string[][] {
  const price = (amount: number): string => formatPrice(amount, digits)
  const lines = order.lines.length === 0 ? [undefined] : order.lines
  return lines.map((line) => Object.values(columns).map((cell) => cell({ order, line, price }) ?? ''))
}

function textOf(orders: readonly OrderRecord[], format: FileFormat, currency: Currency): string {
  if (format === 'csv') return csvText(orders.flatMap((order) => rowsOf(order, currency)))
  return orders.map((order) => `${JSON.stringify(orderDocumentOf(order, currency))}\n`).join('')
}

/** The first page is read before the answer begins, so that a failure is still a problem document. */
export async function exportOrders(
  shop: Shop,
  context: Context,
  { format, ...query }: z.output<typeof orderExportQuery>,
): Promise<Response> {
  const filter = orderQueryOf({ ...query, limit: orderExportPageMax })
  const first = await shop.replica.orders.list(filter)
  const texts = async function* (): AsyncGenerator<string> {
    if (format === 'csv') yield csvText([Object.keys(columns)])
    for (let page: OrderPage = first; ;) {
      yield textOf(page.items, format, shop.replica.catalog.currency())
      if (page.next === null) return
      page = await shop.replica.orders.list({ ...filter, cursor: page.next })
      // The headers have gone out.
      if (page.stale && !first.stale)
        throw new Fault('no-primary', 'the majority of the voters was lost during the export')
    }
  }
  return shop.answers.file(context, 'orders', format, texts(), staleHeaders(first))
}

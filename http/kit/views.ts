/** The replica's records as the documents that clients get. */
import { z } from 'zod'
import type { Currency } from '../../node/kit/currencies.ts'
import type { OrderRecord, OrderFound, OrderPage } from '../../node/orders/order.ts'
import type { Assignment } from '../../node/api.ts'
import type { CartView } from '../../node/carts/cart.ts'
import type { UserInfo } from '../../node/accounts/account.ts'
import type { Shop } from '../shop.ts'
import { formatRevision } from './versions.ts'
import { trackingUrl } from './carriers.ts'
import { cartDocument, orderDocument } from './documents.ts'
import type { moneyDocument } from './documents.ts'

type Money = z.output<typeof moneyDocument>

/** Returns an amount in minor units as the API shows it. */
export function serializeMoney(amount: number, { code, digits }: Currency): Money {
  return { amount, currency: code, digits }
}

/** Nothing else in a product matches: options are strings, and quotes inside strings are escaped. */
const storedPrice = /"price":\{"amount":\d+,"currency":"[A-Z]{3}"/g

/**
 * Returns the stored JSON of products as the API shows it, with `digits` in each price. The stored JSON lacks them because the
 * catalog's digest covers it. It is not parsed, because that would dominate the cost of a list.
 */
export function serializeProduct(storedJson: string, { digits }: Currency): string {
  return storedJson.replace(storedPrice, `$&,"digits":${digits}`)
}

/** Only what the document names: the rest of a record is internal. */
function pick({ shape }: z.ZodObject, record: { readonly [name: string]: unknown }): object {
  const document: { [name: string]: unknown } = {}
  for (const name in shape) if (record[name] !== undefined) document[name] = record[name]
  return document
}

export function cartDocumentOf(cart: CartView, currency: Currency): object {
  const items = cart.items.map((item) => ({
    ...item,
    unitPrice: serializeMoney(item.unitPrice, currency),
    lineTotal: serializeMoney(item.lineTotal, currency),
    ...(item.previousPrice === undefined
      ? {}
      : { previousPrice: serializeMoney(item.previousPrice, currency) }),
  }))
  return pick(cartDocument, { ...cart, items, total: serializeMoney(cart.total, currency) })
}

/** For staff and their programs. */
export function orderDocumentOf(order: OrderRecord, currency: Currency): object {
  const lines = order.lines.map(({ unitPrice, ...line }) => ({
    ...line,
    unitPrice: serializeMoney(unitPrice, currency),
    lineTotal: serializeMoney(unitPrice * line.quantity, currency),
  }))
  const url = trackingUrl(order.shipment ?? {})
  const shipment = url === null ? order.shipment : { ...order.shipment, url }
  return pick(orderDocument, { ...order, lines, shipment, total: serializeMoney(order.total, currency) })
}

/** For shoppers, who don't learn who of the staff did what, nor why. */
export function ownOrderDocumentOf({ erasure: _erasure, ...order }: OrderRecord, currency: Currency): object {
  return orderDocumentOf(
    {
      ...order,
      history: order.history.map(({ status, at, by }) => ({ status, at, by })),
    },
    currency,
  )
}

/** With the address at which it is paid, if it is to be paid there. */
export function withPaymentUrl({ payments }: Shop, order: OrderRecord, document: object): object {
  const paymentUrl = payments.urlFor(order)
  return paymentUrl === null ? document : { ...document, paymentUrl }
}

/** An entity tag counts the changes of an order. */
export function orderHeaders(shop: Shop, order: OrderRecord): { [name: string]: string } {
  return { ETag: `"${formatRevision(shop, order)}"` }
}

/** For answers that no majority of the voters could confirm: something newer may have been decided. */
export function staleHeaders({ stale }: { readonly stale: boolean }): { [name: string]: string } {
  return stale ? { 'Souk-Stale': 'true' } : {}
}

function markStale(
  shop: Shop,
  document: object,
  found: { readonly stale: boolean },
  headers: { readonly [name: string]: string } = {},
): Response {
  const marked = found.stale ? { ...document, stale: true } : document
  return shop.answers.json(marked, 200, { ...headers, ...staleHeaders(found) })
}

/** How an order is told: to its shopper, or to the staff. */
type Telling = typeof orderDocumentOf

export function orderFoundAnswer(shop: Shop, found: OrderFound, tell: Telling): Response {
  const { order } = found
  const document = tell(order, shop.replica.catalog.currency())
  return markStale(shop, withPaymentUrl(shop, order, document), found, orderHeaders(shop, order))
}

export function orderPageAnswer(shop: Shop, page: OrderPage, tell: Telling): Response {
  const currency = shop.replica.catalog.currency()
  return markStale(shop, { items: page.items.map((order) => tell(order, currency)), next: page.next }, page)
}

/** `changes` of a refused order. */
export function changesOf({ changes = [] }: OrderRecord, currency: Currency): object[] {
  return changes.map((change) => changeOf(change, currency))
}

const refusedChange = z.object({ sku: z.string(), old: z.number().nullable(), new: z.number().nullable() })

function changeOf(change: z.output<typeof refusedChange>, currency: Currency): object {
  const moneyOf = (amount: number | null): Money | null =>
    amount === null ? null : serializeMoney(amount, currency)
  return { sku: change.sku, old: moneyOf(change.old), new: moneyOf(change.new) }
}

/** `changes` of a cart change that was refused. */
export function changesOfRefusal(raw: unknown, sku: string, currency: Currency): object[] {
  const parsed = z.array(refusedChange).safeParse(raw)
  const changes = parsed.success ? parsed.data : [{ sku, old: null, new: null }]
  return changes.map((change) => changeOf(change, currency))
}

/** `token` is null for a client that knows it only as a cookie. */
export function sessionDocumentOf(token: string | null, user: UserInfo, assignment: Assignment): object {
  const { home, epoch, serverSet } = assignment
  return { ...(token === null ? {} : { token }), user, home, epoch, serverSet }
}

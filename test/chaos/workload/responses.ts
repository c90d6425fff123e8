/** Extracts the fields that the checkers need from HTTP responses. */

import { hash as digest } from 'node:crypto'
import type { BookedDocument, BookedOrder, BookedTax } from '../../sim/checkers/books.ts'
import type { RecordedResponse, CartSeen, Line, OrderSeen, ProductSeen } from '../history.ts'
import type { HttpResponse } from './http.ts'

type Money = { amount: number }
type LineDocument = { sku: string; quantity: number; unitPrice: Money }
type ItemsDocument = { lines: LineDocument[]; total: Money }
export type CartDocument = {
  user: string
  items: LineDocument[]
  total: Money
  hash: string
  complete: boolean
  home: { node: string }
}
export type OrderDocument = {
  id: string
  number: string | null
  user: string
  status: string
  reason?: string
  lines: LineDocument[]
  total: Money
  history: { previous?: ItemsDocument }[]
  stale?: boolean
}
type TaxDocument = { rate: string; net: Money; tax: Money }
/** An order as staff get it. */
export type BookedOrderDocument = Omit<OrderDocument, 'history'> & {
  exchangeFor?: { order: string }
  holds?: string[]
  contact?: { email?: string }
  pricesIncludeTax: boolean
  discount: Money
  discountCode: string | null
  shipping: { price: Money } | null
  taxes: TaxDocument[]
  history: {
    status: string
    isChargeback?: true
    by: string
    reference?: string
    amount?: Money
    isReturn?: true
    restock?: boolean
    previous?: ItemsDocument
    keepsLines?: true
    exchange?: { order: string }
    lines?: { line: number; quantity: number }[]
    shipment?: number
    credit?: {
      lines: { line: number; quantity: number }[]
      taxes: TaxDocument[]
      shipping: Money | null
      unassigned?: TaxDocument[]
    }
  }[]
}
export type InvoiceDocument = {
  number: string
  kind: string
  order: string
  corrects: string | null
  replaces?: string
  taxes: TaxDocument[]
}
type ProductDocument = { handle: string; catalogVersion: number; variants: { price: Money }[] }
export type SessionDocument = {
  token: string
  user: { id: string; kind: string }
  home: { node: string }
  serverSet: { node: string }[]
}

function toLines(items: readonly LineDocument[]): Line[] {
  return items.map(({ sku, quantity, unitPrice }) => ({ sku, quantity, unitPrice: unitPrice.amount }))
}

export function cartSeen({ user, items, total, hash, complete, home }: CartDocument): CartSeen {
  return { user, home: home.node, complete, hash, items: toLines(items), total: total.amount }
}

/** Returns an order with the items that it had before any edit, which never change. */
export function orderSeen(order: OrderDocument): OrderSeen {
  const { id, number, user, status, reason, history } = order
  const { lines, total } = history.find(({ previous }) => previous)?.previous ?? order
  return { id, number, user, status, reason: reason ?? null, lines: toLines(lines), total: total.amount }
}

/** Returns an amount in minor units as the API takes it. */
export function toMoney(amount: number): Money & { currency: string } {
  return { amount, currency: 'USD' }
}

function toTaxes(taxes: readonly TaxDocument[]): BookedTax[] {
  return taxes.map(({ rate, net, tax }) => ({ rate, net: net.amount, tax: tax.amount }))
}

function toBookedItems({ lines, total }: ItemsDocument): Pick<BookedOrder, 'lines' | 'total'> {
  return { lines: toLines(lines).map(({ sku, ...line }) => ({ variant: sku, ...line })), total: total.amount }
}

/**
 * Returns the reference of the request that a refund's token was derived from. Throws if the order has no
 * such request.
 */
function findRequest({ id, history }: BookedOrderDocument, token: string): string {
  const references = history.flatMap(({ reference }) => reference ?? [])
  const found = references.find((reference) => token.startsWith(digest('sha256', reference).slice(0, 16)))
  if (found === undefined) throw new Error(`order ${id} has no request for the refund token ${token}`)
  return found
}

/**
 * Converts a placed order. `restocks` has the `restock` field of the request with each reference, and
 * `refundTokens` the token of each refund at a gateway.
 */
export function toBookedOrder(
  order: BookedOrderDocument,
  restocks: ReadonlyMap<string, boolean | undefined>,
  refundTokens: ReadonlyMap<string, string | undefined>,
): BookedOrder {
  const { id, status, pricesIncludeTax, history } = order
  const getRestock = (reference: string): boolean | undefined => {
    const token = refundTokens.get(reference)
    return restocks.get(token === undefined ? reference : findRequest(order, token))
  }
  return {
    id,
    status,
    ...toBookedItems(order),
    exchangeFor: order.exchangeFor?.order,
    client: order.contact?.email?.split('@')[1] ?? '',
    code: order.discountCode,
    pricesIncludeTax,
    discount: order.discount.amount,
    shipping: order.shipping?.price.amount ?? 0,
    taxes: toTaxes(order.taxes),
    history: history.map(
      ({
        status,
        reference = '',
        amount,
        credit,
        isReturn,
        isChargeback,
        lines,
        shipment,
        by,
        exchange,
        previous,
        keepsLines,
        restock,
      }) => ({
        status,
        by,
        exchange,
        previous: previous && toBookedItems(previous),
        keepsLines,
        isReturn,
        isChargeback,
        // The API does not say it, but a refund that fails after it has succeeded has both entries.
        wasPending:
          (status === 'refund-failed' &&
            by === 'system' &&
            !exchange &&
            !isChargeback &&
            !history.some((other) => other.status === 'refunded' && other.reference === reference)) ||
          undefined,
        lines,
        shipment,
        amount: amount?.amount,
        restock: exchange === undefined ? getRestock(reference) : restock,
        credit: credit && {
          lines: credit.lines,
          taxes: toTaxes(credit.taxes),
          shipping: credit.shipping?.amount,
          unassigned: toTaxes(credit.unassigned ?? []),
        },
      }),
    ),
  }
}

export function toBookedDocument(invoice: InvoiceDocument): BookedDocument {
  const { number, kind, order, corrects, replaces, taxes } = invoice
  return { number, kind, order, corrects, replaces, taxes: toTaxes(taxes), content: JSON.stringify(invoice) }
}

export function productSeen({ handle, catalogVersion, variants }: ProductDocument): ProductSeen {
  return { handle, version: catalogVersion, amount: variants[0]?.price.amount ?? 0 }
}

/** The expected body of a successful response. */
export type BodyKind = 'cart' | 'order' | 'orders' | 'product' | 'products' | 'session' | 'nothing'

function contents(json: unknown, reading: BodyKind): RecordedResponse {
  if (json === null) return {}
  switch (reading) {
    case 'cart':
      return { cart: cartSeen(json as CartDocument) }
    case 'order': {
      const order = json as OrderDocument
      return { order: orderSeen(order), ...(order.stale === true ? { stale: true } : {}) }
    }
    case 'orders': {
      const { items, stale } = json as { items: OrderDocument[]; stale?: boolean }
      return { orders: items.map(orderSeen), ...(stale === true ? { stale } : {}) }
    }
    case 'product':
      return { products: [productSeen(json as ProductDocument)] }
    case 'products':
      return { products: (json as { items: ProductDocument[] }).items.map(productSeen) }
    case 'session': {
      const { user, serverSet } = json as SessionDocument
      return { user: user.id, serverSet: serverSet.map(({ node }) => node) }
    }
    case 'nothing':
      return {}
    default: {
      const never: never = reading
      return never
    }
  }
}

/** Extracts the common headers and the body's fields from a response. */
export function toRecordedResponse(
  { status, headers, json, detail }: HttpResponse,
  reading: BodyKind,
): RecordedResponse {
  if (status === null) return detail === null ? {} : { detail }
  const version = Number(headers['souk-catalog-version'] ?? Number.NaN)
  const acks = Number(String(headers['souk-cart-acks'] ?? '').split('/')[0])
  return {
    ...(Number.isFinite(version) ? { version } : {}),
    ...(acks > 0 ? { acks } : {}),
    ...(status < 300 ? contents(json, reading) : detail === null ? {} : { detail }),
  }
}

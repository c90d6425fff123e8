/** Extracts the fields that the checkers need from HTTP responses. */

import type { RecordedResponse, CartSeen, Line, OrderSeen, ProductSeen } from '#test/chaos/history.ts'
import type { HttpResponse } from './http.ts'

type Money = { amount: number }
type LineDocument = { sku: string; quantity: number; unitPrice: Money }
export type CartDocument = {
  user: string
  items: (LineDocument & { variant: string })[]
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
  stale?: boolean
}
/** An order as staff get it. */
export type AdminOrderDocument = OrderDocument & {
  holds?: string[]
  contact?: { email?: string }
  history: {
    status: string
    isChargeback?: true
    by: string
    reference?: string
    amount?: Money
    giftCards?: { amount: Money }[]
  }[]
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
  // Every variant's id is its SKU. A node whose catalog is behind its log knows only the id.
  const lines = toLines(items.map((item) => ({ ...item, sku: item.variant })))
  return { user, home: home.node, complete, hash, items: lines, total: total.amount }
}

export function orderSeen({ id, number, user, status, reason, lines, total }: OrderDocument): OrderSeen {
  return { id, number, user, status, reason: reason ?? null, lines: toLines(lines), total: total.amount }
}

/** Returns an amount in minor units as the API takes it. */
export function toMoney(amount: number): Money & { currency: string } {
  return { amount, currency: 'USD' }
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

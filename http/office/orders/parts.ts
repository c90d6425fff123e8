/** How staff see an order, in lists, on its page and on paper. */
import { html } from 'hono/html'
import { isFault } from '../../../node/kit/faults.ts'
import type { OrderId } from '../../../node/kit/ids.ts'
import { parseOrderId } from '../../../node/kit/ids.ts'
import type { OpenOrders, OrderRecord, OrderStatus } from '../../../node/orders/order.ts'
import { isUnpaid } from '../../../node/orders/order.ts'
import { addressLines } from '../../accounts/address.ts'
import { trackingUrl } from '../../kit/carriers.ts'
import { invalidRequest } from '../../kit/input.ts'
import { listLimitMax } from '../../kit/limits.ts'
import type { Html } from '../../page/layout.ts'
import type { Shop } from '../../shop.ts'
import { failureText } from '../parts.ts'

export const statusNames = {
  pending: 'being placed',
  placed: 'to ship',
  paid: 'paid',
  shipped: 'shipped',
  cancelled: 'cancelled',
  refunded: 'refunded',
  refused: 'refused',
} as const satisfies { [status in OrderStatus]: string }

/** It can still be shipped or cancelled. */
export function isOpen({ status }: Pick<OrderRecord, 'status'>): boolean {
  return status === 'placed' || status === 'paid'
}

/** Where shoppers pay first, a new order waits for its payment. */
export function isToShip({ payments }: Shop, order: OrderRecord): boolean {
  return isOpen(order) && !(payments.isFirst && isUnpaid(order))
}

/** The list of these orders. */
export function openToShip({ payments }: Shop): OpenOrders {
  return payments.isFirst ? 'paid' : 'any'
}

export const refusals = {
  'price-changed': 'A price had changed since the shopper saw it.',
  'not-for-sale': 'Something was no longer for sale.',
  'cart-changed': 'The cart had changed meanwhile.',
  'empty-cart': 'The cart was empty.',
  'already-sold': 'The items were in another order already.',
} as const satisfies { [reason in NonNullable<OrderRecord['reason']>]: string }

export function badge(shop: Shop, order: OrderRecord): Html {
  const { status, payment } = order
  const name = isOpen(order) && !isToShip(shop, order) ? 'to pay' : statusNames[status]
  return html`<span class="badge ${status}">${name}</span>
    ${payment === 'refund-due' ? html`<span class="badge refund-due">to refund</span>` : ''}
    ${order.erasure === undefined ? '' : html`<span class="badge">erasure pending</span>`}`
}

export function orderHref(id: OrderId): string {
  return `/admin/orders/${id}`
}

export function numberOf({ id, number }: OrderRecord): string {
  return number ?? id.slice(0, 8)
}

export function orderLink(order: OrderRecord): Html {
  return html`<a class="number" href="${orderHref(order.id)}">${numberOf(order)}</a>`
}

export function customerOf({ contact }: OrderRecord): string {
  return contact?.name ?? contact?.email ?? 'No name'
}

export function addressHtml({ words }: Pick<Shop, 'words'>, { contact = {} }: OrderRecord): Html {
  const lines = addressLines(words, contact)
  return html`${lines.map((line, place) => html`${place === 0 ? '' : html`<br />`}${line}`)}`
}

const itemsShownMax = 3

/** The first items; the order's page has all. */
export function itemsHtml({ lines }: OrderRecord): Html {
  const rest = lines.length - itemsShownMax
  return html`<ul class="items">
    ${lines.slice(0, itemsShownMax).map(({ quantity, title }) => html`<li>${quantity} × ${title}</li>`)}
    ${rest > 0 ? html`<li>and ${rest} more</li>` : ''}
  </ul>`
}

export function parcelHtml({ shipment }: OrderRecord): Html | '' {
  if (shipment === undefined) return ''
  const url = trackingUrl(shipment)
  const { carrier, tracking } = shipment
  return html`<small class="parcel">
    ${carrier} ${url === null ? tracking : html`<a href="${url}" rel="noopener">${tracking}</a>`}
  </small>`
}

/** Asked for at a time. */
const readsAtOnce = 20

/** The orders that were ticked, in the order in which they were placed. Faults as those of a read. */
export async function ordersOf(shop: Shop, ids: readonly string[]): Promise<OrderRecord[]> {
  if (ids.length > listLimitMax) throw invalidRequest(`choose at most ${listLimitMax} orders at once`)
  const wanted = [...new Set(ids)].map((id) => {
    try {
      return parseOrderId(id)
    } catch {
      throw invalidRequest('form: pick: not an order')
    }
  })
  const found: OrderRecord[] = []
  for (let at = 0; at < wanted.length; at += readsAtOnce) {
    const some = wanted
      .slice(at, at + readsAtOnce)
      .map(async (id) => (await shop.replica.orders.get(id)).order)
    found.push(...(await Promise.all(some)))
  }
  return found.toSorted((one, other) => Date.parse(one.createdAt) - Date.parse(other.createdAt))
}

/** Why an order could not be changed. Throws what is no fault. */
export function reasonOf(error: unknown): string {
  const { status } = (isFault(error) ? error.data : {}) as { status?: OrderStatus }
  return status === undefined ? failureText(error) : `The order is ${statusNames[status]} already.`
}

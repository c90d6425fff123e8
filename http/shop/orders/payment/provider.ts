import type { AppContext } from '#http/core/context.ts'
import { inLanguage } from '#http/core/languages.ts'
import { getOrderLinks, type LinkedOrder } from '#http/shop/orders/order-links.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { WayToPay } from '#node/shop/orders/payment-methods.ts'

/** A way to pay. `url` is where to pay online, and null for the other methods. */
export type HowToPay = WayToPay & { readonly url: string | null }

/**
 * Returns the path of the page that forwards the shopper to a payment gateway. If `gateway` is omitted and
 * there are several, that page lets the shopper choose. It is a path and not a full URL, because the shopper
 * may have reached the shop under another host name than the configured one.
 */
export function createPaymentPath(shop: AppContext, order: LinkedOrder, gateway?: string): string {
  const choice = gateway === undefined || shop.node.gateways.list().length === 1 ? '' : `&gateway=${gateway}`
  // Decide whether the payment link may pass the shipping address to the payment provider, whose page may
  // show it. That is allowed if this visitor can already see the address (`contact`). A visitor with only the
  // order's public view gets the same right as the signed link that opened the order, and none after a lookup
  // by order number.
  const sharesAddress = order.contact === undefined ? order.linkSharesAddress : true
  const token = getOrderLinks(shop).sign('payment', { ...order, sharesAddress })
  return `/orders/${order.id}/pay?token=${token}${choice}`
}

/**
 * Returns the ways to pay for an order, in the order's language. The order's chosen payment method comes
 * first.
 */
export function listWaysToPay(shop: AppContext, order: OrderRecord): HowToPay[] {
  const { translate, toPath } = inLanguage(shop, order.locale).i18n
  const ways = shop.node.payments.listWays(order)
  return ways.map((way) => ({
    ...way,
    instructions: translate(way.instructions, 'payment'),
    url: way.method === 'online' ? shop.shopUrl + toPath(createPaymentPath(shop, order)) : null,
  }))
}

/** Returns how to pay for an order, or null if nothing is due or the shop has no way to take the payment. */
export function findWayToPay(shop: AppContext, order: OrderRecord): HowToPay | null {
  return listWaysToPay(shop, order)[0] ?? null
}

/** Returns the URL at which to pay for an order, or null unless it awaits an online payment. */
export function findPaymentUrl(shop: AppContext, order: OrderRecord): string | null {
  return findWayToPay(shop, order)?.url ?? null
}

/** Returns whether an order is to be paid online, and its shopper has yet to complete the provider's page. */
export function awaitsOnlinePayment(shop: AppContext, order: OrderRecord): boolean {
  return !order.isPaymentProcessing && findPaymentUrl(shop, order) !== null
}

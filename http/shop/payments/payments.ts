/** Adds the provider's links to the ways to pay for an order. */

import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import type { WayToPay } from '../../../node/shop/orders/payment-methods.ts'
import { defineService, type AppContext } from '../../core/context.ts'
import { getOrderLinks } from '../orders/order-links.ts'
import { createPaymentPage } from './provider.ts'
import { createStripeProvider } from './stripe.ts'

/** A way to pay. `url` is where to pay online, and null for the other methods. */
export type HowToPay = WayToPay & { readonly url: string | null }

/** Returns the payment provider, or null if the shop takes no online payments. */
export const getPaymentProvider = defineService((shop) => {
  const { node, branding, paymentUrl } = shop
  if (node.stripe.hasKey) return createStripeProvider(node, getOrderLinks(shop), branding)
  return paymentUrl === null ? null : createPaymentPage(paymentUrl, getOrderLinks(shop))
})

/** Returns the ways to pay for an order, its own method first. */
export function listWaysToPay(shop: AppContext, order: OrderRecord): HowToPay[] {
  const link = (): string =>
    getPaymentProvider(shop)?.link?.(order) ??
    `${shop.shopUrl}/orders/${order.id}/pay?token=${getOrderLinks(shop).sign('payment', order)}`
  const ways = shop.node.payments.listWays(order)
  return ways.map((way) => ({ ...way, url: way.method === 'online' ? link() : null }))
}

/** Returns how to pay for an order, or null if nothing is due or the shop has no way to take the payment. */
export function findWayToPay(shop: AppContext, order: OrderRecord): HowToPay | null {
  return listWaysToPay(shop, order)[0] ?? null
}

/** Returns the URL at which to pay for an order, or null unless it awaits an online payment. */
export function findPaymentUrl(shop: AppContext, order: OrderRecord): string | null {
  return findWayToPay(shop, order)?.url ?? null
}

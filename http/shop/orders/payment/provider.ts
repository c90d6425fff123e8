import type { OrderRecord } from '../../../../node/shop/orders/order.ts'
import type { WayToPay } from '../../../../node/shop/orders/payment-methods.ts'
import { defineService, type AppContext, type Services } from '../../../core/context.ts'
import { defineSlot } from '../../../core/slots.ts'
import { getOrderLinks } from '../order-links.ts'

/** Takes online payments on a page of its own, and sends the shopper back to `OrderLinks.returnUrls`. */
export interface PaymentProvider {
  /** The name that staff see. */
  readonly name: string
  /**
   * Returns the URL at which the shopper pays what is due for an order.
   * @throws SoukError if the provider can't take the payment now
   */
  start(order: OrderRecord): Promise<string>
  /**
   * Returns a lasting URL, if the provider needs no preparation. Otherwise links lead to the shop, which
   * calls `start`.
   */
  link?(order: OrderRecord): string
  /** Looks for the order's payment in the background, because the shopper has returned from paying. */
  refresh?(order: OrderRecord): void
}

/** A way to pay. `url` is where to pay online, and null for the other methods. */
export type HowToPay = WayToPay & { readonly url: string | null }

/** Creates a payment provider, or returns null if this node has none of its kind. The first one is used. */
export const paymentProviders = defineSlot<{ readonly create: (shop: Services) => PaymentProvider | null }>()

/** Returns the payment provider, or null if the shop takes no online payments. */
export const getPaymentProvider = defineService(
  (shop) =>
    paymentProviders
      .list(shop)
      .map(({ create }) => create(shop))
      .find(Boolean) ?? null,
)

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

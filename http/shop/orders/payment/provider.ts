import type { OrderRecord } from '../../../../node/shop/orders/order.ts'
import type { WayToPay } from '../../../../node/shop/orders/payment-methods.ts'
import { defineService, type AppContext, type Services } from '../../../core/context.ts'
import { defineSlot } from '../../../core/slots.ts'
import { getOrderLinks, type LinkedOrder } from '../order-links.ts'

/** Takes online payments on a page of its own, and sends the shopper back to `OrderLinks.returnUrls`. */
export interface PaymentProvider {
  /** The `gateway` of a payment link. */
  readonly id: string
  /** The name that staff see. */
  readonly name: string
  /** What shoppers pay with. It is empty if the shop does not know. */
  readonly brands: readonly string[]
  /** Returns whether shoppers are offered it, for an amount in minor units if one is given. */
  isOffered(amount?: number): boolean
  /**
   * Returns the URL at which the shopper pays what is due for an order. Unless `sharesAddress`, that page
   * must not show the shipping address.
   * @throws SoukError if the provider can't take the payment now
   */
  start(order: OrderRecord, sharesAddress: boolean): Promise<string>
  /**
   * Returns a lasting URL, if the provider needs no preparation. Otherwise links lead to the shop, which
   * calls `start`.
   */
  link?(order: OrderRecord): string
}

/** A way to pay. `url` is where to pay online, and null for the other methods. */
export type HowToPay = WayToPay & { readonly url: string | null }

/** Creates the payment providers of one kind. */
export const paymentProviders = defineSlot<{
  readonly create: (shop: Services) => readonly PaymentProvider[]
}>()

/** Returns the payment providers, also those that are not offered now. */
export const getPaymentProviders = defineService((shop) =>
  paymentProviders.list(shop).flatMap(({ create }) => create(shop)),
)

/** Returns the providers that shoppers can choose, for an amount in minor units if one is given. */
export function listOfferedProviders(shop: AppContext, amount?: number): PaymentProvider[] {
  return getPaymentProviders(shop).filter((provider) => provider.isOffered(amount))
}

/**
 * Returns the URL at which to pay for an order. Without a provider, the shopper chooses among several there.
 */
export function createPaymentLink(shop: AppContext, order: LinkedOrder, provider?: PaymentProvider): string {
  const all = getPaymentProviders(shop)
  const direct = all.length === 1 ? all[0]!.link?.(order) : undefined
  const choice = provider === undefined || all.length === 1 ? '' : `&gateway=${provider.id}`
  // Only a link for somebody who sees the address may reveal it. The order of a lookup has no contact.
  const sharesAddress = order.contact === undefined ? order.linkSharesAddress : true
  const token = getOrderLinks(shop).sign('payment', { ...order, sharesAddress })
  return direct ?? `${shop.shopUrl}/orders/${order.id}/pay?token=${token}${choice}`
}

/** Returns the ways to pay for an order, its own method first. */
export function listWaysToPay(shop: AppContext, order: OrderRecord): HowToPay[] {
  const ways = shop.node.payments.listWays(order)
  return ways.map((way) => ({ ...way, url: way.method === 'online' ? createPaymentLink(shop, order) : null }))
}

/** Returns how to pay for an order, or null if nothing is due or the shop has no way to take the payment. */
export function findWayToPay(shop: AppContext, order: OrderRecord): HowToPay | null {
  return listWaysToPay(shop, order)[0] ?? null
}

/** Returns the URL at which to pay for an order, or null unless it awaits an online payment. */
export function findPaymentUrl(shop: AppContext, order: OrderRecord): string | null {
  return findWayToPay(shop, order)?.url ?? null
}

import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import type { OrderLinks } from '../orders/order-links.ts'

/** Takes online payments on a page of its own, and sends the shopper back to `OrderLinks.returnUrls`. */
export interface PaymentProvider {
  /** The name that staff see. */
  readonly name: string
  /**
   * Returns the URL at which the shopper pays what is due for an order.
   * @throws SoukError if the provider can't take the payment now
   */
  start(order: OrderRecord): Promise<string>
  /** Returns a lasting URL, if the provider needs no preparation. Otherwise links lead to the shop, which calls `start`. */
  link?(order: OrderRecord): string
  /** Looks for the order's payment in the background, because the shopper has returned from paying. */
  refresh?(order: OrderRecord): void
}

/** Returns the provider for `--payment-url`: a page that gets a signed reference, and reports payments through the API. */
export function createPaymentPage(pageUrl: string, links: OrderLinks): PaymentProvider {
  const link = (order: OrderRecord): string => {
    const url = new URL(pageUrl)
    url.searchParams.set('reference', links.sign('payment', order))
    return url.href
  }
  return { name: new URL(pageUrl).host, link, start: async (order) => link(order) }
}

import type { NodeApi } from '../../../node/api.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import type { WayToPay } from '../../../node/shop/orders/payment-methods.ts'
import type { OrderLinks } from '../orders/order-links.ts'
import type { PaymentProvider } from './provider.ts'

/** A way to pay. `url` is where to pay online, and null for the other methods. */
export type HowToPay = WayToPay & { readonly url: string | null }

/** Adds the provider's links to the ways to pay for an order. */
export class Payments {
  /** Null if the shop takes no online payments. */
  readonly provider: PaymentProvider | null
  readonly #methods: NodeApi['payments']
  readonly #links: OrderLinks

  constructor({ payments }: NodeApi, links: OrderLinks, provider: PaymentProvider | null) {
    this.provider = provider
    this.#methods = payments
    this.#links = links
  }

  /** Returns the ways to pay for an order, its own method first. */
  listWays(order: OrderRecord): HowToPay[] {
    const ways = this.#methods.listWays(order)
    return ways.map((way) => ({ ...way, url: way.method === 'online' ? this.#link(order) : null }))
  }

  /** Returns how to pay for an order, or null if nothing is due or the shop has no way to take the payment. */
  howToPay(order: OrderRecord): HowToPay | null {
    return this.listWays(order)[0] ?? null
  }

  /** Returns the URL at which to pay for an order, or null unless it awaits an online payment. */
  urlFor(order: OrderRecord): string | null {
    return this.howToPay(order)?.url ?? null
  }

  #link(order: OrderRecord): string {
    const links = this.#links
    return (
      this.provider?.link?.(order) ??
      `${links.shopUrl}/orders/${order.id}/pay?token=${links.sign('payment', order)}`
    )
  }
}

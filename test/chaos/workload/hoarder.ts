/**
 * A client that tries to reserve all stock of a product without paying, and the customers who buy it
 * meanwhile (P23).
 */

import type { Pace } from './pace.ts'
import type { ChaosShopper } from './shopper.ts'

/** The product that only the hoarder and the customers order, and its initial stock. */
export const hoarded = { handle: 'poster', sku: 'POSTER', quantity: 200 }
const thinkMs = 1_000

/** Leaves out the hoarder's orders. If anybody paid or shipped them, it could rightly buy all stock. */
export function omitHoarded<
  Order extends { readonly lines: readonly { sku: string | null; quantity: number }[] },
>(orders: readonly Order[] = []): Order[] {
  return orders.filter(({ lines }) => !lines.some(({ sku, quantity }) => sku === hoarded.sku && quantity > 1))
}

/** Orders under ever new guest identities from one IP address. */
export class Hoarder {
  readonly #createShopper: (name: string, ip: string) => ChaosShopper
  readonly #self: ChaosShopper
  #customers = 0

  constructor(createShopper: (name: string, ip: string) => ChaosShopper) {
    this.#createShopper = createShopper
    this.#self = createShopper('hoarder', '2001:db8::1')
  }

  /** Hoards once, so that even a short run does. Call it before the faults begin. */
  async open(): Promise<void> {
    await this.#hoard(
      async () => undefined,
      () => false,
    )
  }

  async work(pace: Pace, isOver: () => boolean): Promise<void> {
    while (!isOver()) await this.#hoard(() => pace.pause(thinkMs), isOver)
  }

  /** Orders all stock, then half of it, and so on. Then a customer in another network orders one unit. */
  async #hoard(pause: () => Promise<void>, isOver: () => boolean): Promise<void> {
    for (let quantity = hoarded.quantity; quantity > 1 && !isOver(); quantity >>= 1) {
      await this.#self.buyAsNewGuest(hoarded.sku, quantity)
      await pause()
    }
    this.#customers += 1
    const customer = this.#createShopper(`customer${this.#customers}`, `2001:db8:${this.#customers}::1`)
    if (!isOver()) await customer.buyAsNewGuest(hoarded.sku, 1)
  }
}

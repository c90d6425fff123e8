import { SimShopper, type SimShopperOptions } from './shopper.ts'

/**
 * The id of the hoarder's network. No other simulated shopper names one, so only the hoarder meets the
 * limits.
 */
export const hoarderClient = 'hoarder'

/** A shopper who keeps ordering tracked units from one network, and pays for nothing (P23). */
export class Hoarder extends SimShopper {
  readonly #options: SimShopperOptions
  #orders = 0

  constructor(options: SimShopperOptions) {
    super(options)
    this.#options = options
  }

  override async run(shouldContinue: () => boolean): Promise<void> {
    const { cluster, manager, random } = this.#options
    while (manager.isOpen && shouldContinue()) {
      await cluster.sleep(random.between(1_000, 5_000))
      if (this.user === null) await this.createGuest()
      else if (random.chance(0.15)) await this.orders.cancelOne(this.user, this.model)
      else await this.#hoard()
    }
  }

  async #hoard(): Promise<void> {
    const { manager, random } = this.#options
    const variant = random.pick([...manager.supplied.keys()])
    await this.change({ kind: 'add', variant, quantity: 1 + random.below(2) })
    const seen = await this.readCart()
    if (this.user === null || seen === null) return
    this.#orders += 1
    const request = { key: `${this.name}-order-${this.#orders}`, hash: '*', client: hoarderClient }
    const { record, soldOut } = await this.orders.place(this.user, request, this.model, seen.cart)
    if (record?.status === 'refused' || soldOut.length > 0) await this.change({ kind: 'clear' })
  }
}

/**
 * Shoppers who only order, and always a product that is in stock. The other shoppers order too rarely to hit
 * a chosen moment, or to show how long sales stop.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { auditor } from '#test/chaos/checkers/sales.ts'
import type { ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Client } from './client.ts'
import type { ChaosShopper } from './shopper.ts'

/** The product that only the buyers order. Its price never changes, and its stock is not tracked. */
export const staple = { handle: 'candle', sku: 'CANDLE' }
/** One buyer keeps ordering while the other waits for a node that does not respond. */
const steadyBuyersCount = 2
const thinkMs = 700

/** Creates the buyers, and looks their orders up. */
export class Buyers {
  readonly #cluster: ChaosCluster
  readonly #client: Client
  readonly #createShopper: (name: string, ip: string) => ChaosShopper
  #count = 0

  constructor(
    cluster: ChaosCluster,
    client: Client,
    createShopper: (name: string, ip: string) => ChaosShopper,
  ) {
    this.#cluster = cluster
    this.#client = client
    this.#createShopper = createShopper
  }

  /** Returns a new buyer who is ready to check out. */
  async prepare(): Promise<ChaosShopper> {
    this.#count += 1
    const buyer = this.#createShopper(`buyer${this.#count}`, `3fff:${this.#count}::1`)
    await buyer.addToCart(staple.sku, 1)
    return buyer
  }

  /** Orders at a steady rate until the run is over. */
  async work(isOver: () => boolean): Promise<void> {
    const keepOrdering = async (): Promise<void> => {
      const buyer = await this.prepare()
      while (!isOver()) {
        await buyer.checkOut()
        await Promise.all([buyer.addToCart(staple.sku, 1), sleep(thinkMs)])
      }
    }
    await Promise.all(Array.from({ length: steadyBuyersCount }, keepOrdering))
  }

  /** Looks an order up as staff, and returns whether the shop denies that it exists. */
  async isMissing(order: string): Promise<boolean> {
    const { response } = await this.#client.operate({
      process: auditor,
      kind: 'order.read',
      path: `/api/admin/orders/${order}`,
      request: { token: this.#cluster.adminToken },
      input: { order },
      reading: 'order',
      insists: true,
    })
    return response.status === 404
  }
}

/** An admin client that changes shipping and tax, and keeps some variants scarce. */

import type { ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Outcome } from '#test/chaos/history.ts'
import { drawCheckoutSettings } from '#test/sim/clients/checkout-settings.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { Client } from './client.ts'
import type { Request } from './http.ts'
import { toMoney } from './responses.ts'

const thinkMinMs = 500
const thinkMaxMs = 2_500
const timeoutMs = 3_000

/** What an admin client needs. */
export type StaffOptions = {
  readonly cluster: ChaosCluster
  readonly client: Client
  readonly random: SeededRandom
  readonly patience: number
  readonly isOver: () => boolean
}
type Change = { readonly path: string; readonly request: Request }

export class StoreManager {
  /** The units that were put into the stock of each tracked SKU. */
  readonly supplied = new Map<string, number>()
  readonly #options: StaffOptions
  /** The restocks whose outcome is unknown. */
  readonly #unknown: Change[] = []
  #restocks = 0

  constructor(options: StaffOptions) {
    this.#options = options
  }

  /** Configures the checkout, and tracks `skus`. Call it before the faults begin. */
  async open(skus: readonly string[]): Promise<void> {
    const { cluster, random } = this.#options
    const levels = skus.map((sku) => {
      const quantity = 2 + random.below(6)
      this.supplied.set(sku, quantity)
      const json = { quantity, expectedQuantity: '*' }
      return { path: `/api/admin/stock/${sku}`, request: { method: 'PATCH', key: `track-${sku}`, json } }
    })
    for (const { path, request } of [...levels, this.#drawSettings()]) await cluster.administer(path, request)
  }

  async work(): Promise<void> {
    const { random, isOver } = this.#options
    while (!isOver()) {
      await this.#options.client.pace.pause(random.between(thinkMinMs, thinkMaxMs))
      if (random.chance(0.3)) await this.#send(this.#drawSettings())
      else await this.#restock(random.pick([...this.supplied.keys()]), 1 + random.below(4))
    }
  }

  /** Resends the restocks whose outcome is unknown, so that `supplied` is exact. Call it after healing. */
  async resolveRestocks(): Promise<void> {
    for (const { path, request } of this.#unknown.splice(0))
      await this.#options.cluster.administer(path, request)
  }

  #drawSettings(): Change {
    const settings = drawCheckoutSettings(this.#options.random)
    const shippingRates = settings.shippingRates.map(({ name, countries, price, freeFrom }) => {
      return {
        name,
        countries,
        price: toMoney(price),
        freeFrom: freeFrom === null ? null : toMoney(freeFrom),
      }
    })
    const json = { ...settings, shippingRates }
    return { path: '/api/admin/checkout-settings', request: { method: 'PUT', json } }
  }

  async #restock(sku: string, delta: number): Promise<void> {
    this.#restocks += 1
    const request = { method: 'PATCH', key: `restock-${this.#restocks}`, json: { delta } }
    const change = { path: `/api/admin/stock/${sku}`, request }
    const outcome = await this.#send(change)
    if (outcome !== 'fail') this.supplied.set(sku, this.supplied.get(sku)! + delta)
    if (outcome === 'unknown') this.#unknown.push(change)
  }

  async #send({ path, request }: Change): Promise<Outcome> {
    const { cluster, client, patience } = this.#options
    const { outcome } = await client.operate({
      process: 'manager',
      kind: 'store.change',
      path,
      request: { ...request, token: cluster.adminToken, timeoutMs: timeoutMs * patience },
      input: { what: `${path} ${JSON.stringify(request.json)}` },
      reading: 'nothing',
      insists: true,
    })
    return outcome
  }
}

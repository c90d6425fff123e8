/**
 * An admin client that changes shipping and tax, and keeps some variants scarce in the main stock and in a
 * store.
 */

import type { ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Outcome } from '#test/chaos/history.ts'
import { drawCheckoutSettings, store } from '#test/sim/clients/checkout-settings.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { Client } from './client.ts'
import { sendRequest, type Request } from './http.ts'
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
type Where = { readonly store?: string }
type Change = { readonly path: string; readonly request: Request }

export class StoreManager {
  /** The units that were put into the stock of each tracked SKU. */
  readonly supplied = new Map<string, number>()
  readonly #options: StaffOptions
  /** The restocks whose outcome is unknown. */
  readonly #unknown: Change[] = []
  /** All counts. Each says that there are `units` more on hand than its author saw. */
  readonly #counts: (Change & { readonly sku: string; readonly units: number })[] = []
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
    const stores = {
      path: '/api/admin/stores',
      request: { method: 'PUT', json: { stores: [store], revision: 0 } },
    }
    const rows = skus.map((sku) => ({ sku, quantity: 1 }))
    const json = { reference: 'opening', from: null, to: store.id, rows }
    const move = { path: '/api/admin/stock-moves', request: { method: 'POST', json } }
    for (const { path, request } of [...levels, stores, move, this.#drawSettings()])
      await cluster.administer(path, request)
  }

  async work(): Promise<void> {
    const { random, isOver } = this.#options
    while (!isOver()) {
      await this.#options.client.pace.pause(random.between(thinkMinMs, thinkMaxMs))
      const [draw, sku, units] = [random.next(), random.pick([...this.supplied.keys()]), 1 + random.below(4)]
      const where = random.chance(0.3) ? { store: store.id } : {}
      if (draw < 0.25) await this.#send(this.#drawSettings())
      else if (draw < 0.55) await this.#count(sku, units, where)
      else await this.#restock(sku, units, where)
    }
  }

  /** Resends the restocks whose outcome is unknown, so that `supplied` is exact. Call it after healing. */
  async resolveRestocks(): Promise<void> {
    for (const { path, request } of this.#unknown.splice(0))
      await this.#options.cluster.administer(path, request)
    // A repeated count gets the result of its first attempt.
    for (const { path, request, sku, units } of this.#counts.splice(0)) {
      const { json } = await this.#options.cluster.administer(path, request)
      const [row] = (json as { items: { outcome: string }[] }).items
      if (row!.outcome === 'changed') this.supplied.set(sku, this.supplied.get(sku)! + units)
    }
  }

  #drawSettings(): Change {
    const settings = drawCheckoutSettings(this.#options.random, true)
    const shippingRates = settings.shippingRates.map(({ name, countries, price, freeFrom, pickup }) => {
      return {
        name,
        pickup,
        countries,
        price: toMoney(price),
        freeFrom: freeFrom === null ? null : toMoney(freeFrom),
      }
    })
    const json = { ...settings, shippingRates }
    return { path: '/api/admin/checkout-settings', request: { method: 'PUT', json } }
  }

  /** Counts a shelf while orders are placed and shipped. */
  async #count(sku: string, units: number, where: Where): Promise<void> {
    const { cluster, client, random } = this.#options
    if (cluster.live.length === 0) return
    const url = `${random.pick(cluster.live).url}/api/admin/stock/${sku}?${new URLSearchParams(where).toString()}`
    const { status, json } = await sendRequest(url, { method: 'GET', token: cluster.adminToken, timeoutMs })
    if (status !== 200) return
    const { onHand } = json as { onHand: number }
    await client.pace.pause(random.between(0, thinkMinMs))
    const rows = [{ sku, onHand: onHand + units, expectedOnHand: onHand }]
    const request = { method: 'POST', key: `count-${this.#counts.length}`, json: { ...where, rows } }
    const count = { path: '/api/admin/stock-counts', request, sku, units }
    this.#counts.push(count)
    await this.#send(count)
  }

  /** Adds units, in turn as a till does and as a delivery. */
  async #restock(sku: string, delta: number, where: Where): Promise<void> {
    this.#restocks += 1
    const key = `restock-${this.#restocks}`
    const delivery = { ...where, reference: key, rows: [{ sku, quantity: delta }] }
    const change =
      this.#restocks % 2 === 0
        ? { path: `/api/admin/stock/${sku}`, request: { method: 'PATCH', key, json: { ...where, delta } } }
        : { path: '/api/admin/stock-deliveries', request: { method: 'POST', json: delivery } }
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

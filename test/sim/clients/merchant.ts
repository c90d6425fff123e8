import type { ProductChange, ProductFields } from '../../../node/shop/catalog/product.ts'
import type { CommandId, Handle, Sku } from '../../../node/util/ids.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { SeededRandom } from '../machines/random.ts'
import type { Client } from './client.ts'

const productsCount = 8
const toCommandId = (number: number): CommandId => `sim-admin-${number}` as CommandId

/** Edits the simulated catalog, and records every price that it ever submitted. */
export class Merchant {
  readonly skus: Sku[] = Array.from({ length: productsCount }, (_, index) => `SKU-${index}` as Sku)
  /** Every unit price ever submitted, in minor units. */
  readonly prices = new Map<Sku, Set<number>>()
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  #commands = 0
  #nextPrice = 1_000

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  /** Puts every product on sale. Returns true if the change was acknowledged. */
  async open(): Promise<boolean> {
    const changes = this.skus.map((sku) => this.#replace(sku, 'active'))
    const { outcome } = await this.#change(changes)
    return outcome.kind === 'done'
  }

  /** Makes random catalog changes while `shouldContinue` returns true. */
  async run(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(200, 1_600))
      const changes = Array.from({ length: this.#random.below(3) + 1 }, () => this.#anyChange())
      const { outcome } = await this.#change(changes)
      this.#client.count(outcome.kind === 'done' ? 'catalog changes' : `catalog changes ${outcome.kind}`)
    }
  }

  /** Puts every product back on sale, so that later liveness checks can order any of them. */
  async reopen(): Promise<boolean> {
    return await this.open()
  }

  /** Gives one product a new price. Returns true if the change was acknowledged. */
  async reprice(sku: Sku): Promise<boolean> {
    const { outcome } = await this.#change([this.#replace(sku, 'active')])
    return outcome.kind === 'done'
  }

  async #change(changes: ProductChange[]) {
    this.#commands += 1
    const id = toCommandId(this.#commands)
    return await this.#client.callAnyNode((api) => api.catalog.change(changes, 'sim', id))
  }

  #anyChange(): ProductChange {
    const sku = this.#random.pick(this.skus)
    const draw = this.#random.next()
    if (draw < 0.75) {
      const price = { amount: this.#price(sku), currency: 'USD' }
      return { op: 'merge', handle: toHandle(sku), fields: { variants: [{ sku, price }] } }
    }
    if (draw < 0.9) {
      const status = this.#random.chance(0.6) ? 'active' : 'archived'
      return { op: 'merge', handle: toHandle(sku), fields: { status } }
    }
    return draw < 0.95 ? { op: 'delete', handle: toHandle(sku) } : this.#replace(sku, 'active')
  }

  #replace(sku: Sku, status: ProductFields['status']): ProductChange {
    const fields: ProductFields = {
      title: `Thing ${sku}`,
      description: 'A thing.',
      vendor: 'Sim',
      category: 'Things',
      tags: [],
      images: [],
      status,
      options: [],
      variants: [{ sku, title: '', options: {}, price: { amount: this.#price(sku), currency: 'USD' } }],
    }
    return { op: 'replace', handle: toHandle(sku), fields }
  }

  /** Returns a unique price, so that a price identifies the change that set it. */
  #price(sku: Sku): number {
    this.#nextPrice += 1
    const known = this.prices.get(sku) ?? new Set()
    known.add(this.#nextPrice)
    this.prices.set(sku, known)
    return this.#nextPrice
  }
}

function toHandle(sku: Sku): Handle {
  return sku.toLowerCase() as Handle
}

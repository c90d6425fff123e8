import type { ProductChange, ProductPatch, ProductStatus } from '#node/shop/catalog/product.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { CommandId, Handle, VariantId, Sku } from '#util/ids.ts'
import type { Client } from './client.ts'

const productsCount = 8
/** These variants give an order more than one tax rate. */
const taxes: { readonly [variant: string]: { taxable?: boolean; taxClass?: string } } = {
  'variant-1': { taxClass: 'reduced' },
  'variant-4': { taxClass: 'reduced' },
  'variant-5': { taxable: false },
}
const toCommandId = (number: number): CommandId => `sim-admin-${number}` as CommandId

/** Edits the simulated catalog, and records every price that it ever submitted. */
export class Merchant {
  readonly variants: VariantId[] = Array.from(
    { length: productsCount },
    (_, index) => `variant-${index}` as VariantId,
  )
  /** Every unit price ever submitted, in minor units. */
  readonly prices = new Map<VariantId, Set<number>>()
  /** The variants that are never deleted, because that would discard their stock. */
  readonly tracked = new Set<VariantId>()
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
    const changes = this.variants.map((variant) => this.#replace(variant, 'active'))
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
  async reprice(variant: VariantId): Promise<boolean> {
    const { outcome } = await this.#change([this.#replace(variant, 'active')])
    return outcome.kind === 'done'
  }

  async #change(changes: ProductChange[]) {
    this.#commands += 1
    const id = toCommandId(this.#commands)
    return await this.#client.callAnyNode((api) => api.catalog.change(changes, 'sim', id))
  }

  #anyChange(): ProductChange {
    const variant = this.#random.pick(this.variants)
    const draw = this.#random.next()
    if (draw < 0.75) {
      const price = { amount: this.#price(variant), currency: 'USD' }
      // The change has no id, so the state machine must recognize the variant although its SKU may differ.
      const variants = [{ sku: toSku(variant, price.amount), price }]
      return { op: 'merge', handle: toHandle(variant), fields: { variants } }
    }
    if (draw < 0.9) {
      const status = this.#random.chance(0.6) ? 'active' : 'archived'
      return { op: 'merge', handle: toHandle(variant), fields: { status } }
    }
    return draw < 0.95 && !this.tracked.has(variant)
      ? { op: 'delete', handle: toHandle(variant) }
      : this.#replace(variant, 'active')
  }

  #replace(variant: VariantId, status: ProductStatus): ProductChange {
    const price = { amount: this.#price(variant), currency: 'USD' }
    const fields: ProductPatch = {
      title: `Thing ${variant}`,
      description: 'A thing.',
      vendor: 'Sim',
      category: 'Things',
      tags: [],
      images: [],
      status,
      options: [],
      variants: [{ id: variant, sku: toSku(variant, price.amount), price, ...taxes[variant] }],
    }
    return { op: 'replace', handle: toHandle(variant), fields }
  }

  /** Returns a unique price, so that a price identifies the change that set it. */
  #price(variant: VariantId): number {
    this.#nextPrice += 1
    const known = this.prices.get(variant) ?? new Set()
    known.add(this.#nextPrice)
    this.prices.set(variant, known)
    return this.#nextPrice
  }
}

/** Returns the SKU that comes with a price: the id, none, one that many variants share, or a new one. */
function toSku(variant: VariantId, price: number): Sku | null {
  return ([variant, null, 'SHARED', `SKU-${price}`][price % 4] ?? null) as Sku | null
}

/** Returns the handle of a variant's product. */
export function toHandle(variant: VariantId): Handle {
  return variant.toLowerCase() as Handle
}

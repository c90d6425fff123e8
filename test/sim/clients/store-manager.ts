import type { NodeApi } from '#node/api.ts'
import { collectionSchema } from '#node/shop/collections/collection.ts'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { countOnHand, type StockChange } from '#node/shop/stock/stock.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { SoukError } from '#util/errors.ts'
import type { CommandId, VariantId } from '#util/ids.ts'
import { drawCheckoutSettings, drawDiscountValue, store } from './checkout-settings.ts'
import type { Client } from './client.ts'
import { toHandle } from './merchant.ts'

/**
 * An idempotent change of a variant's stocks. `send` returns the units that it has added to all of them
 * together.
 */
type Restock = {
  readonly what: string
  readonly variant: VariantId
  readonly send: (api: NodeApi) => Promise<number>
}

/** The limit on the units in one client's unpaid orders. */
export const unpaidUnitsMax = 3
const trackedCount = 3
/** No variant is a pre-order, so the day of a count or a delivery doesn't matter. */
const today = '2026-01-01'
/** Attempts at a request that must succeed, 200 ms apart. */
const attemptsMax = 20

/** Only a refusal by the log shows that no earlier attempt was applied. */
function isLogRefusal({ code }: SoukError): boolean {
  return code === 'precondition-failed' || code === 'not-found' || code === 'conflict'
}

/**
 * Sets shipping, tax and the rate of a further currency, keeps some variants scarce in two stocks, and
 * creates limited codes. A shop without it stays plain.
 */
export class StoreManager {
  /** The units that were put into the stock of each tracked variant. */
  readonly supplied = new Map<VariantId, number>()
  /** Every code that was submitted, oldest first. */
  readonly codes: { readonly code: string; readonly usesMax: number }[] = []
  /** The variants in the one collection to which discounts are limited. */
  promoted: readonly VariantId[] = []
  /** Whether the shop has rates, so that shoppers need a quote. */
  isOpen = false
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  /** The restocks whose outcome is unknown. */
  readonly #unknown: Restock[] = []
  #restocks = 0
  #hasStore = false

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  /**
   * Configures the checkout, tracks some of `variants`, and creates a code. Returns true if all was
   * acknowledged.
   */
  async open(variants: readonly VariantId[]): Promise<boolean> {
    this.promoted = variants.filter((_variant, index) => index % 2 === 0)
    if (!(await this.#insist(() => this.#renameCollection()))) return false
    for (const variant of variants.slice(0, trackedCount))
      if (!(await this.track(variant, 1 + this.#random.below(6)))) return false
    // A cluster that is being upgraded refuses the store.
    this.#hasStore = await this.#call('stores', (api) => api.stock.setStores([store], 0))
    for (const variant of this.#hasStore ? this.supplied.keys() : [])
      await this.#receive(variant, 1, store.id)
    return (
      (await this.#insist(() => this.configure())) &&
      (await this.#insist(() => this.#setRates())) &&
      (await this.#insist(() => this.createCode(1 + this.#random.below(2)))) &&
      (this.#random.chance(0.5) || (await this.#insist(() => this.#promote())))
    )
  }

  /** Makes random changes while `shouldContinue` returns true. */
  async run(shouldContinue: () => boolean): Promise<void> {
    while (this.isOpen && shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(1_000, 4_000))
      const draw = this.#random.next()
      const variant = this.#random.pick([...this.supplied.keys()])
      if (draw < 0.08) await this.#setRates()
      else if (draw < 0.25) await this.configure()
      else if (draw < 0.3) await this.#renameCollection()
      else if (draw < 0.4) await this.#promote()
      else if (draw < 0.55) await this.createCode(1 + this.#random.below(3))
      else if (draw < 0.65) await this.restock(variant, 1 + this.#random.below(3))
      else if (draw < 0.72) await this.#receive(variant, 1 + this.#random.below(3), this.#drawStore())
      else if (draw < 0.78) await this.#move(variant)
      else if (draw < 0.9) await this.#count(variant, this.#random.below(3))
      else await this.#compareAndSet(variant, 1 + this.#random.below(3))
    }
  }

  /** Starts to track a variant. Returns true if the change was acknowledged. */
  async track(variant: VariantId, quantity: number): Promise<boolean> {
    this.supplied.set(variant, quantity)
    const id = `track-${variant}` as CommandId
    return await this.#insist(() =>
      this.#call('stock changes', (api) => api.stock.update([{ variant, quantity }], id)),
    )
  }

  /**
   * Stops tracking, so that later liveness checks can order anything. Returns true if the change was
   * acknowledged.
   */
  async untrack(): Promise<boolean> {
    const changes = [...this.supplied.keys()].map((variant) => ({ variant, isTracked: false }))
    if (changes.length === 0) return true
    return await this.#insist(() => this.#call('stock changes', (api) => api.stock.update(changes)))
  }

  /** Sets other rates and another seller. Returns true if the change was acknowledged. */
  async configure(): Promise<boolean> {
    this.isOpen = true
    const settings = { ...drawCheckoutSettings(this.#random, this.#hasStore), unpaidUnitsMax }
    return await this.#call('checkout settings', ({ quotes }) =>
      quotes.configure(settings, quotes.settings().revision),
    )
  }

  /** Adds złoty, or gives it other rates. Returns true if the change was acknowledged. */
  async #setRates(): Promise<boolean> {
    const [rate, bookRate] = [1, 2].map(() => this.#random.pick(['4.2', '4.4', '4.55']))
    return await this.#call('rates', ({ currency }) => currency.put({ ...zloty, rate, bookRate }))
  }

  /** Creates a code for `usesMax` orders. Returns true if it was acknowledged. */
  async createCode(usesMax: number, more: Partial<DiscountFields> = {}): Promise<boolean> {
    const code = `CODE-${this.codes.length + 1}`
    const fields: DiscountFields = {
      code,
      value: drawDiscountValue(this.#random),
      isEnabled: true,
      subtotalMin: null,
      startsAt: null,
      endsAt: null,
      usesMax: usesMax === Infinity ? null : usesMax,
      isOncePerCustomer: false,
      ...more,
    }
    this.codes.push({ code, usesMax })
    return await this.#call('discount codes', (api) => api.discounts.put(fields))
  }

  /** Adds units to a tracked variant. */
  async restock(variant: VariantId, units: number): Promise<void> {
    await this.#update({ variant, delta: units }, units)
  }

  /**
   * Resends the restocks whose outcome is unknown, so that `supplied` is exact. Returns true if all are
   * decided.
   */
  async resolveRestocks(): Promise<boolean> {
    return await this.#insist(async () => {
      for (const restock of this.#unknown.splice(0)) await this.#send(restock, true)
      return this.#unknown.length === 0
    })
  }

  /** Creates the collection, or gives it its other handle. */
  async #renameCollection(): Promise<boolean> {
    return await this.#call('collection changes', ({ collections }) => {
      const [from, to] =
        collections.find('promoted') === null ? ['featured', 'promoted'] : ['promoted', 'featured']
      const fields = { handle: to, title: 'Promoted', sort: 'manual', products: this.promoted.map(toHandle) }
      return collections.put(from, () => collectionSchema.parse(fields))
    })
  }

  /** Creates a discount for the collection. It is a limited code, or else a promotion for a while. */
  async #promote(): Promise<boolean> {
    const collections = this.#random.pick([['promoted', 'featured'], ['promoted']])
    if (this.#random.chance(0.2)) return await this.createCode(2, { collections })
    const nowMs = this.#cluster.incarnations()[0]?.incarnation.api.clusterTime.calendarMs() ?? 0
    const endsAt = new Date(nowMs + this.#random.between(10_000, 50_000)).toISOString()
    const value = this.#random.pick<DiscountFields['value']>([
      drawDiscountValue(this.#random),
      { type: 'multi-buy', buy: 2, pay: 1 },
      { type: 'gift', variant: this.#random.pick([...this.supplied.keys()]) },
    ])
    return await this.createCode(Infinity, { value, collections, isAutomatic: true, subtotalMin: 1, endsAt })
  }

  async #compareAndSet(variant: VariantId, units: number): Promise<void> {
    const { outcome } = await this.#client.callAnyNode((api) => api.stock.getLevels([variant]))
    const expectedQuantity = outcome.kind === 'done' ? outcome.value[0]?.level?.quantity : undefined
    if (expectedQuantity === undefined) return
    await this.#cluster.sleep(this.#random.between(0, 1_000))
    const change = { variant, quantity: expectedQuantity + units, expectedQuantity }
    await this.#update(change, units)
  }

  async #update(change: StockChange, units: number): Promise<void> {
    const id = this.#nextId()
    const send = (api: NodeApi) => api.stock.update([change], id).then(() => units)
    await this.#send({ what: `${id} adds ${units}`, variant: change.variant, send })
  }

  #drawStore(): string | undefined {
    return this.#hasStore && this.#random.chance(0.5) ? store.id : undefined
  }

  /** Counts a shelf while orders are placed and shipped, and finds `units` more than the shop has on hand. */
  async #count(variant: VariantId, units: number): Promise<void> {
    const [id, where] = [this.#nextId(), { store: this.#drawStore() }]
    const { outcome } = await this.#client.callAnyNode((api) => api.stock.getLevels([variant], where))
    const expectedOnHand = outcome.kind === 'done' ? countOnHand(outcome.value[0]!) : null
    if (expectedOnHand === null) return
    await this.#cluster.sleep(this.#random.between(0, 1_000))
    const count = { ...where, rows: [{ variant, onHand: expectedOnHand + units, expectedOnHand }], today }
    const send = async (api: NodeApi): Promise<number> => {
      const [row] = await api.stock.count(count, () => id)
      return row!.outcome === 'changed' ? units : 0
    }
    await this.#send({ what: `${id} counts ${units} more`, variant, send })
  }

  async #receive(variant: VariantId, quantity: number, to: string | undefined): Promise<void> {
    const delivery = { reference: this.#nextId(), store: to, rows: [{ variant, quantity }], today }
    const send = (api: NodeApi) => api.stock.receive(delivery).then(() => quantity)
    await this.#send({ what: `${delivery.reference} delivers ${quantity}`, variant, send })
  }

  async #move(variant: VariantId): Promise<void> {
    if (!this.#hasStore) return
    const to = this.#drawStore()
    const source = { store: to ? undefined : store.id }
    const move = { reference: this.#nextId(), store: to, source, rows: [{ variant, quantity: 1 }], today }
    await this.#send({
      what: `${move.reference} moves 1`,
      variant,
      send: (api) => api.stock.receive(move).then(() => 0),
    })
  }

  async #send(restock: Restock, isResent = false): Promise<void> {
    const { what, variant, send } = restock
    const { outcome } = await this.#client.callAnyNode(send)
    this.#client.count(`restocks ${outcome.kind}`)
    this.#cluster.note(`${what} of ${variant}: ${outcome.kind}`)
    if (outcome.kind === 'done') this.supplied.set(variant, this.supplied.get(variant)! + outcome.value)
    else if (outcome.kind === 'unknown' || (isResent && !isLogRefusal(outcome.fault)))
      this.#unknown.push(restock)
  }

  #nextId(): CommandId {
    this.#restocks += 1
    return `restock-${this.#restocks}` as CommandId
  }

  async #call(what: string, work: (api: NodeApi) => Promise<unknown>): Promise<boolean> {
    const { outcome } = await this.#client.callAnyNode(work)
    this.#client.count(`${what} ${outcome.kind}`)
    return outcome.kind === 'done'
  }

  async #insist(attempt: () => Promise<boolean>): Promise<boolean> {
    for (let count = 0; count < attemptsMax; count += 1) {
      if (await attempt()) return true
      await this.#cluster.sleep(200)
    }
    return false
  }
}

/**
 * What a merchant would work out on paper: what is owed for an order, and where its units are. It shares no
 * arithmetic with the product, and does not round.
 */

import type { Place } from '#node/shop/orders/ledger/effects.ts'
import type { Items } from '#test/fixtures/ledger-shop.ts'
import type { OrderId } from '#util/ids.ts'
import { downloads, getPrice, getTaxFactor, gift, toProduct, type PriceList } from './price-list.ts'

/**
 * The units of one variant that an order still charges for. `value` includes tax, which `taxFactor` has added.
 * The `shipped` units include those `atCounter`. A download is never shipped.
 */
type Line = { units: number; shipped: number; atCounter: number; value: number; taxFactor: number }
/** A unit that has left its line, and its value before `taxFactor`. */
type Unit = { name: string; each: number }
/** A unit that was shipped and then credited. */
type CreditedUnit = {
  readonly name: string
  /** The index of the event that has credited the unit. */
  readonly entry: number
  /** The index of the event that has ended the wait for the unit. */
  arrival?: number
  place: 'awaited' | 'kept' | 'discarded' | 'restocked'
  /** The store that has the unit if it is restocked, or undefined for the main stock. */
  stock: string | undefined
}
/** A shipment of one unit. It `isExtra` if the unit was not to ship. */
type Parcel = { number: number; name: string; isExtra: boolean; isAtCounter: boolean }
/** Money that has moved under the reference `key`. */
export type Transfer = { readonly key: string; readonly amount: number }

/** A request to return `units` of the variant `name`, or else a withdrawal from the whole order. */
export type ModelRequest = {
  readonly id: OrderId
  readonly name: string | null
  readonly units: number
  /** For each settled unit, the index of the event that has settled it. */
  settledBy: number[]
  /** How the request has ended without being settled. */
  end: 'declined' | 'closed' | 'cancelled' | null
}

const sum = (amounts: Iterable<number>): number => [...amounts].reduce((total, amount) => total + amount, 0)
const counts = ['units', 'shipped', 'atCounter', 'value'] as const

/** One order. Amounts are in cents of its currency. */
export class ModelOrder {
  readonly id: OrderId
  /** The first order and all its exchanges, which share their money. */
  readonly family: ModelOrder[]
  readonly lines = new Map<string, Line>()
  shipping = 0
  /** Credits that name nothing. */
  goodwill = 0
  isCancelled = false
  /** Whether the order has yet to ship, and whether it is neither canceled nor refunded. */
  isOpen = true
  isSale = true
  isPickup = false
  /** The store from which the goods come, or undefined for the main stock. */
  stock: string | undefined
  /** Whether the order has a download that was not released when it was ordered. */
  isPreorder = false
  isInReview = false
  erasure: 'requested' | 'done' | null = null
  /** The causes of holds that staff have not dealt with: disputed payments, and `overshipped`. */
  readonly doubts = new Set<string>()

  /** The money that arrived, less what left, and the part of the latter that the shop had no say in. */
  held = 0
  taken = 0
  /** What banks have taken back, less what has arrived since. */
  chargedBack = 0
  /** The debts since the first write-off. */
  #debts: { revision: number; debt: number; added: number }[] = []
  /** The payments and refunds that can still be undone, and the disputes that can still be decided. */
  readonly transfers: Record<'manual' | 'stripe' | 'disputed' | 'lost' | 'refunds', Transfer[]> = {
    manual: [],
    stripe: [],
    disputed: [],
    lost: [],
    refunds: [],
  }
  /** What each gift card has paid and not got back. */
  readonly cardShares = new Map<OrderId, number>()
  /** The cash on the label of each parcel whose carrier has not paid the shop yet. */
  readonly labels: number[] = []

  /** The shipments that are not canceled. */
  readonly parcels: Parcel[] = []
  credited: CreditedUnit[] = []
  readonly requests: ModelRequest[] = []
  /** What each credit has taken off the order, by the index of its event. */
  readonly credits = new Map<number, { goodwill: number; lines: Map<string, Line> }>()
  /** The units that the last edit has removed. The next one can put them back. */
  #removed: Unit[] = []
  readonly #prices: PriceList
  readonly #zlotyRate: number | null
  readonly #share: (name: string) => number

  /**
   * @param share Returns the part of a variant's price that the order's code leaves.
   * @param original For an exchange, the order whose unit it replaces.
   */
  constructor(id: OrderId, prices: PriceList, share: (name: string) => number, original?: ModelOrder) {
    this.id = id
    this.#prices = prices
    this.#zlotyRate = original ? original.#zlotyRate : prices.zlotyRate
    this.#share = share
    this.stock = original?.stock
    this.family = original?.family ?? []
    this.family.push(this)
  }

  get #value(): number {
    return sum(this.lines.values().map(({ value }) => value)) + this.shipping
  }

  get owed(): number {
    return this.isCancelled ? 0 : this.#value - this.goodwill
  }

  /** What staff have written off. It shrinks to the lowest debt since. */
  get writtenOff(): number {
    return this.#debts.reduce((left, { debt, added }) => Math.min(left + added, Math.max(0, debt)), 0)
  }

  /** Notes the debt at a revision, and the part of it that staff have just written off. */
  noteDebt(revision: number, debt: number, added = 0): void {
    if (this.isOpen) this.#debts = []
    else if (added > 0 || this.#debts.length > 0) this.#debts.push({ revision, debt, added })
  }

  /** Below 0, `amount` is money that has arrived. */
  addChargeback(amount: number): void {
    this.chargedBack = Math.max(0, this.chargedBack + amount)
  }

  addPayment(amount: number): void {
    this.held += amount
    this.addChargeback(-amount)
  }

  addGoodwill(amount: number): void {
    if (!this.isCancelled) this.goodwill = Math.min(this.#value, this.goodwill + amount)
  }

  reduce(name: string, amount: number): void {
    const line = this.lines.get(name)!
    line.value -= amount * line.taxFactor
    this.addGoodwill(0)
  }

  /** Applies "2 for 1" to a new order, and spreads the saving over all lines by their value. */
  makeEverySecondFree(): void {
    const listed = [...this.lines]
      .flatMap(([name, { units }]) => Array<number>(units).fill(this.#getPrice(name)))
      .sort((one, other) => other - one)
    const paid = sum(listed.filter((_price, index) => index % 2 === 0))
    for (const line of this.lines.values()) line.value *= paid / sum(listed)
  }

  /** Takes units off, those that have not shipped first unless they `comeBack`. Returns the value of one. */
  #remove(name: string, units: number, comeBack = false): number {
    const line = this.lines.get(name)!
    const each = line.value / line.units
    const shipped = Math.min(line.shipped, comeBack ? units : Math.max(0, units - line.units + line.shipped))
    line.shipped -= shipped
    line.atCounter = Math.min(line.atCounter, line.shipped)
    line.units -= units
    line.value -= units * each
    if (line.units === 0) this.lines.delete(name)
    return each / line.taxFactor
  }

  /** Adds units. New lines of a size take over the value of the `gone` units of that size or the other. */
  add(items: Items, gone: Unit[] = [], prices = (_name: string) => this.#prices): void {
    for (const [name, units] of Object.entries(items)) {
      const isNew = !this.lines.has(name)
      const empty = { units: 0, shipped: 0, atCounter: 0, value: 0 }
      const line = this.lines.getOrInsertComputed(name, () => ({
        ...empty,
        taxFactor: getTaxFactor(prices(name), name),
      }))
      for (let count = 0; count < units; count += 1) {
        const even = gone.findIndex((one) => toProduct(one.name) === toProduct(name))
        line.value +=
          line.taxFactor * (isNew && even >= 0 ? gone.splice(even, 1)[0]!.each : this.#getListed(name))
        line.units += 1
      }
    }
  }

  /** Makes the `change` of the credit with the index `entry`, and notes how to void it. */
  credit<Result>(entry: number, change: () => Result): Result {
    const { goodwill } = this
    const lines = structuredClone(this.lines)
    const result = change()
    for (const [name, line] of lines)
      for (const count of counts) line[count] -= this.lines.get(name)?.[count] ?? 0
    this.credits.set(entry, { goodwill: this.goodwill - goodwill, lines })
    return result
  }

  /** @param total The credit's amount, as the product has rounded it. */
  voidCredit(entry: number, total: number): void {
    for (const one of this.#debts) if (one.revision > entry) one.debt += total
    const { goodwill, lines } = this.credits.get(entry)!
    this.credits.delete(entry)
    this.goodwill -= goodwill
    for (const [name, taken] of lines) {
      const line = this.lines.get(name)
      if (line !== undefined) for (const count of counts) line[count] += taken[count]
      else if (taken.units > 0) this.lines.set(name, taken)
    }
    this.credited = this.credited.filter((unit) => unit.entry !== entry)
    for (const request of this.requests) request.settledBy = request.settledBy.filter((one) => one !== entry)
  }

  /**
   * Credits one unit. A shipped unit goes to `place`, and settles the oldest request for it. An unshipped gift
   * goes with the last goods.
   */
  #takeOff(name: string, entry: number, place: CreditedUnit['place'], comesBack: boolean) {
    const { shipped } = this.lines.get(name)!
    const each = this.#remove(name, 1, comesBack)
    if (shipped > (this.lines.get(name)?.shipped ?? 0)) {
      this.credited.push({ name, entry, place, stock: this.stock })
      this.listOpenRequests()
        .find((request) => request.name === name)
        ?.settledBy.push(entry)
    }
    const isGoods = (one: string): boolean => one !== gift && !downloads.includes(one)
    const losesGift = isGoods(name) && this.countToShip(gift) > 0 && !this.lines.keys().some(isGoods)
    if (losesGift) this.#remove(gift, 1)
    return { each, losesGift }
  }

  /** Credits a unit, one that has not shipped unless it `comesBack`. */
  creditUnit(name: string, entry: number, place: CreditedUnit['place'], comesBack: boolean): void {
    this.credit(entry, () => {
      this.#takeOff(name, entry, place, comesBack)
      this.addGoodwill(0)
    })
  }

  /** Returns the exchange of a unit for one item. It has the code, and the goodwill that no longer fits. */
  exchange(name: string, entry: number, place: CreditedUnit['place'], id: OrderId, item: string): ModelOrder {
    const exchange = new ModelOrder(id, this.#prices, this.#share, this)
    this.credit(entry, () => {
      const { each, losesGift } = this.#takeOff(name, entry, place, true)
      exchange.add({ [item]: 1, ...(losesGift && { [gift]: 1 }) }, [{ name, each }])
      const line = exchange.lines.get(item)!
      line.value = Math.max(0, line.value - Math.max(0, this.goodwill - this.#value))
      this.addGoodwill(0)
    })
    return exchange
  }

  chargeShipping(): void {
    this.shipping = this.#getPrice('shipping') * getTaxFactor(this.#prices, 'shipping')
  }

  /**
   * Replaces the items. Shipping is charged with the first goods, and dropped with the last.
   * @param findTaxPercent Returns the rate of a new line, which may be that of a line that it replaces.
   */
  edit(items: Items, hadParcel: boolean, findTaxPercent: (name: string) => number): void {
    const hasParcel = Object.keys(items).some((name) => !downloads.includes(name))
    if (!hasParcel) this.shipping = 0
    else if (!hadParcel && !this.isPickup) this.chargeShipping()
    const change = (name: string): number => (items[name] ?? 0) - (this.lines.get(name)?.units ?? 0)
    const added = Object.fromEntries(Object.keys(items).map((name) => [name, Math.max(0, change(name))]))
    const gone = [...this.lines.keys()].flatMap((name) => {
      const units = -change(name)
      const each = units > 0 ? this.#remove(name, units) : 0
      return Array.from({ length: Math.max(0, units) }, () => ({ name, each }))
    })
    if (gone.length + sum(Object.values(added)) === 0) return
    const earlier = this.#removed.toSorted((one, other) => (added[other.name] ?? 0) - (added[one.name] ?? 0))
    const free = [...gone, ...earlier]
    this.add(added, free, (name) => ({ ...this.#prices, taxPercent: findTaxPercent(name) }))
    this.#removed = gone.filter((unit) => free.includes(unit))
    this.addGoodwill(0)
  }

  /** Returns whether these units of a variant would all be worth the same, and so make one line. */
  isOneLine(name: string, count: number): boolean {
    if (count === 1 && !this.lines.has(name)) return true
    const kept = [...this.lines].map(([one, { units, value, taxFactor }]) => ({
      name: one,
      each: value / units / taxFactor,
    }))
    return [...kept, ...this.#removed]
      .filter((unit) => toProduct(unit.name) === toProduct(name))
      .every((unit) => Math.abs(unit.each - this.#getListed(unit.name)) < 0.001)
  }

  #getPrice(name: string): number {
    return name === gift ? 0 : getPrice(name, this.#zlotyRate)
  }

  #getListed(name: string): number {
    return this.#getPrice(name) * this.#share(name)
  }

  /** Records the shipment `number`, with one unit. */
  ship(name: string, number: number, isExtra: boolean): void {
    this.parcels.push({ number, name, isExtra, isAtCounter: this.isPickup })
    if (isExtra) this.doubts.add('overshipped')
    else this.#addShipped(this.parcels.at(-1)!, 1)
  }

  cancelShipment(parcel: Parcel): void {
    this.parcels.splice(this.parcels.indexOf(parcel), 1)
    if (!parcel.isExtra) this.#addShipped(parcel, -1)
    if (!this.parcels.some(({ isExtra }) => isExtra)) this.doubts.delete('overshipped')
  }

  #addShipped({ name, isAtCounter }: Parcel, units: number): void {
    const line = this.lines.get(name)!
    line.shipped += units
    line.atCounter = Math.max(0, Math.min(line.shipped, line.atCounter + (isAtCounter ? units : 0)))
  }

  collect(): void {
    for (const parcel of this.parcels) parcel.isAtCounter = false
    for (const line of this.lines.values()) line.atCounter = 0
  }

  listOpenRequests(): ModelRequest[] {
    return this.requests.filter(({ end, units, settledBy }) => end === null && settledBy.length < units)
  }

  /** Returns the units of a variant that open requests claim. */
  countClaimed(name: string): number {
    const open = this.listOpenRequests().filter((request) => request.name === name)
    return sum(open.map(({ units, settledBy }) => units - settledBy.length))
  }

  /** Returns the units of a variant that have yet to go into a parcel. */
  countToShip(name: string): number {
    const { units = 0, shipped = 0 } = this.lines.get(name) ?? {}
    return this.isOpen && !downloads.includes(name) ? units - shipped : 0
  }

  countAtCounter(name: string): number {
    return this.isSale ? (this.lines.get(name)?.atCounter ?? 0) : 0
  }

  /** Returns the units of a variant that the customer has, and that no credit names. */
  countWithCustomer(name: string): number {
    const { shipped = 0, atCounter = 0 } = this.lines.get(name) ?? {}
    return shipped - atCounter
  }

  countCredited(name: string, ...places: CreditedUnit['place'][]): number {
    return this.credited.filter((unit) => unit.name === name && places.includes(unit.place)).length
  }

  countOvershipped(name: string): number {
    return this.parcels.filter((parcel) => parcel.isExtra && parcel.name === name).length
  }

  /** Returns where a variant's units are, except for those that were taken out before they shipped. */
  countPlaces(name: string): Partial<Record<Place | 'overshipped', number>> {
    const { units = 0, shipped = 0, atCounter = 0 } = this.lines.get(name) ?? {}
    if (downloads.includes(name))
      return {
        toShip: this.isOpen ? units : 0,
        ...(this.isSale && { withCustomer: this.isOpen ? 0 : units }),
      }
    return {
      toShip: this.countToShip(name),
      atCounter,
      withCustomer: shipped - atCounter,
      awaited: this.countCredited(name, 'awaited'),
      restocked: this.countCredited(name, 'restocked'),
      discarded: this.countCredited(name, 'discarded'),
      kept: this.countCredited(name, 'kept'),
      overshipped: this.countOvershipped(name),
    }
  }

  /**
   * Returns the units of a variant that this order has taken from a stock, less those that it has returned
   * there.
   */
  countTakenFrom(name: string, stock: string | undefined): number {
    const restocked = this.credited.filter((unit) => unit.name === name && unit.place === 'restocked')
    const taken = stock === this.stock ? this.countTaken(name) + restocked.length : 0
    return taken - restocked.filter((unit) => unit.stock === stock).length
  }

  /** Returns the units of a variant that are out of stock for this order. */
  countTaken(name: string): number {
    const gone = this.countCredited(name, 'awaited', 'kept', 'discarded') + this.countOvershipped(name)
    return this.countToShip(name) + (this.lines.get(name)?.shipped ?? 0) + gone
  }
}

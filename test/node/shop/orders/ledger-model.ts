/**
 * What a merchant would work out on paper: what is owed for an order, and which units have left. It shares no
 * arithmetic with the product, and does not round.
 */

import { prices, type Items } from '#test/fixtures/ledger-shop.ts'

/** The units of one variant that an order still charges for. `value` includes tax. */
type Line = { units: number; shipped: number; value: number }
/** A unit that has left its line, and its value. */
type Unit = { name: string; each: number }

const sizes = ['S', 'M']
const sum = (amounts: Iterable<number>): number => [...amounts].reduce((total, amount) => total + amount, 0)

/** Returns an amount of the shop's currency in the order's. */
export type Convert = (amount: number) => number

/** One order. Amounts are in cents of its currency. */
export class ModelOrder {
  readonly lines = new Map<string, Line>()
  shipping = 0
  /** Credits that name nothing. */
  goodwill = 0
  isCancelled = false
  /** The money that arrived, less what left, and the part of the latter that the shop had no say in. */
  held = 0
  taken = 0
  /** What banks have taken back, less what has arrived since. */
  chargedBack = 0
  /** The units of each variant that left although they were not to ship. */
  readonly overshipped = new Map<string, number>()
  /** The variant of each credited unit that the customer has yet to send back. */
  readonly awaited: string[] = []
  /** The variant of each credited unit that the customer keeps after all. */
  readonly waived: string[] = []
  /** The variant of each unit that came back, but is not fit for sale. */
  readonly damaged: string[] = []
  /** The variant of each unit that came back, whether or not it is fit for sale. */
  readonly returned: string[] = []
  /** The cash on the label of each parcel whose carrier has not paid the shop yet. */
  readonly labels: number[] = []
  /** The units that the last edit has removed. The next one can put them back. */
  #removed: Unit[] = []
  readonly #isNet: boolean
  readonly #convert: Convert
  readonly #share: (name: string) => number

  /** @param share Returns the part of a variant's price that the order's code leaves. */
  constructor(isNet: boolean, convert: Convert, share = (_name: string) => 1) {
    this.#isNet = isNet
    this.#convert = convert
    this.#share = share
  }

  get #value(): number {
    return sum(this.lines.values().map(({ value }) => value)) + this.shipping
  }

  get owed(): number {
    return this.isCancelled ? 0 : this.#value - this.goodwill
  }

  /** Returns an amount that staff enter for a variant or the shipping, with tax. */
  toGross(amount: number, name = 'shipping'): number {
    return this.#isNet ? amount * (name === 'book' ? 1.07 : 1.19) : amount
  }

  /** Below 0, `amount` is money that has arrived. */
  addChargeback(amount: number): void {
    this.chargedBack = Math.max(0, this.chargedBack + amount)
  }

  addGoodwill(amount: number): void {
    if (!this.isCancelled) this.goodwill = Math.min(this.#value, this.goodwill + amount)
  }

  reduce(name: string, amount: number): void {
    this.lines.get(name)!.value -= this.toGross(amount, name)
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
  remove(name: string, units: number, comeBack = false): number {
    const line = this.lines.get(name)!
    const each = line.value / line.units
    line.shipped -= comeBack ? units : Math.max(0, units - (line.units - line.shipped))
    line.units -= units
    line.value -= units * each
    if (line.units === 0) this.lines.delete(name)
    return each
  }

  /** Adds units. New lines of a size take over the value of the `gone` units of that size or the other. */
  add(items: Items, gone: Unit[] = []): void {
    for (const [name, units] of Object.entries(items)) {
      const isNew = !this.lines.has(name)
      const line = this.lines.getOrInsert(name, { units: 0, shipped: 0, value: 0 })
      for (let count = 0; count < units; count += 1) {
        const even = gone.findIndex(
          (one) => one.name === name || [one.name, name].every((size) => sizes.includes(size)),
        )
        line.value += isNew && even >= 0 ? gone.splice(even, 1)[0]!.each : this.#getListed(name)
        line.units += 1
      }
    }
  }

  /** Returns the exchange of a unit for one item. It has the code, and the goodwill that no longer fits. */
  exchange(name: string, item: string): ModelOrder {
    const exchange = new ModelOrder(this.#isNet, this.#convert, this.#share)
    exchange.add({ [item]: 1 }, [{ name, each: this.remove(name, 1, true) }])
    const line = exchange.lines.get(item)!
    line.value = Math.max(0, line.value - Math.max(0, this.goodwill - this.#value))
    this.addGoodwill(0)
    return exchange
  }

  /** Returns an exchange that was canceled with its return, and so has left this order as it was. */
  exchangeAndUndo(name: string, item: string): ModelOrder {
    const { shipping, goodwill } = this
    const copy = new ModelOrder(this.#isNet, this.#convert, this.#share)
    Object.assign(copy, { shipping, goodwill, lines: structuredClone(this.lines) })
    return Object.assign(copy.exchange(name, item), { isCancelled: true })
  }

  edit(items: Items): void {
    const change = (name: string): number => (items[name] ?? 0) - (this.lines.get(name)?.units ?? 0)
    const added = Object.fromEntries(Object.keys(items).map((name) => [name, Math.max(0, change(name))]))
    const gone = [...this.lines.keys()].flatMap((name) => {
      const units = -change(name)
      const each = units > 0 ? this.remove(name, units) : 0
      return Array.from({ length: Math.max(0, units) }, () => ({ name, each }))
    })
    if (gone.length + sum(Object.values(added)) === 0) return
    const earlier = this.#removed.toSorted((one, other) => (added[other.name] ?? 0) - (added[one.name] ?? 0))
    const free = [...gone, ...earlier]
    this.add(added, free)
    this.#removed = gone.filter((unit) => free.includes(unit))
    this.addGoodwill(0)
  }

  /** Returns whether these units of a variant would all be worth the same, and so make one line. */
  isOneLine(name: string, count: number): boolean {
    if (count === 1 && !this.lines.has(name)) return true
    const removed = this.#removed.map((unit) => [unit.name, { units: 1, value: unit.each }] as const)
    return [...this.lines, ...removed]
      .filter(([one]) => one === name || [one, name].every((size) => sizes.includes(size)))
      .every(([one, { units, value }]) => Math.abs(value / units - this.#getListed(one)) < 0.001)
  }

  #getPrice(name: string): number {
    return this.#convert(prices[name as keyof typeof prices])
  }

  #getListed(name: string): number {
    return this.toGross(this.#getPrice(name) * this.#share(name), name)
  }

  /** Returns the units of a variant that are out of stock for this order. */
  countTaken(name: string, isOpen: boolean): number {
    return this.countSetAside(name, isOpen) + this.countAtCustomer(name)
  }

  /** Returns the units of a variant that are in the warehouse, but are damaged or wait to ship. */
  countSetAside(name: string, isOpen: boolean): number {
    const { units = 0, shipped = 0 } = this.lines.get(name) ?? {}
    const damaged = this.damaged.filter((one) => one === name).length
    return (isOpen ? units - shipped : 0) + damaged
  }

  /** Returns the units of a variant that the customer has, whether or not they were credited. */
  countAtCustomer(name: string): number {
    const credited = [...this.awaited, ...this.waived].filter((one) => one === name).length
    return (this.lines.get(name)?.shipped ?? 0) + (this.overshipped.get(name) ?? 0) + credited
  }
}

import type { StoredProduct } from '#node/shop/catalog/product.ts'
import { singleVariantTitle } from '#node/shop/catalog/variant.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { ListColumn } from './arrays.ts'
import type { Part, TakePart } from './cache/parts.ts'
import { OptionPool } from './option-pool.ts'
import type { AddedTax } from './product-query.ts'

/** Matches the option values that mean "no value", and are ignored. */
const placeholderPattern = new RegExp(`^\\s*(?:${singleVariantTitle}\\s*)?$`, 'i')

/** The length limit of an attribute's value that can be a filter. */
const filterLengthMax = 60

/** The codes that stand in for the tax class of a variant without one. */
const untaxedCode = -1
const giftCardCode = -2

/** The prices and option values of the variants, and the attributes that they share, by product row id. */
export class VariantColumns {
  /** The prices of a product: one for each distinct pair of a price and a tax class. */
  readonly prices = new ListColumn()
  /**
   * For each of a product's `prices`: the index of its class in `#taxClassNames`, `untaxedCode` or `giftCardCode`.
   */
  readonly #taxClasses = new ListColumn(Int32Array)
  /** The tax classes that have occurred. The standard class is ''. */
  readonly #taxClassNames: string[] = []
  readonly #taxClassCodes = new Map<string, number>()
  /**
   * By currency, and by whether a tax is added: `prices` as they were last asked for. `set` keeps them up to
   * date.
   */
  readonly #taxed = new Map<string, { readonly tax: AddedTax; readonly prices: ListColumn }>()
  /** The distinct option values of a product in the merchant's order, as codes of `pool`. */
  readonly values = new ListColumn(Int32Array)
  /**
   * For each product: the length of one variant entry, followed by one entry per variant. An entry is the
   * index of the variant's price in the product's `prices`, and then the codes of the variant's option
   * values, padded with -1.
   */
  readonly records = new ListColumn(Int32Array)
  /**
   * The distinct values of a product's attributes, as codes of `pool`. They count as option values that every
   * variant has. A value that is too long for a filter is stored as the empty value, which is never listed.
   */
  readonly attributes = new ListColumn(Int32Array)
  readonly pool = new OptionPool()

  set(id: number, product: StoredProduct): void {
    const { pool } = this
    const prices = new Map<string, { place: number; amount: number; taxClass: number }>()
    const values = new Map<number, number>()
    let width = 0
    const untaxed = product.isGiftCard ? giftCardCode : untaxedCode
    const variants = product.variants.map(({ options, price: { amount }, taxable, taxClass: name }) => {
      const codes = Object.entries(options)
        .filter(([, value]) => !placeholderPattern.test(value))
        .map(([name, value]) => pool.intern({ name, value }))
      for (const code of codes) values.getOrInsert(pool.valueIds[code]!, code)
      width = Math.max(width, codes.length)
      const taxClass = taxable === false ? untaxed : this.#internTaxClass(name ?? '')
      const { place } = prices.getOrInsert(`${amount} ${taxClass}`, { place: prices.size, amount, taxClass })
      return { place, codes }
    })
    const records = [width + 1]
    for (const { place, codes } of variants) {
      records.push(place)
      for (let at = 0; at < width; at += 1) records.push(codes[at] ?? -1)
    }
    this.prices.set(
      id,
      Array.from(prices.values(), ({ amount }) => amount),
    )
    this.#taxClasses.set(
      id,
      Array.from(prices.values(), ({ taxClass }) => taxClass),
    )
    for (const taxed of this.#taxed.values()) taxed.prices.set(id, this.#addTax(id, taxed.tax))
    const ordered: number[] = []
    for (const { name, values: listed } of variants.length > 1 ? product.options : [])
      for (const value of listed) {
        const valueId = pool.valueIds[pool.intern({ name, value })]!
        const code = values.get(valueId)
        if (values.delete(valueId)) ordered.push(code!)
      }
    this.values.set(id, [...ordered, ...values.values()])
    this.records.set(id, records)
    this.attributes.set(id, this.#internAttributes(id, product))
  }

  #internTaxClass(name: string): number {
    return this.#taxClassCodes.getOrInsertComputed(name, () => this.#taxClassNames.push(name) - 1)
  }

  #addTax(id: number, { add, currency }: AddedTax): number[] {
    const codes = [...this.#taxClasses.get(id)]
    return Array.from(this.prices.get(id), (entered, at) => {
      const code = codes[at]!
      const amount = priceVariant({ price: entered, isGiftCard: code === giftCardCode }, { currency })
      return add && code >= 0 ? add(amount, this.#taxClassNames[code] || null) : amount
    })
  }

  /** Returns `prices`, with a tax added if one is given. Each product's prices keep their sequence. */
  getPrices(tax: AddedTax | undefined): ListColumn {
    if (tax === undefined) return this.prices
    const name = `${tax.currency.code} ${!tax.add}`
    const known = this.#taxed.get(name)
    if (known?.tax.key === tax.key) return known.prices
    const prices = new ListColumn()
    for (let id = 0; id < this.prices.ends.length; id += 1) prices.set(id, this.#addTax(id, tax))
    this.#taxed.set(name, { tax, prices })
    return prices
  }

  /** Returns the codes of a product's attributes, except those that have the name of one of its options. */
  #internAttributes(id: number, { attributes }: StoredProduct): number[] {
    if (attributes === undefined) return []
    const { pool } = this
    const options = new Set(Array.from(this.values.get(id), (code) => pool.optionIds[code]))
    const codes = new Map<number, number>()
    for (const { name, values } of attributes)
      for (const value of values) {
        const code = pool.intern({ name, value: value.length > filterLengthMax ? '' : value })
        if (!options.has(pool.optionIds[code])) codes.getOrInsert(pool.valueIds[code]!, code)
      }
    return [...codes.values()]
  }

  /** Returns the number of a product's variants. */
  count(id: number): number {
    const { records } = this
    return (records.getLength(id) - 1) / records.values[records.starts[id]!]!
  }

  *save(): Iterable<Part> {
    for (const column of [this.prices, this.values, this.records, this.attributes]) yield* column.save()
    yield* this.#taxClasses.save()
    yield this.#taxClassNames.slice()
    yield this.pool.texts.slice()
  }

  *restore(take: TakePart): Generator<void, void> {
    for (const column of [this.prices, this.values, this.records, this.attributes]) column.restore(take)
    this.#taxClasses.restore(take)
    for (const name of take<string[]>()) this.#internTaxClass(name)
    yield* this.pool.restore(take<string[]>())
  }
}

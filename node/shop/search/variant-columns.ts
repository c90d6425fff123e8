import type { Product } from '#node/shop/catalog/product.ts'
import { singleVariantTitle } from '#node/shop/catalog/variant.ts'
import { ListColumn } from './arrays.ts'
import type { Part, TakePart } from './cache/parts.ts'
import { toValueKey } from './option-keys.ts'
import { OptionPool } from './option-pool.ts'

/**
 * Finds each variant's options and price in a product's canonical JSON, which is much faster than parsing it.
 * Text inside a JSON string can't match, because its quotes are escaped.
 */
const variantPattern = /"options":(\{(?:"(?:[^"\\]|\\.)*"[:,]?)*\}),"price":\{"amount":(\d+)/g
/** How many combinations of option values are remembered. Most products repeat the same few. */
const combinationsMax = 2_000
/** `#orders` does not cache the options of a product with more values than this, which bounds its memory. */
const rememberedValuesMax = 40
/** Option values that mean "no value", and are ignored. */
const placeholderKeys = ['', toValueKey(singleVariantTitle)]

/** The length limit of an attribute's value that can be a filter. */
const filterLengthMax = 60

/** The prices and option values of the variants, and the attributes that they share, by product row id. */
export class VariantColumns {
  /** The distinct prices of a product. */
  readonly prices = new ListColumn()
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
  readonly #combinations = new Map<string, number[]>()
  /** Caches the results of `#readOrder`, by the JSON of the product's `options`. */
  readonly #orders = new Map<string, number[]>()

  set(id: number, json: string): void {
    const prices = new Map<number, number>()
    const values = new Map<number, number>()
    const variants: { readonly place: number; readonly codes: readonly number[] }[] = []
    let width = 0
    // Start scanning at the variants, which skips the description, the bulk of the JSON.
    const variantsAt = json.lastIndexOf('"variants":[')
    variantPattern.lastIndex = variantsAt
    for (let match; (match = variantPattern.exec(json)) !== null;) {
      const codes = this.#combinations.get(match[1]!) ?? this.#intern(match[1]!)
      for (const code of codes) values.getOrInsert(this.pool.valueIds[code]!, code)
      variants.push({ place: prices.getOrInsert(Number(match[2]), prices.size), codes })
      width = Math.max(width, codes.length)
    }
    const records = [width + 1]
    for (const { place, codes } of variants) {
      records.push(place)
      for (let at = 0; at < width; at += 1) records.push(codes[at] ?? -1)
    }
    this.prices.set(id, [...prices.keys()])
    const ordered: number[] = []
    for (const value of variants.length > 1 ? this.#readOrder(json, variantsAt) : []) {
      const code = values.get(value)
      if (values.delete(value)) ordered.push(code!)
    }
    this.values.set(id, [...ordered, ...values.values()])
    this.records.set(id, records)
    this.attributes.set(id, this.#readAttributes(id, json, variantsAt))
  }

  /** Returns the codes of a product's attributes, except those that have the name of one of its options. */
  #readAttributes(id: number, json: string, variantsAt: number): number[] {
    // In the canonical JSON, `attributes` is one of the last keys. Parse only the part that begins with it.
    const at = json.indexOf('"attributes":[', variantsAt)
    if (at < 0) return []
    const { pool } = this
    const options = new Set(Array.from(this.values.get(id), (code) => pool.optionIds[code]))
    const codes = new Map<number, number>()
    for (const { name, values } of (JSON.parse(`{${json.slice(at)}`) as Product).attributes)
      for (const value of values) {
        const code = pool.intern({ name, value: value.length > filterLengthMax ? '' : value })
        if (!options.has(pool.optionIds[code])) codes.getOrInsert(pool.valueIds[code]!, code)
      }
    return [...codes.values()]
  }

  /**
   * Returns the ids of a product's option values, in the merchant's order. In the canonical JSON, `options`
   * comes directly before `variants`.
   */
  #readOrder(json: string, variantsAt: number): number[] {
    const text = json.slice(json.lastIndexOf('"options":[', variantsAt) + '"options":'.length, variantsAt - 1)
    const known = this.#orders.get(text)
    if (known !== undefined) return known
    const options = JSON.parse(text) as Product['options']
    const order = options.flatMap(({ name, values }) =>
      values.map((value) => this.pool.valueIds[this.pool.intern({ name, value })]!),
    )
    if (this.#orders.size >= combinationsMax) this.#orders.clear()
    if (order.length <= rememberedValuesMax) this.#orders.set(JSON.stringify(options), order)
    return order
  }

  #intern(json: string): number[] {
    const options = JSON.parse(json) as { [name: string]: string }
    const codes = Object.entries(options)
      .filter(([, value]) => !placeholderKeys.includes(toValueKey(value)))
      .map(([name, value]) => this.pool.intern({ name, value }))
    if (this.#combinations.size >= combinationsMax) this.#combinations.clear()
    // Use a newly built string as the cache key. `json` is a substring of the product's JSON, and V8 would
    // keep that whole string in memory for it.
    this.#combinations.set(JSON.stringify(options), codes)
    return codes
  }

  /** Returns the number of a product's variants. */
  count(id: number): number {
    const { records } = this
    return (records.getLength(id) - 1) / records.values[records.starts[id]!]!
  }

  *save(): Iterable<Part> {
    for (const column of [this.prices, this.values, this.records, this.attributes]) yield* column.save()
    yield this.pool.texts.slice()
  }

  *restore(take: TakePart): Generator<void, void> {
    for (const column of [this.prices, this.values, this.records, this.attributes]) column.restore(take)
    yield* this.pool.restore(take<string[]>())
  }
}

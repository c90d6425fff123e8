import { singleVariantTitle } from '../catalog/variant.ts'
import { ListColumn } from './arrays.ts'
import type { Part, TakePart } from './cache/parts.ts'
import { OptionPool } from './option-pool.ts'

/**
 * Finds each variant's options and price in a product's canonical JSON, much faster than parsing it. Within a
 * string, the quotes are escaped.
 */
const variantPattern = /"options":(\{(?:"(?:[^"\\]|\\.)*"[:,]?)*\}),"price":\{"amount":(\d+)/g
/** How many combinations of option values are remembered. Most products repeat the same few. */
const combinationsMax = 2_000

/** The prices and option values of the variants, by product row id. */
export class VariantColumns {
  /** The distinct prices of a product. */
  readonly prices = new ListColumn()
  /** The distinct option values of a product, as codes of `pool`. */
  readonly values = new ListColumn(Int32Array)
  /**
   * The length of a record, and then a record for each variant: its place in `prices`, and its codes, padded
   * with -1.
   */
  readonly records = new ListColumn(Int32Array)
  readonly pool = new OptionPool()
  readonly #combinations = new Map<string, number[]>()

  set(id: number, json: string): void {
    const prices = new Map<number, number>()
    const values = new Map<number, number>()
    const variants: { readonly place: number; readonly codes: readonly number[] }[] = []
    let width = 0
    // Skips the description, which is most of the text.
    variantPattern.lastIndex = json.lastIndexOf('"variants":[')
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
    this.values.set(id, [...values.values()])
    this.records.set(id, records)
  }

  #intern(json: string): number[] {
    const options = JSON.parse(json) as { [name: string]: string }
    const codes = Object.entries(options)
      .filter(([, value]) => value.trim() !== '' && value !== singleVariantTitle)
      .map(([name, value]) => this.pool.intern({ name, value }))
    if (this.#combinations.size >= combinationsMax) this.#combinations.clear()
    // `json` is a substring, which would keep the whole product in memory.
    this.#combinations.set(JSON.stringify(options), codes)
    return codes
  }

  /** Returns the number of a product's variants. */
  count(id: number): number {
    const { records } = this
    return (records.getLength(id) - 1) / records.values[records.starts[id]!]!
  }

  *save(): Iterable<Part> {
    for (const column of [this.prices, this.values, this.records]) yield* column.save()
    yield this.pool.texts.slice()
  }

  *restore(take: TakePart): Generator<void, void> {
    for (const column of [this.prices, this.values, this.records]) column.restore(take)
    yield* this.pool.restore(take<string[]>())
  }
}

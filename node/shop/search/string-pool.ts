import { restoredTextsPerStep } from './cache/parts.ts'
import { normalize, toHandle } from './text/characters.ts'

/**
 * Interns the values of a column (category, vendor or tag) as small integer codes. Each spelling gets its own
 * code, but spellings that differ only in case count as the same value.
 */
export class StringPool {
  readonly #codes = new Map<string, number>()
  readonly #codesByHandle = new Map<string, number[]>()
  readonly texts: string[] = []
  /**
   * For each value that has several spellings: the codes of all its spellings, keyed by the first of those
   * codes.
   */
  readonly spellings = new Map<number, readonly number[]>()
  /** Maps each code to the code of the first spelling of the same value. */
  readonly #firstCodes: number[] = []

  intern(text: string): number {
    const known = this.#codes.get(text)
    if (known !== undefined) return known
    const code = this.texts.push(text) - 1
    this.#codes.set(text, code)
    const handle = toHandle(text)
    const alike = this.#codesByHandle.get(handle)
    this.#codesByHandle.set(handle, [...(alike ?? []), code])
    const codes = alike === undefined ? [code] : this.find(text)
    this.#firstCodes.push(codes[0]!)
    if (codes.length > 1) this.spellings.set(codes[0]!, codes)
    return code
  }

  /** Returns one code for each value among `texts`. */
  internDistinct(texts: readonly string[]): number[] {
    const codes = texts.map((text) => this.intern(text))
    if (this.spellings.size === 0) return codes
    return [...new Map(codes.map((code) => [this.#firstCodes[code], code])).values()]
  }

  /** Fills an empty pool with the `texts` of another, and yields after each step. */
  *restore(texts: readonly string[]): Generator<void, void> {
    for (const text of texts) if ((this.intern(text) + 1) % restoredTextsPerStep === 0) yield
  }

  /** Returns the codes of all spellings of a name. */
  find(text: string): number[] {
    const lower = normalize(text)
    return this.findByHandle(text).filter((code) => normalize(this.texts[code]!) === lower)
  }

  /** Returns the codes of the names that have the same handle as `text`. */
  findByHandle(text: string): readonly number[] {
    return this.#codesByHandle.get(toHandle(text)) ?? []
  }
}

import { restoredTextsPerStep } from './cache/parts.ts'

/** Interns the values of a column (category, vendor or tag) as small integer codes. */
export class StringPool {
  readonly #codes = new Map<string, number>()
  readonly texts: string[] = []

  intern(text: string): number {
    const known = this.#codes.get(text)
    if (known !== undefined) return known
    this.#codes.set(text, this.texts.length)
    return this.texts.push(text) - 1
  }

  /** Fills an empty pool with the `texts` of another, and yields after each step. */
  *restore(texts: readonly string[]): Generator<void, void> {
    for (const text of texts) if ((this.intern(text) + 1) % restoredTextsPerStep === 0) yield
  }

  /** Returns the code to filter by: null if there is no filter value, and -1, which matches nothing, for an unknown value. */
  find(text: string | undefined): number | null {
    return text === undefined ? null : (this.#codes.get(text) ?? -1)
  }
}

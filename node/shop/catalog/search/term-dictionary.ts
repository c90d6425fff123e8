import { countBits, editDistance, toLetterMask, editDistanceMax } from './edit-distance.ts'
import { tokenize, type QueryWord } from './terms.ts'

/** How a dictionary word matches a query word. */
export const matchKinds = { none: 0, prefix: 1, exact: 2 } as const

/**
 * The words that spelling correction applies to: letters only. A word with digits is a model number or a size, where a
 * similar word means a different product.
 */
const correctable = /^\p{L}{3,40}$/u

/** Maps the words of titles, categories, vendors and tags to integer term ids. */
export class TermDictionary {
  readonly #codes = new Map<string, number>()
  readonly words: string[] = []
  /** For each word, a bit mask of its letters, or 0 if the word is never offered as a spelling correction. */
  readonly #letterMasks: number[] = []

  /** Returns the term ids of a normalized text, adding new words to the dictionary. */
  encode(text: string): number[] {
    return tokenize(text).map((word) => this.#intern(word))
  }

  #intern(word: string): number {
    const known = this.#codes.get(word)
    if (known !== undefined) return known
    this.#codes.set(word, this.words.length)
    this.#letterMasks.push(correctable.test(word) ? toLetterMask(word) : 0)
    return this.words.push(word) - 1
  }

  /** Returns, for each term id, how that term matches the query word (see `matchKinds`). */
  match({ normalized, forms, isPrefix }: QueryWord): Uint8Array {
    const found = new Uint8Array(this.words.length)
    if (isPrefix)
      for (const [code, word] of this.words.entries())
        if (word.startsWith(normalized)) found[code] = matchKinds.prefix
    for (const form of forms) {
      const code = this.#codes.get(form)
      if (code !== undefined) found[code] = matchKinds.exact
    }
    return found
  }

  /** Returns the closest word by edit distance, or null. Ties go to the word in more products, then alphabetically. */
  findCorrection({ normalized, isPrefix }: QueryWord, productCounts: Int32Array): string | null {
    const edits = editDistanceMax(normalized.length)
    if (edits === 0 || !correctable.test(normalized)) return null
    const letters = toLetterMask(normalized)
    let best: { word: string; cost: number; count: number } | null = null
    for (const [code, word] of this.words.entries()) {
      const count = productCounts[code] ?? 0
      const known = this.#letterMasks[code] ?? 0
      if (count === 0 || known === 0) continue
      // Skip words that can't be close enough: each query letter that `word` lacks costs at least one edit, and so does
      // each letter by which the query is longer.
      if (countBits(letters & ~known) > edits || normalized.length > word.length + edits) continue
      const { whole, prefix } = editDistance(normalized, word)
      if ((isPrefix ? prefix : whole) > edits) continue
      // Typos in the first letter are rare, so they cost more.
      const cost =
        Math.min(2 * whole, isPrefix ? 2 * prefix + 1 : Infinity) + (normalized[0] === word[0] ? 0 : 1)
      if (best !== null && cost > best.cost) continue
      const isBetter =
        best === null || cost < best.cost || count > best.count || (count === best.count && word < best.word)
      if (isBetter) best = { word, cost, count }
    }
    return best?.word ?? null
  }
}

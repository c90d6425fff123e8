import type { Part } from '#node/shop/search/cache/parts.ts'
import { allFields, fieldBitsCount } from './fields.ts'

/**
 * Local copies of imported constants. V8 would otherwise reload the imported binding for each posting in the
 * hot loops.
 */
const offsetShift = fieldBitsCount
const fieldsMask = allFields

/**
 * The number of consecutive product row ids in one segment of the index. It is chosen so that a product's
 * offset in the segment and the field bits together fit into 16 bits.
 */
export const segmentRows = 1 << (16 - fieldBitsCount)

/**
 * Two parallel lists: term ids, and a posting for each. A posting is a 16-bit number: the product's offset in
 * the segment, followed by the bits of the fields that contain the term.
 */
export type Postings = { readonly terms: number[]; readonly postings: number[] }

/**
 * Terms to look up. `byFields` maps the field bits of a posting to the match value (a score with flags) that
 * the product gets.
 */
export type Lookup = { readonly terms: readonly number[]; readonly byFields: Uint16Array }

/**
 * The match value of each product, by row id. When several postings match a product, the highest value wins,
 * and the bits in the mask `flags` are combined with OR.
 */
export type Matches = { readonly values: Uint16Array; readonly flags: number }

/** The inverted index of a range of products. It is immutable, and a change replaces it. */
export class Segment {
  /**
   * The term ids in ascending order. The postings of `terms[i]` are at `offsets[i]` up to `offsets[i + 1]`.
   */
  readonly #terms: Int32Array<ArrayBuffer>
  readonly #offsets: Int32Array<ArrayBuffer>
  readonly #postings: Uint16Array<ArrayBuffer>

  constructor(terms = new Int32Array(0), offsets = new Int32Array(1), postings = new Uint16Array(0)) {
    this.#terms = terms
    this.#offsets = offsets
    this.#postings = postings
  }

  /** Returns the segment's arrays, in the order in which the constructor takes them. */
  save(): Part[] {
    return [this.#terms, this.#offsets, this.#postings]
  }

  /**
   * Returns a segment without the products that `isChanged` flags by offset, and with the `added` postings.
   * Calls `onRemoved` for each posting that it drops. All term ids are below `termsEnd`.
   */
  replace(
    isChanged: Uint8Array,
    added: Postings,
    termsEnd: number,
    onRemoved: (term: number, posting: number) => void,
  ): Segment {
    // This is a counting sort. `next` first counts each term's postings. After `#allocate`, it holds the
    // position at which each term's next posting is written.
    const next = new Int32Array(termsEnd)
    const terms = this.#terms
    const offsets = this.#offsets
    const postings = this.#postings
    for (let index = 0; index < terms.length; index += 1) {
      let count = 0
      for (let at = offsets[index]!; at < offsets[index + 1]!; at += 1)
        if (isChanged[postings[at]! >> offsetShift] === 0) count += 1
        else onRemoved(terms[index]!, postings[at]!)
      next[terms[index]!] = count
    }
    for (let at = 0; at < added.terms.length; at += 1) next[added.terms[at]!]! += 1
    const segment = Segment.#allocate(next)
    const merged = segment.#postings
    for (let index = 0; index < terms.length; index += 1) {
      let to = next[terms[index]!]!
      for (let at = offsets[index]!; at < offsets[index + 1]!; at += 1)
        if (isChanged[postings[at]! >> offsetShift] === 0) merged[to++] = postings[at]!
      next[terms[index]!] = to
    }
    for (let at = 0; at < added.terms.length; at += 1) merged[next[added.terms[at]!]!++] = added.postings[at]!
    return segment
  }

  /**
   * Creates a segment with room for `counts[term]` postings of each term, and replaces the counts with the
   * offsets.
   */
  static #allocate(counts: Int32Array): Segment {
    const terms = [] as number[]
    const offsets = [0]
    for (let term = 0, offset = 0; term < counts.length; term += 1) {
      const count = counts[term]!
      if (count === 0) continue
      counts[term] = offset
      offset += count
      terms.push(term)
      offsets.push(offset)
    }
    return new Segment(new Int32Array(terms), new Int32Array(offsets), new Uint16Array(offsets.at(-1)!))
  }

  /**
   * Records in `matches` the products of this segment that contain one of the `wanted` terms, which must be
   * in ascending order. `first` is the segment's first row id.
   */
  search(wanted: Int32Array, byFields: Uint16Array, matches: Matches, first: number): void {
    const terms = this.#terms
    for (let at = 0, low = 0; at < wanted.length; at += 1) {
      const term = wanted[at]!
      for (let high = terms.length; low < high;) {
        const middle = (low + high) >>> 1
        if (terms[middle]! < term) low = middle + 1
        else high = middle
      }
      if (low < terms.length && terms[low] === term) this.#collect(low, byFields, matches, first)
    }
  }

  /**
   * Like `search`, but faster for many terms. For each term id, `byTerm` has the index of the term's entry in
   * `lookups` plus 1, or 0 if the term is not wanted.
   */
  scan(byTerm: Uint8Array, lookups: readonly Lookup[], matches: Matches, first: number): void {
    const terms = this.#terms
    for (let index = 0; index < terms.length; index += 1) {
      const position = byTerm[terms[index]!]!
      if (position !== 0) this.#collect(index, lookups[position - 1]!.byFields, matches, first)
    }
  }

  #collect(index: number, byFields: Uint16Array, { values, flags }: Matches, first: number): void {
    const postings = this.#postings
    for (let at = this.#offsets[index]!, end = this.#offsets[index + 1]!; at < end; at += 1) {
      const posting = postings[at]!
      const id = first + (posting >> offsetShift)
      const match = byFields[posting & fieldsMask]!
      const known = values[id]!
      values[id] = (match > known ? match : known) | ((match | known) & flags)
    }
  }
}

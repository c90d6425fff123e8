/** How well products fit what was typed. Only the product counts, never how common a word is. */
import type { Names, ProductColumns } from './columns.ts'
import { fits } from './glossary.ts'
import type { Term, Word } from './terms.ts'

/** A word in the title gives more than all other places. One that is only in the description gives nothing. */
const points = { titleWhole: 40, titleBeginning: 32, vendor: 12, category: 8, tag: 4 } as const
/** By `fits`. */
const titlePoints = [0, points.titleBeginning, points.titleWhole] as const
/** Further words must occur, but do not change the order. Their points fit into a byte with those of `exactMark`. */
const rankedTermsMax = 5

/** The mark of a product whose SKU or handle was typed. */
export const exactMark = 255

/** The points that a word gives a product, by each glossary word in its title and by each vendor, category and tag. */
class WordPoints {
  readonly #columns: ProductColumns
  readonly #title: Uint8Array
  readonly #vendor: Uint8Array
  readonly #category: Uint8Array
  readonly #tag: Uint8Array

  constructor(columns: ProductColumns, word: Word) {
    const fitting = columns.glossary.fitsOf(word)
    const given = ({ words }: Names, value: number): Uint8Array =>
      Uint8Array.from(words, (codes) => (codes.some((code) => fitting[code] !== fits.not) ? value : 0))
    this.#columns = columns
    this.#title = fitting.map((fit) => titlePoints[fit]!)
    this.#vendor = given(columns.vendors, points.vendor)
    this.#category = given(columns.categories, points.category)
    this.#tag = given(columns.tagNames, points.tag)
  }

  of(id: number): number {
    const { titleWords, vendor, category, tags } = this.#columns
    let best = 0
    const words = titleWords[id]!
    for (let at = 0; at < words.length; at += 1) best = Math.max(best, this.#title[words[at]!]!)
    if (best > 0) return best
    best = Math.max(this.#vendor[vendor[id]!]!, this.#category[category[id]!]!)
    if (best > 0) return best
    for (const tag of tags[id]!) best = Math.max(best, this.#tag[tag]!)
    return best
  }
}

/** Marks each of the products: one more than its points. */
export function mark(
  columns: ProductColumns,
  marks: Uint8Array,
  found: readonly number[],
  terms: readonly Term[],
): void {
  for (const id of found) marks[id] = 1
  for (const { alternatives } of terms.slice(0, rankedTermsMax)) {
    const ranked = alternatives.map((words) => words.map((word) => new WordPoints(columns, word)))
    const [first] = ranked[0] ?? []
    if (first !== undefined && ranked.length === 1 && ranked[0]?.length === 1) {
      // Nearly always, and it may be for all products.
      for (const id of found) marks[id]! += first.of(id)
      continue
    }
    for (const id of found) {
      const given = ranked.map((words) => Math.min(...words.map((word) => word.of(id))))
      marks[id]! += Math.max(...given)
    }
  }
}

/** Relevance scoring. Unlike BM25, a score depends only on the product, never on how common a word is. */

import type { StringPool, ProductColumns } from './columns.ts'
import { matchKinds } from './term-dictionary.ts'
import type { Term, QueryWord } from './terms.ts'

/** Score per matching field. A title match outranks any other match, and a description match scores 0. */
const fieldScores = { titleExact: 40, titlePrefix: 32, vendor: 12, category: 8, tag: 4 } as const
/** The score of a title word, by how it matches a query word: not at all, as a prefix, or exactly (`matchKinds`). */
const titleScores = [0, fieldScores.titlePrefix, fieldScores.titleExact] as const
/**
 * Maximum query terms that add to a product's score, which keeps it below `exactMatchScore` (255). Further terms must still
 * match.
 */
const rankedTermsMax = 5

/** The score of a product whose SKU or handle matches the query. */
export const exactMatchScore = 255

/** Returns a function that scores a product for one query word, using lookup tables by title term, vendor, category and tag. */
function createScorer(columns: ProductColumns, word: QueryWord): (id: number) => number {
  const { titleWords, vendor, category, tags } = columns
  const matches = columns.dictionary.match(word)
  const scoreValues = ({ words }: StringPool, value: number): Uint8Array =>
    Uint8Array.from(words, (codes) => (codes.some((code) => matches[code] !== matchKinds.none) ? value : 0))
  const byTitleWord = matches.map((kind) => titleScores[kind]!)
  const byVendor = scoreValues(columns.vendors, fieldScores.vendor)
  const byCategory = scoreValues(columns.categories, fieldScores.category)
  const byTag = scoreValues(columns.tagNames, fieldScores.tag)
  return (id) => {
    let best = 0
    const words = titleWords[id]!
    for (let at = 0; at < words.length; at += 1) best = Math.max(best, byTitleWord[words[at]!]!)
    if (best > 0) return best
    best = Math.max(byVendor[vendor[id]!]!, byCategory[category[id]!]!)
    if (best > 0) return best
    for (const tag of tags[id]!) best = Math.max(best, byTag[tag]!)
    return best
  }
}

/** Writes each found product's score plus 1 into `scores`, so that 0 means no match. */
export function scoreProducts(
  columns: ProductColumns,
  scores: Uint8Array,
  found: readonly number[],
  terms: readonly Term[],
): void {
  for (const id of found) scores[id] = 1
  for (const { alternatives } of terms.slice(0, rankedTermsMax)) {
    const ranked = alternatives.map((words) => words.map((word) => createScorer(columns, word)))
    const [first] = ranked[0] ?? []
    if (first !== undefined && ranked.length === 1 && ranked[0]?.length === 1) {
      // Fast path for a single word without synonyms: the common case, which may match every product.
      for (const id of found) scores[id]! += first(id)
      continue
    }
    for (const id of found) {
      const alternativeScores = ranked.map((scorers) => Math.min(...scorers.map((score) => score(id))))
      scores[id]! += Math.max(...alternativeScores)
    }
  }
}

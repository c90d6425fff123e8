/** Relevance scoring. Unlike BM25, a score does not depend on how common a word is. */

import { allFields, fieldBits } from './index/fields.ts'
import type { TextIndex } from './index/text-index.ts'
import type { Alternative, Clause, Origin } from './query.ts'
import { countBits } from './text/edit-distance.ts'
import { createWordMatcher, type WordMatcher, type QueryWord, type Relation } from './word-matching.ts'

/**
 * The score of a match in each field. This score is multiplied by a weight from `relationWeights` and one
 * from `originWeights`. Each word (clause) of a query gets the score of its best match.
 */
const fieldScores = { title: 800, options: 520, vendor: 360, category: 280, tags: 200 } as const
const descriptionScore = 80
/** The weight of each relation between a term and a query word. */
export const relationWeights: { readonly [R in Relation]: number } = {
  typed: 1,
  spelling: 0.97,
  form: 0.94,
  head: 0.8,
  guessedHead: 0.6,
  prefix: 0.55,
  modifier: 0.5,
}
const originWeights: { readonly [O in Origin]: number } = {
  token: 1,
  joinedLeft: 1,
  joinedRight: 1,
  synonym: 0.9,
  split: 0.7,
}
/** The score of each clause that a SKU, barcode or handle satisfies. A full match outranks any title. */
const codeScores = { full: 1_000, parts: 150, substring: 30 } as const

/**
 * A match value is a score followed by these flag bits, which any match of the clause may set. `variant`
 * means that an option value, SKU or barcode matched. Each other flag adds one point: the word is also in the
 * category, it is also in a tag, or it appears joined to its left or right neighbor in the query.
 */
const flags = { variant: 1, category: 2, tags: 4, joinedLeft: 8, joinedRight: 16 } as const
const flagsCount = 5
const allFlags = (1 << flagsCount) - 1

/**
 * The sum of each product's matches, by row id. Each 32-bit entry packs three numbers. The highest byte is
 * the number of clauses (query words) that the product satisfies. The next byte is the number of clauses that
 * one of its variants satisfies. The low two bytes are the score.
 */
export type Tally = Int32Array
const clauseUnit = 1 << 24
const variantUnit = 1 << 16
/** Maps each match value to the amount that it adds to a tally. */
const matchValues = new Int32Array((codeScores.full + 1) << flagsCount).map((_, match) => {
  const score = (match >> flagsCount) + countBits(match & allFlags & ~flags.variant)
  return match === 0 ? 0 : clauseUnit + (match & flags.variant) * variantUnit + score
})

/** Returns the number of satisfied clauses from one product's entry in a tally. */
export function countClauses(value: number): number {
  return value >> 24
}

/** Returns `Ranking.scores` for the products that satisfy at least `count` clauses. */
export function toScores(tally: Tally, count: number): Uint16Array {
  const scores = new Uint16Array(tally.length)
  const least = count * clauseUnit
  for (let id = 0; id < tally.length; id += 1) {
    const value = tally[id]!
    // Multiply by 0 or 1 instead of using an `if`, which the CPU would mispredict for every other product.
    scores[id] = +(value >= least) * (2 * (value & 0xffff) + +((value & 0xff0000) !== 0))
  }
  return scores
}

/**
 * The products whose SKU, barcode or handle matches the part of the query from clause `first` to clause
 * `last`.
 */
export type CodeHits = {
  readonly ids: readonly number[]
  readonly match: keyof typeof codeScores
  readonly first: number
  readonly last: number
}

const matchTables = new Map<string, Uint16Array>()

/** Returns a table that maps each combination of field bits to a match value (a score with flags). */
function getMatchTable(origin: Origin, relation: Relation): Uint16Array {
  return matchTables.getOrInsertComputed(`${origin} ${relation}`, () =>
    Uint16Array.from({ length: allFields + 1 }, (_, fields) => {
      // Give no score to a split word or a guessed compound that occurs only in the description (no field
      // bits). In a long description, such matches often occur by chance.
      if (fields === 0 && (origin === 'split' || relation === 'guessedHead')) return 0
      const has = (name: keyof typeof fieldBits): boolean => (fields & fieldBits[name]) !== 0
      const best = (Object.keys(fieldScores) as (keyof typeof fieldScores)[]).find(has)
      const weight = originWeights[origin] * relationWeights[relation]
      const score = Math.round((best === undefined ? descriptionScore : fieldScores[best]) * weight)
      const label = (has('category') ? flags.category : 0) | (has('tags') ? flags.tags : 0)
      const joined = origin === 'joinedLeft' || origin === 'joinedRight' ? flags[origin] : 0
      return (score << flagsCount) | (has('options') ? flags.variant : 0) | label | joined
    }),
  )
}

const combine = (one: number, other: number): number => Math.max(one, other) | ((one | other) & allFlags)

function addCodeHits(matches: Uint16Array, { ids, match }: CodeHits): void {
  const value = (codeScores[match] << flagsCount) | flags.variant
  for (let at = 0; at < ids.length; at += 1) matches[ids[at]!] = combine(matches[ids[at]!]!, value)
}

function addToTally(tally: Tally, matches: Uint16Array, sign: 1 | -1): void {
  const values = matchValues
  for (let id = 0; id < matches.length; id += 1) tally[id]! += Math.imul(sign, values[matches[id]!]!)
}

function keepLower(matches: Uint16Array, others: Uint16Array): void {
  for (let id = 0; id < matches.length; id += 1) matches[id] = Math.min(matches[id]!, others[id]!)
}

function keepHigher(matches: Uint16Array, others: Uint16Array): void {
  for (let id = 0; id < matches.length; id += 1)
    if (others[id] !== 0) matches[id] = combine(matches[id]!, others[id]!)
}

const none = new Uint16Array(0)

/**
 * Scores the products for one search. It caches intermediate results, because a follow-up search for near
 * matches repeats most of the work.
 */
export class Scorer {
  readonly #index: TextIndex
  readonly #end: number
  readonly #clauses = new Map<string, Uint16Array>()
  /** The latest tally, and the matches that it adds up. */
  readonly #tally: Tally
  #added: readonly Uint16Array[] = []
  readonly words: WordMatcher

  /** All product row ids are below `end`. */
  constructor(index: TextIndex, end: number) {
    this.#index = index
    this.#end = end
    this.#tally = new Int32Array(end)
    this.words = createWordMatcher(index.dictionary)
  }

  /**
   * Returns one array per clause, with each product's match value, or 0 if the product does not match. A
   * clause's array is empty if no product can match it.
   */
  matchClauses(clauses: readonly Clause[], codeHits: readonly CodeHits[]): Uint16Array[] {
    // Match the clauses from last to first. `WordMatcher` stops matching prefixes once a search has matched
    // too many terms, and the last word needs prefix matching most, because it may be incomplete.
    const all = clauses.toReversed().map((clause) => this.#matchClause(clause))
    return all.reverse().map((byWords, at) => {
      const hits = codeHits.filter(({ ids, first, last }) => ids.length > 0 && first <= at && at <= last)
      if (hits.length === 0) return byWords
      const matches = new Uint16Array(this.#end)
      matches.set(byWords)
      for (const one of hits) addCodeHits(matches, one)
      return matches
    })
  }

  /** Adds up the matches of all clauses. The next call overwrites the result. */
  tally(matches: readonly Uint16Array[]): Tally {
    for (const [at, one] of this.#added.entries()) if (one !== matches[at]) addToTally(this.#tally, one, -1)
    for (const [at, one] of matches.entries()) if (one !== this.#added[at]) addToTally(this.#tally, one, 1)
    this.#added = matches
    return this.#tally
  }

  #matchClause({ alternatives }: Clause): Uint16Array {
    const possible = alternatives.filter(({ words }) =>
      words.every((word) => this.words.match(word).length > 0),
    )
    if (possible.length === 0) return none
    return this.#clauses.getOrInsertComputed(JSON.stringify(possible), () => {
      const matches = new Uint16Array(this.#end)
      for (const alternative of possible) this.#addAlternative(matches, alternative)
      return matches
    })
  }

  /**
   * Records the products that satisfy one alternative in `matches`. An alternative of several words gets the
   * score of its worst-matching word.
   */
  #addAlternative(matches: Uint16Array, { origin, words }: Alternative): void {
    const collect = (word: QueryWord, values: Uint16Array): Uint16Array => {
      const lookups = this.words
        .match(word)
        .map(([relation, terms]) => ({ terms, byFields: getMatchTable(origin, relation) }))
      this.#index.collect(lookups, { values, flags: allFlags })
      return values
    }
    if (words.length === 1) return void collect(words[0]!, matches)
    const [first, ...others] = words.map((word) => collect(word, new Uint16Array(this.#end)))
    for (const other of others) keepLower(first!, other)
    keepHigher(matches, first!)
  }
}

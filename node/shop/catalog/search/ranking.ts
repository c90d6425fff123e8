import type { Connection } from '../../../core/sqlite/connection.ts'
import { LruMap } from '../../../util/lru.ts'
import type { SearchFallback, ProductQuery } from '../queries.ts'
import type { Synonyms } from '../synonyms.ts'
import type { ProductColumns } from './columns.ts'
import { exactMatchScore, scoreProducts } from './scoring.ts'
import type { SortedIndex } from './sorting.ts'
import { Thesaurus, toMatchExpression, parseQueryWords, type Term, type QueryWord } from './terms.ts'

/** The matches of a search, best first. */
type Ranking = {
  /** For each product row id, the product's score plus 1, or 0 if it does not match. */
  readonly scores: Uint8Array
  readonly order: SortedIndex<number>
  readonly nearest: SearchFallback | null
}

/** Maximum search results cached until the catalog changes. Each takes at most five bytes per product. */
const rankingsMax = 48
/**
 * Search results are sorted by a key of (255 - score) × `titleSpan` + title length, so that shorter titles win ties. Must
 * exceed 80, the cap on the title length in that key.
 */
const titleSpan = 128
/** Maximum products that a search returns for SKUs that start with the query. */
const skusMax = 200
/** Only a query with a digit, such as `LMP-0815`, is matched as a SKU prefix. Other queries must equal the SKU. */
const skuPrefixPattern = /^[!-~]*\d[!-~]*$/
const skuLengthMax = 255
/** Maximum query terms tried one by one when no product matches them all. Each costs one index query. */
const countedWordsMax = 5
/** Maximum words per query whose spelling is corrected. Each scans the term dictionary, which takes about 10 ms. */
const correctedWordsMax = 3

/** Finds products by full-text search (FTS5), SKU and handle, and ranks them in memory. */
export class ProductRanking {
  readonly #connection: Connection
  readonly #columns: ProductColumns
  readonly #rankings = new LruMap<string, Ranking>(rankingsMax)
  #generation = -1
  #thesaurus = new Thesaurus([])
  /** The number of active products per term id. Computed on the first spelling correction. */
  #productCounts: Int32Array | null = null

  constructor(connection: Connection, columns: ProductColumns) {
    this.#connection = connection
    this.#columns = columns
  }

  /** Replaces the synonyms. The caller must increment the product generation to invalidate cached results. */
  setSynonyms(synonyms: Synonyms): void {
    this.#thesaurus = new Thesaurus(synonyms)
  }

  /** Returns the ranked matches, or null for a blank query. The caller must refresh the columns first. */
  search({ q, nearest = false }: Pick<ProductQuery, 'q' | 'nearest'>): Ranking | null {
    const typed = q?.trim() ?? ''
    if (typed === '') return null
    if (this.#generation !== this.#columns.generation) {
      this.#rankings.clear()
      this.#productCounts = null
      this.#generation = this.#columns.generation
    }
    const key = `${nearest} ${typed}`
    const ranking = this.#rankings.get(key) ?? this.#rank(typed, nearest)
    this.#rankings.set(key, ranking)
    return ranking
  }

  #rank(typed: string, isNearest: boolean): Ranking {
    const words = parseQueryWords(typed)
    const named = this.#findByIdentifier(typed)
    const terms = this.#toTerms(words)
    const found = this.#findByTerms(terms)
    const needsFallback = isNearest && !this.#isAnyActive(named) && !this.#isAnyActive(found)
    const fallback = needsFallback ? this.#rankNearMatches(words) : null
    return fallback ?? this.#buildRanking(terms, found, named, null)
  }

  #buildRanking(
    terms: readonly Term[],
    found: readonly number[],
    named: readonly number[],
    nearest: SearchFallback | null,
  ): Ranking {
    const scores = new Uint8Array(this.#columns.end)
    scoreProducts(this.#columns, scores, found, terms)
    for (const id of named) scores[id] = exactMatchScore
    return { scores, order: this.#sortByScore(scores), nearest }
  }

  /** Sorts the matching products, best first. Uses a counting sort, because a common word matches nearly all. */
  #sortByScore(scores: Uint8Array): SortedIndex<number> {
    const { titleLength, orders } = this.#columns
    const getKey = (id: number): number => (exactMatchScore - scores[id]!) * titleSpan + titleLength[id]!
    const offsets = new Int32Array((exactMatchScore + 1) * titleSpan + 1)
    const all = orders.handle.ids
    const found = new Int32Array(all.length)
    let count = 0
    for (let index = 0; index < all.length; index += 1) {
      const id = all[index]!
      if (scores[id] === 0) continue
      found[count++] = id
      offsets[getKey(id) + 1]! += 1
    }
    for (let key = 1; key < offsets.length; key += 1) offsets[key]! += offsets[key - 1]!
    const sorted = new Int32Array(count)
    for (const id of found.subarray(0, count)) sorted[offsets[getKey(id)]!++] = id
    const order = this.#columns.orderBy(getKey)
    order.ids = sorted
    return order
  }

  #findByTerms(terms: readonly Term[]): number[] {
    if (terms.length === 0) return []
    const sql = 'SELECT rowid FROM product_search WHERE product_search MATCH ?'
    return this.#connection.numbers(sql, toMatchExpression(terms))
  }

  /** Finds the products whose handle or SKU equals the query, or whose SKU starts with it. */
  #findByIdentifier(typed: string): number[] {
    if (typed.length > skuLengthMax) return []
    const named = this.#connection.numbers('SELECT id FROM products WHERE handle = ?', typed.toLowerCase())
    const end = skuPrefixPattern.test(typed) ? '\u{10ffff}' : ''
    const sql = `SELECT p.id FROM variants v JOIN products p ON p.handle = v.handle
      WHERE (v.sku BETWEEN ? AND ? AND v.merchant_sku IS NULL) OR v.merchant_sku BETWEEN ? AND ? LIMIT ${skusMax}`
    for (const sku of new Set([typed, typed.toUpperCase(), typed.toLowerCase()]))
      named.push(...this.#connection.numbers(sql, sku, sku + end, sku, sku + end))
    return named
  }

  /** Ranks near matches: first with corrected spelling, then with only some terms. Returns null if there are none. */
  #rankNearMatches(words: readonly QueryWord[]): Ranking | null {
    const corrected = this.#correctSpelling(words)
    const terms = this.#toTerms(corrected)
    const q = corrected.map(({ typed }) => typed).join(' ')
    const found = this.#findByTerms(terms)
    if (this.#isAnyActive(found)) return this.#buildRanking(terms, found, [], { q, fits: 'all' })
    const most = this.#findPartialMatches(terms)
    return this.#isAnyActive(most) ? this.#buildRanking(terms, most, [], { q, fits: 'some' }) : null
  }

  /** Replaces words that match no active product with their corrections. */
  #correctSpelling(words: readonly QueryWord[]): QueryWord[] {
    let count = 0
    const corrected = words.map((word) => {
      if (count === correctedWordsMax || this.#isAnyActive(this.#findByTerms(this.#toTerms([word]))))
        return word.typed
      count += 1
      return (
        this.#splitCompound(word) ??
        this.#columns.dictionary.findCorrection(word, this.#countProductsByTerm()) ??
        word.typed
      )
    })
    return parseQueryWords(corrected.join(' '))
  }

  /** Splits a compound word into two indexed words: "tshirt" becomes "t shirt" if a product has "T-Shirt". */
  #splitCompound({ normalized }: QueryWord): string | null {
    const letters = Array.from(normalized)
    for (let length = 1; length < letters.length; length += 1) {
      const parts = `${letters.slice(0, length).join('')} ${letters.slice(length).join('')}`
      if (this.#hasPhrase(parts)) return parts
    }
    return null
  }

  #toTerms(words: readonly QueryWord[]): Term[] {
    return this.#thesaurus.toTerms(words, (word) => this.#hasPhrase(word))
  }

  /** Returns true if a product contains the phrase. */
  #hasPhrase(words: string): boolean {
    const sql = 'SELECT rowid FROM product_search WHERE product_search MATCH ? LIMIT 1'
    return this.#connection.numbers(sql, `"${words}"`).length > 0
  }

  /** Finds the active products that match the largest number of terms. */
  #findPartialMatches(terms: readonly Term[]): number[] {
    const counts = new Uint8Array(this.#columns.end)
    for (const term of terms.slice(0, countedWordsMax))
      for (const id of this.#findByTerms([term])) counts[id]! += 1
    const active = [...counts.keys()].filter((id) => counts[id] !== 0 && this.#isActive(id))
    const most = active.reduce((highest, id) => Math.max(highest, counts[id]!), 0)
    return active.filter((id) => counts[id] === most)
  }

  #isActive = (id: number): boolean => this.#columns.status[id] === 1
  #isAnyActive(ids: readonly number[]): boolean {
    return ids.some(this.#isActive)
  }

  /** Counts the active products that contain each word, so that spelling corrections never leak words from drafts. */
  #countProductsByTerm(): Int32Array {
    if (this.#productCounts !== null) return this.#productCounts
    const { titleWords, end, vendors, vendor, categories, category, tagNames, tags } = this.#columns
    const counts = new Int32Array(this.#columns.dictionary.words.length)
    const count = (codes: readonly number[]): void => {
      for (const code of codes) counts[code]! += 1
    }
    for (let id = 0; id < end; id += 1) {
      if (!this.#isActive(id)) continue
      count(titleWords[id]!)
      count(vendors.words[vendor[id]!]!)
      count(categories.words[category[id]!]!)
      for (const tag of tags[id]!) count(tagNames.words[tag]!)
    }
    return (this.#productCounts = counts)
  }
}

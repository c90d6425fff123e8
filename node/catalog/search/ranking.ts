import type { Connection } from '../../sqlite/connection.ts'
import type { Nearest, ProductQuery } from '../queries.ts'
import type { Synonyms } from '../synonyms.ts'
import type { ProductColumns } from './columns.ts'
import type { ProductOrder } from './order.ts'
import { exactMark, mark } from './points.ts'
import { Thesaurus, expressionOf, typedWords } from './terms.ts'
import type { Term, Word } from './terms.ts'

/** Products that were found, the best match first. */
type Ranking = {
  /** For each id: one more than the points of its product, and 0 when that was not found. */
  readonly marks: Uint8Array
  readonly order: ProductOrder<number>
  readonly nearest: Nearest | null
}

/** Rankings kept until the catalog changes; each has five bytes for each product at the most. */
const rankingsMax = 48
/** Of equal points the shorter title is the closer match. It has up to 80 characters. */
const titleSpan = 128
/** SKUs that begin with what was typed. */
const skusMax = 200
/** A code, such as `LMP-0815`. Of a word without digits all of it must be there. */
const beginningOfSku = /^[!-~]*\d[!-~]*$/
const skuLengthMax = 255
/** Each costs a query of the index. */
const countedWordsMax = 5
/** Words that are spelled anew. Each is compared with all words of the catalog, which takes some 10 ms. */
const spelledWordsMax = 3

/** Finds products by words (FTS5), SKU and handle, and ranks them from memory. */
export class ProductRanking {
  readonly #connection: Connection
  readonly #columns: ProductColumns
  /** The least recently used comes first. */
  readonly #rankings = new Map<string, Ranking>()
  #generation = -1
  #thesaurus = new Thesaurus([])
  /** For each word of the glossary the active products that have it; null until somebody mistypes one. */
  #products: Int32Array | null = null

  constructor(connection: Connection, columns: ProductColumns) {
    this.#connection = connection
    this.#columns = columns
  }

  /** The caller makes sure that the columns get another generation. */
  takeSynonyms(synonyms: Synonyms): void {
    this.#thesaurus = new Thesaurus(synonyms)
  }

  /** Null when nothing was typed; without any word in it, nothing is found. The columns must be fresh. */
  of({ q, nearest = false }: Pick<ProductQuery, 'q' | 'nearest'>): Ranking | null {
    const typed = q?.trim() ?? ''
    if (typed === '') return null
    if (this.#generation !== this.#columns.generation) {
      this.#rankings.clear()
      this.#products = null
      this.#generation = this.#columns.generation
    }
    const key = `${nearest} ${typed}`
    const ranking = this.#rankings.get(key) ?? this.#rank(typed, nearest)
    this.#rankings.delete(key)
    this.#rankings.set(key, ranking)
    const oldest = this.#rankings.keys().next().value
    if (this.#rankings.size > rankingsMax && oldest !== undefined) this.#rankings.delete(oldest)
    return ranking
  }

  #rank(typed: string, isNearest: boolean): Ranking {
    const words = typedWords(typed)
    const named = this.#named(typed)
    const terms = this.#termsOf(words)
    const found = this.#found(terms)
    if (!isNearest || this.#isAnyActive(named) || this.#isAnyActive(found))
      return this.#ranking(terms, found, named, null)
    return this.#nearestTo(words) ?? this.#ranking(terms, found, named, null)
  }

  #ranking(
    terms: readonly Term[],
    found: readonly number[],
    named: readonly number[],
    nearest: Nearest | null,
  ): Ranking {
    const marks = new Uint8Array(this.#columns.end)
    mark(this.#columns, marks, found, terms)
    for (const id of named) marks[id] = exactMark
    return { marks, order: this.#orderOf(marks), nearest }
  }

  /** Sorts by counting, because a common word finds nearly all products. */
  #orderOf(marks: Uint8Array): ProductOrder<number> {
    const { titleLength, orders } = this.#columns
    const keyOf = (id: number): number => (exactMark - marks[id]!) * titleSpan + titleLength[id]!
    const places = new Int32Array((exactMark + 1) * titleSpan + 1)
    const all = orders.handle.ids
    const found = new Int32Array(all.length)
    let count = 0
    for (let place = 0; place < all.length; place += 1) {
      const id = all[place]!
      if (marks[id] === 0) continue
      found[count++] = id
      places[keyOf(id) + 1]! += 1
    }
    for (let key = 1; key < places.length; key += 1) places[key]! += places[key - 1]!
    const sorted = new Int32Array(count)
    for (const id of found.subarray(0, count)) sorted[places[keyOf(id)]!++] = id
    const order = this.#columns.orderBy(keyOf)
    order.take(sorted)
    return order
  }

  #found(terms: readonly Term[]): number[] {
    if (terms.length === 0) return []
    const sql = 'SELECT rowid FROM product_search WHERE product_search MATCH ?'
    return this.#connection.numbers(sql, expressionOf(terms))
  }

  /** Products whose SKU or handle was typed, or the beginning of a SKU. */
  #named(typed: string): number[] {
    if (typed.length > skuLengthMax) return []
    const named = this.#connection.numbers('SELECT id FROM products WHERE handle = ?', typed.toLowerCase())
    const end = beginningOfSku.test(typed) ? '\u{10ffff}' : ''
    const sql = `SELECT p.id FROM variants v JOIN products p ON p.handle = v.handle
      WHERE v.sku BETWEEN ? AND ? ORDER BY v.sku LIMIT ${skusMax}`
    for (const sku of new Set([typed, typed.toUpperCase(), typed.toLowerCase()]))
      named.push(...this.#connection.numbers(sql, sku, sku + end))
    return named
  }

  /** Ranks near matches: other spellings of these words, or only some of them. Null when nothing is near. */
  #nearestTo(words: readonly Word[]): Ranking | null {
    const spelled = this.#spelled(words)
    const terms = this.#termsOf(spelled)
    const q = spelled.map(({ typed }) => typed).join(' ')
    const found = this.#found(terms)
    if (this.#isAnyActive(found)) return this.#ranking(terms, found, [], { q, fits: 'all' })
    const most = this.#withMost(terms)
    return this.#isAnyActive(most) ? this.#ranking(terms, most, [], { q, fits: 'some' }) : null
  }

  /** The words that products have in place of those that none has. */
  #spelled(words: readonly Word[]): Word[] {
    let count = 0
    const spelled = words.map((word) => {
      if (count === spelledWordsMax || this.#isAnyActive(this.#found(this.#termsOf([word]))))
        return word.typed
      count += 1
      return this.#parted(word) ?? this.#columns.glossary.nearest(word, this.#counts()) ?? word.typed
    })
    return typedWords(spelled.join(' '))
  }

  /** "tshirt" is "t shirt" where products write "T-Shirt". */
  #parted({ plain }: Word): string | null {
    const letters = Array.from(plain)
    for (let length = 1; length < letters.length; length += 1) {
      const parts = `${letters.slice(0, length).join('')} ${letters.slice(length).join('')}`
      if (this.#has(parts)) return parts
    }
    return null
  }

  #termsOf(words: readonly Word[]): Term[] {
    return this.#thesaurus.termsOf(words, (word) => this.#has(word))
  }

  /** Whether a product has these words, one behind the other. */
  #has(words: string): boolean {
    const sql = 'SELECT rowid FROM product_search WHERE product_search MATCH ? LIMIT 1'
    return this.#connection.numbers(sql, `"${words}"`).length > 0
  }

  /** The products that have most of the terms. */
  #withMost(terms: readonly Term[]): number[] {
    const counts = new Uint8Array(this.#columns.end)
    for (const term of terms.slice(0, countedWordsMax)) for (const id of this.#found([term])) counts[id]! += 1
    const active = [...counts.keys()].filter((id) => counts[id] !== 0 && this.#isActive(id))
    const most = active.reduce((highest, id) => Math.max(highest, counts[id]!), 0)
    return active.filter((id) => counts[id] === most)
  }

  #isActive = (id: number): boolean => this.#columns.status[id] === 1
  #isAnyActive(ids: readonly number[]): boolean {
    return ids.some(this.#isActive)
  }

  /** Words of drafts are nobody's business. */
  #counts(): Int32Array {
    if (this.#products !== null) return this.#products
    const { glossary, titleWords, end, vendors, vendor, categories, category, tagNames, tags } = this.#columns
    const counts = new Int32Array(glossary.words.length)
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
    return (this.#products = counts)
  }
}

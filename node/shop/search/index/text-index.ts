import type { Connection } from '../../../core/sqlite/connection.ts'
import { parseProduct } from '../../catalog/canonical.ts'
import type { Product } from '../../catalog/product.ts'
import type { ProductTable } from '../../catalog/products-table.ts'
import { ensureLength } from '../arrays.ts'
import { english, type Language } from '../text/languages.ts'
import { CodeIndex } from './codes.ts'
import { allFields, fieldBitsCount, visitProductTerms } from './fields.ts'
import { Segment, segmentRows, type Lookup, type Matches, type Postings } from './segment.ts'
import { TermDictionary } from './term-dictionary.ts'

/** The work of one step, which takes a few milliseconds. Its unit is a character of product JSON. */
const stepWork = 200_000
/** The work of reading a row, of adding a term to the dictionary, and of replacing a segment. */
const [rowWork, termWork, segmentWork] = [500, 300, 100_000]
/** Rows per query. Few, because a row may have a megabyte. */
const queryRows = 10
/** For more terms than this, a scan of a segment's terms is faster than a binary search for each. */
const searchedTermsMax = 300

/**
 * The in-memory inverted index of all products. Its content is a function of the stored rows and the language: a change
 * replaces the product's segment, so there are no tombstones and no compaction.
 */
export class TextIndex {
  readonly #connection: Connection
  readonly #products: ProductTable
  /** The database that the index was built from. Installing a snapshot replaces it. Null forces a rebuild. */
  #database: Connection['database'] | null = null
  #language = english
  #segments: Segment[] = []
  /** For each segment that is out of date, a flag per row. */
  readonly #dirty = new Map<number, Uint8Array>()
  /** The remaining work on the segment that is being replaced. */
  #job: Generator<number, void> | null = null
  /** Whether each product was active when it was indexed. */
  #isActive = new Uint8Array(0)
  /** For each term of the product that is being indexed, its field bits plus `allFields + 1`. Otherwise 0. */
  #seen = new Uint8Array(0)
  #isOverdue = false
  /** Increases whenever the content changes. */
  version = 0
  dictionary = new TermDictionary(english)
  codes = new CodeIndex()

  constructor(connection: Connection, products: ProductTable) {
    this.#connection = connection
    this.#products = products
    products.written.on((id) => {
      if (this.#database === null) return
      const number = Math.floor(id / segmentRows)
      this.#dirty.getOrInsertComputed(number, () => new Uint8Array(segmentRows))[id % segmentRows] = 1
    })
  }

  /** Sets the language of stems and compounds. A new one rebuilds the index. */
  setLanguage(language: Language): void {
    if (language === this.#language) return
    this.#language = language
    this.#database = null
    this.#products.generation += 1
  }

  /** Whether indexing has taken too long to wait for. It stays so until the index is up to date. */
  get isOverdue(): boolean {
    return this.#isOverdue
  }

  markOverdue(): void {
    this.#isOverdue = true
  }

  /** Indexes all pending changes synchronously, unless the index is overdue and the caller accepts partial results. */
  refresh(acceptsPartial = false): void {
    if (this.#database !== this.#connection.database) this.#reset()
    if (acceptsPartial && this.#isOverdue) return
    while (this.prepare()) continue
    // An open transaction may still roll back the rows just indexed, so make the next refresh start over.
    if (this.#connection.database.inTransaction) this.#database = null
  }

  /** Performs one step of indexing. Returns false when the index is up to date. */
  prepare(): boolean {
    if (this.#database !== this.#connection.database) this.#reset()
    // A generator that has thrown can't continue, so a failed step must start the index over.
    this.#database = null
    for (let work = 0; work < stepWork && this.#isBehind();) {
      this.version += 1
      this.#job ??= this.#replaceSegment()
      const { done, value } = this.#job.next()
      if (done === true) this.#job = null
      work += done === true ? segmentWork : value
    }
    this.#database = this.#connection.database
    this.#isOverdue &&= this.#isBehind()
    return this.#isBehind()
  }

  /** Adds the postings of the lookups to `matches`. They must have no term in common. */
  collect(lookups: readonly Lookup[], matches: Matches): void {
    if (lookups.reduce((count, { terms }) => count + terms.length, 0) <= searchedTermsMax) {
      for (const { terms, byFields } of lookups) {
        const wanted = new Int32Array(terms).sort()
        this.#segments.forEach((segment, number) =>
          segment.search(wanted, byFields, matches, number * segmentRows),
        )
      }
      return
    }
    const byTerm = new Uint8Array(this.dictionary.terms.length)
    for (const [position, { terms }] of lookups.entries())
      for (const term of terms) byTerm[term] = position + 1
    this.#segments.forEach((segment, number) => segment.scan(byTerm, lookups, matches, number * segmentRows))
  }

  #isBehind(): boolean {
    return this.#job !== null || this.#dirty.size > 0
  }

  #reset(): void {
    this.version += 1
    this.#segments = []
    this.#job = null
    this.#seen = new Uint8Array(0)
    this.dictionary = new TermDictionary(this.#language)
    this.codes = new CodeIndex()
    this.#dirty.clear()
    const [last = -1] = this.#connection.numbers('SELECT ifnull(max(id), -1) FROM products')
    for (let number = 0; number * segmentRows <= last; number += 1)
      this.#dirty.set(number, new Uint8Array(segmentRows).fill(1))
    this.#database = this.#connection.database
  }

  /** Indexes the changed rows of a segment, and yields the work done. A row that changes meanwhile becomes dirty again. */
  *#replaceSegment(): Generator<number, void> {
    const [number, isChanged] = this.#dirty.entries().next().value!
    this.#dirty.delete(number)
    const { dictionary } = this
    const first = number * segmentRows
    this.#isActive = ensureLength(this.#isActive, first + segmentRows)
    const wasActive = this.#isActive.slice(first, first + segmentRows)
    const ids: number[] = []
    for (let offset = 0; offset < segmentRows; offset += 1)
      if (isChanged[offset] === 1) ids.push(first + offset)
    for (const id of ids) this.codes.delete(id)
    const added: Postings = { terms: [], postings: [] }
    const sql = 'SELECT id, json FROM products WHERE id IN (SELECT value FROM json_each(?))'
    const present = this.#connection.numbers(
      'SELECT id FROM products WHERE id IN (SELECT value FROM json_each(?))',
      JSON.stringify(ids),
    )
    for (let at = 0; at < present.length; at += queryRows) {
      const list = JSON.stringify(present.slice(at, at + queryRows))
      for (const { id, json } of this.#connection.all<{ id: number; json: string }>(sql, list)) {
        const sizeBefore = dictionary.size
        this.#add(id, parseProduct(json), added)
        yield rowWork + json.length + termWork * (dictionary.size - sizeBefore)
      }
    }
    const before = this.#segments[number] ?? new Segment()
    this.#segments[number] = before.replace(isChanged, added, dictionary.terms.length, (term, posting) =>
      dictionary.count(term, -1, wasActive[posting >> fieldBitsCount] === 1, (posting & allFields) !== 0),
    )
  }

  #add(id: number, product: Product, { terms, postings }: Postings): void {
    const { dictionary } = this
    const isActive = product.status === 'active'
    this.#isActive[id] = Number(isActive)
    this.codes.add(id, product.variants)
    const start = terms.length
    visitProductTerms(product, (text, field) => {
      const term = dictionary.intern(text)
      if (term >= this.#seen.length) this.#seen = ensureLength(this.#seen, term + 1)
      if (this.#seen[term] === 0) terms.push(term)
      this.#seen[term]! |= field | (allFields + 1)
    })
    for (let at = start; at < terms.length; at += 1) {
      const term = terms[at]!
      const fields = this.#seen[term]! & allFields
      this.#seen[term] = 0
      postings.push(((id % segmentRows) << fieldBitsCount) | fields)
      dictionary.count(term, 1, isActive, fields !== 0)
    }
  }
}

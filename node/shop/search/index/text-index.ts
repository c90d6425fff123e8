import { chunk } from 'es-toolkit/array'
import { sumBy } from 'es-toolkit/math'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { ensureLength } from '#node/shop/search/arrays.ts'
import type { Cacheable, Part, TakePart } from '#node/shop/search/cache/parts.ts'
import {
  Fingerprints,
  findRowsEnd,
  rowsByIdSql,
  type FingerprintedRow,
} from '#node/shop/search/fingerprints.ts'
import type { ProductSource } from '#node/shop/search/source.ts'
import { english, type Language } from '#node/shop/search/text/languages.ts'
import type { FailedItems } from '#util/failed-items.ts'
import { CodeIndex } from './codes.ts'
import { allFields, fieldBitsCount, visitProductTerms } from './fields.ts'
import { Segment, segmentRows, type Lookup, type Matches, type Postings } from './segment.ts'
import { TermDictionary } from './term-dictionary.ts'

/**
 * The work budget of one indexing step, which takes about 10 ms. One unit of work is the cost of indexing one
 * character of product JSON.
 */
const stepWork = 80_000
/** The work of reading a row. */
const rowWork = 500
/** The work of adding a term to the dictionary. */
const termWork = 300
/** The work of replacing a segment. */
const segmentWork = 100_000
/** Rows per query. The number is small, because one row can be a megabyte. */
const queryRows = 10
/** For more terms than this, a scan of a segment's terms is faster than a binary search for each. */
const searchedTermsMax = 300

/**
 * The in-memory inverted index of all products. Its content is a function of the stored rows and the
 * language: a change replaces the product's segment, so there are no tombstones and no compaction.
 */
export class TextIndex implements Cacheable {
  readonly #connection: Connection
  readonly #products: ProductSource
  /**
   * The database that the index follows. Installing a snapshot replaces it. Null forces a comparison with the
   * rows.
   */
  #database: Connection['database'] | null = null
  /** While this is false, the next step discards the index and rebuilds it. */
  #isUsable = false
  #fingerprints = new Fingerprints()
  /**
   * The numbers of the segments whose fingerprints have yet to be compared with the rows, in ascending order.
   */
  #unchecked: number[] = []
  #language = english
  #segments: Segment[] = []
  /** For each segment that is out of date, a flag per row that says whether the row has changed. */
  readonly #dirty = new Map<number, Uint8Array>()
  /** The remaining work on the segment that is being replaced, or on a restore. */
  #job: Generator<number, void> | null = null
  /** Whether each product was active when it was indexed. */
  #isActive = new Uint8Array(0)
  /**
   * Scratch space for indexing one product, by term id. A term that the product contains has its field bits
   * here, plus the marker bit `allFields + 1`. Other terms have 0.
   */
  #seen = new Uint8Array(0)
  #isOverdue = false
  /** Increases whenever the content changes. */
  version = 0
  loadedRows = 0
  dictionary = new TermDictionary(english)
  codes = new CodeIndex()
  /** Gets the products whose texts can't be indexed. The search service sets it, because it is built later. */
  failedItems: FailedItems | null = null

  constructor(connection: Connection, products: ProductSource) {
    this.#connection = connection
    this.#products = products
    products.written.on((id) => {
      if (this.#database === null) return
      const number = Math.floor(id / segmentRows)
      this.#dirty.getOrInsertComputed(number, () => new Uint8Array(segmentRows))[id % segmentRows] = 1
    })
  }

  /**
   * Sets the language whose rules find word stems and compounds. Changing the language causes a rebuild of
   * the index.
   */
  setLanguage(language: Language): void {
    if (language === this.#language) return
    this.#language = language
    this.#isUsable = false
    this.#products.invalidate()
  }

  get cacheKey(): string {
    return this.#language.code
  }

  get isConsistent(): boolean {
    return this.#isUsable && this.#job === null && this.#unchecked.length === 0
  }

  /**
   * The row id up to which the index has been compared with the database. From this id on, the index may
   * describe different products than the database has.
   */
  get checkedEnd(): number {
    return (this.#unchecked[0] ?? Infinity) * segmentRows
  }

  *save(): Iterable<Part> {
    // Segments are immutable, so they need no copy.
    const segments = this.#segments.slice()
    yield this.#fingerprints.values.slice()
    yield this.#isActive.slice()
    yield* this.codes.save()
    yield* this.dictionary.save()
    yield Int32Array.of(segments.length)
    for (const segment of segments) yield* segment.save()
  }

  restore(take: TakePart): void {
    this.#clear()
    this.#job = this.#takeParts(take)
  }

  /** Frees the memory of the index. The next use builds the index again. */
  unload(): void {
    this.#clear()
  }

  /**
   * Whether indexing has been running for too long for storefront searches to wait for it. It stays true
   * until the index is up to date.
   */
  get isOverdue(): boolean {
    return this.#isOverdue
  }

  markOverdue(): void {
    this.#isOverdue = true
  }

  /**
   * Indexes all pending changes synchronously, unless the index is overdue and the caller accepts partial
   * results.
   */
  refresh(acceptsPartial = false): void {
    this.#followDatabase()
    if (acceptsPartial && this.#isOverdue) return
    while (this.prepare()) continue
    // An open transaction may still roll back the rows just indexed, so make the next refresh compare them.
    if (this.#connection.database.inTransaction) this.#database = null
  }

  /** Performs one step of indexing. Returns false when the index is up to date. */
  prepare(): boolean {
    this.#followDatabase()
    // Mark the index as unusable during the step, so that it is rebuilt from scratch if the step throws. A
    // generator that has thrown can't be resumed.
    this.#isUsable = false
    for (let work = 0; work < stepWork && this.#isBehind();) {
      this.version += 1
      this.#job ??= this.#unchecked.length > 0 ? this.#checkSegment() : this.#updateSegment()
      const { done, value } = this.#job.next()
      if (done) this.#job = null
      work += done ? segmentWork : value
    }
    this.#isUsable = true
    this.#isOverdue &&= this.#isBehind()
    return this.#isBehind()
  }

  /**
   * Looks up the terms in every segment, and records the matching products in `matches`. No term may occur in
   * two lookups.
   */
  collect(lookups: readonly Lookup[], matches: Matches): void {
    if (sumBy(lookups, ({ terms }) => terms.length) <= searchedTermsMax) {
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
    return this.#job !== null || this.#unchecked.length > 0 || this.#dirty.size > 0
  }

  #clear(): void {
    this.version += 1
    this.loadedRows += 1
    this.#segments = []
    this.#job = null
    this.#seen = new Uint8Array(0)
    this.#fingerprints = new Fingerprints()
    this.dictionary = new TermDictionary(this.#language)
    this.codes = new CodeIndex()
    this.#isUsable = true
    this.#database = null
  }

  #followDatabase(): void {
    if (!this.#isUsable) this.#clear()
    if (this.#database !== this.#connection.database) this.#startCheck()
  }

  /**
   * Schedules a comparison of all rows with their fingerprints, which finds and indexes every changed row.
   * The initial build is simply this comparison, run on an empty index.
   */
  #startCheck(): void {
    const end = Math.max(findRowsEnd(this.#connection), this.#segments.length * segmentRows)
    this.#unchecked = Array.from({ length: Math.ceil(end / segmentRows) }, (_, number) => number)
    this.#dirty.clear()
    this.version += 1
    this.#database = this.#connection.database
  }

  /**
   * Restores the index from the parts of a cache file, in steps. The new content is swapped in at the end, so
   * searches never see half of it.
   */
  *#takeParts(take: TakePart): Generator<number, void> {
    const fingerprints = new Fingerprints(take())
    const isActive = take<Uint8Array<ArrayBuffer>>()
    const codes = new CodeIndex()
    const dictionary = new TermDictionary(this.#language)
    codes.restore(take)
    yield* dictionary.restore(take).map(() => stepWork)
    const [length = 0] = take<Int32Array<ArrayBuffer>>()
    this.#segments = Array.from({ length }, () => new Segment(take(), take(), take()))
    this.#fingerprints = fingerprints
    this.#isActive = isActive
    this.codes = codes
    this.dictionary = dictionary
    this.#startCheck()
  }

  *#checkSegment(): Generator<number, void> {
    // Keep a reference to the current list. If another check starts while this generator is paused, that
    // check replaces `#unchecked`, and the `shift` below must not remove a segment from the new list.
    const unchecked = this.#unchecked
    const number = unchecked[0]!
    const changed = this.#fingerprints.findChanged(this.#connection, number * segmentRows, segmentRows)
    this.#dirty.delete(number)
    const isChanged = new Uint8Array(segmentRows)
    for (const id of changed) isChanged[id % segmentRows] = 1
    if (changed.length > 0) yield* this.#replaceSegment(number, isChanged)
    unchecked.shift()
  }

  #updateSegment(): Generator<number, void> {
    const [number, isChanged] = this.#dirty.entries().next().value!
    this.#dirty.delete(number)
    return this.#replaceSegment(number, isChanged)
  }

  /**
   * Indexes the changed rows of a segment, and yields the work done. A row that changes meanwhile becomes
   * dirty again.
   */
  *#replaceSegment(number: number, isChanged: Uint8Array): Generator<number, void> {
    while (this.#segments.length <= number) this.#segments.push(new Segment())
    const before = this.#segments[number]!
    const { dictionary } = this
    const first = number * segmentRows
    this.#isActive = ensureLength(this.#isActive, first + segmentRows)
    const wasActive = this.#isActive.slice(first, first + segmentRows)
    const ids: number[] = []
    for (let offset = 0; offset < segmentRows; offset += 1)
      if (isChanged[offset] === 1) ids.push(first + offset)
    for (const id of ids) {
      this.codes.delete(id)
      this.#fingerprints.delete(id)
    }
    this.loadedRows += ids.length
    const added: Postings = { terms: [], postings: [] }
    const present = this.#connection.numbers(
      'SELECT id FROM products WHERE id IN (SELECT value FROM json_each(?))',
      JSON.stringify(ids),
    )
    for (const some of chunk(present, queryRows))
      for (const row of this.#connection.all<FingerprintedRow>(rowsByIdSql, JSON.stringify(some))) {
        const sizeBefore = dictionary.size
        this.#add(row.id, parseProduct(row.json), added)
        this.#fingerprints.set(row)
        yield rowWork + row.json.length + termWork * (dictionary.size - sizeBefore)
      }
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
    const add = (text: string, field: number): void => {
      const term = dictionary.intern(text)
      if (term >= this.#seen.length) this.#seen = ensureLength(this.#seen, term + 1)
      if (this.#seen[term] === 0) terms.push(term)
      this.#seen[term]! |= field | (allFields + 1)
    }
    const visit = () => visitProductTerms(product, add, this.#products.translate)
    if (this.failedItems === null) visit()
    else this.failedItems.attempt(`search: ${product.handle}`, visit)
    for (let at = start; at < terms.length; at += 1) {
      const term = terms[at]!
      const fields = this.#seen[term]! & allFields
      this.#seen[term] = 0
      postings.push(((id % segmentRows) << fieldBitsCount) | fields)
      dictionary.count(term, 1, isActive, fields !== 0)
    }
  }
}

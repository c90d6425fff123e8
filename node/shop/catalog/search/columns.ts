import type { Connection } from '../../../core/sqlite/connection.ts'
import { expandProductJson } from '../canonical.ts'
import { normalizeText } from '../normalize.ts'
import type { Product } from '../product.ts'
import type { ProductTable } from '../products-table.ts'
import { SortedIndex, compareNumbers, compareTexts } from './sorting.ts'
import { TermDictionary } from './term-dictionary.ts'

/** Product rows loaded into memory per step. A step blocks the event loop for less than 10 ms. */
export const stepRows = 500
/** Capacity of the product JSON cache, in characters (one or two bytes each). */
const textsLengthMax = 16 * 1024 * 1024
const statusCodes: { readonly [S in Product['status']]: number } = { active: 1, draft: 2, archived: 3 }
const noTags: readonly number[] = []
/** After this many new words, the term dictionary is rebuilt to drop unused words. */
const newWordsMax = 100_000

type Row = {
  id: number
  status: Product['status']
  category: string
  vendor: string
  price: number
  created: number
  title: string
  handle: string
  tags: string
}
const rowSql = `SELECT id, status, category, vendor, price, created_version AS created, title_key AS title, handle, tags
  FROM products INDEXED BY products_by_id`

/** Selects many rows in one statement, which is twice as fast as one statement per row. */
const idInList = 'id IN (SELECT value FROM json_each(?))'

/** Interns the values of a column (category, vendor or tag) as small integer codes. */
export class StringPool {
  readonly #dictionary: TermDictionary
  readonly #codes = new Map<string, number>()
  readonly texts: string[] = []
  /** The term ids of each value's words. */
  readonly words: (readonly number[])[] = []

  constructor(dictionary: TermDictionary) {
    this.#dictionary = dictionary
  }

  intern(text: string): number {
    const known = this.#codes.get(text)
    if (known !== undefined) return known
    this.#codes.set(text, this.texts.length)
    this.words.push(this.#dictionary.encode(normalizeText(text)))
    return this.texts.push(text) - 1
  }

  /** Returns the code to filter by: null if there is no filter value, and -1, which matches nothing, for an unknown value. */
  find(text: string | undefined): number | null {
    return text === undefined ? null : (this.#codes.get(text) ?? -1)
  }
}

/** Returns the number that represents a status in the status column, or 0 (any status) if none is given. */
export function statusCode(status: Product['status'] | undefined): number {
  return status === undefined ? 0 : statusCodes[status]
}

/**
 * An in-memory column store for lists, search and facets, indexed by product row id (40 MB per 100,000 products). SQLite
 * remains the source of truth, and only dirty rows are reloaded.
 */
export class ProductColumns {
  readonly #connection: Connection
  readonly #products: ProductTable
  /** The database that the columns were loaded from. Installing a snapshot replaces it. */
  #database: Connection['database'] | null = null
  /** The remaining steps while all products are being loaded into memory. Otherwise null. */
  #fullLoad: Generator<void, void> | null = null
  /** The value of `ProductTable.generation` that the columns reflect. Row ids and codes may change when it does. */
  generation = -1
  /** One more than the highest product row id in the columns. */
  end = 0
  status = new Uint8Array(0)
  category = new Int32Array(0)
  vendor = new Int32Array(0)
  price = new Float64Array(0)
  created = new Float64Array(0)
  title: string[] = []
  titleLength = new Uint8Array(0)
  tags: (readonly number[])[] = []
  dictionary = new TermDictionary()
  /** The term ids of each title's words. */
  titleWords: (readonly number[])[] = []
  categories = new StringPool(this.dictionary)
  vendors = new StringPool(this.dictionary)
  tagNames = new StringPool(this.dictionary)
  #wordsMax = 0
  #handle: string[] = []
  /** Caches the JSON of recently listed products. An empty string means not cached. */
  #texts: string[] = []
  #textsLength = 0
  readonly orders = {
    title: new SortedIndex({
      getKey: (id) => this.title[id] ?? '',
      compareKeys: compareTexts,
      getHandle: (id) => this.#handle[id] ?? '',
    }),
    price: this.orderBy((id) => this.price[id] ?? 0),
    created: this.orderBy((id) => this.created[id] ?? 0),
    handle: this.orderBy(() => 0),
  }

  constructor(connection: Connection, products: ProductTable) {
    this.#connection = connection
    this.#products = products
  }

  /** Creates an empty sorted index over the given key. */
  orderBy(getKey: (id: number) => number): SortedIndex<number> {
    return new SortedIndex({ getKey, compareKeys: compareNumbers, getHandle: (id) => this.#handle[id] ?? '' })
  }

  /** Loads all pending changes synchronously. */
  refresh(): void {
    while (this.#step()) continue
    // An open transaction may still roll back the rows just loaded, so make the next refresh reload everything.
    if (this.#connection.database.inTransaction) this.#database = null
  }

  /** Performs one step of a refresh, or of a rebuild that drops unused words. Returns false when up to date. */
  prepare(): boolean {
    if (this.#fullLoad === null && this.dictionary.words.length > this.#wordsMax) {
      // Increment the generation to invalidate cached results, whose word ids the rebuild changes.
      this.#products.generation += 1
      this.#startFullLoad()
    }
    return this.#step()
  }

  #step(): boolean {
    if (this.#database !== this.#connection.database) this.#startFullLoad()
    if (this.#fullLoad !== null) {
      // A generator that has thrown can't continue, so a failed step must start the load over.
      const database = this.#database
      this.#database = null
      if (this.#fullLoad.next().done === true) this.#fullLoad = null
      this.#database = database
      return true
    }
    if (this.generation === this.#products.generation) return false
    const dirtyIds = this.#products.takeDirty(stepRows)
    const rows = this.#connection.all<Row>(`${rowSql} WHERE ${idInList}`, JSON.stringify([...dirtyIds]))
    this.#reload(dirtyIds, rows)
    if (dirtyIds.size === stepRows) return true
    this.generation = this.#products.generation
    return false
  }

  /** Returns the JSON of the given products. */
  getTexts(ids: readonly number[]): string[] {
    if (this.#textsLength > textsLengthMax) {
      this.#texts.fill('')
      this.#textsLength = 0
    }
    const missing = ids.filter((id) => this.#texts[id] === '')
    if (missing.length > 0) {
      const sql = `SELECT id, json FROM products WHERE ${idInList}`
      for (const row of this.#connection.all<{ id: number; json: string }>(sql, JSON.stringify(missing))) {
        const text = expandProductJson(row.json)
        this.#textsLength += text.length
        this.#texts[row.id] = text
      }
    }
    return ids.map((id) => this.#texts[id] ?? '')
  }

  /** Clears the columns and starts a full load. Rows written during the load are reloaded afterwards. */
  #startFullLoad(): void {
    this.#database = this.#connection.database
    this.#products.trackDirty()
    this.#fullLoad = this.#loadAll()
    this.generation = -1
    this.end = 0
    this.title = []
    this.tags = []
    this.#handle = []
    this.#texts = []
    this.#textsLength = 0
    this.dictionary = new TermDictionary()
    this.titleWords = []
    this.categories = new StringPool(this.dictionary)
    this.vendors = new StringPool(this.dictionary)
    this.tagNames = new StringPool(this.dictionary)
    for (const order of Object.values(this.orders)) order.ids = new Int32Array(0)
  }

  /** Loads all rows, and then sorts them once. Merging each step's rows into the indexes would take quadratic time. */
  *#loadAll(): Generator<void, void> {
    const ids: number[] = []
    for (;;) {
      const sql = `${rowSql} WHERE id > ? ORDER BY id LIMIT ?`
      const rows = this.#connection.all<Row>(sql, ids.at(-1) ?? 0, stepRows)
      this.#grow(Math.max(this.end, (rows.at(-1)?.id ?? -1) + 1))
      for (const row of rows) this.#set(row)
      ids.push(...rows.map(({ id }) => id))
      if (rows.length < stepRows) break
      yield
    }
    this.#wordsMax = this.dictionary.words.length + newWordsMax
    const { handle, ...others } = this.orders
    yield* handle.build(Int32Array.from(ids), { isInHandleOrder: false })
    for (const order of Object.values(others)) yield* order.build(handle.ids, { isInHandleOrder: true })
  }

  /** Loads the `rows` that remain of the changed or deleted products `dirtyIds`. */
  #reload(dirtyIds: ReadonlySet<number>, rows: readonly Row[]): void {
    const ids = rows.map(({ id }) => id)
    this.#grow(ids.reduce((end, id) => Math.max(end, id + 1), this.end))
    const isChanged = new Uint8Array(this.end)
    for (const id of dirtyIds) {
      // A product created and deleted since the last refresh was never loaded.
      if (id >= this.end) continue
      isChanged[id] = 1
      this.status[id] = 0
      this.#textsLength -= this.#texts[id]?.length ?? 0
      this.#texts[id] = ''
    }
    for (const row of rows) this.#set(row)
    for (const order of Object.values(this.orders)) order.update(isChanged, ids)
  }

  #set({ id, status, category, vendor, price, created, title, handle, tags }: Row): void {
    this.status[id] = statusCodes[status]
    this.category[id] = this.categories.intern(category)
    this.vendor[id] = this.vendors.intern(vendor)
    this.price[id] = price
    this.created[id] = created
    this.title[id] = title
    this.titleLength[id] = title.length
    this.titleWords[id] = this.dictionary.encode(title)
    this.#handle[id] = handle
    this.tags[id] =
      tags === '[]' ? noTags : (JSON.parse(tags) as string[]).map((tag) => this.tagNames.intern(tag))
  }

  /** Grows the columns with 25% headroom to amortize copying. */
  #grow(end: number): void {
    if (end > this.status.length) {
      const size = Math.ceil(end * 1.25) + 64
      const grown = <T extends Uint8Array | Int32Array | Float64Array>(next: T, before: T): T => {
        next.set(before)
        return next
      }
      this.status = grown(new Uint8Array(size), this.status)
      this.titleLength = grown(new Uint8Array(size), this.titleLength)
      this.category = grown(new Int32Array(size), this.category)
      this.vendor = grown(new Int32Array(size), this.vendor)
      this.price = grown(new Float64Array(size), this.price)
      this.created = grown(new Float64Array(size), this.created)
    }
    for (; this.end < end; this.end += 1) {
      this.status[this.end] = 0
      this.title.push('')
      this.titleWords.push(noTags)
      this.tags.push(noTags)
      this.#handle.push('')
      this.#texts.push('')
    }
  }
}

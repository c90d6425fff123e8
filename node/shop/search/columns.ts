import { sumBy } from 'es-toolkit/math'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { expandProductJson, parseStoredProduct } from '#node/shop/catalog/canonical.ts'
import { titleKey } from '#node/shop/catalog/normalize.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { AvailabilityTable } from '#node/shop/stock/availability-table.ts'
import { takePage } from '#util/batches.ts'
import { SizedCache } from '#util/cache-budget.ts'
import { toProductContext } from '#util/text-contexts.ts'
import { ListColumn, ensureLength } from './arrays.ts'
import type { Cacheable, Part, TakePart } from './cache/parts.ts'
import {
  Fingerprints,
  findRowsEnd,
  rowsAfterSql,
  rowsByIdSql,
  type FingerprintedRow as Row,
} from './fingerprints.ts'
import { SoldOutColumn } from './sold-out-column.ts'
import { SortedIndex, compareNumbers, compareTexts } from './sorting.ts'
import type { ProductSource } from './source.ts'
import { StringPool } from './string-pool.ts'
import { VariantColumns } from './variant-columns.ts'

/** Product rows loaded into memory per step. A step blocks the event loop for less than 10 ms. */
export const stepRows = 240
/** A step also ends after this many characters of product JSON. Each of the largest products takes 100 ms. */
const stepLengthMax = 1024 * 1024
/** Rows per query. The number is small, because one row can be a megabyte. */
const queryRows = 20
/** Rows whose fingerprints are compared per step. */
const checkedStepRows = 2_000
/** Capacity of the product JSON cache, in characters (one or two bytes each). */
const textsLengthMax = 16 * 1024 * 1024
const statusCodes: { readonly [S in Product['status']]: number } = { active: 1, draft: 2, archived: 3 }
/**
 * After this many new categories, vendors, tags and option values, the columns are reloaded to drop the
 * unused ones.
 */
const newNamesMax = 100_000

/** Creates the cache of the JSON of recently listed products, by row id. The JSON is never translated. */
export function createTextCache(): SizedCache<number, string> {
  return new SizedCache(textsLengthMax)
}

/**
 * Runs one loading step: calls `read` repeatedly until it reaches the end, the step's limits are reached, or
 * `isTimeUp` returns true. Returns whether rows may be left.
 */
function readStep(
  isTimeUp: () => boolean,
  read: () => { readonly rows: readonly Row[]; readonly isEnd: boolean },
): boolean {
  for (let count = 0, length = 0; count < stepRows && length < stepLengthMax; count += queryRows) {
    const { rows, isEnd } = read()
    if (isEnd) return false
    if (isTimeUp()) break
    for (const { json } of rows) length += json.length
  }
  return true
}

/** Returns the number that represents a status in the status column, or 0 (any status) if none is given. */
export function statusCode(status: Product['status'] | undefined): number {
  return status === undefined ? 0 : statusCodes[status]
}

/**
 * An in-memory column store for lists, search and facets, indexed by product row id. SQLite remains the
 * source of truth, and only dirty rows are reloaded.
 */
export class ProductColumns implements Cacheable {
  /** Identifies these columns in the caches that all languages share. */
  readonly id: number
  readonly #connection: Connection
  readonly #products: ProductSource
  /** The database that the columns follow. Installing a snapshot replaces it. */
  #database: Connection['database'] | null = null
  /** The rows that were written since they were loaded. Null before the first load. */
  #dirtyIds: Set<number> | null = null
  /** The remaining steps while all products are being loaded, restored or compared. Otherwise null. */
  #fullLoad: Generator<void, void> | null = null
  #fingerprints = new Fingerprints()
  readonly cacheKey = ''
  loadedRows = 0
  /**
   * The value of `ProductTable.changeCount` that the columns reflect. Row ids and the numeric codes of
   * categories, vendors and tags may change when it does.
   */
  changeCount = -1
  /** One more than the highest product row id in the columns. */
  end = 0
  status = new Uint8Array(0)
  category = new Int32Array(0)
  vendor = new Int32Array(0)
  /** The price of the cheapest variant. */
  price = new Float64Array(0)
  variants = new VariantColumns()
  readonly soldOut: SoldOutColumn
  created = new Float64Array(0)
  title: string[] = []
  titleLength = new Uint8Array(0)
  /** 1 for a product with a variant that is not taxable. */
  untaxed = new Uint8Array(0)
  tags = new ListColumn()
  categories = new StringPool()
  vendors = new StringPool()
  tagNames = new StringPool()
  #namesMax = 0
  #handle: string[] = []
  readonly #texts: SizedCache<number, string>
  readonly orders = {
    title: new SortedIndex({
      getKey: (id) => this.title[id] ?? '',
      compareKeys: compareTexts,
      getHandle: (id) => this.getHandle(id),
    }),
    price: this.#orderBy((id) => this.price[id] ?? 0),
    created: this.#orderBy((id) => this.created[id] ?? 0),
    handle: this.#orderBy(() => 0),
  }
  /**
   * The `isTimeUp` callback of the current step. It is stored here so that the generator of a full load can
   * read it.
   */
  #isTimeUp = (): boolean => false

  constructor(
    id: number,
    connection: Connection,
    products: ProductSource,
    availability: AvailabilityTable,
    texts: SizedCache<number, string>,
  ) {
    this.id = id
    this.#texts = texts
    this.soldOut = new SoldOutColumn(connection, availability)
    this.#connection = connection
    this.#products = products
    products.written.on((rowId) => this.#dirtyIds?.add(rowId))
  }

  /** Creates an empty sorted index over the given key. */
  #orderBy(getKey: (id: number) => number): SortedIndex<number> {
    return new SortedIndex({ getKey, compareKeys: compareNumbers, getHandle: (id) => this.getHandle(id) })
  }

  get isConsistent(): boolean {
    return this.#fullLoad === null
  }

  *save(): Iterable<Part> {
    yield Int32Array.of(this.#namesMax)
    for (const column of [
      this.status,
      this.category,
      this.vendor,
      this.price,
      this.created,
      this.titleLength,
      this.untaxed,
    ])
      yield column.slice()
    for (const column of [this.title, this.#handle, this.#fingerprints.values]) yield column.slice()
    yield* this.tags.save()
    for (const { ids } of Object.values(this.orders)) yield ids.slice()
    for (const { texts } of [this.categories, this.vendors, this.tagNames]) yield texts.slice()
    yield* this.variants.save()
  }

  restore(take: TakePart): void {
    this.#products.invalidate()
    this.#startFullLoad(this.#takeParts(take))
  }

  *#takeParts(take: TakePart): Generator<void, void> {
    this.#clear()
    this.#namesMax = take<Int32Array<ArrayBuffer>>()[0]!
    this.status = take()
    this.category = take()
    this.vendor = take()
    this.price = take()
    this.created = take()
    this.titleLength = take()
    this.untaxed = take()
    this.title = take()
    this.#handle = take()
    this.#fingerprints = new Fingerprints(take())
    this.end = this.title.length
    this.tags.restore(take)
    for (const order of Object.values(this.orders)) order.ids = take()
    for (const pool of [this.categories, this.vendors, this.tagNames]) yield* pool.restore(take<string[]>())
    yield* this.variants.restore(take)
    yield* this.#check()
  }

  /** Frees the loaded products, which the next use loads again. Don't call it while a load is running. */
  unload(): void {
    this.#clear()
    this.soldOut.clear()
    this.#database = this.#dirtyIds = null
    // Invalidate all cached results, because the next load assigns new numeric codes.
    this.#products.invalidate()
  }

  /** Returns one more than the highest row id in the database. */
  findRowsEnd(): number {
    return findRowsEnd(this.#connection)
  }

  getHandle(id: number): string {
    return this.#handle[id] ?? ''
  }

  /** Returns the row ids of the products with these handles. The caller must refresh first. */
  findIds(handles: readonly string[]): number[] {
    const sql = 'SELECT id FROM products WHERE handle IN (SELECT value FROM json_each(?))'
    return this.#connection.numbers(sql, JSON.stringify(handles))
  }

  /** Loads all pending changes synchronously. */
  refresh(): void {
    while (this.#step(() => false)) continue
    // An open transaction may still roll back the rows just loaded, so make the next refresh compare them.
    if (this.#connection.database.inTransaction) this.#database = null
  }

  /**
   * Performs one step of a refresh, or of a rebuild that drops unused names. Returns false when the columns
   * are up to date. The step ends early once `isTimeUp` returns true, which happens for example when the disk
   * is busy.
   */
  prepare(isTimeUp = (): boolean => false): boolean {
    if (this.#fullLoad === null && this.#countNames() > this.#namesMax) {
      // Invalidate all cached results, because the rebuild assigns new numeric codes to categories, vendors,
      // tags and option values.
      this.#products.invalidate()
      this.#startFullLoad(this.#loadAll())
    }
    return this.#step(isTimeUp)
  }

  #countNames(): number {
    const pools = [this.categories, this.vendors, this.tagNames, this.variants.pool]
    return sumBy(pools, ({ texts }) => texts.length)
  }

  #step(isTimeUp: () => boolean): boolean {
    this.#isTimeUp = isTimeUp
    if (this.#database !== this.#connection.database)
      this.#startFullLoad(this.#fullLoad === null && this.end > 0 ? this.#check() : this.#loadAll())
    if (this.#fullLoad !== null) {
      // Unset `#database` during the step, so that the next step restarts the load if this step throws. A
      // generator that has thrown can't be resumed.
      const database = this.#database
      this.#database = null
      if (this.#fullLoad.next().done) this.#fullLoad = null
      this.#database = database
      return true
    }
    if (this.changeCount !== this.#products.changeCount) {
      const dirtyIds: number[] = []
      const changed: Row[] = []
      const hasMore = readStep(isTimeUp, () => {
        const ids = this.#dirtyIds?.values().take(queryRows).toArray() ?? []
        const found = this.#connection.all<Row>(rowsByIdSql, JSON.stringify(ids))
        const rows = takePage(found, ({ json }) => json.length, stepLengthMax)
        // The rows that don't fit stay dirty.
        const left = found.slice(rows.length).map((fingerprinted) => fingerprinted.id)
        const taken = ids.filter((id) => !left.includes(id))
        for (const id of taken) this.#dirtyIds?.delete(id)
        dirtyIds.push(...taken)
        changed.push(...rows)
        return { rows, isEnd: left.length === 0 && ids.length < queryRows }
      })
      if (dirtyIds.length > 0) this.#reload(dirtyIds, changed)
      if (hasMore) return true
      this.changeCount = this.#products.changeCount
    }
    return this.soldOut.step(this.variants, isTimeUp)
  }

  /**
   * Returns the JSON of the products, in order. It stops after the product with which the total length
   * reaches `lengthMax` characters.
   */
  getTexts(ids: readonly number[], lengthMax: number): string[] {
    const texts: string[] = []
    let length = 0
    for (const id of ids) {
      const text = this.#texts.get(id) ?? this.#loadText(id)
      texts.push(text)
      length += text.length
      if (length >= lengthMax) break
    }
    return texts
  }

  #loadText(id: number): string {
    const json = this.#connection.oneValue<string>('SELECT json FROM products WHERE id = ?', id)
    const text = json ? expandProductJson(json) : ''
    this.#texts.set(id, text, 100 + text.length)
    return text
  }

  /**
   * Starts a full load, which `steps` performs incrementally. Rows that are written in the meantime are
   * reloaded afterward.
   */
  #startFullLoad(steps: Generator<void, void>): void {
    this.#database = this.#connection.database
    this.#dirtyIds = new Set()
    this.#fullLoad = steps
    this.changeCount = -1
    this.soldOut.clear()
  }

  #clear(): void {
    this.#fingerprints = new Fingerprints()
    this.end = 0
    this.title = []
    this.tags = new ListColumn()
    this.#handle = []
    this.#texts.clear()
    this.variants = new VariantColumns()
    this.categories = new StringPool()
    this.vendors = new StringPool()
    this.tagNames = new StringPool()
    for (const order of Object.values(this.orders)) order.ids = new Int32Array(0)
  }

  /**
   * Marks the rows whose fingerprints (hashes) differ from the database as dirty. If too many differ, loads
   * all rows instead, which is faster.
   */
  *#check(): Generator<void, void> {
    this.#texts.clear()
    const end = Math.max(this.end, findRowsEnd(this.#connection))
    for (let first = 0; first < end; first += checkedStepRows) {
      const count = Math.min(checkedStepRows, end - first)
      for (const id of this.#fingerprints.findChanged(this.#connection, first, count)) this.#dirtyIds?.add(id)
      if (this.#dirtyIds!.size > Math.max(stepRows, end / 5)) return yield* this.#loadAll()
      yield
    }
  }

  /**
   * Loads all rows, and then sorts them once. Merging each step's rows into the indexes would take quadratic
   * time.
   */
  *#loadAll(): Generator<void, void> {
    this.#clear()
    this.loadedRows += 1
    this.#dirtyIds = new Set()
    const ids: number[] = []
    const read = () => {
      const found = this.#connection.all<Row>(rowsAfterSql, ids.at(-1) ?? 0, queryRows)
      const rows = takePage(found, ({ json }) => json.length, stepLengthMax)
      for (const row of rows) this.#set(row)
      ids.push(...rows.map((row) => row.id))
      this.loadedRows += rows.length
      return { rows, isEnd: rows.length === found.length && found.length < queryRows }
    }
    while (readStep(this.#isTimeUp, read)) yield
    this.#namesMax = this.#countNames() + newNamesMax
    const { handle, ...others } = this.orders
    yield* handle.build(Int32Array.from(ids), { isInHandleOrder: false })
    for (const order of Object.values(others)) yield* order.build(handle.ids, { isInHandleOrder: true })
  }

  /**
   * Updates the columns for the changed or deleted products `dirtyIds`. `rows` are the current rows of those
   * that still exist.
   */
  #reload(dirtyIds: readonly number[], rows: readonly Row[]): void {
    // Remove only the rows that are in the columns. A product that was created since the last refresh was
    // never loaded.
    const loaded = dirtyIds.filter((id) => id < this.end && this.status[id] !== 0)
    for (const order of Object.values(this.orders)) order.remove(loaded)
    for (const id of loaded) {
      this.status[id] = 0
      this.#fingerprints.delete(id)
    }
    // Drop the JSON of every dirty row, even if it is not in `loaded`. Another language may have cached it.
    for (const id of dirtyIds) this.#texts.delete(id)
    this.loadedRows += dirtyIds.length
    for (const row of rows) this.#set(row)
    for (const order of Object.values(this.orders)) order.insert(rows.map((row) => row.id))
  }

  #set(row: Row): void {
    const { id, status, category, vendor, price, created, handle, tags } = row
    const { translate } = this.#products
    const product = parseStoredProduct(row.json)
    const title = translate ? titleKey(translate(product.title, toProductContext({ handle }))) : row.title
    this.#grow(id + 1)
    this.#fingerprints.set(row)
    this.status[id] = statusCodes[status]
    this.category[id] = this.categories.intern(category)
    this.vendor[id] = this.vendors.intern(vendor)
    this.price[id] = price
    this.variants.set(id, product)
    this.soldOut.clearProduct(id, product)
    this.created[id] = created
    this.title[id] = title
    this.titleLength[id] = title.length
    this.#handle[id] = handle
    this.untaxed[id] = +product.variants.some(({ taxable }) => taxable === false)
    this.tags.set(id, this.tagNames.internDistinct(JSON.parse(tags) as string[]))
  }

  #grow(end: number): void {
    this.status = ensureLength(this.status, end)
    this.titleLength = ensureLength(this.titleLength, end)
    this.untaxed = ensureLength(this.untaxed, end)
    this.category = ensureLength(this.category, end)
    this.vendor = ensureLength(this.vendor, end)
    this.price = ensureLength(this.price, end)
    this.created = ensureLength(this.created, end)
    for (; this.end < end; this.end += 1) {
      this.status[this.end] = 0
      this.title.push('')
      this.#handle.push('')
    }
  }
}

import type { Connection } from '../../core/sqlite/connection.ts'
import { Emitter } from '../../util/emitter.ts'
import { assert } from '../../util/errors.ts'
import type { Handle, Sku } from '../../util/ids.ts'
import { LruMap } from '../../util/lru.ts'
import { toSearchRow, titleKey } from './normalize.ts'
import type { Product } from './product.ts'
import type { SkuInfo } from './queries.ts'

/** Capacity of the SKU cache (a few megabytes). */
const skusMax = 10_000
/** Rows per query in `texts`, few enough not to block the event loop. */
const textsPageSize = 10

/**
 * The `products`, `variants` and `product_search` tables, which are always written together. Avoid RETURNING here: SQLite
 * implements it as a trigger, and FTS5 flushes its pending writes before every trigger.
 */
export class ProductTable {
  readonly #connection: Connection
  /** Emitted before a product's row is written or deleted. */
  readonly writing = new Emitter<[handle: Handle]>()
  /** Increases whenever product rows may have changed. Cached lists are valid for one generation. */
  generation = 0
  /** Ids of product rows written since `ProductColumns` last loaded them. Null until `trackDirty` is called. */
  #dirtyIds: Set<number> | null = null
  /** Caches SKU lookups, which every cart view makes. Cleared on any product change. */
  readonly #skus = new LruMap<Sku, SkuInfo | null>(skusMax)

  constructor(connection: Connection) {
    this.#connection = connection
    connection.onReset(() => this.#invalidate())
  }

  #invalidate(): void {
    this.generation += 1
    this.#skus.clear()
  }

  text(handle: Handle): string | null {
    const sql = 'SELECT json FROM products WHERE handle = ?'
    return this.#connection.one<{ json: string }>(sql, handle)?.json ?? null
  }

  get(handle: Handle): Product | null {
    const text = this.text(handle)
    return text === null ? null : (JSON.parse(text) as Product)
  }

  sku(sku: Sku): SkuInfo | null {
    const known = this.#skus.get(sku)
    if (known !== undefined) return known
    const sql = `SELECT sku, handle, title, variant_title AS variantTitle, image, price, status
      FROM variants WHERE sku = ?`
    const info = this.#connection.one<SkuInfo>(sql, sku) ?? null
    this.#skus.set(sku, info)
    return info
  }

  skuOwner(sku: Sku): Handle | null {
    const sql = 'SELECT handle FROM variants WHERE sku = ?'
    return this.#connection.one<{ handle: Handle }>(sql, sku)?.handle ?? null
  }

  /** Starts recording written rows for `takeDirty`. */
  trackDirty(): void {
    this.#dirtyIds = new Set()
  }

  /** Removes and returns up to `limit` ids of rows that may have changed. */
  takeDirty(limit: number): ReadonlySet<number> {
    const taken = new Set(this.#dirtyIds?.values().take(limit))
    for (const id of taken) this.#dirtyIds?.delete(id)
    return taken
  }

  #markDirty(id: number): void {
    this.#invalidate()
    this.#dirtyIds?.add(id)
  }

  /** Upserts a product, which must be in canonical form. `before` is the product that it replaces. */
  put(product: Product, text = JSON.stringify(product), before = this.get(product.handle)): void {
    this.writing.emit(product.handle)
    const lowestPrice = Math.min(...product.variants.map((variant) => variant.price.amount))
    this.#connection.run(
      `INSERT INTO products (handle, title_key, category, vendor, status, price, created_version, tags, json)
       VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
       ON CONFLICT (handle) DO UPDATE SET title_key = excluded.title_key, category = excluded.category,
         vendor = excluded.vendor, status = excluded.status, price = excluded.price, tags = excluded.tags,
         json = excluded.json`,
      product.handle,
      titleKey(product.title),
      product.category,
      product.vendor,
      product.status,
      lowestPrice,
      product.catalogVersion,
      JSON.stringify(product.tags),
      text,
    )
    const [id] = this.#connection.numbers('SELECT id FROM products WHERE handle = ?', product.handle)
    assert(id !== undefined, 'the row was inserted or updated')
    if (before !== null) this.#deleteVariants(before, product)
    this.#putVariants(product)
    this.#putSearch(id, product, before)
    this.#markDirty(id)
  }

  delete(handle: Handle): void {
    const sql = 'SELECT id, json FROM products WHERE handle = ?'
    const known = this.#connection.one<{ id: number; json: string }>(sql, handle)
    if (known === undefined) return
    this.writing.emit(handle)
    this.#connection.run('DELETE FROM products WHERE id = ?', known.id)
    this.#deleteVariants(JSON.parse(known.json) as Product, null)
    this.#connection.run('DELETE FROM product_search WHERE rowid = ?', known.id)
    this.#markDirty(known.id)
  }

  /** Returns the products whose handles follow `after`, in handle order. */
  page(after: string, limit: number): { handle: Handle; json: string }[] {
    const sql = 'SELECT handle, json FROM products WHERE handle > ? ORDER BY handle LIMIT ?'
    return this.#connection.all(sql, after, limit)
  }

  /** Iterates over the JSON of all products in handle order. Reads in pages, because an open cursor would block writes. */
  *texts(): Iterable<string> {
    for (let after = ''; ;) {
      const page = this.page(after, textsPageSize)
      for (const row of page) yield row.json
      const last = page.at(-1)
      if (last === undefined || page.length < textsPageSize) return
      after = last.handle
    }
  }

  /** Deletes the variants that are in `before` but not in `after`. */
  #deleteVariants(before: Product, after: Product | null): void {
    const remaining = new Set(after?.variants.map(({ sku }) => sku))
    // Matches the handle too, because the SKU may have moved to another product in the same version.
    for (const { sku } of before.variants)
      if (!remaining.has(sku))
        this.#connection.run('DELETE FROM variants WHERE sku = ? AND handle = ?', sku, before.handle)
  }

  #putVariants(product: Product): void {
    const image = product.images[0]?.src ?? null
    for (const { sku, title, price } of product.variants)
      this.#connection.run(
        'INSERT OR REPLACE INTO variants (sku, handle, title, variant_title, image, price, status) VALUES (?, ?, ?, ?, ?, ?, ?)',
        sku,
        product.handle,
        product.title,
        title,
        image,
        price.amount,
        product.status,
      )
  }

  /** Updates the full-text index, unless no searchable text changed (as in a price update). */
  #putSearch(id: number, product: Product, before: Product | null): void {
    const row = toSearchRow(product)
    if (before !== null) {
      const rowBefore = toSearchRow(before)
      if (row.every((text, column) => text === rowBefore[column])) return
      this.#connection.run('DELETE FROM product_search WHERE rowid = ?', id)
    }
    this.#connection.run(
      'INSERT INTO product_search (rowid, title, vendor, category, tags, description) VALUES (?, ?, ?, ?, ?, ?)',
      id,
      ...row,
    )
  }
}

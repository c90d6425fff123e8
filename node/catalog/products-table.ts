/**
 * Tables `products`, `variants` and `product_search`: written together, always. No statement here has RETURNING: SQLite makes a
 * trigger of it, and before each trigger it writes the words that `product_search` has gathered for one large write.
 */
import type { Product } from './product.ts'
import type { SkuInfo } from './queries.ts'
import { assert } from '../kit/faults.ts'
import type { Handle, Sku } from '../kit/ids.ts'
import { LruMap } from '../kit/lru.ts'
import type { Connection } from '../sqlite/connection.ts'
import { searchRow, titleKey } from './words.ts'

/** Variants in memory: a few megabytes. */
const skusMax = 10_000
/** Rows of one page of `texts`: few enough to leave the event loop free between pages. */
const textsPageSize = 200

function lowestPrice(product: Product): number {
  return Math.min(...product.variants.map((variant) => variant.price.amount))
}

export class ProductTable {
  readonly #connection: Connection
  /** Counts up whenever product rows may have changed; caches of lists are valid for one generation. */
  generation = 0
  /** Rows written since `search/columns.ts` read them; null until it begins to read. */
  #touched: Set<number> | null = null
  /** Each view of a cart asks for its variants. Empty after every change of a product. */
  readonly #skus = new LruMap<Sku, SkuInfo | null>(skusMax)

  constructor(connection: Connection) {
    this.#connection = connection
    connection.onReset(() => this.#changed())
  }

  #changed(): void {
    this.generation += 1
    this.#skus.clear()
  }

  text(handle: Handle): string | null {
    return (
      this.#connection.one<{ json: string }>('SELECT json FROM products WHERE handle = ?', handle)?.json ??
      null
    )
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
    return (
      this.#connection.one<{ handle: Handle }>('SELECT handle FROM variants WHERE sku = ?', sku)?.handle ??
      null
    )
  }

  /** Records the rows that are written from now on, for `takeTouched`. */
  trackTouched(): void {
    this.#touched = new Set()
  }

  /** Returns up to `limit` ids of rows that were written, or may have been, and forgets them. */
  takeTouched(limit: number): ReadonlySet<number> {
    const taken = new Set(this.#touched?.values().take(limit))
    for (const id of taken) this.#touched?.delete(id)
    return taken
  }

  /** Called when all rows of the product are written. */
  #touch(id: number): void {
    this.#changed()
    this.#touched?.add(id)
  }

  /** The product's JSON is stored as it is: the caller gives it in canonical form. `before`: what it replaces. */
  put(product: Product, text = JSON.stringify(product), before = this.get(product.handle)): void {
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
      lowestPrice(product),
      product.catalogVersion,
      JSON.stringify(product.tags),
      text,
    )
    const [id] = this.#connection.numbers('SELECT id FROM products WHERE handle = ?', product.handle)
    assert(id !== undefined, 'the row was inserted or updated')
    if (before !== null) this.#deleteVariants(before, product)
    this.#putVariants(product)
    this.#putSearch(id, product, before)
    this.#touch(id)
  }

  delete(handle: Handle): void {
    const sql = 'SELECT id, json FROM products WHERE handle = ?'
    const known = this.#connection.one<{ id: number; json: string }>(sql, handle)
    if (known === undefined) return
    this.#connection.run('DELETE FROM products WHERE id = ?', known.id)
    this.#deleteVariants(JSON.parse(known.json) as Product, null)
    this.#connection.run('DELETE FROM product_search WHERE rowid = ?', known.id)
    this.#touch(known.id)
  }

  /** All products in handle order. Read in pages: an open cursor would forbid every write until it is done. */
  *texts(): Iterable<string> {
    const sql = 'SELECT handle, json FROM products WHERE handle > ? ORDER BY handle LIMIT ?'
    for (let after = ''; ;) {
      const page = this.#connection.all<{ handle: string; json: string }>(sql, after, textsPageSize)
      for (const row of page) yield row.json
      const last = page.at(-1)
      if (last === undefined || page.length < textsPageSize) return
      after = last.handle
    }
  }

  /** Those of `before` that `after` does not have. */
  #deleteVariants(before: Product, after: Product | null): void {
    const kept = new Set(after?.variants.map(({ sku }) => sku))
    // A SKU that moved to another product within one version is that product's already.
    for (const { sku } of before.variants)
      if (!kept.has(sku))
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

  /** Most changes are of prices, which nobody finds by words. */
  #putSearch(id: number, product: Product, before: Product | null): void {
    const row = searchRow(product)
    if (before !== null) {
      const rowBefore = searchRow(before)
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

import { hash } from 'node:crypto'
import type { Database } from '#node/core/module.ts'
import { readPages } from '#node/core/sqlite/cursor.ts'
import { Table } from '#node/core/state/table.ts'
import { Emitter } from '#util/emitter.ts'
import type { Handle } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { encodeProduct, parseProduct, isNoGiftCard, needsNoShipping } from './canonical.ts'
import { titleKey } from './normalize.ts'
import type { Product } from './product.ts'
import type { VariantTable } from './variants-table.ts'

/** Rows per query in `texts`, few enough not to block the event loop. */
const textsPageSize = 10

/**
 * The columns of a product's row that an update rewrites, plus its handle. `title` is the column `title_key`.
 */
export type ProductRow = Pick<Product, 'category' | 'vendor' | 'status'> &
  Readonly<Record<'handle' | 'title' | 'tags' | 'json', string>> & { readonly price: number }

/**
 * Returns the `row_hash` of a product: 48 bits of a SHA-256. The hash also covers the columns that are
 * derived from the JSON, because they can be corrupted while the JSON is intact.
 */
export function hashProductRow(row: ProductRow): number {
  const { handle, title, category, vendor, status, price, tags, json } = row
  const text = [handle, title, category, vendor, status, price, tags, json].join('\n')
  return Number.parseInt(hash('sha256', text, 'hex').slice(0, 12), 16)
}

/** A product whose JSON has at least this many characters is kept after it has been parsed. */
const largeLengthMin = 16 * 1024
/** The most characters of JSON that the kept products have together. */
const largeLengthTotalMax = 8 * 1024 * 1024

/** A product, and the stored JSON from which it was parsed. */
type ParsedProduct = { readonly text: string; readonly product: Product }

/** The `products` and `variants` tables, which are always written together. */
export class ProductTable extends Table {
  readonly #variants: VariantTable
  /**
   * Emitted with a product's row id when the row is written or deleted. The transaction may still roll back,
   * so listeners should only note the id and read the row later.
   */
  readonly written = new Emitter<[id: number]>()
  /**
   * The large products that were read last. Each line of a cart or an order reads its product, and parsing the
   * largest product takes 20 ms. So 500 variants of that product would take ten seconds without this cache.
   */
  readonly #large = new LruMap<Handle, ParsedProduct>(largeLengthTotalMax)
  #changeCount = 0

  constructor(database: Database, variants: VariantTable) {
    super(database)
    this.#variants = variants
    this.connection.onReset('products', () => this.invalidate())
    this.connection.onStoring('products', (row) => this.written.emit((row as { id: number }).id))
  }

  /**
   * A counter that increases whenever product rows may have changed. Caches of data derived from products are
   * valid only while it stays the same. It is local to this process, unlike the catalog version.
   */
  get changeCount(): number {
    return this.#changeCount
  }

  /** Increments `changeCount`, which invalidates all caches of product data. */
  invalidate(): void {
    this.#changeCount += 1
    this.#large.clear()
  }

  /** Returns the stored JSON, which omits defaults. */
  text(handle: Handle): string | null {
    return this.connection.oneValue<string>('SELECT json FROM products WHERE handle = ?', handle)
  }

  has(handle: Handle): boolean {
    return this.connection.exists('SELECT id FROM products WHERE handle = ?', handle)
  }

  /** Returns whether an active product has a variant that needs no shipping. Gift cards don't count. */
  hasItemWithoutShipping(): boolean {
    const sql = `SELECT id FROM products WHERE status = 'active' AND ${needsNoShipping}
      AND ${isNoGiftCard} LIMIT 1`
    return this.connection.exists(sql)
  }

  /** Returns the size of the stored JSON without reading it, or 0 if there is no such product. */
  sizeBytes(handle: Handle): number {
    return this.connection.oneValue('SELECT octet_length(json) FROM products WHERE handle = ?', handle) ?? 0
  }

  /** Returns a product's status, without reading its JSON. */
  status(handle: Handle): Product['status'] | null {
    return this.connection.oneValue('SELECT status FROM products WHERE handle = ?', handle)
  }

  /** Returns a product with its stored JSON. Don't modify the product, because other callers may share it. */
  read(handle: Handle): ParsedProduct | null {
    const known = this.#large.get(handle)
    if (known !== undefined) return known
    const text = this.text(handle)
    if (text === null) return null
    const parsed = { text, product: parseProduct(text) }
    if (text.length >= largeLengthMin) this.#large.set(handle, parsed, text.length)
    return parsed
  }

  /** Returns only the product of `read`. */
  get(handle: Handle): Product | null {
    return this.read(handle)?.product ?? null
  }

  #emitWritten(id: number): void {
    this.invalidate()
    this.written.emit(id)
  }

  /** Upserts a product. `text` is its canonical JSON, and `before` is the product that it replaces. */
  put(
    product: Product,
    text = JSON.stringify(encodeProduct(product)),
    before = this.get(product.handle),
  ): void {
    const { handle, category, vendor, status } = product
    const title = titleKey(product.title)
    const tags = JSON.stringify(product.tags)
    const price = Math.min(...product.variants.map((variant) => variant.price.amount))
    // Despite its name, the column `sale_ends_at` holds the next time at which any sale of the product starts
    // or ends.
    const [dueAt = null] = product.variants
      .flatMap(({ saleEndsAt, scheduledSale }) => [saleEndsAt ?? [], scheduledSale?.startsAt ?? []].flat())
      .sort()
    this.connection.run(
      `INSERT INTO products (handle, title_key, category, vendor, status, price, created_version, tags,
        sale_ends_at, row_hash, json)
       VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
       ON CONFLICT (handle) DO UPDATE SET title_key = excluded.title_key, category = excluded.category,
         vendor = excluded.vendor, status = excluded.status, price = excluded.price, tags = excluded.tags,
         sale_ends_at = excluded.sale_ends_at, row_hash = excluded.row_hash, json = excluded.json`,
      handle,
      title,
      category,
      vendor,
      status,
      price,
      product.catalogVersion,
      tags,
      dueAt,
      hashProductRow({ handle, title, category, vendor, status, price, tags, json: text }),
      text,
    )
    const id = this.connection.number('SELECT id FROM products WHERE handle = ?', handle)
    this.#variants.replace(before, product)
    this.#emitWritten(id)
  }

  delete(handle: Handle): void {
    const sql = 'SELECT id, json FROM products WHERE handle = ?'
    const known = this.connection.one<{ id: number; json: string }>(sql, handle)
    if (known === undefined) return
    this.connection.run('DELETE FROM products WHERE id = ?', known.id)
    this.#variants.replace(parseProduct(known.json), null)
    this.#emitWritten(known.id)
  }

  /**
   * Returns the handles of products with a sale that starts or ends at or before `now`, earliest first. The
   * list stops at `countMax` products, or with the product at which their total JSON size reaches
   * `sizeBytesMax`.
   */
  listDueSales(
    now: string,
    limits: Readonly<Record<'countMax' | 'sizeBytesMax', number>>,
    skipped: readonly string[] = [],
  ): Handle[] {
    const sql = `SELECT handle, octet_length(json) AS sizeBytes FROM products WHERE sale_ends_at <= ?
      AND handle NOT IN (SELECT value FROM json_each(?)) ORDER BY sale_ends_at LIMIT ?`
    const handles: Handle[] = []
    let leftBytes = limits.sizeBytesMax
    for (const row of this.connection.all<{ handle: Handle; sizeBytes: number }>(
      sql,
      now,
      JSON.stringify(skipped),
      limits.countMax,
    )) {
      handles.push(row.handle)
      leftBytes -= row.sizeBytes
      if (leftBytes <= 0) break
    }
    return handles
  }

  /** Returns the products whose handles follow `after`, in handle order. */
  page(after: string, limit: number): { handle: Handle; json: string }[] {
    const sql = 'SELECT handle, json FROM products WHERE handle > ? ORDER BY handle LIMIT ?'
    return this.connection.all(sql, after, limit)
  }

  /** Returns a value that changes when the result of `page` does, without reading the products' JSON. */
  fingerprint(after: string, limit: number): string {
    const sql = 'SELECT row_hash FROM products WHERE handle > ? ORDER BY handle LIMIT ?'
    return hash('sha256', Float64Array.from(this.connection.numbers(sql, after, limit)), 'base64')
  }

  /** Iterates over all handles in order, each with the `row_hash` of its product. */
  rowHashes(): Iterable<{ handle: Handle; hash: number }> {
    const sql = 'SELECT handle, row_hash AS hash FROM products WHERE handle > ? ORDER BY handle LIMIT 500'
    return readPages((last) => this.connection.all(sql, last?.handle ?? ''))
  }

  /** Returns the handles that follow `after`, in order. */
  handles(after: string, limit: number): Handle[] {
    const sql = 'SELECT handle FROM products WHERE handle > ? ORDER BY handle LIMIT ?'
    return this.connection.column<Handle>(sql, after, limit)
  }

  /**
   * Iterates over the stored JSON of the products whose handles follow `from`, in that order. Reads in pages,
   * because an open cursor would block writes.
   */
  texts(from = ''): Iterable<string> {
    const rows = readPages<{ handle: Handle; json: string }>((last) =>
      this.page(last?.handle ?? from, textsPageSize),
    )
    return rows.map(({ json }) => json)
  }
}

import { hash } from 'node:crypto'
import type { Database } from '#node/core/module.ts'
import { readPages } from '#node/core/sqlite/cursor.ts'
import { Table } from '#node/core/state/table.ts'
import { SizedCache } from '#util/cache-budget.ts'
import type { Clock } from '#util/clock.ts'
import { Emitter } from '#util/emitter.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { TimeSlice } from '#util/timing.ts'
import {
  encodeProduct,
  parseProduct,
  isNoGiftCard,
  mayHaveShippingClass,
  needsNoShipping,
} from './canonical.ts'
import { titleKey } from './normalize.ts'
import type { Product } from './product.ts'
import type { Variant } from './variant.ts'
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
/** The most characters of JSON that the kept products have together, and that the kept lines have. */
const largeLengthTotalMax = 8 * 1024 * 1024
/** `preloadInSlices` reads this many products without yielding. Ten of the largest products take 60 ms. */
const productsAtOnceMax = 10

/**
 * Selects a product's JSON with only some variants, and without the long fields that no line needs. SQLite does
 * that in a fraction of the time that parsing a large product takes.
 */
const linesSql = `SELECT json_set(
    jsonb_remove(json, '$.variants', '$.options', '$.description', '$.images', '$.imageCopies', '$.attributes',
      '$.metadata'),
    '$.variants', (SELECT jsonb_group_array(value) FROM jsonb_each(products.json, '$.variants')
      WHERE value ->> 'id' IN (SELECT value FROM json_each(?))))
  FROM products WHERE handle = ?`
const siblingsSql = `SELECT value ->> 'id' AS id, value ->> 'sku' AS sku, value ->> 'barcode' AS barcode
  FROM products, jsonb_each(products.json, '$.variants') WHERE handle = ?`

/** The lines of a cart or an order. */
export type Lines = readonly { variant: VariantId }[]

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
  /** The large products that were read last, because parsing the largest product takes 20 ms. */
  readonly #large = new SizedCache<Handle, ParsedProduct>(largeLengthTotalMax)
  /** The results of `getForLine`. */
  readonly #lines = new SizedCache<VariantId, Product>(largeLengthTotalMax)
  /** The results of `listSiblings`, for 50 products. */
  readonly #siblings = new LruMap<Handle, Pick<Variant, 'id' | 'sku' | 'barcode'>[]>(50)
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
    this.#lines.clear()
    this.#siblings.clear()
  }

  /** Returns the stored JSON, which omits defaults. */
  text(handle: Handle): string | null {
    return this.connection.oneValue<string>('SELECT json FROM products WHERE handle = ?', handle)
  }

  /** Returns whether an active product has a variant that needs no shipping. Gift cards don't count. */
  hasItemWithoutShipping(): boolean {
    const sql = `SELECT id FROM products WHERE status = 'active' AND ${needsNoShipping}
      AND ${isNoGiftCard} LIMIT 1`
    return this.connection.exists(sql)
  }

  /** Returns up to `count` products that have a variant with a shipping class. It reads only products with a class. */
  listWithShippingClass(id: string, count: number): Pick<Product, 'handle' | 'title'>[] {
    const sql = `SELECT handle, json ->> 'title' AS title FROM products
      WHERE status IN ('active', 'draft', 'archived') AND ${mayHaveShippingClass} AND instr(json, ?) > 0
      AND EXISTS (SELECT 1 FROM jsonb_each(products.json, '$.variants') WHERE value ->> 'shippingClass' = ?)
      LIMIT ?`
    return this.connection.all(sql, `"shippingClass":"${id}"`, id, count)
  }

  /** Returns whether one of the newest `countMax` products, other than `except`, has this category or tag. */
  hasName(kind: 'category' | 'tag', name: string, except: readonly string[], countMax: number): boolean {
    const condition = kind === 'category' ? 'category = ?' : 'instr(tags, json_quote(?)) > 0'
    const sql = `SELECT 1 FROM products WHERE id > (SELECT max(id) FROM products) - ?
      AND ${condition} AND handle NOT IN (SELECT value FROM json_each(?))`
    return this.connection.exists(sql, countMax, name, JSON.stringify(except))
  }

  /** Like `hasName`, for a value of the option or the attribute `name`. It reads the products' JSON. */
  hasValue(name: string, value: string, except: readonly string[], countMax: number): boolean {
    const sql = `SELECT 1 FROM products WHERE id > (SELECT max(id) FROM products) - ?
      AND handle NOT IN (SELECT value FROM json_each(?)) AND instr(products.json, json_quote(?)) > 0
      AND EXISTS (SELECT 1 FROM json_each(json_extract(products.json, '$.options', '$.attributes')) AS list,
        json_each(list.value) AS owner, json_each(owner.value, '$.values') AS one
        WHERE owner.value ->> 'name' = ? COLLATE NOCASE AND one.value = ?)`
    return this.connection.exists(sql, countMax, JSON.stringify(except), value, name, value)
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

  /** Returns the ids and hashes of the rows that follow the row `after`. It reads only an index. */
  listRowHashes(after: number, limit: number): { id: number; hash: number }[] {
    const sql =
      'SELECT id, row_hash AS hash FROM products INDEXED BY products_hashes WHERE id > ? ORDER BY id LIMIT ?'
    return this.connection.all(sql, after, limit)
  }

  /** Returns the barcodes of the product in a row. */
  listBarcodes(id: number): { variant: VariantId; barcode: string }[] {
    const sql = `SELECT value ->> 'id' AS variant, value ->> 'barcode' AS barcode
      FROM products, jsonb_each(products.json, '$.variants') WHERE products.id = ? AND barcode IS NOT NULL`
    return this.connection.all(sql, id)
  }

  /** Returns only the product of `read`. */
  get(handle: Handle): Product | null {
    return this.read(handle)?.product ?? null
  }

  /**
   * Returns what a line of a cart or an order needs: a variant's product with only that variant, and without
   * its options, description, images, attributes and metadata. Don't modify it, because callers share it.
   */
  getForLine(variant: VariantId): Product | null {
    if (!this.#lines.peek(variant)) this.preload([{ variant }])
    return this.#lines.get(variant) ?? null
  }

  /** Returns the lines that `getForLine` has not cached, by the handle of their product. */
  #groupMissing(lines: Lines) {
    const missing = lines.filter(({ variant }) => !this.#lines.get(variant))
    return Map.groupBy(missing, ({ variant }) => this.#variants.get(variant)?.handle)
  }

  /**
   * Like `preload`, but yields to the event loop between many products, because 500 of the largest take 3 s.
   * If any product changes meanwhile, the cache loses what was read before that change.
   */
  async preloadInSlices(lines: Lines, clock: Clock): Promise<void> {
    const groups = this.#groupMissing(lines)
    if (groups.size <= productsAtOnceMax) this.preload(lines)
    else await new TimeSlice(clock).map(groups.values(), (group) => this.preload(group))
  }

  /** Prepares `getForLine` for many lines. It reads each product at most once, whatever their order. */
  preload(lines: Lines): void {
    for (const [handle, group] of this.#groupMissing(lines)) {
      const ids = JSON.stringify(group.map(({ variant }) => variant))
      const text = handle && this.connection.oneValue<string>(linesSql, ids, handle)
      if (!text) continue
      const product = parseProduct(text)
      // The variants share the product's fields. The 500 stands for the defaults that the JSON omits.
      const weight = 500 + text.length / product.variants.length
      for (const one of product.variants) this.#lines.set(one.id, { ...product, variants: [one] }, weight)
    }
  }

  /** Returns the codes of all variants of a variant's product, in order, without parsing the product. */
  listSiblings(variant: VariantId) {
    const handle = this.#variants.get(variant)?.handle
    return handle
      ? this.#siblings.getOrInsertComputed(handle, () => this.connection.all(siblingsSql, handle))
      : []
  }

  #emitWritten(id: number): void {
    this.invalidate()
    this.written.emit(id)
  }

  /**
   * Upserts a product. `text` is its canonical JSON, and `before` is the product that it replaces, which
   * may have had another handle.
   */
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
    const times = product.variants.flatMap(({ saleEndsAt, scheduledSale }) => [
      saleEndsAt,
      scheduledSale?.startsAt,
    ])
    const [dueAt = null] = times.filter((time) => typeof time === 'string').sort()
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

  /**
   * Deletes a product, if it exists, and the variants of `before`. If `before` is null, the variants stay, and
   * the caller must replace them with `put`.
   */
  delete(handle: Handle, before = this.get(handle)): void {
    const id = this.connection.oneValue<number>('SELECT id FROM products WHERE handle = ?', handle)
    if (id === null) return
    this.connection.run('DELETE FROM products WHERE id = ?', id)
    this.#variants.replace(before, null)
    this.#emitWritten(id)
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

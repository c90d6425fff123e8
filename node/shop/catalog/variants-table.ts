import type { Database } from '#node/core/module.ts'
import type { Value } from '#node/core/sqlite/connection.ts'
import { Table } from '#node/core/state/table.ts'
import { Emitter } from '#util/emitter.ts'
import type { Handle, LogIndex, Sku, VariantId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { fullTitle, type Product } from './product.ts'
import type { VariantInfo, VariantLabel } from './queries.ts'
import type { Variant } from './variant.ts'

/** Capacity of the variant cache (a few megabytes). */
const cachedMax = 10_000
/**
 * How many former variants are retained (about 35 MB), so that carts that still contain them can show their
 * names.
 */
const formerVariantsMax = 250_000
const infoColumns = 'id, sku, handle, title, variant_title AS variantTitle, image, price, status'

/** Returns the values of a variant's row in `variants`. */
function toRow({ handle, title, images, status }: Product, variant: Variant, position: number): Value[] {
  const image = variant.image ?? images[0]?.src ?? null
  return [
    variant.id,
    variant.sku,
    handle,
    title,
    variant.title,
    image,
    variant.price.amount,
    status,
    position,
  ]
}

/**
 * Two tables: `variants` indexes the products by variant, and `former_variants` stores the SKU and title that
 * a variant had before it was deleted or its SKU changed.
 */
export class VariantTable extends Table {
  /** Caches lookups, which every cart view makes. Cleared on any product change. */
  readonly #cache = new LruMap<VariantId, VariantInfo | null>(cachedMax)
  /** Caches the SKUs that name exactly one variant, as nearly all do. */
  readonly #bySku = new LruMap<Sku, VariantInfo>(cachedMax)
  /** Emitted within a command, for each product that it has changed. Listeners may write rows. */
  readonly changedByCommand = new Emitter<[before: Product | null, after: Product | null]>()
  /**
   * Emitted within a command, for each product that gains variants. `earlier` are all variants that the
   * product had before, also under another handle. Listeners may write rows.
   */
  readonly addedByCommand = new Emitter<[added: VariantId[], earlier: VariantId[], index: LogIndex]>()

  constructor(database: Database) {
    super(database)
    this.connection.onReset('variants', () => this.#clearCaches())
  }

  #clearCaches(): void {
    this.#cache.clear()
    this.#bySku.clear()
  }

  get(id: VariantId): VariantInfo | null {
    const known = this.#cache.get(id)
    if (known !== undefined) return known
    const sql = `SELECT ${infoColumns} FROM variants WHERE id = ?`
    const info = this.connection.one<VariantInfo>(sql, id) ?? null
    this.#cache.set(id, info)
    return info
  }

  /** Returns the handle of the product that has the variant. */
  findOwner(id: VariantId): Handle | null {
    return this.connection.oneValue<Handle>('SELECT handle FROM variants WHERE id = ?', id)
  }

  /** Returns up to `limit` variants with this SKU, those of active products first. */
  findBySku(sku: Sku, limit: number): VariantInfo[] {
    const known = this.#bySku.get(sku)
    if (known !== undefined) return [known]
    const sql = `SELECT ${infoColumns} FROM variants WHERE sku = ? ORDER BY status LIMIT ?`
    const found = this.connection.all<VariantInfo>(sql, sku, limit)
    const [only, other] = found
    if (only !== undefined && other === undefined && limit > 1) this.#bySku.set(sku, only)
    return found
  }

  /**
   * Returns the SKUs that equal `sku` in any letter case. It extends the prefixes that some SKU has, letter
   * by letter, so that the ordinary index answers and no table is scanned.
   */
  listSpellings(sku: Sku): Sku[] {
    const findNext = (prefix: string) =>
      this.connection.oneValue<string>('SELECT sku FROM variants WHERE sku >= ? ORDER BY sku LIMIT 1', prefix)
    let prefixes = ['']
    for (const character of sku) {
      const cases = [...new Set([character, character.toLowerCase(), character.toUpperCase()])]
      prefixes = prefixes.flatMap((prefix) => cases.map((one) => prefix + one))
      if (cases.length > 1) prefixes = prefixes.filter((prefix) => findNext(prefix)?.startsWith(prefix))
      if (prefixes.length === 0) break
    }
    const isSpelling = (one: string) => one.toLowerCase() === sku.toLowerCase() && findNext(one) === one
    return prefixes.filter(isSpelling) as Sku[]
  }

  /**
   * Returns up to `limit` variants that had this SKU before they were deleted or their SKU was changed,
   * latest first.
   */
  findByFormerSku(sku: Sku, limit: number): VariantId[] {
    const sql = 'SELECT variant FROM former_variants WHERE sku = ? ORDER BY id DESC LIMIT ?'
    return this.connection.column<VariantId>(sql, sku, limit)
  }

  /**
   * Returns a variant's SKU and full title, even if it was deleted. Commands must not call this, because it
   * reads `former_variants`, which the scrubber does not check for damage.
   */
  getLabel(id: VariantId): VariantLabel {
    const info = this.get(id)
    if (info !== null) return { sku: info.sku, title: fullTitle(info) }
    const sql = 'SELECT sku, title FROM former_variants WHERE variant = ?'
    return this.connection.one<VariantLabel>(sql, id) ?? { sku: null, title: '' }
  }

  /**
   * Adds to `former_variants` each variant of `before` that is missing from `after` or has a different SKU
   * there.
   */
  recordFormer(before: Product | null, after: Product | null): void {
    if (before === null) return
    const skus = new Map(after?.variants.map(({ id, sku }) => [id, sku]))
    const former = before.variants.filter(({ id, sku }) => skus.get(id) !== sku)
    if (former.length === 0) return
    const sql = 'INSERT OR REPLACE INTO former_variants (variant, sku, title) VALUES (?, ?, ?)'
    for (const { id, sku, title: variantTitle } of former)
      this.connection.run(sql, id, sku, fullTitle({ title: before.title, variantTitle }))
    const trimSql = 'DELETE FROM former_variants WHERE id <= (SELECT max(id) FROM former_variants) - ?'
    this.connection.run(trimSql, formerVariantsMax)
  }

  /**
   * Replaces the variants of `before` with those of `after`. Either is null if the product does not exist. It
   * writes only the rows that differ, so a new price of one variant adds one row to the log.
   */
  replace(before: Product | null, after: Product | null): void {
    this.#clearCaches()
    const earlier = new Map(before?.variants.map((variant, at) => [variant.id, toRow(before, variant, at)]))
    const sql = `INSERT OR REPLACE INTO variants (id, sku, handle, title, variant_title, image, price, status,
      position) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`
    for (const [position, variant] of after?.variants.entries() ?? []) {
      const row = toRow(after!, variant, position)
      if (!earlier.get(variant.id)?.every((value, at) => value === row[at])) this.connection.run(sql, ...row)
      earlier.delete(variant.id)
    }
    // Matches the handle too, because the variant may have moved to another product in the same version.
    const deleteSql = 'DELETE FROM variants WHERE id IN (SELECT value FROM json_each(?)) AND handle = ?'
    if (earlier.size > 0) this.connection.run(deleteSql, JSON.stringify([...earlier.keys()]), before!.handle)
  }
}

import type { Connection } from '../../core/sqlite/connection.ts'
import type { Handle, Sku, VariantId } from '../../util/ids.ts'
import { LruMap } from '../../util/lru.ts'
import { fullTitle, type Product } from './product.ts'
import type { DeletedVariant, VariantInfo } from './queries.ts'
import { isIdSku } from './variant.ts'

/** Capacity of the variant cache (a few megabytes). */
const cachedMax = 10_000
/** The number of deleted variants whose titles are kept for the carts that still have them (about 25 MB). */
export const deletedVariantsMax = 250_000

/**
 * The `variants` table, an index of the products by variant, and `deleted_variants`. The column `sku` predates variant ids
 * and holds the id. `merchant_sku` holds the SKU if that differs, and is empty for a variant without one.
 */
export class VariantTable {
  readonly #connection: Connection
  /** Caches lookups, which every cart view makes. Cleared on any product change. */
  readonly #cache = new LruMap<VariantId, VariantInfo | null>(cachedMax)

  constructor(connection: Connection) {
    this.#connection = connection
    connection.onReset(() => this.#cache.clear())
  }

  get(id: VariantId): VariantInfo | null {
    const known = this.#cache.get(id)
    if (known !== undefined) return known
    const sql = `SELECT sku AS id, nullif(ifnull(merchant_sku, sku), '') AS sku, handle, title,
      variant_title AS variantTitle, image, price, status FROM variants WHERE variants.sku = ?`
    const info = this.#connection.one<VariantInfo>(sql, id) ?? null
    this.#cache.set(id, info)
    return info
  }

  /** Returns the handle of the product that has the variant. */
  findOwner(id: VariantId): Handle | null {
    const sql = 'SELECT handle FROM variants WHERE sku = ?'
    return this.#connection.one<{ handle: Handle }>(sql, id)?.handle ?? null
  }

  /** Returns up to `limit` variants with this SKU, those of active products first. */
  findBySku(sku: Sku, limit: number): VariantInfo[] {
    const sql = 'SELECT sku AS id FROM variants WHERE merchant_sku = ? ORDER BY status LIMIT ?'
    const others = this.#connection.all<{ id: VariantId }>(sql, sku, limit).map(({ id }) => id)
    return [...new Set([sku as string as VariantId, ...others])]
      .flatMap((id) => this.get(id) ?? [])
      .filter((info) => info.sku === sku)
      .sort((one, other) => Number(other.status === 'active') - Number(one.status === 'active'))
      .slice(0, limit)
  }

  /** Returns what a deleted variant was. Nodes may differ in what they remember, so no command may depend on it. */
  getDeleted(id: VariantId): DeletedVariant | null {
    return (
      this.#connection.one<DeletedVariant>('SELECT sku, title FROM deleted_variants WHERE variant = ?', id) ??
      null
    )
  }

  /** Replaces the variants of `before` with those of `after`. Either is null if the product does not exist. */
  replace(before: Product | null, after: Product | null): void {
    this.#cache.clear()
    if (before !== null) this.#deleteOthers(before, new Set(after?.variants.map(({ id }) => id)))
    if (after === null) return
    for (const variant of after.variants)
      this.#connection.run(
        `INSERT OR REPLACE INTO variants (sku, merchant_sku, handle, title, variant_title, image, price, status)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
        variant.id,
        isIdSku(variant) ? null : (variant.sku ?? ''),
        after.handle,
        after.title,
        variant.title,
        variant.image ?? after.images[0]?.src ?? null,
        variant.price.amount,
        after.status,
      )
  }

  #deleteOthers({ handle, title, variants }: Product, remaining: ReadonlySet<VariantId>): void {
    const deleted = variants.filter(({ id }) => !remaining.has(id))
    if (deleted.length === 0) return
    for (const { id, sku, title: variantTitle } of deleted) {
      // Matches the handle too, because the variant may have moved to another product in the same version.
      this.#connection.run('DELETE FROM variants WHERE sku = ? AND handle = ?', id, handle)
      const sql = 'INSERT OR REPLACE INTO deleted_variants (variant, sku, title) VALUES (?, ?, ?)'
      this.#connection.run(sql, id, sku, fullTitle({ title, variantTitle }))
    }
    const trimSql = 'DELETE FROM deleted_variants WHERE id <= (SELECT max(id) FROM deleted_variants) - ?'
    this.#connection.run(trimSql, deletedVariantsMax)
  }
}

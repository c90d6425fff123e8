import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import type { VariantTable } from '#node/shop/catalog/variants-table.ts'
import type { AppendEvent } from '#node/shop/events/events-table.ts'
import { dayMs } from '#util/durations.ts'
import type { LogIndex, VariantId } from '#util/ids.ts'
import type { AvailabilityTable } from './availability-table.ts'
import {
  applyImportedStock,
  canSell,
  getBackorderThreshold,
  isLow,
  isSameLevel,
  toStockItem,
  type ImportedStock,
  type StockItem,
  type StockLevel,
  type TrackedFilter,
} from './stock.ts'

/** The events about the stock of a variant. Their subject is its id. */
export const stockEventTypes = ['stock.updated', 'stock.sold-out', 'stock.available'] as const

/** The `shop.db` tables that stock commands use. */
export type StockRows = CatalogRows & { readonly stock: StockTable; readonly availability: AvailabilityTable }

const pageSql = {
  tracked: 'SELECT variant FROM stock WHERE variant > ? ORDER BY variant LIMIT ?',
  low: `SELECT variant FROM stock INDEXED BY stock_low WHERE quantity <= 5 AND variant > ?
    ORDER BY variant LIMIT ?`,
  'sold-out': `SELECT variant FROM stock INDEXED BY stock_sold_out
    WHERE quantity <= 0 AND allows_oversell = 0 AND variant > ? ORDER BY variant LIMIT ?`,
} as const satisfies { [filter in TrackedFilter]: string }

/** The `stock` table, with a row for each tracked variant. Every write also updates `availability`. */
export class StockTable {
  readonly #connection: Connection
  readonly #appendEvent: AppendEvent<typeof stockEventTypes>
  readonly #availability: AvailabilityTable
  readonly #variants: VariantTable
  /** 1 if any variant is tracked. Orders in a shop without stock then need no query. */
  readonly #isUsed: CachedMax

  constructor(
    connection: Connection,
    availability: AvailabilityTable,
    variants: VariantTable,
    appendEvent: AppendEvent<typeof stockEventTypes>,
  ) {
    this.#connection = connection
    this.#appendEvent = appendEvent
    this.#availability = availability
    this.#isUsed = new CachedMax(connection, "SELECT 1 AS max FROM stock WHERE variant > '' LIMIT 1")
    this.#variants = variants
    variants.changedByCommand.on((before, after) => this.#followCatalog(before, after))
  }

  /** Returns a variant's stock, or null if it is not tracked. */
  get(variant: VariantId): StockLevel | null {
    if (this.#isUsed.get() === 0) return null
    const sql = 'SELECT quantity, allows_oversell FROM stock WHERE variant = ?'
    const row = this.#connection.one<{ quantity: number; allows_oversell: number }>(sql, variant)
    return row === undefined ? null : { quantity: row.quantity, allowsOversell: row.allows_oversell === 1 }
  }

  /** Returns a variant with its stock and its names, or null if the catalog lacks it. */
  getItem(variant: VariantId): StockItem | null {
    const info = this.#variants.get(variant)
    return info && toStockItem(info, this.get(variant))
  }

  /** Returns up to `limit` variants that match the filter, in the order of their ids. */
  page(filter: TrackedFilter, after: string, limit: number): StockItem[] {
    const rows = this.#connection.all<{ variant: VariantId }>(pageSql[filter], after, limit)
    return rows.flatMap(({ variant }) => this.getItem(variant) ?? [])
  }

  /**
   * Changes a variant's quantity by `delta`, which is negative if an order takes units, and positive if it
   * gives them back. Ignores a variant that is not tracked.
   */
  add(variant: VariantId, delta: number, index: LogIndex): void {
    const before = this.get(variant)
    if (before !== null) this.#write(variant, before, { ...before, quantity: before.quantity + delta }, index)
  }

  /** Stores the stock that staff have set. Null stops tracking. */
  set(variant: VariantId, level: StockLevel | null, index: LogIndex): void {
    this.#replace(variant, this.get(variant), level, index)
  }

  /**
   * Stores a variant's stock from an imported file, and returns whether it changed. A retry of the same
   * import within a day does nothing, because it would overwrite the sales made since. Deduplication by
   * command id is not enough, because a retry may split the file into other batches.
   */
  import(
    variant: VariantId,
    imported: ImportedStock,
    { importId, nowMs }: { readonly importId: number; readonly nowMs: number },
    index: LogIndex,
  ): boolean {
    const before = this.get(variant)
    const doneSql = 'SELECT 1 FROM stock WHERE variant = ? AND import_id = ? AND imported_at_ms > ?'
    if (before !== null && this.#connection.one(doneSql, variant, importId, nowMs - dayMs) !== undefined)
      return false
    const after = applyImportedStock(before, imported)
    const isChanged = this.#replace(variant, before, after, index)
    const sql = 'UPDATE stock SET import_id = ?, imported_at_ms = ? WHERE variant = ?'
    if (after !== null) this.#connection.run(sql, importId, nowMs, variant)
    return isChanged
  }

  #replace(
    variant: VariantId,
    before: StockLevel | null,
    after: StockLevel | null,
    index: LogIndex,
  ): boolean {
    if (isSameLevel(before, after)) return false
    this.#appendEvent('stock.updated', variant)
    this.#write(variant, before, after, index)
    if (after === null || this.#isUsed.get() === 0) this.#isUsed.invalidate()
    return true
  }

  /**
   * Updates the stock after a product's variants have changed, and deletes the stock of deleted variants.
   *
   * Their `availability` rows stay. All rows that one log entry changes must fit into one page of that
   * table's replication, and an entry may delete more variants than that. If a deleted variant's id is used
   * again, its stock is rebuilt from that row, so it is still sold out, or may still be oversold.
   */
  #followCatalog(before: Product | null, after: Product | null): void {
    if (this.#isUsed.get() === 0 && this.#availability.newestIndex() === 0) return
    const listIds = (product: Product | null) => new Set(product?.variants.map(({ id }) => id))
    const earlier = listIds(before)
    const later = listIds(after)
    for (const id of earlier.difference(later)) {
      // Keep the stock of a variant that has only moved to another product.
      if (this.#variants.findOwner(id) !== null) continue
      this.#connection.run('DELETE FROM stock WHERE variant = ?', id)
      this.#isUsed.invalidate()
    }
    for (const id of later.difference(earlier)) {
      const threshold = this.#availability.getBackorderThreshold(id)
      if (threshold === null && !this.#availability.isSoldOut(id)) continue
      const sql = 'INSERT OR IGNORE INTO stock (variant, quantity, allows_oversell) VALUES (?, ?, ?)'
      this.#connection.run(sql, id, threshold ?? 0, Number(threshold !== null))
      this.#isUsed.invalidate()
    }
  }

  #write(variant: VariantId, before: StockLevel | null, after: StockLevel | null, index: LogIndex): void {
    const sql = `INSERT INTO stock (variant, quantity, allows_oversell) VALUES (?, ?, ?)
      ON CONFLICT (variant) DO UPDATE
        SET quantity = excluded.quantity, allows_oversell = excluded.allows_oversell`
    if (after === null) this.#connection.run('DELETE FROM stock WHERE variant = ?', variant)
    else this.#connection.run(sql, variant, after.quantity, Number(after.allowsOversell))
    const isAvailable = canSell(after)
    const hasFlipped = canSell(before) !== isAvailable
    // For an untracked variant, read the old "low" flag from `availability`. A variant that was deleted and
    // created again may still have that flag, which must be cleared.
    const wasLow = before === null ? this.#availability.isLow(variant) : isLow(before)
    if (
      hasFlipped ||
      wasLow !== isLow(after) ||
      getBackorderThreshold(before) !== getBackorderThreshold(after)
    )
      this.#availability.set(variant, after, index)
    if (hasFlipped) this.#appendEvent(isAvailable ? 'stock.available' : 'stock.sold-out', variant)
  }
}

import type { Database } from '#node/core/module.ts'
import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import type { VariantTable } from '#node/shop/catalog/variants-table.ts'
import { PublishingTable, type AppendEvent } from '#node/shop/events/events-table.ts'
import { dayMs } from '#util/durations.ts'
import type { LogIndex, VariantId } from '#util/ids.ts'
import type { AvailabilityTable } from './availability-table.ts'
import { StockEditsTable } from './edits-table.ts'
import {
  applyImportedStock,
  canSell,
  getBackorderThreshold,
  getInitialLevel,
  isLow,
  isSameLevel,
  omitApplied,
  toStockEdit,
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

const inCatalog = 'EXISTS (SELECT 1 FROM variants WHERE id = variant)'
const pageSql = {
  tracked: `SELECT variant FROM stock WHERE variant > ? AND ${inCatalog} ORDER BY variant LIMIT ?`,
  low: `SELECT variant FROM stock INDEXED BY stock_low WHERE quantity <= 5 AND variant > ? AND ${inCatalog}
    ORDER BY variant LIMIT ?`,
  'sold-out': `SELECT variant FROM stock INDEXED BY stock_sold_out
    WHERE quantity <= 0 AND allows_oversell = 0 AND variant > ? AND ${inCatalog} ORDER BY variant LIMIT ?`,
} as const satisfies { [filter in TrackedFilter]: string }

/**
 * The `stock` table, with a row for each tracked variant. A deleted variant keeps its row, so that it has its
 * stock again if it is restored. Every write also updates `availability`.
 */
export class StockTable extends PublishingTable<typeof stockEventTypes> {
  readonly edits: StockEditsTable
  readonly #availability: AvailabilityTable
  readonly #variants: VariantTable
  /** 1 if any variant is tracked. Orders in a shop without stock then need no query. */
  readonly #isUsed = new CachedMax(this.connection, "SELECT 1 FROM stock WHERE variant > '' LIMIT 1")

  constructor(
    database: Database,
    availability: AvailabilityTable,
    { variants }: Pick<CatalogRows, 'variants'>,
    appendEvent: AppendEvent<typeof stockEventTypes>,
  ) {
    super(database, appendEvent)
    this.edits = new StockEditsTable(database)
    this.#availability = availability
    this.#variants = variants
    variants.addedByCommand.on((added, earlier, index) => this.#startTracking(added, earlier, index))
  }

  /** Returns a variant's stock, or null if it is not tracked. */
  get(variant: VariantId): StockLevel | null {
    if (this.#isUsed.get() === 0) return null
    const sql = 'SELECT quantity, allows_oversell FROM stock WHERE variant = ?'
    const row = this.connection.one<{ quantity: number; allows_oversell: number }>(sql, variant)
    return row === undefined ? null : { quantity: row.quantity, allowsOversell: row.allows_oversell === 1 }
  }

  /** Returns a variant with its stock and its names, or null if the catalog lacks it. */
  getItem(variant: VariantId): StockItem | null {
    const info = this.#variants.get(variant)
    return info && toStockItem(info, this.get(variant))
  }

  /** Returns up to `limit` variants that match the filter, in the order of their ids. */
  page(filter: TrackedFilter, after: string, limit: number): StockItem[] {
    const variants = this.connection.column<VariantId>(pageSql[filter], after, limit)
    return variants.flatMap((variant) => this.getItem(variant) ?? [])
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
   * Stores a variant's stock from an imported file, and returns what became of it. A retry of the same
   * import within a day does nothing, because it would overwrite the sales made since. Deduplication by
   * command id is not enough, because a retry may split the file into other batches.
   *
   * A change is skipped unless the variant has the `expected` quantity, which is null if it is not tracked.
   */
  import(
    variant: VariantId,
    { imported, expected = '*' }: { imported: ImportedStock; expected: number | null | '*' | undefined },
    { importId, nowMs }: { readonly importId: number; readonly nowMs: number },
    index: LogIndex,
  ): 'changed' | 'unchanged' | 'skipped' {
    const before = this.get(variant)
    const doneSql = 'SELECT 1 FROM stock WHERE variant = ? AND import_id = ? AND imported_at_ms > ?'
    if (before !== null && this.connection.exists(doneSql, variant, importId, nowMs - dayMs))
      return 'unchanged'
    const edit = toStockEdit(imported)
    const after = applyImportedStock(
      before,
      edit ? omitApplied(imported, this.edits.list(variant)) : imported,
    )
    if (expected !== '*' && expected !== (before?.quantity ?? null) && !isSameLevel(before, after))
      return 'skipped'
    if (edit !== null) this.edits.record(variant, edit)
    const isChanged = this.#replace(variant, before, after, index)
    const sql = 'UPDATE stock SET import_id = ?, imported_at_ms = ? WHERE variant = ?'
    if (after !== null) this.connection.run(sql, importId, nowMs, variant)
    return isChanged ? 'changed' : 'unchanged'
  }

  #replace(
    variant: VariantId,
    before: StockLevel | null,
    after: StockLevel | null,
    index: LogIndex,
  ): boolean {
    if (isSameLevel(before, after)) return false
    this.appendEvent('stock.updated', variant)
    this.#write(variant, before, after, index)
    if (after === null || this.#isUsed.get() === 0) this.#isUsed.invalidate()
    return true
  }

  /**
   * Gives their first stock to the variants that were `added` to a product, unless they have stock from
   * before a deletion. It publishes no event, because the product's own event says which variants are sold
   * out.
   */
  #startTracking(added: readonly VariantId[], earlier: readonly VariantId[], index: LogIndex): void {
    if (this.#isUsed.get() === 0 && this.#availability.newestIndex() === 0) return
    const initial = getInitialLevel(earlier.map((id) => this.get(id)))
    for (const id of added) {
      const level = this.#inferLevel(id) ?? initial
      if (level === null || this.get(id) !== null) continue
      this.#store(id, null, level, index)
      this.#isUsed.invalidate()
    }
  }

  /**
   * Returns the stock that a variant's `availability` row proves it to have had. That row is all that is left
   * of a variant that was deleted below feature level 4, or before a non-voter was recovered.
   */
  #inferLevel(variant: VariantId): StockLevel | null {
    const threshold = this.#availability.getBackorderThreshold(variant)
    if (threshold !== null) return { quantity: threshold, allowsOversell: true }
    const wasTracked = this.#availability.isSoldOut(variant) || this.#availability.isLow(variant)
    return wasTracked ? { quantity: 0, allowsOversell: false } : null
  }

  #write(variant: VariantId, before: StockLevel | null, after: StockLevel | null, index: LogIndex): void {
    this.#store(variant, before, after, index)
    // Publish no event about a deleted variant, whose units a canceled order may give back.
    if (canSell(before) !== canSell(after) && this.#variants.findOwner(variant) !== null)
      this.appendEvent(canSell(after) ? 'stock.available' : 'stock.sold-out', variant)
  }

  #store(variant: VariantId, before: StockLevel | null, after: StockLevel | null, index: LogIndex): void {
    const sql = `INSERT INTO stock (variant, quantity, allows_oversell) VALUES (?, ?, ?)
      ON CONFLICT (variant) DO UPDATE
        SET quantity = excluded.quantity, allows_oversell = excluded.allows_oversell`
    if (after === null) this.connection.run('DELETE FROM stock WHERE variant = ?', variant)
    else this.connection.run(sql, variant, after.quantity, Number(after.allowsOversell))
    if (
      canSell(before) !== canSell(after) ||
      isLow(before) !== isLow(after) ||
      getBackorderThreshold(before) !== getBackorderThreshold(after)
    )
      this.#availability.set(variant, after, index)
  }
}

import type { Feature } from '#node/core/log/feature-level.ts'
import type { Database } from '#node/core/module.ts'
import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import type { VariantTable } from '#node/shop/catalog/variants-table.ts'
import { PublishingTable, type AppendEvent } from '#node/shop/events/events-table.ts'
import type { SettingRows } from '#node/shop/settings/settings-table.ts'
import { dayMs } from '#util/durations.ts'
import type { LogIndex, VariantId } from '#util/ids.ts'
import type { AvailabilityTable } from './availability-table.ts'
import { CommittedTable, type CountCommitted } from './committed-table.ts'
import { DeliveryTable } from './deliveries-table.ts'
import { StockEditsTable } from './edits-table.ts'
import { StockHistoryTable } from './history-table.ts'
import type { StockCause } from './history.ts'
import {
  applyImportedStock,
  canSell,
  getBackorderThreshold,
  getInitialLevel,
  isLow,
  isSameLevel,
  lowQuantityMax,
  omitApplied,
  toStockEdit,
  toStockItem,
  type ImportedStock,
  type StockItem,
  type StockLevel,
  type TrackedFilter,
  type VariantStock,
} from './stock.ts'
import { StoreTable } from './stores-table.ts'
import { stocksLevel, type StoreId } from './stores.ts'
import { toStockKey, type StockUnits } from './units.ts'

/**
 * The events about the stock of a variant. Their subject is its id. That of a store's event is
 * `STORE/VARIANT`, and its name differs, so that no program takes a store's quantity for the main stock.
 */
export const stockEventTypes = [
  'stock.updated',
  'stock.sold-out',
  'stock.available',
  'store-stock.updated',
] as const

/** The `shop.db` tables that stock commands use. */
export type StockRows = CatalogRows & { readonly stock: StockTable; readonly availability: AvailabilityTable }

type OtherRows = Pick<CatalogRows & SettingRows, 'variants' | 'settings'> & {
  supports(feature: Feature): boolean
  calendarMs(): number
}

/** A variant in one stock. */
type Place = Pick<StockUnits, 'variant' | 'store'>

const inCatalog = 'EXISTS (SELECT 1 FROM variants WHERE id = variant)'
const pageSql = {
  tracked: `SELECT variant FROM stock WHERE variant > ? AND ${inCatalog} ORDER BY variant LIMIT ?`,
  low: `SELECT variant FROM stock INDEXED BY stock_low WHERE quantity <= 5 AND variant > ? AND ${inCatalog}
    ORDER BY variant LIMIT ?`,
  'sold-out': `SELECT variant FROM stock INDEXED BY stock_sold_out
    WHERE quantity <= 0 AND allows_oversell = 0 AND variant > ? AND ${inCatalog} ORDER BY variant LIMIT ?`,
} as const satisfies { [filter in TrackedFilter]: string }
/** Selects the tracked variants of which a store has at most some units. */
const storePageSql = `SELECT variant FROM stock WHERE variant > ? AND ${inCatalog}
  AND ifnull((SELECT quantity FROM store_stock WHERE store_stock.variant = stock.variant AND store = ?), 0) <= ?
  ORDER BY variant LIMIT ?`
const storeQuantitiesMax = { tracked: Number.MAX_SAFE_INTEGER, low: lowQuantityMax, 'sold-out': 0 }

/**
 * The quantities of all stocks. The `stock` table has a row for each tracked variant, with its main stock. A
 * deleted variant keeps its rows, so that it has its stock again if it is restored. Every write also updates
 * `availability` and the history.
 */
export class StockTable extends PublishingTable<typeof stockEventTypes> {
  readonly edits: StockEditsTable
  readonly stores: StoreTable
  readonly committed: CommittedTable
  readonly causes: StockHistoryTable
  readonly deliveries: DeliveryTable
  readonly #rows: OtherRows
  readonly #availability: AvailabilityTable
  readonly #variants: VariantTable
  /** 1 if any variant is tracked. Orders in a shop without stock then need no query. */
  readonly #isUsed = new CachedMax(this.connection, "SELECT 1 FROM stock WHERE variant > '' LIMIT 1")

  constructor(
    database: Database,
    availability: AvailabilityTable,
    rows: OtherRows,
    appendEvent: AppendEvent<typeof stockEventTypes>,
  ) {
    super(database, appendEvent)
    this.edits = new StockEditsTable(database)
    this.stores = new StoreTable(database, rows.settings)
    this.committed = new CommittedTable(database)
    this.causes = new StockHistoryTable(database)
    this.deliveries = new DeliveryTable(database)
    this.#rows = rows
    this.#availability = availability
    this.#variants = rows.variants
    rows.variants.addedByCommand.on((added, earlier, index) => this.#startTracking(added, earlier, index))
  }

  /** Returns a variant's level in a stock, or null if it is not tracked. A store never oversells. */
  get(variant: VariantId, store?: StoreId): StockLevel | null {
    if (this.#isUsed.get() === 0) return null
    const sql = 'SELECT quantity, allows_oversell FROM stock WHERE variant = ?'
    const row = this.connection.one<{ quantity: number; allows_oversell: number }>(sql, variant)
    if (row === undefined) return null
    if (store !== undefined)
      return { quantity: this.stores.getQuantity(variant, store), allowsOversell: false }
    return { quantity: row.quantity, allowsOversell: row.allows_oversell === 1 }
  }

  /**
   * Returns a function like `get` for comparing many stocks, which reads each variant once. Use it until the
   * next write.
   */
  createReader(): (variant: VariantId, store?: StoreId) => StockLevel | null {
    const levels = new Map<VariantId, StockLevel | null>()
    const quantities = new Map<VariantId, { store: StoreId; quantity: number }[]>()
    return (variant, store) => {
      const main = levels.getOrInsertComputed(variant, () => this.get(variant))
      if (main === null || store === undefined) return main
      const all = quantities.getOrInsertComputed(variant, () => this.stores.listQuantities(variant))
      return { quantity: all.find((one) => one.store === store)?.quantity ?? 0, allowsOversell: false }
    }
  }

  /** Returns the level and the committed units of each variant in a stock. */
  list(variants: readonly VariantId[], store?: StoreId): VariantStock[] {
    const countCommitted = this.committed.read()
    return variants.map((variant) => this.#read(variant, store, countCommitted))
  }

  #read(variant: VariantId, store: StoreId | undefined, countCommitted: CountCommitted | null): VariantStock {
    const level = this.get(variant, store)
    return { variant, level, ...(countCommitted && { committed: countCommitted(variant, store) }) }
  }

  /** Like `list`, with the variants' names. It leaves out a variant that the catalog lacks. */
  listItems(variants: readonly VariantId[], store?: StoreId): StockItem[] {
    return this.list(variants, store).flatMap((stock) => {
      const info = this.#variants.get(stock.variant)
      return info ? { ...toStockItem(info, null), ...stock } : []
    })
  }

  /** Returns up to `limit` variants that match the filter, in the order of their ids. */
  page(filter: TrackedFilter, after: string, limit: number, store?: StoreId): StockItem[] {
    const variants =
      store === undefined
        ? this.connection.column<VariantId>(pageSql[filter], after, limit)
        : this.connection.column<VariantId>(storePageSql, after, store, storeQuantitiesMax[filter], limit)
    return this.listItems(variants, store)
  }

  /**
   * Adds units to a variant's quantity in a stock, or takes them if they are negative. Ignores a variant that
   * is not tracked.
   */
  add({ units, ...place }: StockUnits, cause: StockCause, index: LogIndex): void {
    const before = this.get(place.variant, place.store)
    if (before !== null)
      this.#write(place, before, { ...before, quantity: before.quantity + units }, cause, index)
  }

  /** Stores a variant's main stock. Null stops tracking, which discards the quantities of the stores too. */
  set(variant: VariantId, level: StockLevel | null, cause: StockCause, index: LogIndex): void {
    this.#write({ variant }, this.get(variant), level, cause, index)
  }

  /** Sets all quantities of a store to 0. */
  emptyStore(store: StoreId, index: LogIndex): void {
    for (const variant of this.stores.listVariants(store)) {
      const units = -this.stores.getQuantity(variant, store)
      this.add({ variant, store, units }, { reason: 'adjustment' }, index)
    }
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
    { importId, nowMs, by }: { readonly importId: number; readonly nowMs: number; readonly by: string },
    index: LogIndex,
  ): 'changed' | 'unchanged' | 'skipped' {
    const before = this.get(variant)
    const doneSql = 'SELECT 1 FROM stock WHERE variant = ? AND import_id = ? AND imported_at_ms > ?'
    if (before !== null && this.connection.exists(doneSql, variant, importId, nowMs - dayMs))
      return 'unchanged'
    // A file that only says "available" ends the tracking of a sold-out variant, which would discard the
    // stores' units.
    if (imported === 'available' && this.#availability.listStores(variant).length > 0) return 'unchanged'
    const edit = toStockEdit(imported)
    const after = applyImportedStock(
      before,
      edit ? omitApplied(imported, this.edits.list(variant)) : imported,
    )
    if (expected !== '*' && expected !== (before?.quantity ?? null) && !isSameLevel(before, after))
      return 'skipped'
    if (edit !== null) this.edits.record(variant, edit)
    const isChanged = this.#write(
      { variant },
      before,
      after,
      { reason: importId ? 'import' : 'adjustment', by },
      index,
    )
    const sql = 'UPDATE stock SET import_id = ?, imported_at_ms = ? WHERE variant = ?'
    if (after !== null) this.connection.run(sql, importId, nowMs, variant)
    return isChanged ? 'changed' : 'unchanged'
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

  /** Stores a level with its cause, publishes the change, and returns whether anything has changed. */
  #write(
    place: Place,
    before: StockLevel | null,
    after: StockLevel | null,
    cause: StockCause,
    index: LogIndex,
  ): boolean {
    if (isSameLevel(before, after)) return false
    const { variant, store } = place
    if (after === null)
      for (const { store: other, quantity } of this.stores.listQuantities(variant))
        this.add({ variant, store: other, units: -quantity }, cause, index)
    if (store === undefined) this.#writeMain(variant, before, after, cause, index)
    else this.#writeInStore(variant, store, before!.quantity, after!.quantity, index)
    if (before?.quantity !== after?.quantity && this.#rows.supports({ level: stocksLevel })) {
      const quantity = after?.quantity ?? null
      const delta = (quantity ?? 0) - (before?.quantity ?? 0)
      this.causes.append(variant, { atMs: this.#rows.calendarMs(), store, delta, quantity }, cause)
    }
    return true
  }

  #writeMain(
    variant: VariantId,
    before: StockLevel | null,
    after: StockLevel | null,
    { order }: StockCause,
    index: LogIndex,
  ): void {
    // An order has events of its own.
    if (order === undefined) this.appendEvent('stock.updated', variant)
    this.#store(variant, before, after, index)
    if (after === null || this.#isUsed.get() === 0) this.#isUsed.invalidate()
    // Publish no event about a deleted variant, whose units a canceled order may give back.
    if (canSell(before) !== canSell(after) && this.#variants.findOwner(variant) !== null)
      this.appendEvent(canSell(after) ? 'stock.available' : 'stock.sold-out', variant)
  }

  #writeInStore(variant: VariantId, store: StoreId, before: number, after: number, index: LogIndex): void {
    this.stores.setQuantity(variant, store, after)
    this.appendEvent('store-stock.updated', toStockKey(variant, store))
    if (before > 0 === after > 0) return
    const stocked = this.stores.listQuantities(variant).filter(({ quantity }) => quantity > 0)
    this.#availability.setStores(
      variant,
      stocked.map((one) => one.store),
      index,
    )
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

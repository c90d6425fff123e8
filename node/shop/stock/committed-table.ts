import { Table } from '#node/core/state/table.ts'
import type { VariantId } from '#util/ids.ts'
import { toStoreColumn, type StoreId } from './stores.ts'
import { sumUnits, toStockKey, type StockUnits } from './units.ts'

/** Returns the committed units of a variant in a stock. */
export type CountCommitted = (variant: VariantId, store?: StoreId) => number

/**
 * The table `stock_committed`, which caches the units that open orders have yet to ship. It covers variants
 * that are not tracked too, so that starting to track one reads no order.
 */
export class CommittedTable extends Table {
  /**
   * The module of orders sets this. It returns the committed units of the orders that the table does not
   * include yet, or null if it can't tell.
   */
  listUnfilled: () => readonly StockUnits[] | null = () => []

  add({ variant, store, units }: StockUnits): void {
    const sql = `INSERT INTO stock_committed (variant, store, units) VALUES (?, ?, ?)
      ON CONFLICT (variant, store) DO UPDATE SET units = units + excluded.units`
    this.connection.run(sql, variant, toStoreColumn(store), units)
  }

  /**
   * Returns a function that counts committed units, until the next write. Returns null if they are not known:
   * below their feature level, and for a moment after a shop with very many open orders has reached it.
   */
  read(): CountCommitted | null {
    const unfilled = this.listUnfilled()
    if (unfilled === null) return null
    const rest = new Map(
      sumUnits(unfilled).map(({ variant, store, units }) => [toStockKey(variant, store), units]),
    )
    const sql = 'SELECT units FROM stock_committed WHERE variant = ? AND store = ?'
    return (variant, store) =>
      (this.connection.oneValue<number>(sql, variant, toStoreColumn(store)) ?? 0) +
      (rest.get(toStockKey(variant, store)) ?? 0)
  }

  /** Returns whether an open order has yet to get units from a store. */
  hasUnits(store: StoreId): boolean {
    return this.connection.exists(
      `SELECT 1 FROM stock_committed WHERE store = ? AND store != '' AND units > 0 LIMIT 1`,
      store,
    )
  }
}

/**
 * Finds the unpaid orders that hold the last units of a variant. The
 * limits on unpaid orders count per IP address, so somebody with several addresses can still sell out a shop
 * without paying. Souk can't tell such orders from honest ones, so staff decide which orders to cancel.
 */

import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { waitsForShopper } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'

/** An item of an unpaid order is a variant's id, or " STORE/ID" in a store (`unpaid-limits.ts`). */
const item = `(items.value ->> 'item')`
const variant = `substr(${item}, instr(${item}, '/') + 1)`
const isSoldOutInStore = `EXISTS (SELECT 1 FROM stock WHERE variant = ${variant})
  AND NOT EXISTS (SELECT 1 FROM store_stock
    WHERE variant = ${variant} AND store = substr(${item}, 2, instr(${item}, '/') - 2) AND quantity > 0)`

/** The items in shoppers' unpaid orders that are sold out in the order's stock. */
const lastUnits = `FROM unpaid_orders CROSS JOIN json_each(unpaid_orders.json) AS items
  CROSS JOIN orders USING (log_index)
  WHERE items.value ->> 'kind' = 'variant' AND ${waitsForShopper}
    AND iif(substr(${item}, 1, 1) = ' ', ${isSoldOutInStore},
      EXISTS (SELECT 1 FROM availability WHERE variant = ${item} AND is_sold_out))`

/** Returns the log indexes of the unpaid orders that hold units of a sold-out variant. */
export function listLastUnitOrders(reader: Reader): LogIndex[] {
  return reader.numbers(`SELECT DISTINCT log_index ${lastUnits}`)
}

/**
 * `orders` unpaid orders hold units of `variants` sold-out variants. `inStock` is the number of tracked
 * variants that still have stock. Both count a variant once for each stock.
 */
export type LastUnits = { readonly orders: number; readonly variants: number; readonly inStock: number }

/** Counts the unpaid orders that hold last units, and their sold-out variants. */
export const lastUnitsReport: Report<null, LastUnits> = {
  url: import.meta.url,
  *read(reader) {
    const sql = `SELECT count(DISTINCT log_index) AS orders, count(DISTINCT ${item}) AS variants ${lastUnits}`
    const held = reader.one<Omit<LastUnits, 'inStock'>>(sql)!
    if (held.orders === 0) return { ...held, inStock: 0 }
    yield
    const countInStock = (table: string): number =>
      reader.number(`SELECT count(*) FROM ${table} CROSS JOIN variants ON id = variant WHERE quantity > 0`)
    return { ...held, inStock: countInStock('stock') + countInStock('store_stock') }
  },
}

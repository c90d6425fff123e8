/**
 * Finds the unpaid orders that hold the last units of a variant. The
 * limits on unpaid orders count per IP address, so somebody with several addresses can still sell out a shop
 * without paying. Souk can't tell such orders from honest ones, so staff decide which orders to cancel.
 */

import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { waitsForShopper } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'

/** The items of sold-out variants in shoppers' unpaid orders. */
const lastUnits = `FROM unpaid_orders CROSS JOIN json_each(unpaid_orders.json) AS items
  CROSS JOIN availability ON variant = items.value ->> 'item'
  CROSS JOIN orders USING (log_index)
  WHERE items.value ->> 'kind' = 'variant' AND is_sold_out AND ${waitsForShopper}`

/** Returns the log indexes of the unpaid orders that hold units of a sold-out variant. */
export function listLastUnitOrders(reader: Reader): LogIndex[] {
  return reader.numbers(`SELECT DISTINCT log_index ${lastUnits}`)
}

/**
 * `orders` unpaid orders hold units of `variants` sold-out variants. `inStock` is the number of tracked
 * variants that still have stock.
 */
export type LastUnits = { readonly orders: number; readonly variants: number; readonly inStock: number }

/** Counts the unpaid orders that hold last units, and their sold-out variants. */
export const lastUnitsReport: Report<null, LastUnits> = {
  url: import.meta.url,
  *read(reader) {
    const sql = `SELECT count(DISTINCT log_index) AS orders, count(DISTINCT variant) AS variants ${lastUnits}`
    const held = reader.one<Omit<LastUnits, 'inStock'>>(sql)!
    if (held.orders === 0) return { ...held, inStock: 0 }
    yield
    const inStockSql = 'SELECT count(*) FROM stock CROSS JOIN variants ON id = variant WHERE quantity > 0'
    return { ...held, inStock: reader.number(inStockSql) }
  },
}

import type { Connection } from '#node/core/sqlite/connection.ts'
import { lowQuantityMax } from './stock.ts'

const soldOut = 'SELECT variant FROM availability WHERE is_sold_out = 1'
const threshold = '(SELECT backorder_threshold FROM availability WHERE variant = stock.variant)'
const inCatalog = 'variant IN (SELECT id FROM variants)'

/**
 * Rebuilds the `stock` table of a recovered non-voter, which is missing or outdated, from its `availability`
 * table. A sold-out variant gets the quantity 0, and a variant that may be oversold gets its units in stock.
 * A variant that has become available again is no longer tracked, because its quantity is unknown. The stores'
 * quantities are unknown too, and become 0. This scans the tables, so the node must be stopped.
 */
export function recoverStock(connection: Connection): void {
  connection.run(`DELETE FROM stock
    WHERE NOT ${inCatalog} OR (quantity <= 0 AND allows_oversell = 0) <> (variant IN (${soldOut}))
    OR iif(allows_oversell, max(quantity, 0), NULL) IS NOT ${threshold}`)
  connection.run(`INSERT OR IGNORE INTO stock (variant, quantity, allows_oversell)
    SELECT variant, ifnull(backorder_threshold, 0), NOT is_sold_out FROM availability
    WHERE (is_sold_out = 1 OR backorder_threshold IS NOT NULL) AND ${inCatalog}`)
  connection.run(`UPDATE availability SET is_low = 0 WHERE is_low = 1
    AND variant NOT IN (SELECT variant FROM stock WHERE quantity <= ${lowQuantityMax})`)
  connection.run('DELETE FROM store_stock')
  connection.run("UPDATE availability SET stores = '' WHERE stores != ''")
  connection.invalidateCaches()
}

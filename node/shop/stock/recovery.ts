import type { Connection } from '#node/core/sqlite/connection.ts'
import { lowQuantityMax } from './stock.ts'

const soldOut = 'SELECT variant FROM availability WHERE is_sold_out = 1'
const threshold = '(SELECT backorder_threshold FROM availability WHERE variant = stock.variant)'
const inCatalog = 'variant IN (SELECT id FROM variants)'

/**
 * Makes the missing or outdated stock of a recovered non-voter agree with its `availability`. A sold-out
 * variant is tracked with 0, and one that oversells with its units in stock. One that has become available
 * again is not tracked, because its quantity is lost. It scans both tables, so the node must be stopped.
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
  connection.invalidateCaches()
}

import type { Connection } from '../../core/sqlite/connection.ts'

const soldOut = 'SELECT variant FROM availability WHERE is_sold_out = 1'
const inCatalog = 'variant IN (SELECT id FROM variants)'

/**
 * Makes the missing or outdated stock of a recovered non-voter agree with its `availability`. A sold-out variant is tracked
 * with 0. One that has become available again is not tracked, because its quantity is lost. It scans both tables, so the
 * node must be stopped.
 */
export function recoverStock(connection: Connection): void {
  connection.run(`DELETE FROM stock
    WHERE NOT ${inCatalog} OR (quantity <= 0 AND allows_oversell = 0) <> (variant IN (${soldOut}))`)
  connection.run(`INSERT OR IGNORE INTO stock (variant, quantity, allows_oversell)
    SELECT variant, 0, 0 FROM (${soldOut}) WHERE ${inCatalog}`)
  connection.invalidateCaches()
}

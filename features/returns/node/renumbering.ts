import type { Connection } from '#node/core/sqlite/connection.ts'

/** Updates the order number of withdrawals, after `souk recover` has given their order a new number. */
export function renumber(connection: Connection, from: string, to: string): void {
  connection.run('UPDATE withdrawals SET order_number = ? WHERE order_number = ?', to, from)
}

import type { Connection } from '../../core/sqlite/connection.ts'
import type { UnmatchedPayment } from './payment.ts'

/** The `stripe_unmatched` table: the payments whose order the shop does not have. */
export class UnmatchedTable {
  readonly #connection: Connection

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Stores a payment unless it is known, and returns whether it was new. */
  add({ payment, session, order, amount }: UnmatchedPayment): boolean {
    if (this.hasSession(session)) return false
    const sql =
      'INSERT OR IGNORE INTO stripe_unmatched (payment, session, "order", amount) VALUES (?, ?, ?, ?)'
    this.#connection.run(sql, payment, session, order, amount)
    return true
  }

  hasSession(session: string): boolean {
    return this.#connection.one('SELECT 1 FROM stripe_unmatched WHERE session = ?', session) !== undefined
  }

  /** Marks a payment as settled by someone, once. Returns false if it is unknown. */
  settle(payment: string, by: string): boolean {
    const sql = 'UPDATE stripe_unmatched SET settled_by = ifnull(settled_by, ?) WHERE payment = ?'
    this.#connection.run(sql, by, payment)
    return this.#connection.one('SELECT 1 FROM stripe_unmatched WHERE payment = ?', payment) !== undefined
  }

  /** Returns the oldest payments that are not settled. */
  list(limit: number): UnmatchedPayment[] {
    const sql = `SELECT payment, session, "order", amount FROM stripe_unmatched INDEXED BY stripe_unsettled
      WHERE settled_by IS NULL AND number > 0 ORDER BY number LIMIT ?`
    return this.#connection.all(sql, limit)
  }
}

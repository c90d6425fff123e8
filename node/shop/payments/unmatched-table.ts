import { Table } from '#node/core/state/table.ts'
import type { UnmatchedPayment } from './payment.ts'

type Row = Omit<UnmatchedPayment, 'currency' | 'isConfirmed'> & {
  currency: string | null
  isConfirmed: number
}

/**
 * The `payment_unmatched` table: payments that staff must settle by hand, because the shop lacks their order
 * or can't confirm them.
 */
export class UnmatchedTable extends Table {
  /** Stores a payment unless it is known, and returns whether it was new. */
  add(unmatched: UnmatchedPayment): boolean {
    const { gateway, provider, payment, session, order, amount, currency = null, isConfirmed } = unmatched
    if (this.hasSession(session)) return false
    const sql = `INSERT OR IGNORE INTO payment_unmatched
      (gateway, provider, payment, session, "order", amount, currency, is_confirmed)
      VALUES (?, ?, ?, ?, ?, ?, ?, ?)`
    this.connection.run(
      sql,
      gateway,
      provider,
      payment,
      session,
      order,
      amount,
      currency,
      Number(isConfirmed),
    )
    return true
  }

  hasSession(session: string): boolean {
    return this.connection.exists('SELECT 1 FROM payment_unmatched WHERE session = ?', session)
  }

  /**
   * Marks a payment as settled by the staff member `by`, unless it already is. Returns false if the payment
   * is unknown.
   */
  settle(payment: string, by: string): boolean {
    const sql = 'UPDATE payment_unmatched SET settled_by = ifnull(settled_by, ?) WHERE payment = ?'
    this.connection.run(sql, by, payment)
    return this.connection.exists('SELECT 1 FROM payment_unmatched WHERE payment = ?', payment)
  }

  /** Marks the payment of a session as settled, if there is one. */
  settleSession(session: string, by: string): void {
    const sql = 'UPDATE payment_unmatched SET settled_by = ifnull(settled_by, ?) WHERE session = ?'
    this.connection.run(sql, by, session)
  }

  /** Returns the oldest payments that are not settled. */
  list(limit: number): UnmatchedPayment[] {
    const sql = `SELECT gateway, provider, payment, session, "order", amount, currency,
      is_confirmed AS isConfirmed FROM payment_unmatched INDEXED BY payment_unsettled
      WHERE settled_by IS NULL AND number > 0 ORDER BY number LIMIT ?`
    return this.connection.all<Row>(sql, limit).map(({ currency, ...row }) => ({
      ...row,
      ...(currency && { currency }),
      isConfirmed: row.isConfirmed === 1,
    }))
  }
}

import { Table } from '#node/core/state/table.ts'
import type { OrderId } from '#util/ids.ts'

/**
 * The `payment_deadlines` table: the unpaid orders that will expire. Its times are calendar times (cluster
 * time plus downtime).
 */
export class DeadlineTable extends Table {
  put(order: OrderId, dueMs: number): void {
    const sql = `INSERT INTO payment_deadlines ("order", due_ms) VALUES (?, ?)
      ON CONFLICT ("order") DO UPDATE SET due_ms = excluded.due_ms`
    this.connection.run(sql, order, dueMs)
  }

  /** Suspends an order's deadline indefinitely, until `put` sets a new one. */
  suspend(order: OrderId): void {
    const sql = 'UPDATE payment_deadlines SET due_ms = ? WHERE "order" = ?'
    this.connection.run(sql, Number.MAX_SAFE_INTEGER, order)
  }

  delete(order: OrderId): void {
    this.connection.run('DELETE FROM payment_deadlines WHERE "order" = ?', order)
  }

  /**
   * Sets or clears the flag that keeps an order from expiring while a payment provider may still take its
   * payment.
   */
  hold(order: OrderId, isHeld: boolean): void {
    this.connection.run('UPDATE payment_deadlines SET is_held = ? WHERE "order" = ?', Number(isHeld), order)
  }

  /** Returns whether an order's deadline has passed, and the flag from `hold` is not set. */
  isDue(order: OrderId, nowMs: number): boolean {
    const sql = 'SELECT 1 FROM payment_deadlines WHERE "order" = ? AND due_ms <= ? AND is_held = 0'
    return this.connection.exists(sql, order, nowMs)
  }

  hasPassed(order: OrderId, nowMs: number): boolean {
    const sql = 'SELECT 1 FROM payment_deadlines WHERE "order" = ? AND due_ms <= ?'
    return this.connection.exists(sql, order, nowMs)
  }

  /**
   * Returns the orders whose deadline has passed, earliest deadline first. It skips those with the flag from
   * `hold`, and the `skipped` ones.
   */
  listDue(nowMs: number, limit: number, skipped: readonly string[] = []): OrderId[] {
    const sql = `SELECT "order" FROM payment_deadlines WHERE due_ms <= ? AND is_held = 0
      AND "order" NOT IN (SELECT value FROM json_each(?)) ORDER BY due_ms LIMIT ?`
    return this.connection.column<OrderId>(sql, nowMs, JSON.stringify(skipped), limit)
  }
}

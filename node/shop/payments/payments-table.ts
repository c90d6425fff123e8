import type { Core } from '#node/core/core.ts'
import { Table } from '#node/core/state/table.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import {
  isActive,
  isPending,
  isUnresolved,
  listUnsettled,
  withdrawnFailure,
  type PaymentRecord,
} from './payment.ts'
import type { UnmatchedTable } from './unmatched-table.ts'

/** The tables of `shop.db` that payment commands read and write. */
export type PaymentRows = OrderRows & { readonly payments: PaymentsTable; readonly unmatched: UnmatchedTable }
/** What this module's services depend on. */
export type PaymentContext = Core<PaymentRows>

/** A payment's id and time, which are its position in the chronological list of payments. */
export type ListedPayment = { readonly id: string; readonly createdMs: number }

/**
 * The progress of catching up with the providers after a restore. `index` is the log index of the last order
 * change before the restore. `done` lists the gateways whose events have all been read since.
 */
type CatchUp = { readonly index: LogIndex; readonly done: readonly string[] }

/**
 * Tables `payment_orders`, with one record per order, `payment_open`, with the orders about which the primary
 * asks each gateway, and `payment_ids`, which finds the order of a payment.
 */
export class PaymentsTable extends Table {
  #getCatchUp(): CatchUp | null {
    return this.meta.get<CatchUp | null>('payment_catch_up', null)
  }

  /**
   * While the shop is catching up with a gateway after a restore, returns the log index of the last order
   * change before the restore. Returns null once the primary has read all that gateway's events.
   */
  catchUpIndex(gateway: string): LogIndex | null {
    const catchUp = this.#getCatchUp()
    return catchUp === null || catchUp.done.includes(gateway) ? null : catchUp.index
  }

  beginCatchUp(index: LogIndex): void {
    this.meta.set('payment_catch_up', { index, done: [] })
  }

  endCatchUp(gateway: string): void {
    const catchUp = this.#getCatchUp()
    if (catchUp !== null && !catchUp.done.includes(gateway))
      this.meta.set('payment_catch_up', { ...catchUp, done: [...catchUp.done, gateway] })
  }

  /** Returns an order's record, which is empty if no gateway was ever involved. */
  get(order: OrderId): PaymentRecord {
    const sql = 'SELECT json FROM payment_orders WHERE "order" = ?'
    const stored = this.connection.oneJson<PaymentRecord>(sql, order)
    return stored ?? { order, sessionCount: 0, sessions: [], refunds: [], disputes: [], changedMs: 0 }
  }

  put(record: PaymentRecord): void {
    const { order, sessions, refunds, disputes, changedMs } = record
    const hasFailed = refunds.some(
      ({ status, failure }) => status === 'failed' && failure !== withdrawnFailure,
    )
    this.connection.run(
      `INSERT OR REPLACE INTO payment_orders ("order", has_pending_refund, has_failed_refund,
        has_open_dispute, changed_ms, json) VALUES (?, ?, ?, ?, ?, ?)`,
      order,
      Number(refunds.some(isPending)),
      Number(hasFailed),
      Number(disputes.some(isUnresolved)),
      changedMs,
      JSON.stringify(record),
    )
    this.connection.run('DELETE FROM payment_open WHERE "order" = ?', order)
    for (const { gateway } of [...sessions.filter(isActive), ...listUnsettled(record)]) {
      const sql = 'INSERT OR IGNORE INTO payment_open ("order", gateway, changed_ms) VALUES (?, ?, ?)'
      this.connection.run(sql, order, gateway, changedMs)
    }
    for (const { gateway, status, payment, createdMs } of sessions) {
      const sql = 'INSERT OR IGNORE INTO payment_ids (gateway, id, "order", created_ms) VALUES (?, ?, ?, ?)'
      if (status === 'paid') this.connection.run(sql, gateway, payment, order, createdMs)
    }
  }

  /** Returns the order that a payment paid for, or null. */
  findOrder(gateway: string, payment: string): OrderId | null {
    const sql = 'SELECT "order" FROM payment_ids WHERE gateway = ? AND id = ?'
    return this.connection.oneValue(sql, gateway, payment)
  }

  /** Returns a gateway's payment that precedes another, or null. */
  findPaymentBefore(gateway: string, { id, createdMs }: ListedPayment): ListedPayment | null {
    const sql = `SELECT id, created_ms AS createdMs FROM payment_ids INDEXED BY payment_ids_by_time
      WHERE gateway = ? AND (created_ms, id) < (?, ?) ORDER BY created_ms DESC, id DESC LIMIT 1`
    return this.connection.one<ListedPayment>(sql, gateway, createdMs, id) ?? null
  }

  /**
   * Returns whether an order has an active session or an unfinished refund at a gateway, so that the primary
   * must poll it.
   */
  isOpen(gateway: string, order: OrderId): boolean {
    const sql = 'SELECT 1 FROM payment_open WHERE "order" = ? AND gateway = ?'
    return this.connection.exists(sql, order, gateway)
  }

  /** Returns a page of a gateway's open orders, by id. */
  listOpen(gateway: string, after: string, limit: number): { order: OrderId; changedMs: number }[] {
    const sql = `SELECT "order", changed_ms AS changedMs FROM payment_open INDEXED BY payment_open_by_gateway
      WHERE gateway = ? AND "order" > ? ORDER BY "order" LIMIT ?`
    return this.connection.all(sql, gateway, after, limit)
  }

  /** Returns the gateways that have open orders. */
  listOpenGateways(): string[] {
    const next = 'SELECT gateway FROM payment_open WHERE gateway > ? ORDER BY gateway LIMIT 1'
    const gateways: string[] = []
    for (;;) {
      const gateway = this.connection.oneValue<string>(next, gateways.at(-1) ?? '')
      if (gateway === null) return gateways
      gateways.push(gateway)
    }
  }

  /** Counts the open orders of each gateway that has any, up to 10,000 each. */
  countOpen(): { gateway: string; count: number }[] {
    const count = 'SELECT count(*) FROM (SELECT 1 FROM payment_open WHERE gateway = ? LIMIT 10000)'
    return this.listOpenGateways().map((gateway) => ({
      gateway,
      count: this.connection.number(count, gateway),
    }))
  }

  /** Returns the latest orders that have a dispute which is open or unclear. */
  listDisputed(limit: number): { order: OrderId; changedMs: number }[] {
    const sql = `SELECT "order", changed_ms AS changedMs FROM payment_orders
      WHERE has_open_dispute = 1 ORDER BY changed_ms DESC LIMIT ?`
    return this.connection.all(sql, limit)
  }

  /** Returns the latest orders with a session, a refund or a dispute that waits for the merchant to act. */
  listAwaitingMerchant(limit: number): OrderId[] {
    const sql = `SELECT "order" FROM payment_orders INDEXED BY payment_orders_awaiting_merchant
      WHERE instr(json, '"turn":"merchant"') AND changed_ms > 0 ORDER BY changed_ms DESC LIMIT ?`
    return this.connection.column(sql, limit)
  }

  /** Returns the latest orders that have a session in test mode. */
  listInTestMode(limit: number): OrderId[] {
    const sql = `SELECT "order" FROM payment_orders INDEXED BY payment_orders_in_test_mode
      WHERE instr(json, '"isLive":false') AND changed_ms > 0 ORDER BY changed_ms DESC LIMIT ?`
    return this.connection.column(sql, limit)
  }

  /** Returns the latest orders that have a refund with this status. */
  listByRefund(status: 'pending' | 'failed', limit: number): OrderId[] {
    const sql =
      status === 'pending'
        ? 'SELECT "order" FROM payment_orders WHERE has_pending_refund = 1 ORDER BY changed_ms DESC LIMIT ?'
        : 'SELECT "order" FROM payment_orders WHERE has_failed_refund = 1 ORDER BY changed_ms DESC LIMIT ?'
    return this.connection.column(sql, limit)
  }
}

import { Table } from '#node/core/state/table.ts'
import { typeOf, valueOf } from '#node/shop/orders/stored-order.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'

const listed = `FROM orders INDEXED BY orders_in_review
  WHERE ${typeOf('publishedRevision')} = 'integer' LIMIT ?`

/** The state of the review that follows a restore or recovery. */
export class ReviewTable extends Table {
  /**
   * Returns the log index of the last change of an order before the restore, or null if no review is open.
   */
  throughIndex(): LogIndex | null {
    return this.meta.get<LogIndex | null>('review_index', null)
  }

  setThroughIndex(index: LogIndex | null): void {
    this.meta.set('review_index', index)
  }

  /** Returns the oldest orders that are listed for review. */
  list(limit: number): OrderId[] {
    return this.connection.column<OrderId>(`SELECT id ${listed}`, limit)
  }

  count(max: number): number {
    return this.connection.number(`SELECT count(*) FROM (SELECT 1 ${listed})`, max)
  }

  /**
   * Returns all orders for which the shop owes goods or money, or awaits the rest of a payment. It is not
   * bounded.
   */
  listUnfinished(): OrderId[] {
    const sql = `SELECT id FROM orders INDEXED BY orders_by_status WHERE status IN ('placed', 'paid')
      UNION ALL SELECT id FROM orders INDEXED BY orders_by_payment
        WHERE ${valueOf('payment')} IN ('refund-due', 'partially-paid', 'repayment-due')`
    return this.connection.column<OrderId>(sql)
  }

  /**
   * Records an order that was pending in a restored cart, so that it goes into review when it is placed. It
   * may already have been placed and handled in the data that the restore lost.
   */
  addIntent(order: OrderId): void {
    this.connection.run('INSERT OR IGNORE INTO restored_intents ("order") VALUES (?)', order)
  }

  /** Returns whether an order was submitted after the restore, so that the lost data had nothing about it. */
  isNew(order: OrderId): boolean {
    const sql = 'SELECT 1 FROM orders WHERE id = ? AND log_index > ?'
    return !this.hasIntent(order) && this.connection.exists(sql, order, this.throughIndex())
  }

  hasIntent(order: OrderId): boolean {
    return this.connection.exists('SELECT 1 FROM restored_intents WHERE "order" = ?', order)
  }
}

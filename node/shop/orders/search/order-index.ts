/**
 * Writes the search tables that are derived from the orders. New orders are indexed later, in batches. The
 * orders that are not indexed yet are called the **tail**. See README.md.
 */

import type { Trigger } from '#node/core/sqlite/changesets.ts'
import { Table } from '#node/core/state/table.ts'
import { lacksInvoice } from '#node/shop/orders/stored-order.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { computeEntry, listTail, type IndexEntry } from './order-texts.ts'

/**
 * Indexing waits until the tail has this many orders. Fewer are not worth a log entry, because a search reads
 * them in about a millisecond.
 */
export const batchLengthMin = 32
const batchLengthMax = 200
/**
 * A batch ends once its texts have this many characters. A larger log entry would take longer to commit, and
 * delay the next shopper's order.
 */
const batchTextLengthMax = 24_000

/** Takes an order out of `uninvoiced_orders` when it gets its invoice. */
export const invoicedTrigger: Trigger = {
  after: 'INSERT ON invoices',
  run: `DELETE FROM uninvoiced_orders
    WHERE log_index = (SELECT log_index FROM orders CROSS JOIN uninvoiced_orders USING (log_index)
      WHERE id = new."order" AND NOT (${lacksInvoice}))`,
}

/** The tables `order_texts`, `order_keys` and `uninvoiced_orders`. */
export class OrderIndex extends Table {
  /** Returns whether enough orders are waiting to be indexed to fill a batch. */
  isDue(): boolean {
    return listTail(this.connection, batchLengthMin).length === batchLengthMin
  }

  /** Indexes a batch of the oldest orders that are not indexed yet. */
  addBatch(): void {
    const sql = 'INSERT INTO order_texts (log_index, contact, details, goods) VALUES (?, ?, ?, ?)'
    const added: LogIndex[] = []
    let length = 0
    for (const index of listTail(this.connection, batchLengthMax)) {
      const { contact, details, goods, keys } = computeEntry(this.connection, index)
      this.connection.run(sql, index, contact, details, goods)
      this.#addKeys(index, keys)
      added.push(index)
      length += contact.length + details.length + goods.length
      if (length >= batchTextLengthMax) break
    }
    if (added.length > 0) this.#addUninvoiced(added[0]!, added.at(-1)!)
  }

  /** Updates an indexed order's rows. Call it after each write to the order or its personal data. */
  refresh(id: OrderId): void {
    const connection = this.connection
    const indexSql = 'SELECT log_index FROM orders CROSS JOIN order_texts USING (log_index) WHERE id = ?'
    const [index] = connection.numbers(indexSql, id)
    if (index === undefined) return
    const { contact, details, goods, keys } = computeEntry(connection, index)

    // Each statement below touches only the rows that really change, because every written row is copied into
    // the log entry.
    const textsSql = `UPDATE order_texts SET contact = ?, details = ?, goods = ?
      WHERE log_index = ? AND (contact, details, goods) != (?, ?, ?)`
    connection.run(textsSql, contact, details, goods, index, contact, details, goods)
    const keysSql = `DELETE FROM order_keys WHERE log_index = ?
      AND (word, is_mention) NOT IN (SELECT value ->> 0, value ->> 1 FROM json_each(?))`
    connection.run(keysSql, index, JSON.stringify([...keys]))
    this.#addKeys(index, keys)
    const invoicedSql = `DELETE FROM uninvoiced_orders WHERE log_index = ? AND NOT EXISTS
      (SELECT 1 FROM orders WHERE log_index = uninvoiced_orders.log_index AND ${lacksInvoice})`
    connection.run(invoicedSql, index)
    this.#addUninvoiced(index, index)
  }

  #addKeys(index: LogIndex, keys: IndexEntry['keys']): void {
    const sql = 'INSERT OR IGNORE INTO order_keys (log_index, word, is_mention) VALUES (?, ?, ?)'
    for (const [word, isMention] of keys) this.connection.run(sql, index, word, Number(isMention))
  }

  #addUninvoiced(first: LogIndex, last: LogIndex): void {
    const sql = `INSERT OR IGNORE INTO uninvoiced_orders (log_index)
      SELECT log_index FROM orders INDEXED BY orders_by_status
      WHERE log_index BETWEEN ? AND ? AND ${lacksInvoice}`
    this.connection.run(sql, first, last)
  }
}

import { isInEffect, type ClusterLevel } from '#node/core/log/feature-level.ts'
import { Table } from '#node/core/state/table.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { hasUnfilled } from './fact-lists.ts'
import { listFacts, type Fact } from './facts.ts'
import { isOpenPreorder } from './released-indexes.ts'

/** The feature level of the table `order_facts`. */
export const factsLevel = 5
/** A batch ends at this many orders, or characters of their JSON. It then takes about 10 ms. */
export const batchLengthMax = 200
const batchJsonLengthMax = 500_000

/** The table `order_facts`, and the key `order_facts_from` of `meta`. */
export class FactTable extends Table {
  /** Returns the log index from which all orders are filled. */
  #filledFrom(): LogIndex {
    return this.meta.get('order_facts_from', Number.MAX_SAFE_INTEGER)
  }

  /** Marks a shop's very first order as filled, so that a shop that begins at `factsLevel` needs no filling. */
  begin(index: LogIndex): void {
    const level = this.meta.get<ClusterLevel | null>('cluster_level', null)
    if (isInEffect({ level: factsLevel }, level)) this.meta.set('order_facts_from', index)
  }

  /**
   * Stores the facts of a new or changed order, if it is filled. That does not depend on the feature level,
   * because a restore changes orders before its cluster has a level.
   * @param hasRows Whether the order has rows in the table now.
   */
  put(order: OrderRecord, index: LogIndex, hasRows: boolean): void {
    const facts = listFacts(order)
    if ((facts.length === 0 && !hasRows) || index < this.#filledFrom()) return
    // Delete only the facts that have ended, because every written row is copied into the log entry.
    const sql = `DELETE FROM order_facts WHERE log_index = ?
      AND (name, value) NOT IN (SELECT fact.value ->> 0, fact.value ->> 1 FROM json_each(?) AS fact)`
    if (hasRows) this.connection.run(sql, index, JSON.stringify(facts))
    this.#insert(facts, index)
  }

  #insert(facts: readonly Fact[], index: LogIndex): void {
    const sql = 'INSERT OR IGNORE INTO order_facts (log_index, name, value) VALUES (?, ?, ?)'
    for (const [name, value] of facts) this.connection.run(sql, index, name, value)
  }

  /** Returns whether some orders are not filled. */
  hasUnfilled(): boolean {
    return hasUnfilled(this.connection)
  }

  /** Fills a batch of the newest orders that are not filled, and returns them. */
  fillBatch(): OrderRecord[] {
    const orders: OrderRecord[] = []
    const sql = 'SELECT log_index FROM orders WHERE log_index < ? ORDER BY log_index DESC LIMIT ?'
    let from: LogIndex | null = null
    let length = 0
    for (const index of this.connection.numbers(sql, this.#filledFrom(), batchLengthMax)) {
      const json = this.connection.oneValue<string>('SELECT json FROM orders WHERE log_index = ?', index)!
      orders.push(parseOrder(json))
      this.#insert(listFacts(orders.at(-1)!), index)
      from = index
      length += json.length
      if (length >= batchJsonLengthMax) break
    }
    if (from !== null) this.meta.set('order_facts_from', from)
    return orders
  }

  /** Returns the open orders that may have a pre-ordered download. */
  listPreordered(): OrderId[] {
    const sql = `SELECT id FROM orders INDEXED BY open_preorders WHERE ${isOpenPreorder} AND log_index < ?
      UNION ALL SELECT id FROM order_facts INDEXED BY order_facts_by_name CROSS JOIN orders USING (log_index)
        WHERE name = 'download'`
    return [...new Set(this.connection.column<OrderId>(sql, this.#filledFrom()))]
  }
}

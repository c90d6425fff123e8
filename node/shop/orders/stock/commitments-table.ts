import { isInEffect, type ClusterLevel } from '#node/core/log/feature-level.ts'
import type { Database } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import type { CommittedTable } from '#node/shop/stock/committed-table.ts'
import { stocksLevel } from '#node/shop/stock/stores.ts'
import { subtractUnits, sumUnits, type StockUnits } from '#node/shop/stock/units.ts'
import type { LogIndex } from '#util/ids.ts'
import { newestOpenSql } from './open-orders.ts'
import { listCommitted } from './order-units.ts'

/** The most orders that one command fills, or that one reader adds up itself. That takes about 20 ms. */
const batchLengthMax = 500

/**
 * Keeps the stock's committed units equal to what the open orders have yet to ship. The key
 * `stock_committed_from` of `meta` is the log index from which orders are filled, which means that the table
 * includes them.
 */
export class CommitmentTable extends Table {
  readonly #committed: CommittedTable

  constructor(database: Database, committed: CommittedTable) {
    super(database)
    this.#committed = committed
    committed.listUnfilled = () => this.#listUnfilled()
  }

  #filledFrom(): LogIndex {
    return this.meta.get('stock_committed_from', Number.MAX_SAFE_INTEGER)
  }

  #hasLevel(): boolean {
    return isInEffect({ level: stocksLevel }, this.meta.get<ClusterLevel | null>('cluster_level', null))
  }

  /** Call it before a shop's very first order, so that a shop that begins at `stocksLevel` needs no filling. */
  begin(): void {
    if (this.#hasLevel()) this.meta.set('stock_committed_from', 0)
  }

  /**
   * Follows a new or changed order, if it is filled. That does not depend on the feature level, because a
   * restore changes orders before its cluster has a level.
   */
  put(order: OrderRecord, before: OrderRecord | undefined, index: LogIndex): void {
    if (index < this.#filledFrom()) return
    const changes = subtractUnits(listCommitted(order), before ? listCommitted(before) : [])
    for (const change of changes) this.#committed.add(change)
  }

  /** Returns whether some orders are not filled. */
  hasUnfilled(): boolean {
    return this.connection.exists('SELECT 1 FROM orders WHERE log_index < ? LIMIT 1', this.#filledFrom())
  }

  /** Fills a batch of the newest open orders that are not filled. Any other order has no units to add. */
  fillBatch(): void {
    const indexes = this.#findUnfilled()
    for (const units of this.#sumOrders(indexes)) this.#committed.add(units)
    this.meta.set('stock_committed_from', indexes.length < batchLengthMax ? 0 : indexes.at(-1))
  }

  #listUnfilled(): StockUnits[] | null {
    if (this.#filledFrom() === 0) return []
    if (!this.#hasLevel()) return null
    const indexes = this.#findUnfilled()
    return indexes.length < batchLengthMax ? this.#sumOrders(indexes) : null
  }

  #findUnfilled(): LogIndex[] {
    return this.connection.numbers(newestOpenSql, this.#filledFrom(), this.#filledFrom(), batchLengthMax)
  }

  #sumOrders(indexes: readonly LogIndex[]): StockUnits[] {
    const sql = 'SELECT json FROM orders WHERE log_index = ?'
    return sumUnits(
      indexes.flatMap((index) => listCommitted(parseOrder(this.connection.oneValue(sql, index)!))),
    )
  }
}

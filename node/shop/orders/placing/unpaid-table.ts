import { Table } from '#node/core/state/table.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'

/**
 * Units of a variant, or uses of a discount. `item` is the id of either, with the store of a variant that has
 * one.
 */
export type UnpaidItem = {
  readonly kind: 'variant' | 'discount'
  readonly item: string
  readonly count: number
}

/**
 * Two tables for the limits on unpaid orders. `unpaid_orders` has the limited stock and codes that each order
 * holds while it is neither paid nor shipped. `unpaid_totals` has the sums for each client. No other table
 * records an order's client. Rows are keyed by the order's log index, so that new rows share a database page.
 */
export class UnpaidTable extends Table {
  /** Returns the sums of a client's unpaid orders for one kind of item, by id. */
  getTotals(client: string, kind: UnpaidItem['kind']): Map<string, number> {
    const sql = 'SELECT item, count FROM unpaid_totals WHERE client = ? AND kind = ?'
    return new Map(this.connection.all<UnpaidItem>(sql, client, kind).map(({ item, count }) => [item, count]))
  }

  /**
   * Returns one entry of `getTotals`, or 0. It avoids reading all entries, because one client, such as a
   * marketplace or a proxy, can have thousands.
   */
  getTotal(client: string, kind: UnpaidItem['kind'], item: string): number {
    const sql = 'SELECT count FROM unpaid_totals WHERE client = ? AND kind = ? AND item = ?'
    return this.connection.number(sql, client, kind, item)
  }

  /** Returns the units of all variants in a client's unpaid orders. */
  countUnits(client: string): number {
    const sql = `SELECT sum(count) FROM unpaid_totals WHERE client = ? AND kind = 'variant'`
    return this.connection.number(sql, client)
  }

  /** Returns whether any unpaid order holds limited stock or a limited code. */
  hasTotals(): boolean {
    return this.connection.oneValue<string>('SELECT max(client) FROM unpaid_totals') !== null
  }

  /** Returns the client of an order, or null once it is paid, shipped or canceled. */
  getClient(order: OrderId): string | null {
    const sql = 'SELECT client FROM unpaid_orders JOIN orders USING (log_index) WHERE id = ?'
    return this.connection.oneValue<string>(sql, order)
  }

  /** Returns whether the order with this log index holds any limited stock or code. */
  hasItems(index: LogIndex): boolean {
    return this.connection.exists(`SELECT 1 FROM unpaid_orders WHERE log_index = ? AND json != '[]'`, index)
  }

  /**
   * Records the limited stock and codes that the order with this log index holds, and adds them to its
   * client's sums.
   */
  put(index: LogIndex, client: string, items: readonly UnpaidItem[]): void {
    const sql = 'INSERT INTO unpaid_orders (log_index, client, json) VALUES (?, ?, ?)'
    this.connection.run(sql, index, client, JSON.stringify(items))
    this.#add(client, items, 1)
  }

  /**
   * Removes an order, and subtracts it from its client's sums. Nothing about the client remains once it has
   * no other unpaid orders.
   */
  delete(order: OrderId): void {
    const sql = `SELECT log_index AS "index", client, unpaid_orders.json
      FROM unpaid_orders JOIN orders USING (log_index) WHERE id = ?`
    const row = this.connection.one<{ index: LogIndex; client: string; json: string }>(sql, order)
    if (row === undefined) return
    this.connection.run('DELETE FROM unpaid_orders WHERE log_index = ?', row.index)
    this.#add(row.client, JSON.parse(row.json) as UnpaidItem[], -1)
    this.connection.run('DELETE FROM unpaid_totals WHERE client = ? AND count = 0', row.client)
  }

  #add(client: string, items: readonly UnpaidItem[], sign: 1 | -1): void {
    const sql = `INSERT INTO unpaid_totals (client, kind, item, count) VALUES (?, ?, ?, ?)
      ON CONFLICT (client, kind, item) DO UPDATE SET count = count + excluded.count`
    for (const { kind, item, count } of items) this.connection.run(sql, client, kind, item, sign * count)
  }
}

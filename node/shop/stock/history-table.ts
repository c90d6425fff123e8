import { Table } from '#node/core/state/table.ts'
import type { OrderId, VariantId } from '#util/ids.ts'
import {
  stockHistoryLengthMax,
  type StockCause,
  type StockHistoryEntry,
  type StockHistoryQuery,
} from './history.ts'
import { toStoreColumn, type StoreId } from './stores.ts'

/** Old changes are deleted this many at a time, so that most orders delete none. */
const trimmedAtOnce = 50

type Change = Pick<StockHistoryEntry, 'atMs' | 'store' | 'delta' | 'quantity'>
type Row = Omit<Change, 'store'> & { number: number; store: string; json: string }

/** The table `stock_history`, with the latest changes of each variant. */
export class StockHistoryTable extends Table {
  /** The name of the staff member or API key that has proposed the running command. */
  actor: string | undefined
  /** The module of orders sets this. */
  findOrderNumber: (order: OrderId) => string | undefined = () => undefined

  append(variant: VariantId, { atMs, store, delta, quantity }: Change, cause: StockCause): void {
    const number =
      this.connection.number('SELECT max(number) FROM stock_history WHERE variant = ?', variant) + 1
    this.connection.run(
      `INSERT INTO stock_history (variant, number, at_ms, store, delta, quantity, json)
        VALUES (?, ?, ?, ?, ?, ?, ?)`,
      variant,
      number,
      Math.floor(atMs),
      toStoreColumn(store),
      delta,
      quantity,
      JSON.stringify({ ...cause, by: cause.by ?? this.actor }),
    )
    const sql = 'DELETE FROM stock_history WHERE variant = ? AND number <= ?'
    if (number % trimmedAtOnce === 0) this.connection.run(sql, variant, number - stockHistoryLengthMax)
  }

  /**
   * Returns whether a count with this reference and result has already changed a variant's quantity in a
   * stock.
   */
  hasCount(variant: VariantId, store: StoreId | undefined, reference: string, counted: number): boolean {
    const sql = `SELECT 1 FROM stock_history
      WHERE variant = ? AND store = ? AND json ->> 'reference' = ? AND json ->> 'counted' = ? LIMIT 1`
    return this.connection.exists(sql, variant, toStoreColumn(store), reference, counted)
  }

  /** Returns a page of a variant's changes, newest first. */
  page(variant: VariantId, { store, before, limit }: StockHistoryQuery): StockHistoryEntry[] {
    const sql = `SELECT number, at_ms AS atMs, store, delta, quantity, json FROM stock_history
      WHERE variant = ? AND number < ? AND store = ifnull(?, store) ORDER BY number DESC LIMIT ?`
    const only = store === undefined ? null : toStoreColumn(store ?? undefined)
    const rows = this.connection.all<Row>(sql, variant, before ?? Number.MAX_SAFE_INTEGER, only, limit)
    return rows.map(({ json, store: column, ...change }) => {
      const cause = JSON.parse(json) as StockCause
      const orderNumber = cause.order && this.findOrderNumber(cause.order)
      return {
        ...change,
        ...cause,
        ...(column !== '' && { store: column }),
        ...(orderNumber && { orderNumber }),
      }
    })
  }
}

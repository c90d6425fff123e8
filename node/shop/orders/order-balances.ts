/**
 * The table `order_balances`: each order's latest status and balance, and when it was placed and last changed. For
 * the balances at an instant, a report so replays only the orders whose history spans it.
 */

import type { Connection } from '../../core/sqlite/connection.ts'
import type { Reader } from '../../core/state/reports/report.ts'
import type { LogIndex } from '../../util/ids.ts'
import type { BalanceKind } from './balances.ts'
import { getLedger } from './ledger.ts'
import type { OrderRecord, OrderStatus } from './order.ts'
import { getOrderAtRevision } from './state-machine.ts'

/** A step ends after this many rows, or after this many that may be open. */
const rowsPerStep = 50_000
const candidatesPerStep = 500

const upsert = `INSERT OR REPLACE INTO order_balances (log_index, placed_at, changed_at, status, balance)
  SELECT log_index, ?, ?, ?, ? FROM orders WHERE id = ?`
const stepEndSql = `SELECT max(log_index) AS last FROM
  (SELECT log_index FROM order_balances WHERE log_index > ? ORDER BY log_index LIMIT ${rowsPerStep})`
const candidatesSql = `SELECT log_index AS "index", status, iif(changed_at < ?, balance, NULL) AS balance
  FROM order_balances WHERE log_index > ? AND log_index <= ? AND placed_at < ?
    AND (changed_at >= ? OR balance IS NOT 0) ORDER BY log_index LIMIT ${candidatesPerStep}`

type Row = { readonly index: LogIndex; readonly status: OrderStatus; readonly balance: number | null }
/** An order whose balance is not 0. `index` is that of the log entry that created it. */
export type OpenBalance = { readonly index: LogIndex; readonly kind: BalanceKind; readonly balance: number }

/** Records the balance of an order that was just stored. */
export function putBalance(connection: Connection, order: OrderRecord): void {
  const { id, history } = order
  const { status, balance } = getLedger(order)
  const placed = history.find((entry) => entry.status !== 'pending')!
  connection.run(upsert, placed.at, history.at(-1)!.at, status, balance, id)
}

function replayUntil(reader: Reader, index: LogIndex, before: string) {
  const { json } = reader.one<{ json: string }>('SELECT json FROM orders WHERE log_index = ?', index)!
  const order = JSON.parse(json) as OrderRecord
  // The calendar can be set back, so times need not ascend. An entry implies those that precede it.
  return getLedger(getOrderAtRevision(order, order.history.findLastIndex(({ at }) => at < before) + 1))
}

function classify(status: OrderStatus, balance: number): BalanceKind {
  if (balance < 0) return 'refundsDue'
  if (status === 'shipped') return 'shippedUnpaid'
  return status === 'cancelled' || status === 'refunded' ? 'cancelledUnpaid' : 'unpaid'
}

/**
 * Yields the orders that had a balance just before an instant, oldest first, in batches that each fit a step
 * of a report. It goes by log index, so an order that changes meanwhile is neither missed nor repeated.
 */
export function* scanBalances(reader: Reader, before: string, afterIndex = 0): Generator<OpenBalance[]> {
  let after = afterIndex
  for (;;) {
    const { last } = reader.one<{ last: LogIndex | null }>(stepEndSql, after)!
    if (last === null) return
    while (after < last) {
      const rows = reader.all<Row>(candidatesSql, before, after, last, before, before)
      after = rows.length === candidatesPerStep ? rows.at(-1)!.index : last
      yield rows.flatMap(({ index, ...stored }) => {
        const { status, balance } = stored.balance === null ? replayUntil(reader, index, before) : stored
        return balance ? { index, kind: classify(status, balance), balance } : []
      })
    }
  }
}

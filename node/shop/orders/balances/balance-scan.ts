/**
 * Finds the orders that had an open balance at an instant. It reads the table that `order-balances.ts`
 * writes.
 */

import type { Reader } from '#node/core/state/reports/report.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { mayHaveFact } from '#node/shop/orders/facts/fact-sql.ts'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderStatus } from '#node/shop/orders/parts.ts'
import { parseOrder, valueOf } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import type { BalanceKind } from './balances.ts'

/**
 * The limits of one step of the scan: `rowsPerStep` rows in all, or `candidatesPerStep` orders that may have
 * an open balance.
 */
const rowsPerStep = 50_000
const candidatesPerStep = 500

/** Selects the log index at which a step ends that begins after a log index. */
export const stepEndSql = `SELECT max(log_index) FROM
  (SELECT log_index FROM order_balances WHERE log_index > ? ORDER BY log_index LIMIT ${rowsPerStep})`
const candidatesSql = `SELECT log_index AS "index", status, iif(changed_at < ?, balance, NULL) AS balance,
    iif(${mayHaveFact('order_balances', 'converted')},
      (SELECT ${valueOf('conversion')} FROM orders WHERE orders.log_index = order_balances.log_index),
      NULL) AS conversion
  FROM order_balances WHERE log_index > ? AND log_index <= ? AND placed_at < ?
    AND (changed_at >= ? OR balance IS NOT 0) ORDER BY log_index LIMIT ${candidatesPerStep}`

type Row = {
  readonly index: LogIndex
  readonly status: OrderStatus
  readonly balance: number | null
  readonly conversion: string | null
}
/** An order whose balance is not 0. `index` is that of the log entry that created it. */
export type OpenBalance = {
  readonly index: LogIndex
  readonly kind: BalanceKind
  readonly balance: number
  readonly conversion: SellingCurrency | undefined
}

/**
 * Returns an order's revision just before an instant: after the last entry that is dated before it. If the clock
 * was set back, some entries before that one may be dated later. They count too.
 */
export function findRevisionBefore(order: OrderRecord, before: string): number {
  return listEvents(order).findLastIndex(({ at }) => at < before) + 1
}

function replayUntil(reader: Reader, index: LogIndex, before: string) {
  const order = parseOrder(reader.oneValue('SELECT json FROM orders WHERE log_index = ?', index)!)
  return getLedger(getOrderAtRevision(order, findRevisionBefore(order, before)))
}

function classify(status: OrderStatus, balance: number): BalanceKind {
  if (balance < 0) return 'refundsDue'
  if (status === 'shipped') return 'shippedUnpaid'
  return status === 'cancelled' || status === 'refunded' ? 'cancelledUnpaid' : 'unpaid'
}

/**
 * Yields the orders that had an open balance just before the instant `before`, oldest first. Each batch is
 * small enough for one step of a report. The scan goes by the log index that created each order, so an order
 * that changes meanwhile is neither missed nor repeated. `after` is the log index from which a later scan can
 * continue.
 */
export function* scanBalances(
  reader: Reader,
  before: string,
  afterIndex = 0,
): Generator<{ batch: OpenBalance[]; after: LogIndex }> {
  let after = afterIndex
  for (;;) {
    const last = reader.oneValue<LogIndex>(stepEndSql, after)
    if (last === null) return
    while (after < last) {
      const rows = reader.all<Row>(candidatesSql, before, after, last, before, before)
      after = rows.length === candidatesPerStep ? rows.at(-1)!.index : last
      const batch = rows.flatMap(({ index, ...stored }) => {
        const { status, balance } = stored.balance === null ? replayUntil(reader, index, before) : stored
        const at = stored.conversion === null ? undefined : (JSON.parse(stored.conversion) as SellingCurrency)
        return balance ? { index, kind: classify(status, balance), balance, conversion: at } : []
      })
      yield { batch, after }
    }
  }
}

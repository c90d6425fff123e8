/**
 * Lists all orders with a rare fact, for the admin's counts. Each function reads the stored facts and the
 * unfilled candidates in one step, so an order that is filled meanwhile is neither missed nor repeated.
 */

import { chunk } from 'es-toolkit/array'
import type { Reader, Steps } from '#node/core/state/reports/report.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import { filledFrom } from './fact-sql.ts'
import { hasFact, listValues, type FactName } from './facts.ts'
import { isOpenPreorder, unresolvedKey } from './released-indexes.ts'

/** How many unfilled orders one step parses (about 20 ms). */
const ordersPerStep = 500

/** Returns whether some orders are not filled. */
export function hasUnfilled(reader: Reader): boolean {
  return reader.numbers(`SELECT 1 FROM orders WHERE log_index < ${filledFrom} LIMIT 1`).length > 0
}

function listStored(reader: Reader, name: FactName): LogIndex[] {
  return reader.numbers(
    'SELECT log_index FROM order_facts INDEXED BY order_facts_by_name WHERE name = ?',
    name,
  )
}

/** Calls `visit` with each of some orders. */
function* visitOrders(
  reader: Reader,
  indexes: readonly LogIndex[],
  visit: (order: OrderRecord, index: LogIndex) => void,
): Steps<void> {
  for (const step of chunk(indexes, ordersPerStep)) {
    for (const index of step)
      visit(parseOrder(reader.oneValue('SELECT json FROM orders WHERE log_index = ?', index)!), index)
    yield
  }
}

/** Counts the orders with the fact `unresolved`. */
export function* countUnresolved(reader: Reader): Steps<number> {
  const unfilledSql = `SELECT log_index FROM orders INDEXED BY unresolved_orders
    WHERE ${unresolvedKey} = 'text' AND log_index < ${filledFrom}`
  let count = listStored(reader, 'unresolved').length
  yield* visitOrders(reader, reader.numbers(unfilledSql), (order) => {
    if (hasFact(order, 'unresolved')) count += 1
  })
  return count
}

/**
 * Returns the log indexes of the open orders that wait for a pre-ordered download that was deleted
 * (`undeliverable`), and of those that wait for nothing but downloads (`withNothingToShip`).
 */
export function* listDownloadOrders(
  reader: Reader,
): Steps<Record<'undeliverable' | 'withNothingToShip', LogIndex[]>> {
  const undeliverableSql = `SELECT log_index FROM order_facts INDEXED BY order_facts_by_name
    WHERE name = 'download' AND NOT EXISTS (SELECT 1 FROM variants WHERE variants.id = order_facts.value)`
  const unfilledSql = `SELECT log_index FROM orders INDEXED BY open_preorders
    WHERE ${isOpenPreorder} AND log_index < ${filledFrom}`
  const isDeleted = (variant: string): boolean =>
    reader.numbers('SELECT 1 FROM variants WHERE id = ?', variant).length === 0
  const undeliverable = [...new Set(reader.numbers(undeliverableSql))]
  const withNothingToShip = listStored(reader, 'only-download')
  yield* visitOrders(reader, reader.numbers(unfilledSql), (order, index) => {
    if (listValues(order, 'download').some(isDeleted)) undeliverable.push(index)
    if (hasFact(order, 'only-download')) withNothingToShip.push(index)
  })
  return { undeliverable, withNothingToShip }
}

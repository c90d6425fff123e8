/** Finds the open orders that wait for a pre-ordered download. The work grows only with their number. */

import { chunk } from 'es-toolkit/array'
import type { Reader, Steps } from '#node/core/state/reports/report.ts'
import { listUndeliverable, listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { mayAwaitDownload, parseOrder, typeOf } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'

/** How many orders one step examines (about 20 ms). */
const ordersPerStep = 500

/** A SQL condition for the orders that wait only for a download. Its `accepts` must be `hasNothingToShip`. */
export const awaitsOnlyDownload = `(${mayAwaitDownload}
  AND (${typeOf('requiresShipping')} IS NOT NULL OR accepts(json)))`

/** Returns whether a stored order has no units left to put into a parcel. */
export function hasNothingToShip(json: string): boolean {
  return listUnshippedLines(parseOrder(json)).length === 0
}

/** Returns the orders that may have such a download, as one parameter of `fromStep` for each step. */
function listSteps(reader: Reader): string[] {
  const sql = `SELECT log_index FROM orders INDEXED BY open_preorders WHERE ${mayAwaitDownload}`
  return chunk(reader.numbers(sql), ordersPerStep).map((indexes) => JSON.stringify(indexes))
}

const fromStep = 'FROM (SELECT value AS log_index FROM json_each(?)) CROSS JOIN orders USING (log_index)'

/** Returns the log indexes of the orders that wait only for a download. */
export function* listWithNothingToShip(reader: Reader): Steps<LogIndex[]> {
  const found: LogIndex[] = []
  for (const step of listSteps(reader)) {
    found.push(
      ...reader.filter(hasNothingToShip, `SELECT log_index ${fromStep} WHERE ${awaitsOnlyDownload}`, step),
    )
    yield
  }
  return found
}

/** Returns the log indexes of the open orders with a pre-ordered download that was deleted. */
export function* listUndeliverableOrders(reader: Reader): Steps<LogIndex[]> {
  const sql = `SELECT log_index AS "index", orders.json ${fromStep}
    WHERE EXISTS (SELECT 1 FROM json_each(orders.json, '$.lines') AS line
      WHERE NOT EXISTS (SELECT 1 FROM variants WHERE variants.id = line.value ->> 'variant'))`
  const exists = (variant: string): boolean =>
    reader.numbers('SELECT 1 FROM variants WHERE id = ?', variant).length > 0
  const found: LogIndex[] = []
  for (const step of listSteps(reader)) {
    for (const { index, json } of reader.all<{ index: LogIndex; json: string }>(sql, step))
      if (listUndeliverable(parseOrder(json), exists).length > 0) found.push(index)
    yield
  }
  return found
}

/** A count says how many units are on the shelf, including those that open orders have yet to ship. */

import { command, failed, succeeded } from '#node/core/module.ts'
import { describeBatch } from '#util/audit.ts'
import type { LogIndex } from '#util/ids.ts'
import { checkStores, failWithoutCommitted, includesExpected } from './checks.ts'
import { countSchema, type Count, type CountedRow, type CountRow } from './count-schemas.ts'
import type { StockRows } from './stock-table.ts'
import { stocksLevel } from './stores.ts'

function decideRow(rows: StockRows, count: Count, row: CountRow, committed: number): CountedRow {
  const { store, reference, today } = count
  const { variant, onHand, expectedOnHand } = row
  const isKnown = rows.variants.findOwner(variant) !== null
  const quantity = (isKnown ? rows.stock.get(variant, store)?.quantity : null) ?? null
  const keep = (outcome: CountedRow['outcome']): CountedRow => ({ outcome, quantity, committed, delta: 0 })
  if (quantity === null) return keep(isKnown ? 'untracked' : 'unknown')
  const before = quantity + committed
  const isExpected = expectedOnHand === '*' || expectedOnHand === before
  if (isExpected && onHand === before) return keep('unchanged')
  if (onHand === 0 && includesExpected(rows, variant, store, today)) return keep('preorder')
  if (reference !== undefined && rows.stock.causes.hasCount(variant, store, reference, onHand))
    return keep('repeated')
  if (!isExpected) return keep('conflict')
  return { outcome: 'changed', quantity: onHand - committed, committed, delta: onHand - before }
}

/** Returns what a count would do to each of its rows, or why it fails. It writes nothing. */
export function decideCount(rows: StockRows, count: Count) {
  if (new Set(count.rows.map(({ variant }) => variant)).size < count.rows.length)
    return failed('invalid-request', 'a stock update names each variant once')
  const countCommitted = rows.stock.committed.read()
  if (countCommitted === null) return failWithoutCommitted(rows)
  return (
    checkStores(rows, [count.store]) ??
    count.rows.map((row) => decideRow(rows, count, row, countCommitted(row.variant, count.store)))
  )
}

function applyCount(rows: StockRows, count: Count, index: LogIndex) {
  const results = decideCount(rows, count)
  if (!Array.isArray(results)) return results
  const { store, reference } = count
  for (const [at, { variant, onHand }] of count.rows.entries()) {
    const units = results[at]!.delta
    if (units !== 0)
      rows.stock.add({ variant, store, units }, { reason: 'count', reference, counted: onHand }, index)
  }
  return succeeded(results)
}

type StoredRow = [outcome: CountedRow['outcome'], quantity: number | null, committed: number, delta: number]

/**
 * Sets each quantity to the counted units less the committed ones. The result has a row for each of the
 * count's.
 */
export const countStock = command('stock.count', {
  level: stocksLevel,
  body: countSchema,
  isRepeatableForDay: true,
  apply: (rows: StockRows, count, { index }) => applyCount(rows, count, index),
  shrink: (results) => ({
    rows: results.map((row): StoredRow => [row.outcome, row.quantity, row.committed, row.delta]),
  }),
  restore: (_rows, { rows }) =>
    rows.map(([outcome, quantity, committed, delta]) => ({ outcome, quantity, committed, delta })),
  // Write one audit entry for the batch. The history of each variant has its own change.
  audit: () => (results) =>
    describeBatch('stock.counted', 'variants', (results as CountedRow[]).filter(({ delta }) => delta).length),
})

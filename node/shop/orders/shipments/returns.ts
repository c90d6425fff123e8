/**
 * Tracks the items that a customer was credited for, but has yet to send back. Such an **awaited return** is
 * only a promise, so its units stay out of stock until staff record that they have arrived.
 */

import type { OrderChange, Plan, Rejection } from '#node/shop/orders/changes/order-change.ts'
import { countReturnable, omitVoided, type LedgerOrder } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { withValues } from '#util/message.ts'
import { sumByLine, toLineUnits } from './shipments.ts'

/**
 * Returns the awaited returns of an order, oldest first. `entry` is the index of the history entry that has
 * credited the items, and `lines` are the units that are still awaited.
 */
export function listAwaitedReturns(order: LedgerOrder) {
  const history = omitVoided(order.history)
  return history.flatMap(({ awaited, exchange }, entry) => {
    if (awaited === undefined) return []
    const settled = sumByLine(
      order,
      history.flatMap(({ returnOf, returned = [] }) => (returnOf === entry ? returned : [])),
    )
    const lines = toLineUnits(sumByLine(order, awaited).map((units, line) => units - settled[line]!))
    return lines.length === 0 ? [] : { entry, lines, exchange }
  })
}

/**
 * Adds the `awaited` units to the plan of a credit, and returns that plan. Those are the credited units that
 * have left in a shipment.
 */
export function withAwaited(order: OrderRecord, plan: Plan): Plan {
  const history = [...order.history, { at: '', by: 'admin', ...plan, status: 'credited' } as const]
  const kept = countReturnable({ ...order, history })
  const awaited = toLineUnits(countReturnable(order).map((units, line) => units - kept[line]!))
  return awaited.length === 0 ? plan : { ...plan, awaited }
}

/**
 * Plans to record that units of an awaited return have arrived, or will never arrive. By default, the change
 * covers all that is left of the order's oldest awaited return.
 */
export function planReturn(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const found = listAwaitedReturns(order).find(({ entry }) => entry === (change.entry ?? entry))
  if (found === undefined) return { problem: 'the order awaits no such return' }
  const named = change.lines ?? found.lines
  const left = sumByLine(order, found.lines)
  for (const [index, { line, quantity }] of named.entries()) {
    const max = left[line] ?? 0
    if (quantity > max)
      return {
        problem: withValues('at most {max} of line {line} can be returned', { max, line }),
        path: `lines.${index}.quantity`,
        max,
      }
    left[line] = max - quantity
  }
  const returned = toLineUnits(sumByLine(order, named))
  return returned.length === 0
    ? { problem: 'select the items that come back', path: 'lines' }
    : { returnOf: found.entry, returned }
}

/** Counts, for each line of an order, the units that were credited, are back in stock or are left to ship. */

import type { OrderRecord } from '#node/shop/orders/order.ts'
import { countOvershipped, countShipped, sumByLine } from '#node/shop/orders/shipments/shipments.ts'
import { listEventsOf } from './events.ts'
import { isAborted, isOpenStatus, getLedger, replayCurrent, type LedgerOrder } from './ledger.ts'

/**
 * Counts, for each line, the units that were `credited`. Those were either `dropped` before they shipped, or
 * `returned` after that. `removed` are the dropped units of an order that stayed open, and `takenBack` are
 * the returned units that their credit has restocked. `restocked` are all units that a credit has restocked.
 */
function replayCredited(order: LedgerOrder) {
  const counts = order.lines.map(({ quantity }) => ({
    quantity,
    credited: 0,
    dropped: 0,
    removed: 0,
    returned: 0,
    takenBack: 0,
    restocked: 0,
  }))
  for (const { entry, index, items, before, status } of replayCurrent(order)) {
    const isEnd = isAborted(before, status)
    if (!isEnd && entry.credit === undefined) continue
    const shipped = countShipped(order, index)
    const units = sumByLine(order, entry.credit?.lines ?? [])
    for (let line = 0; line < counts.length; line += 1) {
      const count = counts[line]!
      const named = units[line]!
      const left =
        (items.lines[line]?.quantity ?? 0) - Math.max(count.credited, count.removed + shipped[line]!)
      const unshipped = isOpenStatus(before) ? left : 0
      // A return also credits a gift that has not shipped, which therefore does not come back. That gift is
      // restocked even if the returned items are not.
      const isGiftInReturn = entry.isReturn && order.lines[line]!.isGift
      const returned = entry.isReturn && !isGiftInReturn ? named : Math.max(0, named - unshipped)
      const dropped = isEnd ? unshipped : named - returned
      count.credited = isEnd ? count.quantity : count.credited + named
      const takenBack = entry.restock ? returned : 0
      count.dropped += dropped
      count.takenBack += takenBack
      count.removed += isEnd ? 0 : dropped
      count.returned += returned
      count.restocked += (entry.restock === false && !isGiftInReturn ? 0 : dropped) + takenBack
    }
  }
  return counts
}

/** The counts of each order that is still in memory. A change copies an order, and never mutates it. */
const counted = new WeakMap<LedgerOrder, ReturnType<typeof replayCredited>>()

/** Like `replayCredited`, but replays each order only once. An order's page asks dozens of times. */
function countCredited(order: LedgerOrder) {
  return counted.getOrInsertComputed(order, replayCredited)
}

/** Returns how many units of each line were returned or canceled. */
export function countReturned(order: LedgerOrder): number[] {
  return countCredited(order).map(({ credited }) => credited)
}

/**
 * Returns how many awaited units of each line have arrived. With `isRestocked`, only the restocked units
 * count.
 */
function countArrived(order: LedgerOrder, isRestocked: boolean): number[] {
  const arrivals = listEventsOf(order, 'return-received').filter(({ isVoided }) => !isVoided)
  return sumByLine(
    order,
    arrivals.flatMap(({ restock, returned }) => (restock || !isRestocked ? returned : [])),
  )
}

/**
 * Returns what has become of the units of each line:
 * - `sold` units have shipped or are to ship, and no credit names them. That includes a gift, and the units
 *   of an order that was refunded as a plain amount.
 * - `returned` units have come back from the customer, whether or not they were fit for sale.
 * - `gone` units have left the shop or are to ship, and were not restocked. That includes units that are
 *   lost, still awaited, or overshipped.
 */
export function countOutcomes(order: LedgerOrder): Record<'sold' | 'returned' | 'gone', number>[] {
  const overshipped = countOvershipped(order)
  const arrived = countArrived(order, false)
  const restocked = countArrived(order, true)
  return countCredited(order).map(({ quantity, dropped, returned, takenBack }, line) => ({
    sold: quantity - dropped - returned,
    returned: takenBack + arrived[line]!,
    gone: quantity - dropped - takenBack - restocked[line]! + overshipped[line]!,
  }))
}

/**
 * Returns how many units of each line have gone back into stock, minus the units that were shipped in excess
 * of the order.
 */
export function countRestocked(order: LedgerOrder): number[] {
  const overshipped = countOvershipped(order)
  const arrived = countArrived(order, true)
  return countCredited(order).map(({ restocked }, line) => restocked + arrived[line]! - overshipped[line]!)
}

/** Returns how many units of each line have shipped, and were not returned. */
export function countReturnable(order: LedgerOrder): number[] {
  const shipped = countShipped(order)
  return countCredited(order).map(({ credited, removed }, line) =>
    Math.max(0, shipped[line]! - credited + removed),
  )
}

/**
 * Returns how many units of each line have shipped or are still to ship. Units that were credited before they
 * shipped don't count.
 */
export function countFulfillable(order: LedgerOrder): number[] {
  return countCredited(order).map(({ quantity, removed }) => quantity - removed)
}

/**
 * Returns the lines with the quantities that have shipped or are still to ship. Lines without any such units
 * are left out.
 */
export function listShippedLines(order: LedgerOrder): OrderRecord['lines'] {
  return countFulfillable(order).flatMap((quantity, line) =>
    quantity > 0 ? { ...order.lines[line]!, quantity } : [],
  )
}

/**
 * Returns whether an open order should no longer ship: either all its items are credited, or its whole total
 * is credited and a refund is due.
 */
export function isFullyCredited(order: LedgerOrder): boolean {
  if (order.history.every(({ credit }) => credit === undefined)) return false
  const { status, credited, balance } = getLedger(order)
  return (
    isOpenStatus(status) &&
    ((credited === order.total && balance < 0) || listShippedLines(order).length === 0)
  )
}

/** Adds up where an order's units are. Every count is by the index of the line. */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { addUnits, createCounts, type Counts } from './effects.ts'
import type { EntryFields } from './entry.ts'
import { listEvents } from './events.ts'
import { getRevision, listEntries, type LedgerOrder } from './history.ts'
import { findAbort, getLedger, isOpenStatus } from './ledger.ts'

/** Returns new counts with the effects of an order's first `revision` entries. */
export function addUpUnits(order: LedgerOrder, revision = getRevision(order)): Counts {
  const counts = createCounts(order.lines.length)
  for (const { effects } of listEntries(order).slice(0, revision)) addUnits(counts, effects)
  return counts
}

/** The counts of each order that is still in memory. A change copies an order, and never mutates it. */
const counted = new WeakMap<LedgerOrder, Counts>()

/** Returns how many units of each line are in each place. Repeated calls are cheap. */
export function countPlaces(order: LedgerOrder): Readonly<Record<keyof Counts, readonly number[]>> {
  return counted.getOrInsertComputed(order, () => addUpUnits(order))
}

/**
 * Returns the units of each line in the place `restocked`, by the store that has got them. None is the main
 * stock.
 */
export function listRestocks(order: LedgerOrder): { store?: string; units: readonly number[] }[] {
  const inStores = listEntries(order).flatMap(({ store, effects }: EntryFields, index) =>
    store && !listEvents(order)[index]!.isVoided ? { store, units: effects!.units!.restocked! } : [],
  )
  const rest = countPlaces(order).restocked.map(
    (all, line) => all - sumBy(inStores, ({ units }) => units[line] ?? 0),
  )
  return [{ units: rest }, ...inStores]
}

/** Returns how many units of each line were returned or canceled. An aborted order has credited all its units. */
export function countReturned(order: LedgerOrder): number[] {
  if (findAbort(order)) return order.lines.map(({ quantity }) => quantity)
  const { awaited, removed, cancelled, restocked, discarded, kept } = countPlaces(order)
  const counts = [awaited, removed, cancelled, restocked, discarded, kept]
  return order.lines.map((_line, index) => sumBy(counts, (units) => units[index]!))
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
  const { toShip, atCounter, withCustomer, awaited, restocked, discarded, kept, overshipped } =
    countPlaces(order)
  return toShip.map((units, line) => {
    const sold = units + atCounter[line]! + withCustomer[line]!
    const gone = sold + awaited[line]! + discarded[line]! + kept[line]! + overshipped[line]!
    return { sold, returned: restocked[line]! + discarded[line]!, gone }
  })
}

/** Returns how many units of each line have shipped or are ready for pickup, and can still be credited. */
export function countReturnable(order: LedgerOrder): number[] {
  const { atCounter, withCustomer } = countPlaces(order)
  const isAborted = findAbort(order) !== undefined
  return order.lines.map(({ requiresShipping }, line) =>
    isAborted || requiresShipping === false ? 0 : atCounter[line]! + withCustomer[line]!,
  )
}

/**
 * Returns the lines with the quantities that have shipped or are still to ship, without those that have none. For
 * an aborted order, those are the units that it had until then.
 */
export function listShippedLines(order: LedgerOrder): OrderRecord['lines'] {
  const abort = findAbort(order)
  const { removed } = abort ? addUpUnits(order, abort.index) : countPlaces(order)
  return order.lines.flatMap((one, line) =>
    one.quantity > removed[line]! ? { ...one, quantity: one.quantity - removed[line]! } : [],
  )
}

/**
 * Returns whether an open order should no longer ship: either all its items are credited, or its whole total
 * is credited and a refund is due.
 */
export function isFullyCredited(order: LedgerOrder): boolean {
  if (!listEntries(order).some((entry) => 'credit' in entry)) return false
  const { status, credited, balance } = getLedger(order)
  return (
    isOpenStatus(status) &&
    ((credited === order.total && balance < 0) || listShippedLines(order).length === 0)
  )
}

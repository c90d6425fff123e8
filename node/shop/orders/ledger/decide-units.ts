/** The rules for where an entry moves an order's units. They run once, when the entry is made. */

import type { OrderLine } from '#node/shop/orders/order.ts'
import type { OrderStatus } from '#node/shop/orders/parts.ts'
import { listShipments, sumByLine, type LineUnits } from '#node/shop/orders/shipments/shipments.ts'
import { addUnits, createCounts, type Counts, type Effects, type Place } from './effects.ts'
import type { EntryFields, EntryOf, HistoryEntry } from './entry.ts'
import { listEventsOf } from './events.ts'
import { listEntries, type LedgerOrder } from './history.ts'
import { isOpenStatus, findEnd } from './ledger.ts'
import { addUpUnits } from './places.ts'

/**
 * Moves units of a line. They come from the first of the places `from` as far as it has any, and then from the
 * next. The last place gives whatever is left, so a wrong entry makes a count negative, which `findFault` sees.
 */
function move(counts: Counts, { line, quantity }: LineUnits, from: readonly Place[], to: Place): void {
  let left = quantity
  for (const place of from) {
    const units = place === from.at(-1) ? left : Math.min(left, counts[place][line]!)
    counts[place][line]! -= units
    left -= units
  }
  counts[to][line]! += quantity
  if (to === 'restocked') counts.stock[line]! += quantity
}

/** Takes unshipped units out of the order. A gift that goes with a return is restocked, whatever its items are. */
function drop(counts: Counts, units: LineUnits, { isGift }: OrderLine, entry: EntryFields, to: Place): void {
  move(counts, units, ['toShip'], to)
  if (entry.restock !== false || (entry.isReturn && isGift)) counts.stock[units.line]! += units.quantity
}

/** Counts units that have left by mistake, or with a `sign` of -1 those that have come back. */
function overship(counts: Counts, units: readonly LineUnits[] = [], sign = 1): void {
  for (const { line, quantity } of units) {
    counts.overshipped[line]! += sign * quantity
    counts.stock[line]! -= sign * quantity
  }
}

function credit(counts: Counts, lines: OrderLine[], entry: EntryFields): void {
  const awaited = sumByLine({ lines }, entry.awaited ?? [])
  const shipped: Place[] = entry.isUncollected ? ['atCounter', 'withCustomer'] : ['withCustomer', 'atCounter']
  const isShipped = entry.isReturn ?? entry.isUncollected
  for (const [line, named] of sumByLine({ lines }, entry.credit!.lines).entries()) {
    // A return also credits a gift that has not shipped, which therefore does not come back.
    const removed = isShipped && !lines[line]!.isGift ? 0 : Math.min(named, counts.toShip[line]!)
    drop(counts, { line, quantity: removed }, lines[line]!, entry, 'removed')
    move(counts, { line, quantity: awaited[line]! }, shipped, 'awaited')
    move(
      counts,
      { line, quantity: named - removed - awaited[line]! },
      shipped,
      entry.restock ? 'restocked' : 'kept',
    )
  }
}

function cancelShipment(counts: Counts, order: LedgerOrder, entry: EntryOf<'shipment-cancelled'>): void {
  const { lines, overshipped, collectedAt } = listShipments(order).find(
    ({ number }) => number === entry.shipment,
  )!
  const from: Place[] = collectedAt ? ['withCustomer', 'atCounter'] : ['atCounter', 'withCustomer']
  for (const units of lines) move(counts, units, from, 'toShip')
  overship(counts, overshipped, -1)
}

/** Returns the part of an entry's effects that has aborted its order, as opposed to what its credit has done. */
function pickAbort({ units = {} }: Effects = {}): Effects {
  const { cancelled = [], stock = [], restocked = [] } = units
  const isRestocked = (line: number): boolean => (stock[line] ?? 0) > (restocked[line] ?? 0)
  return {
    units: {
      cancelled,
      toShip: cancelled.map((count) => -count),
      stock: cancelled.map((count, line) => (isRestocked(line) ? count : 0)),
    },
  }
}

/** Takes back the moves of the entry at `index`, and those of the returns that have arrived for it. */
function undo(counts: Counts, order: LedgerOrder, index: number): void {
  const entries = listEntries(order)
  addUnits(counts, entries[index]!.effects, -1)
  // If the entry has also aborted the order, leave that part to `followStatus`, or to the void that has undone it.
  addUnits(counts, pickAbort(entries[index]!.effects))
  for (const arrival of listEventsOf(order, 'return-received', 'return-waived'))
    if (arrival.returnOf.index === index && !arrival.isVoided)
      addUnits(counts, entries[arrival.index]!.effects, -1)
}

/** Returns the counts of an order after the units that an entry adds, and those that it names, have moved. */
export function moveUnits(order: LedgerOrder, lines: OrderLine[], entry: HistoryEntry): Counts {
  const isNew = entry.kind === 'placed' || 'replacesLines' in entry
  const counts = isNew
    ? createCounts(lines.length)
    : addUpUnits({ ...order, lines, history: listEntries(order) })
  if (isNew || 'previous' in entry)
    for (const [line, { quantity }] of lines.entries()) {
      const added = quantity - (isNew ? 0 : (order.lines[line]?.quantity ?? 0))
      counts.toShip[line]! += added
      counts.stock[line]! -= added
    }
  if ('credit' in entry) credit(counts, lines, entry)
  if ('voids' in entry) undo(counts, order, entry.voids!)
  switch (entry.kind) {
    case 'shipped':
    case 'partially-shipped':
    case 'ready':
    case 'partially-ready':
    case 'overshipped': {
      const isPickup = entry.kind === 'ready' || entry.kind === 'partially-ready'
      for (const units of entry.lines)
        move(counts, units, ['toShip'], isPickup ? 'atCounter' : 'withCustomer')
      overship(counts, entry.overshipped)
      break
    }
    case 'collected':
      for (const [line, quantity] of counts.atCounter.entries())
        move(counts, { line, quantity }, ['atCounter'], 'withCustomer')
      break
    case 'shipment-cancelled':
      cancelShipment(counts, order, entry)
      break
    case 'overshipment-restocked':
      overship(counts, entry.overshipped, -1)
      break
    case 'return-received':
      for (const units of entry.returned)
        move(counts, units, ['awaited'], entry.restock ? 'restocked' : 'discarded')
      break
    case 'return-waived':
      for (const units of entry.returned) move(counts, units, ['awaited'], 'kept')
      break
    default:
  }
  return counts
}

/**
 * Moves the units that follow an order's `status` after an entry. Only an open order has units to ship. Those
 * that need no parcel are with the customer for as long as the order is complete.
 */
export function followStatus(
  counts: Counts,
  order: LedgerOrder,
  lines: OrderLine[],
  entry: EntryFields,
  status: OrderStatus,
): void {
  const end = findEnd(order)
  if (end && isOpenStatus(status)) addUnits(counts, pickAbort(listEntries(order)[end.index]!.effects), -1)
  for (const [line, item] of lines.entries()) {
    const unshipped = { line, quantity: counts.toShip[line]! }
    if (status === 'shipped') move(counts, unshipped, ['toShip'], 'withCustomer')
    else if (!isOpenStatus(status)) drop(counts, unshipped, item, entry, 'cancelled')
    else if (item.requiresShipping === false)
      move(counts, { line, quantity: counts.withCustomer[line]! }, ['withCustomer'], 'toShip')
  }
}

/**
 * Writes entries in the old shape until the cluster has feature level 5, so that a host can go back to 1.0.0. The
 * next release deletes this file.
 */

import { isEqual } from 'es-toolkit/predicate'
import type { EntryFields } from '#node/shop/orders/ledger/entry.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { assert } from '#util/errors.ts'
import { hasOldShape } from './reader.ts'
import type { OldEntry } from './schema.ts'

/**
 * Returns an order with its history in the old shape.
 * @param stored The order as it is stored. Its entries stay as they are.
 */
export function toOldShape(order: OrderRecord, stored?: OrderRecord): OrderRecord {
  if (hasOldShape(order.history)) return order
  const entries: EntryFields[] = order.history
  const kept = stored && hasOldShape(stored.history) ? stored.history : []
  const history = publishHistory(order).map(({ settles: _settles, ...entry }, index): OldEntry => {
    const { request } = entries[index]!
    if (index < kept.length || request === undefined) return kept[index] ?? entry
    const isByStaff = request !== null && entries[request]!.by !== 'system'
    return { ...entry, wasPending: true, ...(isByStaff && { request }) }
  })
  return { ...order, history }
}

/**
 * Returns whether an order reads the same after it is stored in the old shape. That shape can't say which units
 * of a partly collected line wait at the counter, so it is enough that some do.
 */
export function fitsOldShape(order: OrderRecord, stored?: OrderRecord): boolean {
  if (hasOldShape(order.history)) return true
  const describe = (one: OrderRecord) => {
    const { atCounter, withCustomer, ...counts } = countPlaces(one)
    const shipped = atCounter.map((units, line) => units + withCustomer[line]!)
    return [listEntries(one).at(-1)!.kind, getLedger(one), counts, shipped, atCounter.some(Boolean)]
  }
  return isEqual(describe(toOldShape(order, stored)), describe(order))
}

/**
 * Returns an order as it is stored below feature level 5. One that is already `stored` in today's shape keeps that
 * shape, because a restore rewrites orders before its cluster has a level.
 */
export function encodeOrder(order: OrderRecord, stored?: OrderRecord): OrderRecord {
  if (stored && !hasOldShape(stored.history)) return order
  assert(fitsOldShape(order, stored), 'the old shape expresses every entry')
  return toOldShape(order, stored)
}

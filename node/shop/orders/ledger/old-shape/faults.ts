/** Finds the orders that a fault of an earlier release has left wrong. */

import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { findAbort, isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord, Hold } from '#node/shop/orders/order.ts'

/**
 * Returns whether an exchange has ended an order that still had units to ship. Below feature level 4, that happened
 * if those units were free, because the exchange then took all the order's money.
 */
function hasEndedEarly(order: OrderRecord): boolean {
  const abort = order.status === 'refunded' ? findAbort(order) : undefined
  const entry = abort && listEntries(order)[abort.index]!
  return entry !== undefined && 'exchange' in entry && entry.effects?.units?.cancelled !== undefined
}

/**
 * Returns the hold with which staff have to look at an order, if any. Up to 1.0.0, the void of a credit could also
 * make a canceled or refunded order a sale again, although all of it stayed credited and restocked.
 */
export function findOldFault(order: OrderRecord): Hold | undefined {
  if (hasEndedEarly(order)) return 'ended-early'
  return isSale(order.status) && findAbort(order) ? 'inconsistent' : undefined
}

import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { findAbort } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/**
 * Returns whether an exchange has ended an order that still had units to ship. Below feature level 4, that happened
 * if those units were free, because the exchange then took all the order's money.
 */
export function hasEndedEarly(order: OrderRecord): boolean {
  const abort = order.status === 'refunded' ? findAbort(order) : undefined
  const entry = abort && listEntries(order)[abort.index]!
  return entry !== undefined && 'exchange' in entry && entry.effects?.units?.cancelled !== undefined
}

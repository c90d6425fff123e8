/**
 * Finds history entries by their reference, such as a bank's transaction id. The reference makes a repeated
 * change idempotent, and identifies the payment or refund to void.
 */

import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import type { HistoryEntry, OrderRecord } from '#node/shop/orders/order.ts'

type Target = OrderChange['to']

/** Maps each kind of money transfer to the change that voids it. */
const voids: Partial<Record<Target, Target>> = {
  paid: 'payment-voided',
  refunded: 'refund-voided',
  'charged-back': 'refund-voided',
}

/**
 * Returns the `to` of the change that would create this history entry. A refund that staff requested at a
 * payment gateway counts as `refunded` too. A retry then finds the entry, whether the first attempt went
 * through the gateway or was recorded by hand.
 */
function toTarget({ status, by, isChargeback, wasPending }: HistoryEntry): string {
  if (status === 'partially-shipped' || status === 'overshipped' || status === 'changed') return 'shipped'
  if (status === 'refunded' && isChargeback === true) return 'charged-back'
  if (by !== 'admin' || wasPending === true) return status
  return status === 'refund-requested' ? 'refunded' : status === 'refund-failed' ? 'refund-voided' : status
}

/**
 * Returns the index of the latest history entry that was added by a change with this `to` and `reference`, or
 * -1. `isUndone` is true if that entry was later voided. If the entry is itself a void, `isUndone` is true if
 * the reference was later recorded again.
 */
export function findByReference(
  { history }: Pick<OrderRecord, 'history'>,
  { to, reference }: Pick<OrderChange, 'to' | 'reference'>,
): { readonly index: number; readonly isUndone: boolean } {
  const targets = history.map((entry) =>
    reference !== undefined && entry.reference === reference ? (toTarget(entry) as Target) : null,
  )
  const index = targets.lastIndexOf(to)
  const undoes = (later: Target | null): boolean =>
    later !== null && (later === voids[to] || voids[later] === to)
  const isEntryVoided = voids[to] === undefined && history.some((entry) => entry.voids === index)
  const isUndone = isEntryVoided || targets.slice(index + 1).some(undoes)
  return { index, isUndone: index >= 0 && isUndone }
}

/** Returns whether staff have voided the entry at an index. */
export function isVoided({ history }: Pick<OrderRecord, 'history'>, index: number): boolean {
  const entry = history[index]!
  const target = voids[toTarget(entry) as Target]
  return history.slice(index + 1).some((one) => one.reference === entry.reference && toTarget(one) === target)
}

/**
 * Returns the payments, refunds and chargebacks that staff recorded and have not voided. Entries that a
 * payment provider reported can't be voided.
 */
export function listVoidable(order: Pick<OrderRecord, 'history'>): HistoryEntry[] {
  return order.history.filter(
    ({ status, by, exchange }, index) =>
      (status === 'paid' || status === 'refunded') && by === 'admin' && !exchange && !isVoided(order, index),
  )
}

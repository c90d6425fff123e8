/**
 * Finds events by their reference, such as a bank's transaction id. The reference makes a repeated change
 * idempotent, and identifies the payment or refund to void.
 */

import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import type { EntryKind } from './entry.ts'
import { listEvents, listEventsOf, type HistoryEvent } from './events.ts'
import type { HasHistory } from './history.ts'

type Named = Pick<OrderChange, 'to' | 'reference'>

/**
 * The `to` of the change that records an event, for the events that are not named after that change. A refund
 * that was requested at a payment gateway counts as `refunded` too. A retry then finds the refund, whether
 * the first attempt went through the gateway or was recorded by hand.
 */
const changes: { [Kind in EntryKind]?: Named['to'] } = {
  'partially-shipped': 'shipped',
  ready: 'shipped',
  'partially-ready': 'shipped',
  overshipped: 'shipped',
  completed: 'shipped',
  'tracking-changed': 'shipped',
  'overshipment-restocked': 'shipment-cancelled',
  'refund-requested': 'refunded',
  'chargeback-voided': 'refund-voided',
  'credit-voided': 'voided',
  'return-voided': 'voided',
  'write-off-voided': 'voided',
  'return-awaited': 'voided',
}

/**
 * Returns the index of the latest event that was recorded by a change with this `to` and `reference`, or -1.
 * `isUndone` is true if that event was later voided. If the event itself voids money, `isUndone` is true if
 * staff have recorded the reference again.
 */
export function findByReference(order: HasHistory, change: Named) {
  const { to, reference } = change
  const event = listEvents(order).findLast(
    (one) => reference !== undefined && one.reference === reference && (changes[one.kind] ?? one.kind) === to,
  )
  if (event === undefined) return { index: -1, isUndone: false }
  // A refund whose credit alone was voided still stands, because its money has moved.
  const isVoided = (event.isVoided && to !== 'refunded') || listVoidedMoney(order).has(event)
  return {
    index: event.index,
    isUndone: 'reverses' in event ? findVoidable(order, change) !== undefined : isVoided,
  }
}

function listVoidedMoney(order: HasHistory): Set<HistoryEvent | undefined> {
  return new Set(
    listEvents(order).map((one) => ('reverses' in one && one.by === 'admin' ? one.reverses : undefined)),
  )
}

/** Returns an order's payments, refunds and chargebacks, except those that staff have voided. */
export function listTransfers(order: HasHistory) {
  const voided = listVoidedMoney(order)
  return listEventsOf(order, 'paid', 'refunded', 'charged-back').filter((event) => !voided.has(event))
}

/**
 * Returns the payments, refunds and chargebacks that staff recorded and have not voided. Those that a payment
 * provider reported can't be voided, nor can a gift card's payment, which a refund returns.
 */
export function listVoidable(order: HasHistory) {
  return listTransfers(order).filter(
    (event) => event.by === 'admin' && !(event.kind === 'paid' && 'giftCards' in event),
  )
}

/** Returns the event that a change to `payment-voided` or `refund-voided` would void, or undefined. */
export function findVoidable(order: HasHistory, { to, reference }: Named) {
  return listVoidable(order).find(
    (event) => event.reference === reference && (event.kind === 'paid') === (to === 'payment-voided'),
  )
}

/** Returns the refund or chargeback that a payment provider has last reported under a reference, if any. */
export function findReported(order: HasHistory, kind: 'refunded' | 'charged-back', reference: string | null) {
  return listEventsOf(order, kind).findLast((event) => event.by === 'system' && event.reference === reference)
}

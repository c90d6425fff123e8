/** Tells how far an order has come, and so whether it can still expire, be reopened or be deleted. */

import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isShipment } from '#node/shop/orders/shipments/shipments.ts'
import { findLatest, listEvents, listEventsOf } from './events.ts'
import { sumCardPayments } from './gift-cards.ts'
import type { HasHistory, LedgerOrder } from './history.ts'
import { isInReview } from './holds.ts'
import { listPayments, getLedger, listSteps, findCancellation } from './ledger.ts'

/** Returns whether staff created an order. Its contact is then trusted. */
export function isByStaff({ history }: HasHistory): boolean {
  return history[0]?.by === 'admin'
}

/**
 * Returns whether an order was paid at least in part, or has shipped. Until then its contact can't be
 * trusted, because anybody can place an unpaid order in any name. Gift cards count only once the order is
 * complete. Until then they cost nothing, because a cancellation or an expiry returns their share at once.
 */
export function isPaidOrShipped(order: LedgerOrder): boolean {
  const cards = sumCardPayments(order)
  return (
    (cards > 0 && listSteps(order).some(({ status }) => status === 'shipped')) ||
    getLedger(order).paid > cards ||
    listEvents(order).some(
      (event) => isShipment(event) || (event.kind === 'completed' && event.by !== 'system'),
    )
  )
}

/**
 * Returns whether an order can expire for lack of payment. It must be `placed`, have no payment except voided
 * ones and those of gift cards, and never have had a shipment, not even a canceled one.
 */
export function canExpire(order: OrderRecord): boolean {
  const payments = listPayments(order).filter((event) => !('giftCards' in event))
  const hasPayment = payments.length > listEventsOf(order, 'payment-voided').length
  return order.status === 'placed' && !hasPayment && !listEvents(order).some(isShipment)
}

/** Returns the time at which an order expires without a payment, or null if it can't. */
export function getDeadline(order: OrderRecord): string | null {
  return !order.isPaymentProcessing && canExpire(order) ? (order.payBy ?? null) : null
}

/** Returns the time at which an order that is paid on delivery expires unless staff confirm it, or null. */
export function getConfirmationDeadline(order: OrderRecord): string | null {
  return canExpire(order) && !isInReview(order) ? (order.confirmBy ?? null) : null
}

/** Returns whether an order is canceled because it was not paid in time. */
export function isExpired(order: OrderRecord): boolean {
  return order.status === 'cancelled' && findLatest(order, 'cancelled', 'expired')?.kind === 'expired'
}

/** Returns whether an order can be reopened: it was placed, and is now canceled or expired. */
export function canReopen(order: OrderRecord): boolean {
  return order.number !== null && findCancellation(order) !== undefined
}

/** Returns whether an order is an exchange that was canceled, and whose customer keeps the original items. */
export function isUndoneExchange(order: OrderRecord): boolean {
  return canReopen(order) && findLatest(order, 'cancelled')?.voidsReturn === true
}

/**
 * Returns why an order must not be deleted, or null. An invoice also prevents deletion, but the caller must
 * check that.
 */
export function findReasonToKeep(order: OrderRecord) {
  if (order.isPaymentProcessing || listPayments(order).length > 0) return 'it has a payment'
  return findLatest(order, 'completed') || listEvents(order).some(isShipment) ? 'it has shipped' : null
}

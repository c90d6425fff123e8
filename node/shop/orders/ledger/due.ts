/**
 * Decides whether an order's customer is asked for money. Pages, emails, invoices and payment sessions all
 * use `getAmountToPay`, and `PaymentMethodService.listWays` says how that amount can be paid.
 */

import type { OrderRecord } from '#node/shop/orders/order.ts'
import { needsConsentToCancel } from '#node/shop/orders/shipments/fulfillment.ts'
import { findLatest } from './events.ts'
import { hasHold, isInReview } from './holds.ts'
import { getAmountDue } from './ledger.ts'
import { canExpire } from './lifecycle.ts'

/** Returns whether the customer has withdrawn from the whole order, and staff have yet to resolve that. */
export function isWithdrawn(order: OrderRecord): boolean {
  return hasHold(order, 'withdrawn') && !order.isWithdrawalPartial
}

/**
 * Returns what the customer can pay now, in minor units. That is the ledger's amount due, except that it
 * is 0 after a withdrawal, and while a payment is under way that needs nothing from the customer.
 */
export function getAmountPayable(order: OrderRecord): number {
  const isUnderWay = order.isPaymentProcessing === true && !order.isShopperActionNeeded
  return isUnderWay || isWithdrawn(order) ? 0 : getAmountDue(order)
}

/**
 * Returns whether an order on invoice has yet to get its invoice, which comes with its first parcel. If an edit has
 * left nothing to ship, the order is paid in advance after all.
 */
export function awaitsInvoice({ isOnInvoice, invoiceDue, requiresShipping }: OrderRecord): boolean {
  return isOnInvoice === true && invoiceDue === undefined && requiresShipping !== false
}

/** Returns what the customer is asked to pay. For an order on invoice, nothing asks before the invoice does. */
export function getAmountToPay(order: OrderRecord): number {
  return awaitsInvoice(order) ? 0 : getAmountPayable(order)
}

/**
 * Returns whether an order awaits its first payment other than by gift cards, has none under way, and can be canceled without the
 * merchant's consent. Its shopper can then safely pay it, choose another method, or cancel it.
 */
export function isResumable(order: OrderRecord): boolean {
  const { status, payment, isPaymentProcessing } = order
  return (
    status === 'placed' &&
    !order.isOnInvoice &&
    (payment === undefined || canExpire(order)) &&
    !isPaymentProcessing &&
    getAmountToPay(order) > 0 &&
    !isInReview(order) &&
    !needsConsentToCancel(order)
  )
}

/** Returns whether a delayed payment has failed, and nobody has paid or chosen another method since. */
export function hasFailedPayment(order: OrderRecord): boolean {
  const latest = findLatest(order, 'payment-failed', 'paid', 'method-changed', 'reopened')
  return latest?.kind === 'payment-failed' && !order.isPaymentProcessing
}

/**
 * Returns whether a delayed payment has failed after the order's deadline, so that no time is left to pay.
 */
export function hasFailedTooLate(order: OrderRecord): boolean {
  const { payBy } = order
  return payBy !== undefined && hasFailedPayment(order) && findLatest(order, 'payment-failed')!.at >= payBy
}

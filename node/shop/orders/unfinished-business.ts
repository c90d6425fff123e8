/** The one rule for whether the shop still has to deal with an order, and so needs to know its customer. */

import { z } from 'zod'
import type { OrderId } from '#util/ids.ts'
import { hasHold, isInReview } from './ledger/holds.ts'
import { isOpenStatus, isUnpaid } from './ledger/ledger.ts'
import type { OrderRecord } from './order.ts'

/**
 * The kinds of unfinished business:
 * - `delivery`: the order is open, so goods have yet to ship, or a download has yet to be handed over.
 * - `pickup`: goods wait at the counter.
 * - `return`: credited goods have yet to come back.
 * - `payment`: the customer's money has yet to arrive.
 * - `refund`: the shop owes money, or its refund is still in progress.
 * - `request`: a request for a return, or a withdrawal, is open.
 * - `dispute`: staff have yet to resolve a dispute, an overshipment, a possible duplicate refund, or a fault of
 *   the order itself.
 * - `invoice`: the invoice is held back, after a jump of the clocks or during the review after a restore.
 */
export const businessSchema = z.enum([
  'delivery',
  'pickup',
  'return',
  'payment',
  'refund',
  'request',
  'dispute',
  'invoice',
])
/** Something that has yet to happen to an order. */
export type Business = z.infer<typeof businessSchema>

/**
 * Returns whether the shop waits for money. A shop that offers no payment method is paid outside of Souk, so
 * its orders wait only once staff have recorded a part of their money.
 */
function awaitsPayment(order: OrderRecord): boolean {
  if (order.isPaymentProcessing || order.payment === 'repayment-due') return true
  return (order.paymentMethod ?? order.payment) !== undefined && isUnpaid(order)
}

const disputeHolds = ['disputed', 'overshipped', 'possible-duplicate', 'inconsistent', 'ended-early'] as const

/** Returns whether an order has the unfinished business `dispute`. */
export function hasDispute(order: OrderRecord): boolean {
  return disputeHolds.some((hold) => hasHold(order, hold))
}

/** The tables that hold business outside of an order's own row. */
type Tables = {
  readonly orders: { readonly hasOpenRequest?: (id: OrderId) => boolean }
  readonly invoices: { isHeld(id: OrderId): boolean }
}

/** Returns an order's unfinished business. The order is **closed** while it has none. */
export function listUnfinishedBusiness({ orders, invoices }: Tables, order: OrderRecord): Business[] {
  const isUnfinished: Record<Business, boolean> = {
    delivery: isOpenStatus(order.status),
    pickup: order.awaitsPickup === true,
    return: order.awaitsReturn === true,
    payment: awaitsPayment(order),
    refund: order.payment === 'refund-due',
    request: orders.hasOpenRequest?.(order.id) === true,
    dispute: hasDispute(order),
    invoice: invoices.isHeld(order.id) || (isInReview(order) && order.withheldDocuments?.[0] === 0),
  }
  return businessSchema.options.filter((business) => isUnfinished[business])
}

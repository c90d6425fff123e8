/** Tells which failed refunds staff still have to make up for. */

import { listEvents, listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { listSteps } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isRefundBarred, withdrawnFailure, type PaymentRecord, type Refund } from './payment.ts'

/**
 * Returns how much of its failed refunds an order still owes, in minor units. Whatever lowers the shop's debt
 * after a failure makes up for that failure, and a debt that arises later for another reason doesn't reopen
 * it. For example, $10 fail and are sent again, and a refund of $5 is withdrawn. The shop owes $5, and this
 * is 0.
 */
export function sumFailedRefunds(order: OrderRecord): number {
  if (listEventsOf(order, 'refund-failed', 'refund-reversed').length === 0) return 0
  const events = listEvents(order)
  let debt = 0
  let failed = 0
  for (const { index, balance, refunding } of listSteps(order)) {
    const change = Math.max(0, -balance - refunding) - debt
    const { kind } = events[index]!
    if (change < 0 || kind === 'refund-failed' || kind === 'refund-reversed')
      failed = Math.max(0, failed + change)
    debt += change
  }
  return failed
}

/** Returns whether a refund has failed because of a dispute. Only the provider's message says so. */
export function isRefusedForDispute({ failure }: Refund): boolean {
  return /disput/i.test(failure ?? '')
}

/**
 * Returns whether the bank may still return the money of a failed refund itself. A provider can refuse a
 * refund for a dispute before it has told the shop about that dispute.
 */
export function awaitsDispute(refund: Refund, record: PaymentRecord, order: OrderRecord): boolean {
  const disputes = record.disputes.filter(({ payment }) => payment === refund.payment)
  const isUnknown = disputes.length === 0 && isRefusedForDispute(refund)
  return isUnknown || disputes.some(({ status }) => status === 'open') || isRefundBarred(record, order)
}

/** Returns the failed refunds whose money the customer is still owed, newest first. */
export function listOpenFailures({ refunds }: PaymentRecord, order: OrderRecord): Refund[] {
  const open: Refund[] = []
  let left = sumFailedRefunds(order)
  for (const refund of refunds.toReversed()) {
    if (left <= 0 || refund.status !== 'failed' || refund.failure === withdrawnFailure) continue
    open.push(refund)
    left -= refund.amount
  }
  return open
}

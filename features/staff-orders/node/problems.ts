/** Checks whether an order can be edited or exchanged, and whether its customer can be asked to pay. */

import { sum } from 'es-toolkit/math'
import { sumByVariant } from '#crdt/lines.ts'
import { findErasureProblem, findErasure } from '#node/shop/orders/erased-customer.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent, type CurrentItems } from '#node/shop/orders/ledger/current.ts'
import { awaitsInvoice } from '#node/shop/orders/ledger/due.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold, isInReview, describeHolds } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus, isSale, isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { countReturnable } from '#node/shop/orders/ledger/places.ts'
import {
  changesMax,
  getOrderAtRevision,
  tooManyChanges,
  findSizeProblem,
  countChanges,
} from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import { listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { nested, withValues, type Message } from '#util/message.ts'

const cardProblem = 'an order of gift cards can’t be edited or exchanged'

/** Returns why an order can't be edited, or null. */
export function findEditProblem(order: OrderRecord): Message | null {
  const { status } = order
  if (isCardPurchase(order)) return cardProblem
  if (!isOpenStatus(status))
    return withValues("an order that is {status} can't be edited", { status: nested(status) })
  if (isInReview(order) || hasHold(order, 'disputed')) return describeHolds(order)
  return null
}

/**
 * Returns why an order's history is too long for an edit that results in the `wanted` items, or null. As an
 * exception, the edit that reached the limit can still be undone.
 */
export function findEditLimit(order: OrderRecord, wanted: CurrentItems): Message | null {
  const problem = findSizeProblem(order)
  const last = findLatest(order, 'edited')
  if (problem === null || last === undefined) return problem
  const before = getOrderAtRevision(order, last.index)
  const describe = ({ lines }: CurrentItems): string =>
    sumByVariant(lines)
      .map(({ variant, quantity }) => `${quantity} ${variant}`)
      .sort()
      .join()
  return describe(wanted) === describe(getCurrent(before)) ? findSizeProblem(before) : problem
}

/**
 * Returns how many units of each line the customer has received, and so can exchange. Once the whole order is
 * `shipped`, that includes items that needed no parcel.
 */
export function countExchangeable(order: OrderRecord): readonly number[] {
  return order.status === 'shipped' ? getRemainder(order).quantities : countReturnable(order)
}

/** Returns why no item of an order can be exchanged, or null. */
export function findExchangeProblem(order: OrderRecord): Message | null {
  if (isCardPurchase(order)) return cardProblem
  if (!isSale(order.status) || sum(countExchangeable(order)) === 0)
    return 'only an item that has shipped can be exchanged'
  // Also refuse an open order whose whole total is credited. Moving its refund to an exchange would end the
  // order, and the exchange could then not be undone.
  if (isInReview(order) || hasHold(order, 'disputed') || hasHold(order, 'credited'))
    return describeHolds(order)
  // Leave a pending erasure to `checkCustomer`, which knows whether the customer has asked for the exchange.
  return order.erasure === undefined ? findErasureProblem(order) : null
}

/** Returns why an order's customer can't be asked to pay, or null. */
export function findRequestProblem(order: OrderRecord): Message | null {
  if (!isUnpaid(order) || order.isPaymentProcessing) return 'nothing is due for the order'
  if (awaitsInvoice(order)) return 'the order is on invoice, and has no invoice yet'
  // Ignore the hold `unverified-buyer`, which delays only the shipment. The order is to be paid as usual.
  if (order.holds?.some((hold) => hold !== 'unverified-buyer')) return describeHolds(order)
  return order.contact?.email && findErasure(order) === null ? null : 'the order has no email address'
}

/** Returns why an order's payment method can't become `method`, or null. */
export function findMethodProblem(order: OrderRecord, method: PaymentMethod): Message | null {
  if (!isUnpaid(order)) return 'nothing is due for the order'
  if (order.isPaymentProcessing) return 'a payment of the order is being processed'
  if (countChanges(order) >= changesMax) return tooManyChanges
  return method === 'on-delivery' && listUnshippedLines(order).length === 0
    ? 'no parcel is left to collect the amount due'
    : null
}

/** Which orders can be edited, exchanged, or asked to be paid. */

import { sumByVariant } from '#crdt/lines.ts'
import { getCurrent, type CurrentItems } from '#node/shop/orders/ledger/current.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import {
  countReturnable,
  getRemainder,
  isOpenStatus,
  isSale,
  isUnpaid,
  isStaffEdit,
} from '#node/shop/orders/ledger/ledger.ts'
import { changesMax, getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import { hasParcel, needsDelivery } from '#node/shop/orders/shipments/fulfillment.ts'
import { listShipments } from '#node/shop/orders/shipments/shipments.ts'
import { sum } from '#util/lists.ts'
import { nested, withValues, type Message } from '#util/message.ts'

/** The longest history that can grow by an edit, in characters of JSON. */
const historyLengthMax = 1_000_000

/** Returns why an order can't be edited, or null. */
export function findEditProblem(order: OrderRecord): Message | null {
  const { status, holds } = order
  if (!isOpenStatus(status))
    return withValues("an order that is {status} can't be edited", { status: nested(status) })
  if (isInReview(order) || hasHold(order, 'disputed'))
    return withValues('the order is on hold: {hold}', { hold: holds!.map(nested) })
  return null
}

function findSizeProblem(history: OrderRecord['history']): Message | null {
  if (history.length >= changesMax)
    return withValues('an order has at most {count} changes', { count: changesMax })
  return JSON.stringify(history).length > historyLengthMax ? 'the order is too large for another edit' : null
}

/**
 * Returns why an order's history is too long for an edit to these items, or null. The last edit within the
 * limits can still be undone.
 */
export function findEditLimit(order: OrderRecord, wanted: CurrentItems): Message | null {
  const problem = findSizeProblem(order.history)
  const last = order.history.findLastIndex(isStaffEdit)
  if (problem === null || last < 0) return problem
  const before = getOrderAtRevision(order, last)
  const describe = ({ lines }: CurrentItems): string =>
    sumByVariant(lines)
      .map(({ variant, quantity }) => `${quantity} ${variant}`)
      .sort()
      .join()
  return describe(wanted) === describe(getCurrent(before)) ? findSizeProblem(before.history) : problem
}

/**
 * Returns the units of each line that the customer has. An order that is complete also has those that needed
 * no parcel.
 */
export function countExchangeable(order: OrderRecord): readonly number[] {
  return order.status === 'shipped' ? getRemainder(order).quantities : countReturnable(order)
}

/** Returns why no item of an order can be exchanged, or null. */
export function findExchangeProblem(order: OrderRecord): Message | null {
  if (!isSale(order.status) || sum(countExchangeable(order)) === 0)
    return 'only an item that has shipped can be exchanged'
  // Nothing else is left of the erasure of a guest.
  if (order.contact === undefined && needsDelivery(order)) return 'the order has no contact, or it was erased'
  if (isInReview(order) || hasHold(order, 'disputed'))
    return withValues('the order is on hold: {hold}', { hold: order.holds!.map(nested) })
  return null
}

/** Returns why an order's customer can't be asked to pay, or null. */
export function findRequestProblem(order: OrderRecord): Message | null {
  if (!isUnpaid(order) || order.isPaymentProcessing === true) return 'nothing is due for the order'
  if (order.holds !== undefined)
    return withValues('the order is on hold: {hold}', { hold: order.holds.map(nested) })
  return order.contact?.email && order.erasure === undefined ? null : 'the order has no email address'
}

/** Returns why an order's payment method can't become `method`, or null. */
export function findMethodProblem(order: OrderRecord, method: PaymentMethod): Message | null {
  if (!isUnpaid(order)) return 'nothing is due for the order'
  if (order.isPaymentProcessing === true) return 'a payment of the order is being processed'
  if (order.history.length >= changesMax)
    return withValues('an order has at most {count} changes', { count: changesMax })
  const canCollect = hasParcel(order) && listShipments(order).length === 0
  return method === 'on-delivery' && !canCollect
    ? 'only an order’s first parcel can be paid on delivery'
    : null
}

/** The order state machine: the status that a history leads to, and the transitions that are allowed next. */

import type { ChangeBody, OrderRecord, OrderStatus } from './order.ts'

type History = OrderRecord['history']

/**
 * The most status changes per order, which stops an API client that is stuck in a loop. Refunds are exempt, because they
 * must always be possible and are already limited by the number of payments.
 */
const changesMax = 100

function isActive(status: OrderStatus): boolean {
  return status === 'placed' || status === 'paid' || status === 'shipped'
}

/** Returns the number of payments minus the number of refunds. */
function countNetPayments(history: History): number {
  const count = (status: OrderStatus): number => history.filter((entry) => entry.status === status).length
  return count('paid') - count('refunded')
}

/**
 * Derives status and payment state from a history. A payment can arrive at any time, but changes the status only from
 * `placed`. The status becomes `refunded` once all payments are refunded.
 */
export function computeStatus(history: History): Pick<OrderRecord, 'status' | 'payment'> {
  let status: OrderStatus = 'pending'
  for (const [index, { status: next }] of history.entries()) {
    if (next === 'paid') status = status === 'placed' ? next : status
    else if (next !== 'refunded' || countNetPayments(history.slice(0, index + 1)) === 0) status = next
  }
  const payments = countNetPayments(history)
  if (payments > (isActive(status) ? 1 : 0)) return { status, payment: 'refund-due' }
  if (payments > 0) return { status, payment: 'paid' }
  return status === 'refunded' ? { status, payment: 'refunded' } : { status }
}

/** Returns why the transition is not allowed, or null if it is. */
export function checkTransition(
  { to, reference, revision, shipment }: ChangeBody,
  { status, number, history }: OrderRecord,
): string | null {
  const isOpen = status === 'placed' || status === 'paid'
  const isCorrection = status === 'shipped' && shipment !== undefined && revision !== undefined
  const isPossible = {
    paid: number !== null && reference !== undefined,
    shipped: isOpen || isCorrection,
    cancelled: isOpen,
    refunded: countNetPayments(history) > 0 && reference !== undefined,
  }[to]
  if (!isPossible) return `an order that is ${status} can't become ${to}`
  const isAtLimit = to !== 'refunded' && history.length >= changesMax
  return isAtLimit ? `an order has at most ${changesMax} changes` : null
}

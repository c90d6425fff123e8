import { getLedger } from '../../../node/shop/orders/ledger.ts'
import type { OrderRecord, OrderStep } from '../../../node/shop/orders/order.ts'
import { sum } from '../../../node/shop/quotes/rounding.ts'

/**
 * Returns an order's ledger as a bank statement has it, in minor units. What has moved between the orders of an exchange is not in
 * `paid` and `refunded`, but in `offset`, which is negative if the order gave more than it received.
 */
export function getCashLedger(order: OrderRecord) {
  const ledger = getLedger(order)
  const sumMoved = (step: OrderStep): number =>
    sum(order.history.map(({ status, exchange, amount = 0 }) => (exchange && status === step ? amount : 0)))
  const [received, given] = [sumMoved('paid'), sumMoved('refunded')]
  return {
    ...ledger,
    paid: ledger.paid - received,
    refunded: ledger.refunded - given,
    offset: received - given,
  }
}

/** Returns whether an order counts as refunded, fully or in part, although its money only went to the other order of an exchange. */
export function isOnlyOffset(order: OrderRecord): boolean {
  const { payment, history } = order
  const refunds = history.filter(({ status }) => status === 'refunded')
  return (
    (payment === 'refunded' || payment === 'partially-refunded') &&
    refunds.length > 0 &&
    refunds.every(({ exchange }) => exchange)
  )
}

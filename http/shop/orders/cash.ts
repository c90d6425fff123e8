import type { OrderRecord } from '../../../node/shop/orders/order.ts'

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

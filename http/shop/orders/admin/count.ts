import type { NodeApi } from '#node/api.ts'
import type { OrderSummary } from '#node/shop/orders/reads/summary-schemas.ts'

/**
 * Counts the orders of each list that needs attention.
 * @throws `no-primary`
 */
export function countOrders({ orders, payments }: NodeApi): Promise<OrderSummary> {
  // Without sales in its period, a summary only counts the entries of four indexes.
  return orders.summary({ from: '9999', hasProvider: payments.hasProvider })
}

/** Counts the orders that wait for staff: those to ship, and those on hold. */
export async function countOpenOrders(node: NodeApi): Promise<number> {
  const { toShip, onHold } = await countOrders(node)
  return toShip + onHold
}

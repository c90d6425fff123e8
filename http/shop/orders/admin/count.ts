import type { NodeApi } from '#node/api.ts'
import type { SalesSummary } from '#node/shop/orders/reads/summary-schemas.ts'

/**
 * Counts the orders that need attention, such as those to ship, on hold or awaiting payment.
 * @throws `no-primary`
 */
export function countOrders({ orders }: NodeApi): Promise<SalesSummary> {
  // Only the counts are needed, so ask for the sales from the year 9999 on. There are none to add up, which
  // makes the query cheap: it counts the entries of indexes, and reads only the pre-orders of downloads.
  return orders.summary({ from: '9999' })
}

/** Counts the orders that wait for staff: those to ship or to prepare for pickup, and those on hold. */
export async function countOpenOrders(node: NodeApi): Promise<number> {
  const { toShip, toPrepare, onHold } = await countOrders(node)
  return toShip + toPrepare + onHold
}

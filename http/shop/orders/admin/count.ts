import type { NodeApi } from '../../../../node/api.ts'

/** Counts the orders that wait for staff: those to ship, and those on hold. */
export async function countOpenOrders({ orders, payments }: NodeApi): Promise<number> {
  // Without sales in its period, a summary only counts the entries of four indexes.
  const { toShip, onHold } = await orders.summary({ from: '9999', hasProvider: payments.hasProvider })
  return toShip + onHold
}

/** The rules for the store that an order or one of its entries names. */

import type { OrderChange, Rejection } from '#node/shop/orders/changes/order-change.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import type { StockUnits } from '#node/shop/stock/units.ts'
import { withValues } from '#util/message.ts'
import { listStockChanges } from './order-units.ts'

/**
 * Rejects a change that names a stock, unless that stock exists and gets returned units.
 * @param toChanged Returns the order with the change's entry.
 */
export function checkRestocking(
  { stock }: StockRows,
  order: OrderRecord,
  { store }: Pick<OrderChange, 'store'>,
  toChanged: () => OrderRecord,
): Rejection | null {
  if (store === undefined || (store ?? undefined) === getStore(order)) return null
  if (store !== null && stock.stores.find(store) === undefined)
    return { problem: withValues('no store has the id {id}', { id: store }), path: 'store' }
  return listStockChanges(order, toChanged()).returned.length > 0
    ? null
    : {
        problem: 'only items that come back from the customer and are restocked can go to another stock',
        path: 'store',
      }
}

/** Returns the units in the main stock if their store was deleted. */
export function toExistingStock({ stock }: StockRows, units: StockUnits): StockUnits {
  return { ...units, store: stock.stores.find(units.store)?.id }
}

/**
 * Returns an order that belongs to the main stock, if its store was deleted. Only a store without units to
 * ship can be deleted, so this moves none.
 */
export function withExistingStore({ stock }: StockRows, order: OrderRecord): OrderRecord {
  const store = getStore(order)
  if (store === undefined || stock.stores.find(store) !== undefined) return order
  const method = order.quote!.shippingMethod!
  const shippingMethod = { ...method, pickup: { instructions: method.pickup!.instructions } }
  return { ...order, quote: { ...order.quote!, shippingMethod } }
}

/** Says which stock an order's units belong to. */

import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderLine, OrderRecord } from '#node/shop/orders/order.ts'
import type { StockUnits } from '#node/shop/stock/committed-table.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'

/** Returns the store from which an order takes a line. An item that needs no shipping is in the main stock. */
export function findLineStore(
  { store }: { readonly store?: StoreId | undefined },
  { requiresShipping }: Pick<OrderLine, 'requiresShipping'>,
): StoreId | undefined {
  return requiresShipping === false ? undefined : store
}

/** Returns the units of each line that an order has yet to ship. */
export function listCommitted(order: OrderRecord): StockUnits[] {
  if (!isOpenStatus(order.status)) return []
  const { toShip } = countPlaces(order)
  return order.lines.map((line, at) => ({
    variant: line.variant,
    store: findLineStore(order, line),
    units: toShip[at]!,
  }))
}

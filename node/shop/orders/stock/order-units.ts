/** Says which stock an order's units belong to. */

import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces, listRestocks } from '#node/shop/orders/ledger/places.ts'
import type { OrderLine, OrderRecord } from '#node/shop/orders/order.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { subtractUnits, type StockUnits } from '#node/shop/stock/units.ts'

/**
 * Returns the stock of a line, if its goods are in `store`. An item that needs no shipping is in the main
 * stock.
 */
export function findLineStore(
  store: StoreId | undefined,
  { requiresShipping }: Pick<OrderLine, 'requiresShipping'>,
): StoreId | undefined {
  return requiresShipping === false ? undefined : store
}

/** Returns the units of some lines whose goods are in `store`. By default, those are the lines' quantities. */
export function toStockUnits(
  store: StoreId | undefined,
  lines: readonly OrderLine[],
  counts?: readonly number[],
): StockUnits[] {
  return lines.map((line, at) => ({
    variant: line.variant,
    store: findLineStore(store, line),
    units: counts ? (counts[at] ?? 0) : line.quantity,
  }))
}

/** Returns the units of each line that an order has yet to ship. */
export function listCommitted(order: OrderRecord): StockUnits[] {
  return isOpenStatus(order.status)
    ? toStockUnits(getStore(order), order.lines, countPlaces(order).toShip)
    : []
}

function listRestocked(order: OrderRecord): StockUnits[] {
  return listRestocks(order).flatMap(({ store, units }) => toStockUnits(store, order.lines, units))
}

/**
 * Returns what new entries add to the stocks. `returned` units go where their entry says, and all `other`
 * units belong to the order's stock. The order's lines must be the same before and after.
 */
export function listStockChanges(
  before: OrderRecord,
  after: OrderRecord,
): Record<'returned' | 'other', StockUnits[]> {
  const listOther = (order: OrderRecord): StockUnits[] => {
    const { stock, restocked } = countPlaces(order)
    const units = stock.map((count, line) => count - restocked[line]!)
    return toStockUnits(getStore(after), after.lines, units)
  }
  return {
    returned: subtractUnits(listRestocked(after), listRestocked(before)),
    other: subtractUnits(listOther(after), listOther(before)),
  }
}

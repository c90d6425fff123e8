/** What a draft takes from the stocks. */

import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { findLineStore, toStockUnits } from '#node/shop/orders/stock/order-units.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { subtractUnits, type StockUnits } from '#node/shop/stock/units.ts'
import type { Draft } from './draft.ts'
import type { PricedDraft } from './pricing.ts'

/**
 * Returns how many more units of each variant a draft needs from each stock than the edited order already
 * has. A number is negative if the draft needs fewer. If the edit changes the order's stock, the unshipped
 * units move.
 */
export function countUnits(
  { stock }: OrderRows,
  { lines }: Draft,
  priced: Pick<PricedDraft, 'items' | 'lines'>,
  edited: OrderRecord | null,
): StockUnits[] {
  const store = stock.stores.find(getStore(priced.items))?.id
  const wanted = lines.map(({ variant, quantity: units }) => {
    const line = priced.lines.find((one) => one.variant === variant)
    return { variant, store: findLineStore(store, line ?? {}), units }
  })
  if (edited === null) return subtractUnits(wanted, [])
  const { toShip } = countPlaces(edited)
  const shipped = getRemainder(edited).quantities.map((units, line) => units - toShip[line]!)
  return subtractUnits(wanted, [
    ...toStockUnits(store, edited.lines, shipped),
    ...toStockUnits(getStore(edited), edited.lines, toShip),
  ])
}

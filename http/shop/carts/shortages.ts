/** Finds the cart items of which too few units are left, before the shopper tries to order them. */

import { maxBy } from 'es-toolkit/array'
import { sumByVariant } from '#crdt/lines.ts'
import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import type { CartItemView, CartView } from '#node/shop/carts/cart.ts'
import { canSell, isLow, lowQuantityMax, type Shortage, type StockLevel } from '#node/shop/stock/stock.ts'
import { isPickupOnly, listItemStores } from './stores.ts'

/** Returns a variant's level in the stock that has the most of it, or null if no voter responds in time. */
async function findBestLevel(shop: AppContext, line: CartItemView, main: StockLevel | null) {
  if (canSell(main, line.quantity)) return main
  const reads = listItemStores(shop, line).map(({ id: store }) =>
    shop.node.stock.getLevels([line.variant], { store, isLinearizable: false }),
  )
  const inStores = await bestEffort(Promise.all(reads))
  return (
    inStores &&
    maxBy([main!, ...inStores.flatMap(([stock]) => stock?.level ?? [])], ({ quantity }) => quantity)
  )
}

/**
 * Returns the variants of which a cart has more units than any stock has left, except for those that are sold
 * out. Returns none if no voter responds in time.
 */
export async function listShortages(shop: AppContext, { items }: CartView): Promise<Shortage[]> {
  const { stock } = shop.node
  // Most carts need no read, because every node knows whether at least one unit is left, or at least six.
  const lines = sumByVariant(items).filter(
    (item) =>
      item.forSale &&
      item.quantity > 1 &&
      (item.quantity > lowQuantityMax + 1 || stock.isLow(item.variant) || isPickupOnly(shop, item)),
  )
  if (lines.length === 0) return []
  const variants = lines.map((line) => line.variant)
  const main = (await bestEffort(stock.getLevels(variants, { isLinearizable: false }))) ?? []
  const levels = await Promise.all(main.map(({ level }, index) => findBestLevel(shop, lines[index]!, level)))
  return levels.flatMap((level, index) => {
    const { variant, sku, quantity: requested } = lines[index]!
    return canSell(level) && !canSell(level, requested)
      ? { variant, sku, requested, available: isLow(level) ? level!.quantity : null }
      : []
  })
}

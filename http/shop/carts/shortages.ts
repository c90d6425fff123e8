/** Finds the cart items of which too few units are left, before the shopper tries to order them. */

import { sumByVariant } from '#crdt/lines.ts'
import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { canSell, isLow, lowQuantityMax, type Shortage } from '#node/shop/stock/stock.ts'

/**
 * Returns the variants of which a cart has more units than are left, except for those that are sold out.
 * Returns none if no voter responds in time.
 */
export async function listShortages(
  { node: { stock } }: AppContext,
  { items }: CartView,
): Promise<Shortage[]> {
  // Most carts need no read, because every node knows whether at least one unit is left, or at least six.
  const lines = sumByVariant(items).filter(
    ({ variant, quantity, forSale }) =>
      forSale && quantity > 1 && (quantity > lowQuantityMax + 1 || stock.isLow(variant)),
  )
  if (lines.length === 0) return []
  const variants = lines.map((line) => line.variant)
  const levels = (await bestEffort(stock.getLevels(variants, { isLinearizable: false }))) ?? []
  return levels.flatMap(({ level }, index) => {
    const { variant, sku, quantity: requested } = lines[index]!
    return canSell(level) && !canSell(level, requested)
      ? { variant, sku, requested, available: isLow(level) ? level!.quantity : null }
      : []
  })
}

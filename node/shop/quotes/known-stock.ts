/** What a node knows of the stocks when it prices a cart. Only voters have the quantities. */

import { sumByVariant } from '#crdt/lines.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import type { VariantId } from '#util/ids.ts'
import type { QuoteRows } from './pricing-table.ts'
import { compareStocks, listPickupStores, type ListLacking, type ReadLevel } from './stock-filter.ts'

type Rows = QuoteRows & StockRows
type Lines = readonly { readonly variant: VariantId; readonly quantity: number }[]

/**
 * Returns the levels that a non-voter assumes: a stock that has any unit of a variant has enough, and any
 * other has none. So a store is not offered for a variant that is not tracked, until the primary is asked.
 */
export function guessLevels({ availability }: StockRows): ReadLevel {
  return (variant, store) => {
    const hasAny = store ? availability.listStores(variant).includes(store) : !availability.isSoldOut(variant)
    return { quantity: hasAny ? Infinity : 0, allowsOversell: false }
  }
}

/** Compares a cart with the stocks, or returns undefined if no rate names a store. */
export function findLacking({ pricing }: Rows, lines: Lines, readLevel: ReadLevel): ListLacking | undefined {
  const stores = listPickupStores(pricing.checkoutSettings.shippingRates)
  if (stores.length === 0) return undefined
  return compareStocks(lines, {
    stores,
    readLevel,
    requiresShipping: (variant) => pricing.requiresShipping(variant),
  })
}

/**
 * Returns whether `guessLevels` may be wrong about a cart's methods. It is right about one unit that a store
 * has.
 */
export function areStocksInDoubt({ availability, pricing }: Rows, lines: Lines): boolean {
  if (listPickupStores(pricing.checkoutSettings.shippingRates).length === 0) return false
  return sumByVariant(lines).some(
    ({ variant, quantity }) =>
      pricing.requiresShipping(variant) && (quantity > 1 || availability.listStores(variant).length === 0),
  )
}

/** Returns whether no stock from which shoppers can order has a unit of a variant. */
export function isSoldOutEverywhere({ availability, pricing }: Rows, variant: VariantId): boolean {
  if (!availability.isSoldOut(variant)) return false
  const stores = listPickupStores(pricing.checkoutSettings.shippingRates)
  return (
    !availability.listStores(variant).some((store) => stores.includes(store)) ||
    !pricing.requiresShipping(variant)
  )
}

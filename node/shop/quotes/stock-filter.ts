/** Removes the shipping methods whose stock lacks an item. An order takes all its goods from one stock. */

import { sumByVariant } from '#crdt/lines.ts'
import { canSell, type StockLevel } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import type { VariantId } from '#util/ids.ts'
import type { MethodFilter } from './method-filters.ts'
import { hasOption, type Offer } from './offer.ts'
import type { ShippingRate } from './shipping.ts'

/** Returns a variant's level in a store or in the main stock, or null if it is not tracked. */
export type ReadLevel = (variant: VariantId, store?: StoreId) => StockLevel | null

/** Returns the indexes of a cart's lines that rule out a store, or the main stock. */
export type ListLacking = (store: StoreId | undefined) => number[]

const pickupStores = new WeakMap<readonly ShippingRate[], readonly StoreId[]>()

/** Returns the stores that have a pickup rate. Repeated calls are cheap. */
export function listPickupStores(rates: readonly ShippingRate[]): readonly StoreId[] {
  return pickupStores.getOrInsertComputed(rates, () => [
    ...new Set(rates.flatMap(({ pickup }) => pickup?.store ?? [])),
  ])
}

/** Returns the store of the method with a name. An extension's method replaces a rate with its name. */
export function findMethodStore(
  rates: readonly ShippingRate[],
  name: string | undefined,
  offer?: Offer,
): StoreId | undefined {
  if (name === undefined || hasOption(offer?.shipping ?? [], name)) return undefined
  return rates.find((rate) => rate.name === name)?.pickup?.store
}

/** What decides which stocks can serve a cart. */
type Shelves = {
  readonly stores: readonly StoreId[]
  readonly readLevel: ReadLevel
  readonly requiresShipping: (variant: VariantId) => boolean
}

/**
 * Compares a cart with the stocks. An item rules out the main stock only if a store has enough of it. Any
 * other item is simply short, which the cart says with what is left.
 */
export function compareStocks(
  lines: readonly { readonly variant: VariantId; readonly quantity: number }[],
  { stores, readLevel, requiresShipping }: Shelves,
): ListLacking {
  const goods = sumByVariant(lines).filter(({ variant }) => requiresShipping(variant))
  const known = new Map<StoreId | undefined, number[]>()
  return (store) =>
    known.getOrInsertComputed(store, () => {
      const lacking = goods.filter(({ variant, quantity }) => {
        const isIn = (stock: StoreId | undefined): boolean => canSell(readLevel(variant, stock), quantity)
        return !isIn(store) && (store !== undefined || stores.some(isIn))
      })
      const variants = new Set(lacking.map(({ variant }) => variant))
      return lines.flatMap(({ variant }, line) => (variants.has(variant) ? line : []))
    })
}

/**
 * Returns the filter of a shop whose rates name stores. Without `listLacking`, as for staff, it only keeps a
 * store from being preselected.
 */
export function createStockFilter(listLacking: ListLacking = () => []): MethodFilter {
  return {
    reason: 'stock',
    allows: ({ pickup }) => listLacking(pickup?.store).length === 0,
    listRefused: ({ pickup }) => listLacking(pickup?.store),
    needsChoice: ({ pickup }) => pickup?.store !== undefined,
  }
}

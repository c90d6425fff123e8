/** Arithmetic on the units of variants in stocks. */

import type { VariantId } from '#util/ids.ts'
import { toStoreColumn, type StoreId } from './stores.ts'

/** Units of a variant in one stock. */
export type StockUnits = {
  readonly variant: VariantId
  readonly store?: StoreId | undefined
  readonly units: number
}

/** Returns a text that names a variant in a stock. */
export function toStockKey(variant: VariantId, store: StoreId | undefined): string {
  return `${toStoreColumn(store)}/${variant}`
}

/** Reverses `toStockKey`. A store's id has no slash. */
export function parseStockKey(key: string): Pick<StockUnits, 'variant' | 'store'> {
  const at = key.indexOf('/')
  return { variant: key.slice(at + 1) as VariantId, store: key.slice(0, at) || undefined }
}

/** Adds up the units of each variant in each stock, and leaves out the sums that are 0. */
export function sumUnits(all: readonly StockUnits[]): StockUnits[] {
  const sums = new Map<string, StockUnits>()
  for (const one of all) {
    const key = toStockKey(one.variant, one.store)
    sums.set(key, { ...one, units: one.units + (sums.get(key)?.units ?? 0) })
  }
  return [...sums.values()].filter(({ units }) => units !== 0)
}

/** Returns the changes that lead from the units `before` to the units `after`. */
export function subtractUnits(after: readonly StockUnits[], before: readonly StockUnits[]): StockUnits[] {
  return sumUnits([...after, ...before.map((one) => ({ ...one, units: -one.units }))])
}

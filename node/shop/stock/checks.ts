/** The checks that the commands on stock share. */

import { failed } from '#node/core/module.ts'
import { findRelease } from '#node/shop/catalog/release-date.ts'
import type { VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import type { StockRows } from './stock-table.ts'
import { stockQuantityMax } from './stock.ts'
import { stocksLevel, type StoreId } from './stores.ts'

/** Returns a failure if one of the stores does not exist, and otherwise null. */
export function checkStores({ stock }: StockRows, ids: readonly (StoreId | undefined)[]) {
  const id = ids.find((one) => one !== undefined && stock.stores.find(one) === undefined)
  return id === undefined ? null : failed('not-found', withValues('no store has the id {id}', { id }))
}

/** Returns the failure of a count while the committed units are not known. */
export function failWithoutCommitted(rows: StockRows) {
  if (!rows.supports({ level: stocksLevel }))
    return failed('conflict', 'counts are not available until the upgrade is finalized')
  return failed(
    'conflict',
    'the open orders are still being added up after the upgrade; try again in a minute',
  )
}

/** Returns the failure of a change that would make a quantity too large. */
export function failAsTooMany() {
  return failed('conflict', withValues('a quantity would exceed {count} units', { count: stockQuantityMax }))
}

/**
 * Returns whether a stock already includes units that have yet to arrive. The main stock of a pre-order does,
 * until its release.
 */
export function includesExpected(
  { products }: StockRows,
  variant: VariantId,
  store: StoreId | undefined,
  today: string,
): boolean {
  if (store !== undefined) return false
  return findRelease(products.getForLine(variant)?.variants[0]?.releaseDate, () => today) !== undefined
}

/** Sets the quantities of stores that an import has, after the log entry of their products. */

import { chunk } from 'es-toolkit/array'
import type { AppContext } from '#http/core/context.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { readConflicts } from '#http/shop/stock/actions.ts'
import { stockChangesMax } from '#node/shop/stock/stock.ts'
import type { CommandId } from '#util/ids.ts'
import type { BatchResult, MergedProduct, StoreChange } from './stock.ts'

/** Applies the changes of one store whose quantity is still the one that the import has read, and returns those. */
async function applyCurrent(
  shop: AppContext,
  changes: readonly StoreChange[],
  id: CommandId,
): Promise<readonly StoreChange[]> {
  if (changes.length === 0) return []
  const updates = changes.map(({ variant, store, quantity, before }) => ({
    variant,
    store,
    quantity,
    expectedQuantity: before,
  }))
  try {
    await shop.node.stock.update(updates, computeCommandId('import-stores', [id, updates]))
    return changes
  } catch (error) {
    const conflicts = readConflicts(error)
    return await applyCurrent(
      shop,
      changes.filter(({ variant }) => !conflicts.has(variant)),
      id,
    )
  }
}

/**
 * Sets the quantities in stores for the products of a batch that were not rejected, and adds them to its `result`.
 * Idempotent per `id`.
 * @throws `no-primary`, `outcome-unknown`
 */
export async function setStoreStock(
  shop: AppContext,
  batch: readonly MergedProduct[],
  result: BatchResult,
  id: CommandId,
): Promise<BatchResult> {
  const wanted = batch.map(({ storeChanges = [] }, at) =>
    result.outcomes[at]?.outcome === 'rejected' ? [] : storeChanges,
  )
  const applied = new Set<StoreChange>()
  for (const own of Map.groupBy(wanted.flat(), ({ store }) => store).values())
    for (const some of chunk(own, stockChangesMax))
      for (const one of await applyCurrent(shop, some, id)) applied.add(one)
  const outcomes = result.outcomes.map((outcome, at) => {
    const own = wanted[at] ?? []
    const skipped = own.filter((one) => !applied.has(one)).map((one) => one.at)
    return {
      ...outcome,
      stockUpdated: (outcome.stockUpdated ?? 0) + own.length - skipped.length,
      ...(skipped.length > 0 && {
        stockSkipped: [...new Set([...(outcome.stockSkipped ?? []), ...skipped])],
      }),
    }
  })
  return { ...result, outcomes }
}

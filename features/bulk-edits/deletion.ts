/** Deletes many products. */

import { hash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { importBatchProductsMax, retryBatch, rewrittenSizeBytesMax } from '#features/imports/batches.ts'
import { batches } from '#util/batches.ts'
import { parseCommandId } from '#util/ids.ts'
import { readTargets, type BulkRun } from './selection.ts'

/**
 * Deletes the products in batches, and returns their number. A dry run only lists them.
 * @throws what a catalog change throws, or `outcome-unknown` if some batches were committed
 */
export async function deleteProducts(run: BulkRun): Promise<number> {
  const { shop, tally, keyHash, by } = run
  const { catalog } = shop.node
  const targets = []
  for await (const { product, line } of readTargets(run, (one) => one === null)) {
    const { handle, title, catalogVersion: ifMatch } = product
    targets.push({ line, change: { op: 'delete', handle, ifMatch } as const })
    tally.addDifference({ handle, line, title, change: 'updated', fields: [] })
  }
  if (run.dryRun) return targets.length
  const limits = { countMax: importBatchProductsMax, sizeBytesMax: rewrittenSizeBytesMax }
  let deleted = 0
  for (const batch of batches(targets, limits, ({ change }) => catalog.productSizeBytes(change.handle))) {
    const changes = batch.map(({ change }) => change)
    const id = parseCommandId(`batch:${hash('sha256', keyHash + JSON.stringify(changes))}`)
    const { version, outcomes } = await retryBatch(deleted === 0, () => catalog.change(changes, by, id))
    tally.catalogVersion = Math.max(tally.catalogVersion, version)
    for (const [at, { outcome, reason = 'rejected' }] of outcomes.entries())
      if (outcome === 'deleted') deleted += 1
      else tally.reject({ line: batch[at]!.line, reason })
    await setImmediate()
  }
  return deleted
}

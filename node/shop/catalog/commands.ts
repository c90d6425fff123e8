import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { nodeNameSchema, text } from '#util/id-schemas.ts'
import { applyCatalogChange } from './apply.ts'
import { watchProducts } from './audit.ts'
import {
  catalogChangeItemsMax,
  productChangeSchema,
  type CatalogChangeResult,
  type ProductOutcome,
} from './product.ts'

/**
 * A run of equal product outcomes. Run-length encoding shrinks the command result that is stored for retries.
 */
type Run = [count: number, outcome: Omit<ProductOutcome, 'handle'>]

function encodeRuns(outcomes: readonly ProductOutcome[]): Run[] {
  const runs: Run[] = []
  let last = ''
  for (const { handle: _handle, ...outcome } of outcomes) {
    const outcomeText = JSON.stringify(outcome)
    const run = runs.at(-1)
    if (run !== undefined && outcomeText === last) run[0] += 1
    else runs.push([1, outcome])
    last = outcomeText
  }
  return runs
}

/** The fields of `catalog.write` besides its changes. */
export const catalogOptionsShape = {
  copiesImages: z.literal(true).optional(),
  by: text().max(100),
  /** The node that received the request. It is shown in the catalog's change history. */
  node: nodeNameSchema.optional(),
}

type StoredResult = { version: number; runs: Run[] }

/** Shrinks the result of a catalog change for storage. */
export function shrinkResult({ version, outcomes }: CatalogChangeResult): StoredResult {
  return { version, runs: encodeRuns(outcomes) }
}

/** Reverses `shrinkResult`. */
export function restoreResult(
  { version, runs }: StoredResult,
  changes: readonly { handle: string }[],
): CatalogChangeResult {
  const outcomes = runs.flatMap(([count, outcome]) => Array.from({ length: count }, () => outcome))
  return {
    version,
    outcomes: outcomes.map((outcome, index) => ({ handle: changes[index]?.handle ?? '', ...outcome })),
  }
}

/** Applies product changes as one catalog version. */
export const writeCatalog = command('catalog.write', {
  level: 1,
  body: z.object({
    changes: z.array(productChangeSchema).min(1).max(catalogChangeItemsMax),
    ...catalogOptionsShape,
  }),
  isRepeatableForDay: true,
  apply: applyCatalogChange,
  shrink: shrinkResult,
  restore: (_rows, stored, { changes }) => restoreResult(stored, changes),
  author: ({ by }) => by,
  audit: watchProducts,
})

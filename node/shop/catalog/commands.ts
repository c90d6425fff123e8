import { z } from 'zod'
import { nodeNameSchema, text } from '../../util/id-schemas.ts'
import type { BodiesOf, CommandRules } from '../../core/log/commands.ts'
import { applyCatalogChange } from './apply.ts'
import { catalogChangeItemsMax, productChangeSchema } from './product.ts'
import type { CatalogChangeResult, ProductOutcome } from './product.ts'
import type { CatalogRows } from './rows.ts'

const bodies = {
  'catalog.change': z.object({
    changes: z.array(productChangeSchema).min(1).max(catalogChangeItemsMax),
    by: text().max(100),
    /** The node that received the request. Used only in the history, so releases that ignore it do not diverge. */
    node: nodeNameSchema.optional(),
  }),
}

declare module '../../core/log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** Run-length encoding of consecutive equal outcomes, which keeps the stored deduplication result small. */
type Run = [count: number, outcome: Omit<ProductOutcome, 'handle'>]
type StoredResult = { readonly version: number; readonly runs: readonly Run[] }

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

/** The log commands of the catalog. */
export const catalogCommands: CommandRules<keyof typeof bodies, CatalogRows> = {
  'catalog.change': {
    level: 1,
    body: bodies['catalog.change'],
    apply: (rows, body, { atMs }) => applyCatalogChange(rows, body, atMs),
    isRepeatableForDay: true,
    keep: (value) => {
      const { version, outcomes } = value as CatalogChangeResult
      return { version, runs: encodeRuns(outcomes) } satisfies StoredResult
    },
    restore: (_rows, { version, runs }: StoredResult, { changes }): CatalogChangeResult => {
      const outcomes = runs.flatMap(([count, outcome]) => Array.from({ length: count }, () => outcome))
      return {
        version,
        outcomes: outcomes.map((outcome, index) => ({ handle: changes[index]?.handle ?? '', ...outcome })),
      }
    },
  },
}

import { z } from 'zod'
import { command, succeeded } from '#node/core/module.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import { generationIdSchema } from '#util/generations.ts'

/** The most histories of one cluster that are told apart, and that a history remembers. */
export const historiesMax = 100

/** Another history of this cluster, named by its last generation. */
type OtherHistory = { readonly id: string }

/** The rows of `shop.db` about other histories. */
export type ForkRows = ReturnType<typeof createForkRows>

/** Returns the rows about other histories. They are stored under the name that 1.0.0-rc.3 gave them. */
export function createForkRows(meta: Meta) {
  const list = () => meta.get<{ rivals: readonly OtherHistory[] }>('rivals', { rivals: [] }).rivals
  const add = (id: string): void => meta.set('rivals', { rivals: [...list(), { id }].slice(-historiesMax) })
  return { otherHistories: { list, add } }
}

/**
 * Records that this shop was running when it found another history in its bucket. The command also gives an
 * idle shop a change of its own. Without that change, a clone's test orders would look like the continuation
 * of the shop: the shop would go on hold at its next restart, and a restore would include those orders.
 */
export const recordFork = command('backup.record-fork', {
  level: 1,
  body: z.object({ history: generationIdSchema }),
  apply(rows: ForkRows, { history }) {
    rows.otherHistories.add(history)
    return succeeded(null)
  },
})

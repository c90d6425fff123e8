import { z } from 'zod'
import { command, succeeded } from '#node/core/module.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import { generationIdSchema } from '#util/generations.ts'

/**
 * The most histories of one cluster that are told apart in the bucket, and the most other histories that a
 * shop remembers.
 */
export const historiesMax = 100

/**
 * Another history (sequence of log entries) of this cluster, such as a cloned host's. `id` is its last
 * generation, the random id of its last Raft term.
 */
type OtherHistory = { readonly id: string }

/** The rows of `shop.db` about other histories. */
export type ForkRows = ReturnType<typeof createForkRows>

/**
 * Returns the accessors for the list of other histories. The list is stored under the `meta` key `rivals`,
 * its name in release 1.0.0-rc.3.
 */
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

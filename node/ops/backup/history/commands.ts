import { z } from 'zod'
import { command, succeeded } from '#node/core/module.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import { generationIdSchema } from '#util/generations.ts'

/**
 * The most histories (diverging logs, such as those of cloned hosts) of one cluster that are told apart in
 * the bucket. It also limits how many other histories a shop remembers.
 */
export const historiesMax = 100

/**
 * Another history (sequence of log entries) of this cluster, such as a cloned host's. `id` is its last
 * generation, the random id of its last Raft term.
 */
type OtherHistory = { readonly id: string }

/**
 * The rows of `shop.db` that list the forked logs, such as those of cloned hosts, that this shop has found in
 * its bucket.
 */
export type ForkRows = ReturnType<typeof createForkRows>

/**
 * Returns the accessors for the list of other histories. The list is stored under the `meta` key `rivals`.
 */
export function createForkRows(meta: Meta) {
  const list = () => meta.get<{ rivals: readonly OtherHistory[] }>('rivals', { rivals: [] }).rivals
  const add = (id: string): void => meta.set('rivals', { rivals: [...list(), { id }].slice(-historiesMax) })
  return { otherHistories: { list, add } }
}

/**
 * Records that the running shop has found a forked log (another history) in its bucket.
 *
 * The main purpose is to add a change to the shop's own log. Suppose that a clone of a host takes a test
 * order while the real shop is idle. Without this command, the clone's log would look like a newer state of
 * the shop. At its next restart, the shop would consider itself outdated and refuse to elect a primary, and a
 * restore would include the test order.
 */
export const recordFork = command('backup.record-fork', {
  level: 1,
  body: z.object({ history: generationIdSchema }),
  apply(rows: ForkRows, { history }) {
    rows.otherHistories.add(history)
    return succeeded(null)
  },
})

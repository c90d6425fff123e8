import { z } from 'zod'
import { command, succeeded } from '../../../core/module.ts'
import type { Meta } from '../../../core/sqlite/meta.ts'
import type { FeedRows } from '../../../shop/events/events-table.ts'
import type { OrderRows } from '../../../shop/orders/orders-table.ts'
import { beginReview } from '../../../shop/orders/review/apply-review.ts'
import type { PaymentRows } from '../../../shop/payments/payments-table.ts'
import { clusterIdSchema } from '../../../util/id-schemas.ts'
import type { LogIndex } from '../../../util/ids.ts'
import { forkTimeline } from '../fork.ts'
import { historiesMax, rivalSchema, type Rival } from './rival.ts'

/** What this history has decided about others, and the index of the last decision. */
type Decisions = { readonly index: LogIndex; readonly rivals: readonly Rival[] }

/** The rows of `shop.db` about other histories. */
export type RivalRows = ReturnType<typeof createRivalRows>

/** Returns the rows about other histories. */
export function createRivalRows(meta: Meta) {
  const get = (): Decisions => meta.get<Decisions>('rivals', { index: 0, rivals: [] })
  const add = (rival: Rival, index: LogIndex): void =>
    meta.set('rivals', { index, rivals: [...get().rivals, rival].slice(-historiesMax) })
  return { rivals: { get, add } }
}

/**
 * Records that the bucket holds another history. With `timeline`, this one has run from old data. It then
 * goes on as after a restore: its numbers skip ahead, and its orders wait for a review.
 */
export const recordFork = command('backup.record-fork', {
  level: 1,
  body: z.object({ rival: rivalSchema, timeline: clusterIdSchema.nullable() }),
  apply(rows: OrderRows & FeedRows & PaymentRows & RivalRows, { rival, timeline }, { index }) {
    const isKnown = rows.rivals
      .get()
      .rivals.some((one) => one.id === rival.id && one.mustStop >= rival.mustStop)
    if (isKnown) return succeeded(null)
    rows.rivals.add(rival, index)
    if (timeline === null) return succeeded(null)
    forkTimeline(rows, {
      id: timeline,
      parent: rows.clusterId()!,
      members: [],
      isInPlace: true,
      isRecovery: true,
    })
    beginReview(rows, [])
    rows.payments.beginCatchUp(rows.orders.newestIndex())
    return succeeded(null)
  },
})

/**
 * Begins a new timeline (the life of one cluster id) for `souk restore` and `souk recover`, and moves the
 * order numbers and event ids in `shop.db` to a new range.
 */

import { mergeIndexes, skipAhead, type Timeline } from '#node/core/cluster/timelines/timeline.ts'
import type { FormerMember } from '#node/core/cluster/timelines/timelines-table.ts'
import type { FeedRows } from '#node/shop/events/events-table.ts'
import type { ShopTimeline } from '#node/shop/events/timeline.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { ClusterId } from '#util/ids.ts'

/**
 * Describes a restore or recovery: the new cluster's timeline, and the members of the parent cluster, whose
 * data the new cluster continues. `replaces` need not list the clusters that the parent had already replaced,
 * because `forkTimeline` adds them.
 */
export type Fork = Timeline & { readonly members: readonly FormerMember[] }

/**
 * Returns the number from which the restored or recovered cluster `id` continues its order numbers. It is far
 * beyond `newest`, so that no number of a lost order is reused. The jump has at most 12 digits, because
 * people read order numbers aloud.
 */
export function skipOrderNumbers(newest: number, id: ClusterId): number {
  return skipAhead(newest, id, 1e14)
}

/**
 * Makes order numbers and event ids skip ahead, so that the new cluster reuses none of its parent's, and
 * records the fork. Call it in a transaction. The caller must also skip the catalog version and the log index
 * (`skipAhead`), because settings revisions and session tokens contain log indexes.
 */
export function forkTimeline(tables: OrderRows & FeedRows, { members, ...fork }: Fork): void {
  const { id } = fork
  const { orders, events, timelines } = tables
  const forkOrder = orders.numberCount()
  orders.skipTo(skipOrderNumbers(forkOrder, id))
  const forkEvent = events.newest()
  // Choose the new cluster's first event id. It must be far beyond the newest stored event, and also beyond
  // the old cluster's first event id. The second bound matters when recovering from a non-voter, which stores
  // no events, so that `forkEvent` is 0.
  const firstEvent = skipAhead(Math.max(forkEvent, timelines.current<ShopTimeline>()?.firstEvent ?? 0), id)
  // Record the new timeline before calling `events.skipTo`. Otherwise the skipped ids would count as events
  // toward the event feed's retention limit.
  const replaces = mergeIndexes(timelines.current()?.replaces, fork.replaces)
  const timeline: ShopTimeline = { ...fork, replaces, forkOrder, forkEvent, firstEvent }
  timelines.append(timeline, members)
  events.skipTo(firstEvent)
}

/** Starts a new timeline in `shop.db`, for `souk restore` and `souk recover`. */

import { skipAhead } from '../../core/cluster/timelines/timeline.ts'
import type { FormerMember } from '../../core/cluster/timelines/timelines-table.ts'
import type { ClusterId } from '../../util/ids.ts'
import type { FeedRows } from '../events/commands.ts'
import type { ShopTimeline } from '../events/timeline.ts'

/** A timeline fork: the new cluster `id` continues the data of `parent`, whose members were `members`. */
export type Fork = {
  readonly id: ClusterId
  readonly parent: ClusterId
  readonly members: readonly FormerMember[]
}

/** Returns the order number from which timeline `id` continues. Order numbers are read aloud, so they get only 12 digits. */
export function skipOrderNumbers(newest: number, id: ClusterId): number {
  return skipAhead(newest, id, 1e14)
}

/**
 * Moves order numbers and event ids into the ranges of the new timeline, and records the fork. Call it in a transaction. The caller
 * also moves the catalog version, and begins the new log at `skipAhead(…)`, because revisions and sessions are log indexes.
 */
export function forkTimeline(tables: FeedRows, { id, parent, members }: Fork): void {
  const { orders, events, timelines } = tables
  const forkOrder = orders.numberCount()
  orders.skipTo(skipOrderNumbers(forkOrder, id))
  const forkEvent = events.isStarted() ? events.newest() : 0
  // A non-voter has no events, but knows where the current range starts.
  const firstEvent = skipAhead(Math.max(forkEvent, timelines.current<ShopTimeline>()?.firstEvent ?? 0), id)
  // Append first, because the trigger that trims the event feed reads the timelines.
  const timeline: ShopTimeline = { id, parent, forkOrder, forkEvent, firstEvent }
  timelines.append(timeline, members)
  events.skipTo(firstEvent)
}

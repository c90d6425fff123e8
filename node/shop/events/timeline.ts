import type { Timeline } from '../../core/cluster/timelines/timeline.ts'

/** A timeline, with the points at which the shop's counters forked. */
export type ShopTimeline = Timeline & {
  /** The last order number that both clusters share, or 0. */
  readonly forkOrder: number
  /** The last event that both clusters share, or 0 if none was retained. */
  readonly forkEvent: number
  /** The number of this timeline's `shop.restored` event. */
  readonly firstEvent: number
}

/** More events than a parent can write after a fork, but far fewer than the 10¹² or more by which a fork skips ahead. */
const lostEventsMax = 1e9

/**
 * Returns the last event shared with a reader whose cursor comes from an ancestor timeline. Returns null for any other
 * cursor, because a sibling may have forked at any earlier event.
 */
export function findFork(timelines: readonly ShopTimeline[], cursor: number): number | null {
  const isAfter = ({ forkEvent }: ShopTimeline): boolean =>
    forkEvent > 0 && forkEvent < cursor && cursor - forkEvent < lostEventsMax
  return timelines.findLast(isAfter)?.forkEvent ?? null
}

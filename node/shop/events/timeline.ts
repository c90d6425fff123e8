import { sumBy } from 'es-toolkit/math'
import type { Timeline } from '#node/core/cluster/timelines/timeline.ts'

/**
 * A timeline (the life of one cluster id) that a restore or recovery began, with the order and event numbers
 * at which it branched from the original cluster.
 */
export type ShopTimeline = Timeline & {
  /** The last order number that the restored cluster shares with the original one, or 0. */
  readonly forkOrder: number
  /** The last event that the restored cluster shares with the original one, or 0 if none was retained. */
  readonly forkEvent: number
  /** The number of this timeline's `shop.restored` event. */
  readonly firstEvent: number
}

/**
 * How far past the last restored event a feed cursor may be to count as pointing to an event that the restore
 * lost. No cluster writes that many events. A cursor further ahead belongs to a restored cluster, whose event
 * numbers jump ahead by 10¹² or more.
 */
const lostEventsMax = 1e9

/**
 * If a feed cursor points to an event that was lost in one of this cluster's restores, returns the last event
 * that survived that restore. Returns null for any other cursor. For example, a cursor may come from a second
 * cluster that was restored from the same shop, and it is unknown which events the two clusters share.
 */
export function findFork(timelines: readonly ShopTimeline[], cursor: number): number | null {
  const isAfter = ({ forkEvent }: ShopTimeline): boolean =>
    forkEvent > 0 && forkEvent < cursor && cursor - forkEvent < lostEventsMax
  return timelines.findLast(isAfter)?.forkEvent ?? null
}

/** Returns how many event numbers the restores and recoveries have skipped since the event `number`. */
export function countSkipped(timelines: readonly ShopTimeline[], number: number): number {
  return sumBy(
    timelines.filter(({ forkEvent }) => forkEvent >= number),
    ({ forkEvent, firstEvent }) => firstEvent - forkEvent - 1,
  )
}

/**
 * A restore or a recovery forks the shop's history into a new timeline, as in PostgreSQL. Timelines can't coordinate, because each
 * may be unknown to all others. So every counter that leaves the shop skips ahead by a random distance.
 */
import type { ClusterId } from '../../kit/ids.ts'

/** The point at which a cluster continues the data of another one. */
export type Timeline = {
  /** The cluster that the restore or recovery created. */
  readonly id: ClusterId
  readonly parent: ClusterId
  /** The last order number that both clusters have; 0 when there is none. */
  readonly forkOrder: number
  /** The last event that both clusters have; 0 when none was kept. */
  readonly forkEvent: number
  /** The number of this timeline's `shop.restored` event. */
  readonly firstEvent: number
}

/**
 * Exclusive upper bounds. An order number is read aloud, so it gets 12 digits at the first fork. The other counters get 13, and must
 * stay within the 15 that entity tags and cursors accept.
 */
const ceilings = { order: 1e14, event: 1e15, catalogVersion: 1e15, logIndex: 1e15 } as const
/** A fork uses up to this share of the numbers that are left, so no chain of forks reaches the ceiling. */
const skippedShareMax = 0.01
/** More events than a parent writes after a fork, and a thousandth of the shortest distance of a first fork. */
const lostEventsMax = 1e9

/**
 * Returns the value from which a counter continues in the timeline `id`. The distance is derived from the random id, so a repeated
 * call gives the same value. It is at least a tenth of its maximum, which keeps the parent from ever reaching the new range.
 */
export function skipAhead(counter: keyof typeof ceilings, newest: number, id: ClusterId): number {
  const fraction = Number.parseInt(id.slice(0, 13), 16) / 16 ** 13
  const distanceMax = (ceilings[counter] - newest) * skippedShareMax
  return newest + Math.floor(distanceMax * (0.1 + 0.9 * fraction))
}

/**
 * Returns the last event that this shop shares with a reader whose cursor is not one of its events. Null when the cursor is not from
 * an ancestor: another descendant may have forked at any earlier event.
 */
export function findFork(timelines: readonly Timeline[], cursor: number): number | null {
  const isAfter = ({ forkEvent }: Timeline): boolean =>
    forkEvent > 0 && forkEvent < cursor && cursor - forkEvent < lostEventsMax
  return timelines.findLast(isAfter)?.forkEvent ?? null
}

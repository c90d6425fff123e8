import type { ClusterId } from '../../../util/ids.ts'

/** A fork of the shop's history, created by a restore or recovery, as in PostgreSQL. */
export type Timeline = {
  /** The cluster that the restore or recovery created. */
  readonly id: ClusterId
  readonly parent: ClusterId
  /** The last order number that both clusters share, or 0. */
  readonly forkOrder: number
  /** The last event that both clusters share, or 0 if none was retained. */
  readonly forkEvent: number
  /** The number of this timeline's `shop.restored` event. */
  readonly firstEvent: number
}

/**
 * Exclusive upper bounds. Order numbers are read aloud, so they get 12 digits at the first fork. The other counters get 13,
 * and must stay within the 15 that ETags and cursors accept.
 */
const ceilings = { order: 1e14, event: 1e15, catalogVersion: 1e15, logIndex: 1e15 } as const
/** A fork skips at most this fraction of the remaining range, so no chain of forks reaches the ceiling. */
const skippedShareMax = 0.01
/** More events than a parent can write after a fork, yet only a thousandth of a first fork's shortest skip. */
const lostEventsMax = 1e9

/**
 * Returns the value from which a counter continues in timeline `id`. Timelines can't coordinate, so every externally
 * visible counter skips a pseudorandom distance, derived from `id`. The distance is at least a tenth of its maximum, so the
 * parent never reaches the new range.
 */
export function skipAhead(counter: keyof typeof ceilings, newest: number, id: ClusterId): number {
  const fraction = Number.parseInt(id.slice(0, 13), 16) / 16 ** 13
  const distanceMax = (ceilings[counter] - newest) * skippedShareMax
  return newest + Math.floor(distanceMax * (0.1 + 0.9 * fraction))
}

/**
 * Returns the last event shared with a reader whose cursor comes from an ancestor timeline. Returns null for any other
 * cursor, because a sibling may have forked at any earlier event.
 */
export function findFork(timelines: readonly Timeline[], cursor: number): number | null {
  const isAfter = ({ forkEvent }: Timeline): boolean =>
    forkEvent > 0 && forkEvent < cursor && cursor - forkEvent < lostEventsMax
  return timelines.findLast(isAfter)?.forkEvent ?? null
}

import type { ClusterId } from '../../../util/ids.ts'

/** A fork of the cluster's history, created by a restore or recovery, as in PostgreSQL. The application may store more fields. */
export type Timeline = {
  /** The cluster that the restore or recovery created. */
  readonly id: ClusterId
  readonly parent: ClusterId
}

/** A fork skips at most this fraction of the remaining range, so no chain of forks reaches the ceiling. */
const skippedShareMax = 0.01

/**
 * Returns the value from which a counter continues in timeline `id`. Timelines can't coordinate, so every externally
 * visible counter skips a pseudorandom distance, derived from `id`. The distance is at least a tenth of its maximum, so the
 * parent never reaches the new range. The default `ceiling` keeps values within the 15 digits that ETags and cursors accept.
 */
export function skipAhead(newest: number, id: ClusterId, ceiling = 1e15): number {
  const fraction = Number.parseInt(id.slice(0, 13), 16) / 16 ** 13
  const distanceMax = (ceiling - newest) * skippedShareMax
  return newest + Math.floor(distanceMax * (0.1 + 0.9 * fraction))
}

import type { ClusterId } from '../../../util/ids.ts'

/** A fork of the cluster's history, created by a restore or recovery, as in PostgreSQL. The application may store more fields. */
export type Timeline = {
  /** The cluster that the restore or recovery created. */
  readonly id: ClusterId
  readonly parent: ClusterId
}

/** After a restore, counters such as order numbers jump ahead by at most this fraction of their remaining range. */
const skippedShareMax = 0.01

/**
 * Returns the value from which a counter continues after the restore or recovery that created cluster `id`. Clusters
 * restored from the same data can't coordinate, so each skips a pseudorandom distance, derived from `id`. The distance is
 * at least a tenth of its maximum, so the original cluster never reaches the new range. The default `ceiling` keeps values
 * within the 15 digits that ETags and cursors accept.
 */
export function skipAhead(newest: number, id: ClusterId, ceiling = 1e15): number {
  const fraction = Number.parseInt(id.slice(0, 13), 16) / 16 ** 13
  const distanceMax = (ceiling - newest) * skippedShareMax
  return newest + Math.floor(distanceMax * (0.1 + 0.9 * fraction))
}

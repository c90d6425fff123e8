import { replacedClustersMax } from '#node/core/network/handshake.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'

/** A log index for each of some clusters. */
export type ClusterIndexes = { readonly [cluster: ClusterId]: LogIndex }

/**
 * A fork of the cluster's history, created by a restore or recovery, as in PostgreSQL. The application may
 * store more fields.
 */
export type Timeline = {
  /** The cluster that the restore or recovery created. */
  readonly id: ClusterId
  readonly parent: ClusterId
  /** 1.0.0-rc.3 set this if `parent` itself ran on after it had found a fork. `id` is then no cluster's. */
  readonly isInPlace?: boolean
  /** A copy replaces no cluster, and has no effect on the outside world. */
  readonly isCopy?: boolean
  /** Whether it continues a member's own files, and so has everything that the member had. */
  readonly isRecovery?: boolean
  /**
   * The earlier clusters, the parent last. Through its index, a cluster's log is part of this timeline, or an
   * operator has given it up. Later entries may be the only copy of something. 1.0.0-rc.1 did not store it.
   */
  readonly replaces?: ClusterIndexes
}

/** Merges lists of clusters, keeping the highest index of each, and the clusters that were named last. */
export function mergeIndexes(...lists: readonly (ClusterIndexes | undefined)[]): ClusterIndexes {
  const merged = new Map<string, LogIndex>()
  for (const [cluster, index] of lists.flatMap((list) => Object.entries(list ?? {}))) {
    const highest = Math.max(index, merged.get(cluster) ?? 0)
    merged.delete(cluster)
    merged.set(cluster, highest)
  }
  return Object.fromEntries([...merged].slice(-replacedClustersMax))
}

/**
 * After a restore, counters such as order numbers jump ahead by at most this fraction of their remaining
 * range.
 */
const skippedShareMax = 0.01

/**
 * Returns the value from which a counter continues after the restore or recovery that created cluster `id`.
 * Clusters restored from the same data can't coordinate, so each skips a pseudorandom distance, derived from
 * `id`. The distance is at least a tenth of its maximum, so the original cluster never reaches the new range.
 * The default `ceiling` keeps values within the 15 digits that ETags and cursors accept.
 */
export function skipAhead(newest: number, id: ClusterId, ceiling = 1e15): number {
  const fraction = Number.parseInt(id.slice(0, 13), 16) / 16 ** 13
  const distanceMax = (ceiling - newest) * skippedShareMax
  return newest + Math.floor(distanceMax * (0.1 + 0.9 * fraction))
}

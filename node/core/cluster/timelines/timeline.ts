import { replacedClustersMax } from '#node/core/network/handshake.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'

/** A map from cluster ids to log indexes. */
export type ClusterIndexes = { readonly [cluster: ClusterId]: LogIndex }

/**
 * A timeline is the life of one cluster id. Each restore or recovery begins a new timeline from the data of
 * its `parent` cluster, as in PostgreSQL. This record describes such a beginning. The application may store
 * more fields in it.
 */
export type Timeline = {
  /** The cluster that the restore or recovery created. */
  readonly id: ClusterId
  readonly parent: ClusterId
  /**
   * Only in timelines from feature level 1. Set if the `parent` cluster found that its log had forked and
   * kept running under its own id. `id` then belongs to no cluster.
   */
  readonly isInPlace?: boolean
  /**
   * True if the cluster was restored as a copy. A copy replaces no cluster, and causes no external effects
   * such as emails.
   */
  readonly isCopy?: boolean
  /**
   * True if the cluster was recovered from a member's own data directory, and not restored from a backup. It
   * then has all the data that this member had.
   */
  readonly isRecovery?: boolean
  /**
   * The earlier clusters that this cluster replaces, with the parent last. Each cluster id maps to a log
   * index. The replaced cluster's entries up to that index are accounted for: this cluster has them, or an
   * operator has agreed to lose them. Entries after that index may exist only in the replaced cluster. The
   * oldest stored timelines lack this field.
   */
  readonly replaces?: ClusterIndexes
}

/**
 * Merges maps from cluster ids to log indexes, keeping the highest index of each cluster. If there are more
 * than `replacedClustersMax` clusters, those that appear last are retained.
 */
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
 * Returns the value from which a counter, such as the order number, continues after the restore or recovery
 * that created cluster `id`.
 *
 * Two clusters that were restored from the same data must not issue the same numbers, but can't coordinate.
 * So each skips ahead by a pseudorandom distance derived from its id. The distance is at least a tenth of the
 * largest possible skip, so that the original cluster never reaches the new range. The default `ceiling`
 * keeps values within the 15 digits that ETags and cursors accept.
 */
export function skipAhead(newest: number, id: ClusterId, ceiling = 1e15): number {
  const fraction = Number.parseInt(id.slice(0, 13), 16) / 16 ** 13
  const distanceMax = (ceiling - newest) * skippedShareMax
  return newest + Math.floor(distanceMax * (0.1 + 0.9 * fraction))
}

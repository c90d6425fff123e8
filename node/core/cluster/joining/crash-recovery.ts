import type { ClusterStores } from '#node/core/cluster/members-table.ts'

/**
 * Repairs the inconsistencies that a crash can leave between the three databases. Idempotent. Runs at each
 * start and after the node has created or joined a cluster.
 */
export function prepareStores(stores: ClusterStores): void {
  const { log, shop, local } = stores
  const { clusterId } = log.identity()
  if (clusterId === null) return
  shop.setClusterId(clusterId)
  local.setClusterId(clusterId)
  ensureConfig(stores)
  const applied = shop.applied()
  if (!log.covers(applied)) {
    // Reset the log to the state in shop.db. The two differ because the process died after it installed a
    // snapshot, and before it reset the log.
    shop.flush()
    log.resetTo(applied.index, applied.term, applied.config)
  } else if (isBehindItsLog(stores)) {
    // shop.db is empty although there is a log. Rebuild its rows by replaying the log, or from a snapshot if
    // the log was compacted.
    shop.startFromLog()
    ensureConfig(stores)
  }
}

/**
 * Returns whether there is a log but nothing is applied: the cluster was just created, or shop.db was lost.
 */
function isBehindItsLog({ log, shop }: ClusterStores): boolean {
  const isEmpty = shop.applied().index === 0 && shop.versions.current().version === 0
  const hasLog = log.lastIndex() > 0 || log.snapshotConfig().voters.length > 0
  return shop.replicationMode() === 'broadcast' && isEmpty && hasLog
}

/**
 * Copies the cluster's initial voter list from log.db into shop.db, where the primary reads it for its
 * announcements. No log entry contains that first list, so applying the log would not store it.
 */
function ensureConfig({ log, shop }: ClusterStores): void {
  const applied = shop.applied()
  const config = log.snapshotConfig()
  if (shop.replicationMode() !== 'log' || applied.config.voters.length > 0 || config.voters.length === 0)
    return
  shop.setApplied({ ...applied, config })
}

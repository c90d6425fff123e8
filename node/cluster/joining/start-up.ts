/** Mends the differences that a crash left between the databases. */
import type { ClusterStores } from '../members-table.ts'

/** Runs at each start, and when the node has begun or joined a cluster. It can be repeated after a crash. */
export function prepareStores(stores: ClusterStores): void {
  const { log, shop, local } = stores
  const { clusterId } = log.identity()
  if (clusterId === null) return
  shop.setClusterId(clusterId)
  local.setClusterId(clusterId)
  ensureConfig(stores)
  const applied = shop.applied()
  if (!log.covers(applied)) {
    // A snapshot was swapped in, and the process ended before the log began behind it. On a full disk that can take long.
    shop.flush()
    log.resetTo(applied.index, applied.term, applied.config)
  } else if (isBehindItsLog(stores)) {
    // The rows come back from the log, or from a snapshot where the log was cut.
    shop.startFromLog()
    ensureConfig(stores)
  }
}

/** There is a log, and none of it is applied: this node has just begun a cluster, or shop.db was lost. */
function isBehindItsLog({ log, shop }: ClusterStores): boolean {
  const isEmpty = shop.applied().index === 0 && shop.versions.current().version === 0
  const hasLog = log.lastIndex() > 0 || log.snapshotConfig().voters.length > 0
  return shop.feed() === 'broadcast' && isEmpty && hasLog
}

/** No entry brings the configuration that the log begins with. Without it here, announcements would name no voters. */
function ensureConfig({ log, shop }: ClusterStores): void {
  const applied = shop.applied()
  const config = log.snapshotConfig()
  if (shop.feed() !== 'log' || applied.config.voters.length > 0 || config.voters.length === 0) return
  shop.setApplied({ ...applied, config })
}

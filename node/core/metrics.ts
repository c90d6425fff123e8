import type { Collector, CounterHelp } from '#util/metrics.ts'
import type { Core } from './core.ts'

/** The counters of the core. Modules declare theirs in `counters`. */
export const coreCounters: CounterHelp = {
  elections_started_total: 'Elections, including pre-votes, that this node started.',
  hand_overs_total: 'Primary transfers that this node completed.',
  commands_proposed_total: 'Commands that this node appended as primary.',
  commands_applied_total: 'Log entries applied.',
  commands_forwarded_total: 'Commands that this node forwarded to the primary.',
  state_divergences_total: 'Times that this node’s rows were corrupt or differed from the majority’s.',
  catalog_repairs_total: 'Times that this non-voter replaced its corrupt catalog with a snapshot.',
  catalog_alarms_total: 'Times that this non-voter’s catalog was corrupt again after a repair.',
  scrub_passes_total: 'Completed comparisons of all replicated rows with the voters.',
  slow_periods_total: 'Times that this node gave up its users because it was far slower than its peers.',
  log_disk_full_total: 'Times that the disk of log.db became full.',
  snapshots_sent_total: 'Snapshots sent to other members.',
  snapshots_installed_total: 'Snapshots installed.',
  takeovers_total: 'Times that this node became a user’s home server because the previous one failed.',
  migrations_total: 'Active users moved to another home server.',
  requests_repeated_total:
    'User requests that this node retried because a home server did not complete them.',
  requests_passed_on_total: 'User requests that this node forwarded to a home server.',
  peer_requests_failed_total: 'RPCs that got no response.',
}

/** Returns the collector for the network, the disk and the replication backlogs. */
export function coreCollector({ transport, stores, diskSpace, replication }: Core): Collector {
  return ({ gauge, counter }) => {
    const { sentBytes, receivedBytes } = transport.gossipTraffic()
    counter('gossip_sent_bytes_total', 'Gossip bytes sent, including forwarded messages.', sentBytes)
    counter('gossip_received_bytes_total', 'Gossip bytes received, including duplicates.', receivedBytes)
    const { freeBytes, sizeBytes } = diskSpace()
    gauge('log_database_bytes', 'Size of log.db.', stores.log.sizeBytes())
    gauge('shop_database_bytes', 'Size of shop.db.', stores.shop.sizeBytes())
    gauge('disk_free_bytes', 'Space available to this node on the disk of --data.', freeBytes)
    gauge('disk_size_bytes', 'Size of the disk of --data.', sizeBytes)
    for (const { kind, pending, isBehind, unavailable = 0 } of replication.backlogs()) {
      gauge('replication_pending', 'Items that this node lacks or must hand off.', pending, { kind })
      gauge('replication_behind', '1 while lagging or not yet compared.', Number(isBehind), { kind })
      gauge('replication_unavailable', 'Items that no reachable member has.', unavailable, { kind })
    }
  }
}

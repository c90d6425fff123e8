import type { BackupScheduler } from './shop/backup/schedule.ts'
import type { BacklogCounts } from './shop/carts/sync-backlog.ts'
import type { Backlog } from './core/cluster/backlog.ts'
import type { Replication } from './core/cluster/replication.ts'
import type { StatusReporter } from './shop/monitoring/status.ts'
import type { Counters } from './util/counters.ts'
import type { DiskSpace } from './util/clock.ts'
import { counter, gauge } from './util/metric.ts'
import type { Metric } from './util/metric.ts'
import type { GossipTraffic } from './core/network/port.ts'
import type { WebhookService } from './shop/webhooks/webhooks.ts'

type MetricsOptions = {
  counters: Counters
  cluster: Pick<StatusReporter, 'view'>
  replication: Pick<Replication, 'backlogs'>
  /** Returns the sizes of the growing databases, in bytes. */
  databaseSizes: () => { log: number; shop: number }
  diskSpace: () => DiskSpace
  outbox: () => number
  gossip: () => GossipTraffic
  carts: () => BacklogCounts & { held: number }
  webhooks: WebhookService['counts']
  /** Returns null if this node takes no scheduled backups. */
  backupAge: BackupScheduler['age']
}

/** Collects a node's counters, histograms and gauges for Prometheus. */
export class MetricsService {
  readonly #options: MetricsOptions

  constructor(options: MetricsOptions) {
    this.#options = options
  }

  all(): Metric[] {
    const { counters, gossip } = this.#options
    const { sentBytes, receivedBytes } = gossip()
    return [
      ...counters.all(),
      counter('gossip_sent_bytes_total', 'Bytes of gossip sent, what is passed on included.', sentBytes),
      counter(
        'gossip_received_bytes_total',
        'Bytes of gossip received, repetitions included.',
        receivedBytes,
      ),
      ...this.#cluster(),
      ...this.#replication(),
      ...this.#carts(),
      ...this.#storage(),
      ...this.#webhooks(),
      ...this.#backups(),
    ]
  }

  #cluster(): Metric[] {
    const view = this.#options.cluster.view()
    const { term, primary, members, commitIndex, appliedIndex, halted, catalog } = view
    const aliveCount = members.filter(({ alive }) => alive).length
    const hasSibling = view.condition.troubles.some(({ kind }) => kind === 'second-shop')
    const cutPeers = view.condition.troubles.flatMap(({ kind, nodes }) =>
      kind === 'cut-link' && nodes.includes(view.node) ? nodes : [],
    )
    const leaseSeconds = view.leaseRemainingMs / 1_000
    return [
      gauge('term', 'Raft term this node knows.', term),
      gauge('primary_known', '1 while this node knows a primary, so that orders are taken.', primary ? 1 : 0),
      gauge('is_primary', '1 while this node holds the lease.', primary?.node === view.node ? 1 : 0),
      gauge('lease_remaining_seconds', 'Time that the own lease still runs.', leaseSeconds),
      gauge('commit_index', 'Highest committed log index known.', commitIndex),
      gauge('applied_index', 'Log index applied.', appliedIndex),
      gauge('halted', '1 while this node applies nothing more from the log.', halted === null ? 0 : 1),
      gauge('catalog_version', 'Catalog version of the own copy.', catalog.version),
      gauge('members', 'Members of the cluster.', members.length),
      gauge('members_alive', 'Members that this node takes for alive.', aliveCount),
      gauge('second_shop', '1 while another shop with the same origin is running.', hasSibling ? 1 : 0),
      {
        type: 'gauge',
        name: 'souk_link_cut',
        help: '1 for each live member that this node does not reach directly, 0 for the other members.',
        samples: members
          .filter(({ node }) => node !== view.node)
          .map(({ node }) => ({ labels: { peer: node }, value: cutPeers.includes(node) ? 1 : 0 })),
      },
      gauge('outbox_orders', 'Orders without a decision in the own outbox.', this.#options.outbox()),
    ]
  }

  #replication(): Metric[] {
    const backlogs = this.#options.replication.backlogs()
    const byKind = (name: string, help: string, read: (backlog: Backlog) => number): Metric => ({
      ...gauge(name, help, 0),
      samples: backlogs.map((backlog) => ({ labels: { kind: backlog.kind }, value: read(backlog) })),
    })
    return [
      byKind(
        'replication_pending',
        'Items or log entries that this node lacks or has yet to hand over.',
        ({ pending }) => pending,
      ),
      byKind(
        'replication_behind',
        '1 while more than recent writes is pending, or the data is not compared yet.',
        ({ isBehind }) => Number(isBehind),
      ),
      byKind(
        'replication_unavailable',
        'Items that no member within reach has.',
        ({ unavailable = 0 }) => unavailable,
      ),
    ]
  }

  #carts(): Metric[] {
    const { held, undelivered, underReplicated, ...oldest } = this.#options.carts()
    const undeliveredSeconds = oldest.oldestUndeliveredMs / 1_000
    const underReplicatedSeconds = oldest.oldestUnderReplicatedMs / 1_000
    return [
      gauge('carts_held', 'Carts on the own disk.', held),
      gauge('carts_undelivered', 'Carts that not every member of their server set has.', undelivered),
      gauge('carts_under_replicated', 'Carts on fewer disks than asked for.', underReplicated),
      gauge(
        'carts_undelivered_oldest_seconds',
        'How long the oldest undelivered cart has been waiting.',
        undeliveredSeconds,
      ),
      gauge(
        'carts_under_replicated_oldest_seconds',
        'How long the oldest cart on too few disks has been waiting.',
        underReplicatedSeconds,
      ),
    ]
  }

  #storage(): Metric[] {
    const sizes = this.#options.databaseSizes()
    const { freeBytes, sizeBytes } = this.#options.diskSpace()
    return [
      gauge('log_database_bytes', 'Size of log.db.', sizes.log),
      gauge('shop_database_bytes', 'Size of shop.db.', sizes.shop),
      gauge('disk_free_bytes', 'Space that this node may still take on the disk of --data.', freeBytes),
      gauge('disk_size_bytes', 'Size of the disk of --data.', sizeBytes),
    ]
  }

  #webhooks(): Metric[] {
    const { waiting, failingMs } = this.#options.webhooks()
    return [
      gauge('webhook_events_waiting', 'Events that webhooks have not accepted yet, at the primary.', waiting),
      gauge(
        'webhook_failing_seconds',
        'How long a webhook has accepted nothing that it was sent, at the primary.',
        failingMs / 1_000,
      ),
    ]
  }

  #backups(): Metric[] {
    const backup = this.#options.backupAge()
    if (backup === null) return []
    return [
      gauge('backup_age_seconds', 'Age of the newest scheduled back-up of any member.', backup.ageMs / 1_000),
      gauge(
        'backup_interval_seconds',
        'Time from one scheduled back-up to the next.',
        backup.everyMs / 1_000,
      ),
    ]
  }
}

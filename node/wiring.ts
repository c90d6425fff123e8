/** Ties the rooms together, from the bottom to the top. Each hears of facts in the order in which it is built. */
import { UserService } from './shop/accounts/accounts.ts'
import { AddressBook } from './shop/accounts/address-book.ts'
import type { NodeOptions } from './options.ts'
import { BackupService } from './shop/backup/backups.ts'
import { BeaconExchange } from './shop/backup/beacons.ts'
import { BackupScheduler } from './shop/backup/schedule.ts'
import { CartProxy } from './shop/carts/proxy.ts'
import { CartService } from './shop/carts/carts.ts'
import { CartSubscriptions } from './shop/carts/subscriptions.ts'
import { CatalogService } from './shop/catalog/catalog.ts'
import { CatalogReplicator } from './shop/catalog/replicator.ts'
import { ImportFinder } from './shop/catalog/import-finder.ts'
import { Announcer } from './core/cluster/announcements.ts'
import { ClusterControlService } from './core/cluster/control.ts'
import { DrainTracker } from './core/cluster/draining.ts'
import { Reconciler } from './core/cluster/reconciler.ts'
import { Admission } from './core/cluster/joining/admission.ts'
import { Discovery } from './core/cluster/joining/discovery.ts'
import type { IncarnationTracker } from './core/cluster/incarnations/incarnations.ts'
import { LinkMonitor } from './core/cluster/links.ts'
import { createLogBacklog } from './core/cluster/log-backlog.ts'
import { Members } from './core/cluster/members.ts'
import { HealthMonitor } from './core/cluster/monitoring/health-monitor.ts'
import { EventMonitor } from './core/cluster/monitoring/event-monitor.ts'
import { ClusterEvents } from './core/cluster/monitoring/events.ts'
import { StatsHistory } from './core/cluster/monitoring/stats-history.ts'
import { SelfReporter } from './core/cluster/monitoring/self-report.ts'
import { FailureDetector } from './core/cluster/failure-detector.ts'
import { PrimaryTracker } from './core/cluster/primary-tracker.ts'
import { Readiness } from './core/cluster/readiness.ts'
import { Replication } from './core/cluster/replication.ts'
import { SiblingDetector } from './core/cluster/timelines/siblings.ts'
import { UserEventBus } from './core/cluster/user-events.ts'
import { StatusReporter } from './core/cluster/status.ts'
import { ErasureService } from './shop/erasure/erasures.ts'
import { EventFeed } from './shop/events/feed.ts'
import { HomeClient } from './core/homes/home-client.ts'
import { HomeService } from './core/homes/home-service.ts'
import { Homes } from './core/homes/homes.ts'
import { Rebalancer } from './core/homes/rebalancer.ts'
import { initialCurrency } from './util/currencies.ts'
import type { Environment } from './util/environment.ts'
import type { Limits } from './core/log/limits.ts'
import { LogClient } from './core/log/client.ts'
import { RaftDriver } from './core/log/driver.ts'
import { ClusterClock } from './core/log/cluster-clock.ts'
import { requests, topics } from './messages.ts'
import { RpcRouter } from './core/network/rpc.ts'
import { OrderProxy } from './shop/orders/proxy.ts'
import { OrderService } from './shop/orders/orders.ts'
import { ImageInventory } from './shop/images/inventory.ts'
import { ImageMaintenance } from './shop/images/maintenance.ts'
import { ImageService } from './shop/images/images.ts'
import { ImageSync } from './shop/images/sync.ts'
import { SettingsService } from './shop/settings/settings.ts'
import { Applier } from './core/state/applier.ts'
import { dryRun } from './core/state/apply.ts'
import { ConsistencyChecker } from './core/state/consistency-check.ts'
import { commandChecks } from './core/state/commands.ts'
import { Purger } from './core/state/purge.ts'
import { Scrubber } from './core/state/scrubber/scrubber.ts'
import { SnapshotStore } from './core/state/snapshots/store.ts'
import { SnapshotTransfer } from './core/state/snapshots/transfer.ts'
import { WebhookService } from './shop/webhooks/webhooks.ts'

type Options = NodeOptions &
  Environment & {
    readonly bounds: Limits
    readonly incarnations: IncarnationTracker
    readonly rpc: RpcRouter
    readonly fatal: (error: unknown) => void
  }

export type Parts = ReturnType<typeof wire>

/** One replicated log, its members, who is there, and what the merchant has set. */
function wireCluster(options: Options) {
  const { stores, loadPercent } = options
  const { shop } = stores
  const life = stores.log.incarnation().id
  const clusterTime = new ClusterClock({ ...options, shop })
  const base = { ...options, life, shop, clusterTime }

  const snapshotStore = new SnapshotStore(base)
  const applier = new Applier({ ...base, log: stores.log })
  const raftDriver = new RaftDriver({ ...base, applier, oldestRead: () => snapshotStore.pinnedIndex() })
  raftDriver.applied.on(() => clusterTime.onApplied())
  shop.replaced.on(() => clusterTime.onApplied())
  const readiness = new Readiness()
  readiness.add(() => raftDriver.halted)

  const members = new Members({ ...base, raftDriver })
  const announcer = new Announcer({ ...base, members, raftDriver })
  announcer.heard.on(({ logTimeMs }) => clusterTime.onAnnouncement(logTimeMs))
  const primaryTracker = new PrimaryTracker({ ...base, members, announcer, raftDriver })
  const failureDetector = new FailureDetector({ ...base, members, raftDriver })
  failureDetector.changed.on((member, isAlive) => {
    if (!isAlive) primaryTracker.died(member)
  })
  failureDetector.says(() => ({ loadPercent: Math.max(0, loadPercent()) }))
  const log = new LogClient({
    ...base,
    failureDetector,
    primaryTracker,
    raftDriver,
    checks: commandChecks(shop),
  })
  const admission = new Admission({ ...base, members, failureDetector, log })
  const discovery = new Discovery({ ...base, members, announcer, log, readiness })
  const events = new UserEventBus()
  const clusterEvents = new ClusterEvents(base)
  const history = new StatsHistory({ ...base, members, failureDetector, primaryTracker })
  const eventWatch = new EventMonitor({ ...base, events: clusterEvents, history, members, failureDetector })
  const draining = new DrainTracker({
    ...base,
    local: stores.local,
    members,
    failureDetector,
    readiness,
    raftDriver,
  })
  const selfReporter = new SelfReporter({ ...base, raftDriver, draining, failureDetector })
  const replication = new Replication({ ...base, draining, members, failureDetector })
  replication.register('log', createLogBacklog({ ...base, announcer, raftDriver, primaryTracker }))
  const services = {
    members,
    announcer,
    primaryTracker,
    failureDetector,
    log,
    events,
    draining,
    readiness,
    raftDriver,
  }
  const links = new LinkMonitor({ ...base, ...services })
  const snapshots = new SnapshotTransfer({ ...base, ...services, snapshotStore })
  const settings = new SettingsService({ ...base, ...services, replication })
  const siblings = new SiblingDetector({ ...base, members, failureDetector })
  const monitoring = { siblings, clusterEvents, history, eventWatch, links, replication, selfReporter }
  return { ...base, ...services, ...monitoring, snapshots, settings, admission, discovery }
}

function wireCatalog(cluster: ReturnType<typeof wireCluster>) {
  const { members, nodeConfig, stores } = cluster
  const catalogFeed = new CatalogReplicator(cluster)
  const catalog = new CatalogService({
    ...cluster,
    feed: catalogFeed,
    currency: () => members.currency() ?? initialCurrency(nodeConfig.currency),
    tryOut: (command) => dryRun(stores.shop, command),
  })
  return { catalogFeed, catalog, scrubber: new Scrubber({ ...cluster, catalogAudit: catalogFeed.scrubber }) }
}

/** The shoppers' data, at their homes and from any other node. */
function wireShoppers(cluster: ReturnType<typeof wireCluster>, catalog: CatalogService) {
  const homes = new Homes(cluster)
  const mover = new Rebalancer(cluster, homes)
  const homeClient = new HomeClient(cluster, homes)
  const homeService = new HomeService(cluster, homes, (version) => catalog.waitForVersion(version))
  const carts = new CartService(cluster, homes)
  const cartsAnywhere = new CartProxy(cluster, homeClient, homeService, carts)
  const liveCarts = new CartSubscriptions(cluster, homes, cartsAnywhere, carts)
  const users = new UserService(cluster, homes, carts)
  const addresses = new AddressBook(cluster)
  const orders = new OrderService(cluster, carts, homes)
  const ordersAnywhere = new OrderProxy(cluster, homeClient, homeService, orders)
  const served = { carts, cartsAnywhere, liveCarts, users, addresses, orders, ordersAnywhere }
  return { homes, mover, homeClient, erasures: new ErasureService(cluster), ...served }
}

/** The feed and the webhooks, for other programs. */
function wirePrograms(cluster: ReturnType<typeof wireCluster>) {
  const feed = new EventFeed(cluster)
  return { feed, webhooks: new WebhookService({ ...cluster, feed }) }
}

function wirePictures(cluster: ReturnType<typeof wireCluster> & { readonly catalogFeed: CatalogReplicator }) {
  const inventory = new ImageInventory(cluster)
  const images = new ImageService(cluster, inventory)
  const imageSync = new ImageSync(cluster, inventory, images)
  return { images, imageSync, pictureKeeping: new ImageMaintenance(cluster, inventory, images) }
}

function wireBackups(
  cluster: ReturnType<typeof wireCluster> &
    ReturnType<typeof wirePictures> & { readonly catalog: CatalogService },
  users: UserService,
  { schedule = null }: Options,
) {
  const backups = new BackupService(cluster)
  return {
    backups,
    beacons: new BeaconExchange({ ...cluster, store: schedule?.place ?? null }),
    schedule: new BackupScheduler({ ...cluster, backups, schedule, erased: users.erased }),
  }
}

export function wire(options: Options) {
  const cluster = wireCluster(options)
  const { stores, members, raftDriver, log } = cluster

  const duties = new Reconciler(cluster)
  const stateChecks = new ConsistencyChecker(cluster)

  const { catalogFeed, catalog, scrubber } = wireCatalog(cluster)
  const imports = new ImportFinder(cluster)

  const images = wirePictures({ ...cluster, catalogFeed })
  const shoppers = wireShoppers(cluster, catalog)
  const { homes, mover, carts, orders, users, liveCarts } = shoppers

  const reads = new StatusReporter({
    ...cluster,
    halted: () => raftDriver.halted ?? catalogFeed.scrubber.problem(),
  })
  const programs = wirePrograms(cluster)
  const condition = new HealthMonitor({ ...cluster, reads })
  const control = new ClusterControlService({ ...cluster, reads })
  const { backups, beacons, schedule } = wireBackups({ ...cluster, ...images, catalog }, users, options)
  options.rpc.checkComplete(requests, topics)
  cluster.replication.checkComplete()

  const { discovery, admission, failureDetector, announcer, primaryTracker, history, eventWatch } = cluster
  const floor = [
    members,
    discovery,
    admission,
    failureDetector,
    announcer,
    primaryTracker,
    raftDriver,
    duties,
    stateChecks,
  ]
  const events = [cluster.links, liveCarts, history, eventWatch, condition, programs.webhooks]
  const copies = [catalogFeed, images.imageSync, images.pictureKeeping]
  const shop = [...copies, homes, mover, carts, orders, users, ...events, schedule]
  const erasure = [shoppers.erasures, new Purger(cluster)]
  /** The parts that run by themselves, in the order in which they start. */
  const lasting = [...floor, ...shop, cluster.siblings, beacons, scrubber, ...erasure]
  return {
    ...cluster,
    ...shoppers,
    ...images,
    ...programs,
    catalogFeed,
    catalog,
    scrubber,
    imports,
    reads,
    control,
    backups,
    schedule,
    start(): void {
      if (stores.shop.replicationMode() === 'log' || stores.log.lastIndex() > 0) raftDriver.wakeUp()
      for (const part of lasting) part.start()
    },
    /** The clock has stopped, so no timer fires. Ends the waits of those who wait for an answer. */
    stop(): void {
      for (const part of [orders, raftDriver, cluster.snapshots, cluster.events]) part.stop()
      log.abandon()
    },
  }
}

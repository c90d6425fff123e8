/** Ties the rooms together, from the bottom to the top. Each hears of facts in the order in which it is built. */
import { UserService } from './accounts/accounts.ts'
import { AddressBook } from './accounts/address-book.ts'
import type { ReplicaOptions } from './options.ts'
import { Backups } from './backup/backups.ts'
import { Beacons } from './backup/beacons.ts'
import { BackupSchedule } from './backup/schedule.ts'
import { CartsAnywhere } from './carts/anywhere.ts'
import { CartService } from './carts/carts.ts'
import { LiveCarts } from './carts/live.ts'
import { Catalog } from './catalog/catalog.ts'
import { CatalogFeed } from './catalog/feed.ts'
import { ImportFinder } from './catalog/import-finder.ts'
import { Announcer } from './cluster/announcements.ts'
import { ClusterControlService } from './cluster/control.ts'
import { Draining } from './cluster/draining.ts'
import { PrimaryDuties } from './cluster/duties.ts'
import { Admission } from './cluster/joining/admission.ts'
import { Rendezvous } from './cluster/joining/rendezvous.ts'
import type { Lives } from './cluster/lives/lives.ts'
import { LinkMonitor } from './cluster/links.ts'
import { createLogBacklog } from './cluster/log-backlog.ts'
import { Members } from './cluster/members.ts'
import { ConditionWatch } from './cluster/operators/condition-watch.ts'
import { EventWatch } from './cluster/operators/event-watch.ts'
import { ClusterEvents } from './cluster/operators/events.ts'
import { History } from './cluster/operators/history.ts'
import { SelfReporter } from './cluster/operators/self-report.ts'
import { Presence } from './cluster/presence.ts'
import { Voting } from './cluster/primary.ts'
import { Readiness } from './cluster/readiness.ts'
import { Replication } from './cluster/replication.ts'
import { SiblingWatch } from './cluster/timelines/siblings.ts'
import { UserListeners } from './cluster/user-events.ts'
import { ClusterReads } from './cluster/view.ts'
import { ErasureService } from './erasure/erasures.ts'
import { ShopFeed } from './feed/feed.ts'
import { HomeClient } from './homes/home-client.ts'
import { HomeService } from './homes/home-service.ts'
import { Homes } from './homes/homes.ts'
import { Mover } from './homes/moving.ts'
import { initialCurrency } from './kit/currencies.ts'
import type { Environment } from './kit/environment.ts'
import type { Bounds } from './log/bounds.ts'
import { LogClient } from './log/client.ts'
import { Consensus } from './log/driver.ts'
import { LogClock } from './log/log-clock.ts'
import { requests, topics } from './messages.ts'
import { Peers } from './network/peers.ts'
import { OrdersAnywhere } from './orders/anywhere.ts'
import { OrderService } from './orders/orders.ts'
import { ImageInventory } from './pictures/inventory.ts'
import { PictureKeeping } from './pictures/keeping.ts'
import { Pictures } from './pictures/pictures.ts'
import { ImageSync } from './pictures/sync.ts'
import { PreferenceService } from './preferences/preferences.ts'
import { Applier } from './state/applier.ts'
import { tryOut } from './state/apply.ts'
import { StateChecks } from './state/checks.ts'
import { commandChecks } from './state/commands.ts'
import { Purger } from './state/purge.ts'
import { Scrubber } from './state/scrubber/scrubber.ts'
import { SnapshotShelf } from './state/snapshots/shelf.ts'
import { Snapshots } from './state/snapshots/transfer.ts'
import { WebhookService } from './webhooks/webhooks.ts'

type Options = ReplicaOptions &
  Environment & {
    readonly bounds: Bounds
    readonly lives: Lives
    readonly peers: Peers
    readonly fatal: (error: unknown) => void
  }

export type Parts = ReturnType<typeof wire>

/** One replicated log, its members, who is there, and what the merchant has set. */
function wireCluster(options: Options) {
  const { stores, loadPercent } = options
  const { shop } = stores
  const life = stores.log.life().id
  const logTime = new LogClock({ ...options, shop })
  const base = { ...options, life, shop, logTime }

  const shelf = new SnapshotShelf(base)
  const applier = new Applier({ ...base, log: stores.log })
  const consensus = new Consensus({ ...base, applier, oldestRead: () => shelf.pinnedIndex() })
  consensus.applied.on(() => logTime.applied())
  shop.replaced.on(() => logTime.applied())
  const readiness = new Readiness()
  readiness.add(() => consensus.halted)

  const members = new Members({ ...base, consensus })
  const announcer = new Announcer({ ...base, members, consensus })
  announcer.heard.on(({ logTimeMs }) => logTime.heard(logTimeMs))
  const voting = new Voting({ ...base, members, announcer, consensus })
  const presence = new Presence({ ...base, members, consensus })
  presence.changed.on((member, isAlive) => {
    if (!isAlive) voting.died(member)
  })
  presence.says(() => ({ loadPercent: Math.max(0, loadPercent()) }))
  const log = new LogClient({ ...base, presence, voting, consensus, checks: commandChecks(shop) })
  const admission = new Admission({ ...base, members, presence, log })
  const rendezvous = new Rendezvous({ ...base, members, announcer, log, readiness })
  const events = new UserListeners()
  const clusterEvents = new ClusterEvents(base)
  const history = new History({ ...base, members, presence, voting })
  const eventWatch = new EventWatch({ ...base, events: clusterEvents, history, members, presence })
  const draining = new Draining({ ...base, local: stores.local, members, presence, readiness, consensus })
  const selfReporter = new SelfReporter({ ...base, consensus, draining, presence })
  const replication = new Replication({ ...base, draining, members, presence })
  replication.register('log', createLogBacklog({ ...base, announcer, consensus, voting }))
  const services = { members, announcer, voting, presence, log, events, draining, readiness, consensus }
  const links = new LinkMonitor({ ...base, ...services })
  const snapshots = new Snapshots({ ...base, ...services, shelf })
  const preferences = new PreferenceService({ ...base, ...services, replication })
  const siblings = new SiblingWatch({ ...base, members, presence })
  const monitoring = { siblings, clusterEvents, history, eventWatch, links, replication, selfReporter }
  return { ...base, ...services, ...monitoring, snapshots, preferences, admission, rendezvous }
}

function wireCatalog(cluster: ReturnType<typeof wireCluster>) {
  const { members, settings, stores } = cluster
  const catalogFeed = new CatalogFeed(cluster)
  const catalog = new Catalog({
    ...cluster,
    feed: catalogFeed,
    currency: () => members.currency() ?? initialCurrency(settings.currency),
    tryOut: (command) => tryOut(stores.shop, command),
  })
  return { catalogFeed, catalog, scrubber: new Scrubber({ ...cluster, catalogAudit: catalogFeed.audit }) }
}

/** The shoppers' data, at their homes and from any other node. */
function wireShoppers(cluster: ReturnType<typeof wireCluster>, catalog: Catalog) {
  const homes = new Homes(cluster)
  const mover = new Mover(cluster, homes)
  const homeClient = new HomeClient(cluster, homes)
  const homeService = new HomeService(cluster, homes, (version) => catalog.waitForVersion(version))
  const carts = new CartService(cluster, homes)
  const cartsAnywhere = new CartsAnywhere(cluster, homeClient, homeService, carts)
  const liveCarts = new LiveCarts(cluster, homes, cartsAnywhere, carts)
  const users = new UserService(cluster, homes, carts)
  const addresses = new AddressBook(cluster)
  const orders = new OrderService(cluster, carts, homes)
  const ordersAnywhere = new OrdersAnywhere(cluster, homeClient, homeService, orders)
  const served = { carts, cartsAnywhere, liveCarts, users, addresses, orders, ordersAnywhere }
  return { homes, mover, homeClient, erasures: new ErasureService(cluster), ...served }
}

/** The feed and the webhooks, for other programs. */
function wirePrograms(cluster: ReturnType<typeof wireCluster>) {
  const feed = new ShopFeed(cluster)
  return { feed, webhooks: new WebhookService({ ...cluster, feed }) }
}

function wirePictures(cluster: ReturnType<typeof wireCluster> & { readonly catalogFeed: CatalogFeed }) {
  const inventory = new ImageInventory(cluster)
  const pictures = new Pictures(cluster, inventory)
  const imageSync = new ImageSync(cluster, inventory, pictures)
  return { pictures, imageSync, pictureKeeping: new PictureKeeping(cluster, inventory, pictures) }
}

function wireBackups(
  cluster: ReturnType<typeof wireCluster> & ReturnType<typeof wirePictures> & { readonly catalog: Catalog },
  users: UserService,
  { schedule = null }: Options,
) {
  const backups = new Backups(cluster)
  return {
    backups,
    beacons: new Beacons({ ...cluster, store: schedule?.place ?? null }),
    schedule: new BackupSchedule({ ...cluster, backups, schedule, erased: users.erased }),
  }
}

export function wire(options: Options) {
  const cluster = wireCluster(options)
  const { stores, members, consensus, log } = cluster

  const duties = new PrimaryDuties(cluster)
  const stateChecks = new StateChecks(cluster)

  const { catalogFeed, catalog, scrubber } = wireCatalog(cluster)
  const imports = new ImportFinder(cluster)

  const pictures = wirePictures({ ...cluster, catalogFeed })
  const shoppers = wireShoppers(cluster, catalog)
  const { homes, mover, carts, orders, users, liveCarts } = shoppers

  const reads = new ClusterReads({
    ...cluster,
    halted: () => consensus.halted ?? catalogFeed.audit.problem(),
  })
  const programs = wirePrograms(cluster)
  const condition = new ConditionWatch({ ...cluster, reads })
  const control = new ClusterControlService({ ...cluster, reads })
  const { backups, beacons, schedule } = wireBackups({ ...cluster, ...pictures, catalog }, users, options)
  options.peers.checkComplete(requests, topics)
  cluster.replication.checkComplete()

  const { rendezvous, admission, presence, announcer, voting, history, eventWatch } = cluster
  const floor = [members, rendezvous, admission, presence, announcer, voting, consensus, duties, stateChecks]
  const events = [cluster.links, liveCarts, history, eventWatch, condition, programs.webhooks]
  const copies = [catalogFeed, pictures.imageSync, pictures.pictureKeeping]
  const shop = [...copies, homes, mover, carts, orders, users, ...events, schedule]
  const erasure = [shoppers.erasures, new Purger(cluster)]
  /** The parts that run by themselves, in the order in which they start. */
  const lasting = [...floor, ...shop, cluster.siblings, beacons, scrubber, ...erasure]
  return {
    ...cluster,
    ...shoppers,
    ...pictures,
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
      if (stores.shop.feed() === 'log' || stores.log.lastIndex() > 0) consensus.wakeUp()
      for (const part of lasting) part.start()
    },
    /** The clock has stopped, so no timer fires. Ends the waits of those who wait for an answer. */
    stop(): void {
      for (const part of [orders, consensus, cluster.snapshots, cluster.events]) part.stop()
      log.abandon()
    },
  }
}

/**
 * All that `http/` may call of a node. The rooms say what each method promises. A method that fails throws a Fault; anything
 * else is a bug.
 */
import type { AddressBook } from './shop/accounts/address-book.ts'
import type { UserService } from './shop/accounts/accounts.ts'
import type { BackupService } from './shop/backup/backups.ts'
import type { CartProxy } from './shop/carts/proxy.ts'
import type { CartService } from './shop/carts/carts.ts'
import type { CartSubscriptions } from './shop/carts/subscriptions.ts'
import type { CatalogService } from './shop/catalog/catalog.ts'
import type { ImportFinder } from './shop/catalog/import-finder.ts'
import type { NodeAddress } from './core/cluster/member.ts'
import type { ClusterEvents } from './shop/monitoring/events.ts'
import type { StatsHistory } from './shop/monitoring/stats-history.ts'
import type { ErasureService } from './shop/erasure/erasures.ts'
import type { EventFeed } from './shop/events/feed.ts'
import type { Homes } from './core/homes/homes.ts'
import type { ClusterTime } from './util/clock.ts'
import { MetricsService } from './metrics.ts'
import type { OrderProxy } from './shop/orders/proxy.ts'
import { computeOrderId } from './shop/orders/checkout.ts'
import type { OrderService } from './shop/orders/orders.ts'
import type { ImageService } from './shop/images/images.ts'
import type { SettingsService } from './shop/settings/settings.ts'
import type { WebhookService } from './shop/webhooks/webhooks.ts'
import type { SoukNode } from './node.ts'

export type { HomeLocation as Assignment } from './core/homes/homes.ts'
export type { Setting as Preference, SettingValue as Preferred } from './shop/settings/setting.ts'

export type NodeApi = {
  readonly self: NodeAddress
  /** The time for sessions and all else that expires: the same at every node, whatever its own clock says. */
  readonly clusterTime: ClusterTime
  /** Where the numbers of the shop's timeline begin: 0 unless it was restored or recovered. */
  readonly timelineOffset: () => number
  readonly catalog: CatalogService
  readonly settings: SettingsService
  readonly users: Omit<UserService, 'start' | 'erased' | 'endSessions' | 'verifyPassword'>
  readonly addresses: AddressBook
  readonly carts: Pick<CartProxy, 'view' | 'change'> &
    Pick<CartService, 'localView'> & { readonly homeOf: Homes['getHomeAddress'] }
  readonly orders: Pick<OrderProxy, 'place'> &
    Pick<OrderService, 'get' | 'list' | 'listLocal' | 'cancel' | 'change' | 'summary'> & {
      readonly computeId: typeof computeOrderId
    }
  readonly erasures: Pick<ErasureService, 'preview' | 'erase' | 'deleteAccount'>
  readonly feed: Pick<EventFeed, 'read' | 'follow'>
  readonly webhooks: Omit<WebhookService, 'start' | 'counts'>
  readonly imports: ImportFinder
  readonly images: Pick<ImageService, 'add' | 'size'>
  readonly cluster: SoukNode['parts']['cluster']
  readonly backups: BackupService
  readonly metrics: MetricsService
  readonly onUserEvent: CartSubscriptions['listen']
  readonly clusterEvents: Pick<ClusterEvents, 'after' | 'follow'>
  readonly history: Pick<StatsHistory, 'read' | 'countsAnswers'>
}

export function createApi(parts: SoukNode['parts']): NodeApi {
  const { nodeConfig, stores, transport, diskSpace } = parts
  const { carts, orders, homes, cartSubscriptions, clusterEvents, cartProxy, orderProxy } = parts
  const metrics = new MetricsService({
    ...parts,
    diskSpace,
    databaseSizes: () => ({ log: stores.log.sizeBytes(), shop: stores.shop.sizeBytes() }),
    gossip: () => transport.gossipTraffic(),
    outbox: () => stores.local.outbox.summary().count,
    carts: () => carts.counts(),
    webhooks: () => parts.webhooks.counts(),
    backupAge: () => parts.backupScheduler.age(),
  })
  return {
    self: { node: nodeConfig.node, url: nodeConfig.nodeUrl },
    clusterTime: parts.clusterTime,
    timelineOffset: () => stores.shop.timelines.current()?.firstEvent ?? 0,
    catalog: parts.catalog,
    settings: parts.settings,
    users: parts.users,
    addresses: parts.addresses,
    carts: {
      view: (user, purpose) => cartProxy.view(user, purpose),
      change: (user, change, key) => cartProxy.change(user, change, key),
      localView: (user) => carts.localView(user),
      homeOf: (user) => homes.getHomeAddress(user),
    },
    orders: {
      computeId: computeOrderId,
      place: (user, request) => orderProxy.place(user, request),
      get: (id, user) => orders.get(id, user),
      list: (query) => orders.list(query),
      listLocal: (query) => orders.listLocal(query),
      cancel: (user, id) => orders.cancel(user, id),
      change: (id, change, command) => orders.change(id, change, command),
      summary: (from) => orders.summary(from),
    },
    erasures: parts.erasures,
    feed: parts.feed,
    webhooks: parts.webhooks,
    imports: parts.imports,
    images: parts.images,
    cluster: parts.cluster,
    backups: parts.backups,
    metrics,
    onUserEvent: (user, listener) => cartSubscriptions.listen(user, listener),
    clusterEvents,
    history: parts.statsHistory,
  }
}

/**
 * All that `http/` may call of a node. The rooms say what each method promises. A method that fails throws a Fault; anything
 * else is a bug.
 */
import type { AddressBook } from './accounts/address-book.ts'
import type { UserService } from './accounts/accounts.ts'
import type { Backups } from './backup/backups.ts'
import type { CartsAnywhere } from './carts/anywhere.ts'
import type { CartService } from './carts/carts.ts'
import type { LiveCarts } from './carts/live.ts'
import type { Catalog } from './catalog/catalog.ts'
import type { ImportFinder } from './catalog/import-finder.ts'
import type { ClusterControlService } from './cluster/control.ts'
import type { NodeAddress } from './cluster/member.ts'
import type { ClusterEvents } from './cluster/operators/events.ts'
import type { History } from './cluster/operators/history.ts'
import type { ErasureService } from './erasure/erasures.ts'
import type { ShopFeed } from './feed/feed.ts'
import type { Homes } from './homes/homes.ts'
import type { LogTime } from './kit/clock.ts'
import { MetricsService } from './metrics.ts'
import type { ReplicaOptions } from './options.ts'
import type { OrdersAnywhere } from './orders/anywhere.ts'
import { orderIdOf } from './orders/freezing.ts'
import type { OrderService } from './orders/orders.ts'
import type { Pictures } from './pictures/pictures.ts'
import type { PreferenceService } from './preferences/preferences.ts'
import type { WebhookService } from './webhooks/webhooks.ts'
import type { Parts } from './wiring.ts'

export type { Assignment } from './homes/homes.ts'
export type { Preference, Preferred } from './preferences/preference.ts'

export type Replica = {
  readonly self: NodeAddress
  /** The time for sessions and all else that expires: the same at every node, whatever its own clock says. */
  readonly logTime: LogTime
  /** Where the numbers of the shop's timeline begin: 0 unless it was restored or recovered. */
  readonly timelineOffset: () => number
  readonly catalog: Catalog
  readonly preferences: PreferenceService
  readonly users: Omit<UserService, 'start' | 'erased'>
  readonly addresses: AddressBook
  readonly carts: Pick<CartsAnywhere, 'view' | 'change'> &
    Pick<CartService, 'localView'> & { readonly homeOf: Homes['addressOf'] }
  readonly orders: Pick<OrdersAnywhere, 'place'> &
    Pick<OrderService, 'get' | 'list' | 'listLocal' | 'cancel' | 'change' | 'summary'> & {
      readonly computeId: typeof orderIdOf
    }
  readonly erasures: Pick<ErasureService, 'preview' | 'erase'>
  readonly feed: Pick<ShopFeed, 'read' | 'follow'>
  readonly webhooks: Omit<WebhookService, 'start' | 'counts'>
  readonly imports: ImportFinder
  readonly pictures: Pick<Pictures, 'add' | 'size'>
  readonly cluster: ClusterControlService
  readonly backups: Backups
  readonly metrics: MetricsService
  readonly onUserEvent: LiveCarts['listen']
  readonly clusterEvents: Pick<ClusterEvents, 'after' | 'follow'>
  readonly history: Pick<History, 'read' | 'countsAnswers'>
}

export function createApi(
  parts: Parts,
  {
    settings,
    stores,
    transport,
    diskSpace,
  }: Pick<ReplicaOptions, 'settings' | 'stores' | 'transport' | 'diskSpace'>,
): Replica {
  const { carts, orders, homes, liveCarts, clusterEvents, history, cartsAnywhere, ordersAnywhere } = parts
  const metrics = new MetricsService({
    ...parts,
    diskSpace,
    databaseSizes: () => ({ log: stores.log.sizeBytes(), shop: stores.shop.sizeBytes() }),
    gossip: () => transport.gossipTraffic(),
    outbox: () => stores.local.outbox.summary().count,
    carts: () => carts.counts(),
    webhooks: () => parts.webhooks.counts(),
    backupAge: () => parts.schedule.age(),
  })
  return {
    self: { node: settings.node, url: settings.nodeUrl },
    logTime: parts.logTime,
    timelineOffset: () => stores.shop.timelines.current()?.firstEvent ?? 0,
    catalog: parts.catalog,
    preferences: parts.preferences,
    users: parts.users,
    addresses: parts.addresses,
    carts: {
      view: (user, purpose) => cartsAnywhere.view(user, purpose),
      change: (user, change, key) => cartsAnywhere.change(user, change, key),
      localView: (user) => carts.localView(user),
      homeOf: (user) => homes.addressOf(user),
    },
    orders: {
      computeId: orderIdOf,
      place: (user, request) => ordersAnywhere.place(user, request),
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
    pictures: parts.pictures,
    cluster: parts.control,
    backups: parts.backups,
    metrics,
    onUserEvent: (user, listener) => liveCarts.listen(user, listener),
    clusterEvents,
    history,
  }
}

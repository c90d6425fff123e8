import type { Replica } from './api.ts'
import { MetricsService } from './metrics.ts'
import type { ReplicaOptions } from './options.ts'
import type { Parts } from './wiring.ts'

/** Builds the view that `http/` has of a node. */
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
    outbox: () => stores.local.outbox.all().length,
    carts: () => carts.counts(),
    webhooks: () => parts.webhooks.counts(),
    backupAge: () => parts.schedule.age(),
  })
  return {
    self: { node: settings.node, url: settings.nodeUrl },
    logTime: parts.logTime,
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
      place: (user, request) => ordersAnywhere.place(user, request),
      get: (id, user) => orders.get(id, user),
      list: (query) => orders.list(query),
      listLocal: (query) => orders.listLocal(query),
      cancel: (user, id) => orders.cancel(user, id),
      change: (id, change, command) => orders.change(id, change, command),
      summary: (from) => orders.summary(from),
    },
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

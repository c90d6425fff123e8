/** Waits for the healed cluster to converge, and records the final state of each node. */

import { setTimeout as sleep } from 'node:timers/promises'
import { sum } from 'es-toolkit/math'
import { store } from '#test/sim/clients/checkout-settings.ts'
import { until, type ChaosCluster } from './harness/cluster.ts'
import type { Host } from './harness/host.ts'
import { TimeoutError } from './harness/timeout.ts'
import type { CartSeen, OrderSeen, View } from './history.ts'
import { sendRequest } from './workload/http.ts'
import {
  cartSeen,
  orderSeen,
  productSeen,
  type AdminOrderDocument,
  type CartDocument,
  type OrderDocument,
  type SessionDocument,
} from './workload/responses.ts'
import type { ChaosShopper } from './workload/shopper.ts'
import type { StoreManager } from './workload/store-manager.ts'

/** Ample for anti-entropy, which runs every two seconds, and for deciding pending orders. */
const settleTimeoutMs = 60_000
const pageSize = 200
const cartTimeoutMs = 30_000
/** A non-voter learns of a sale with the primary's next announcement, and counts as settled until then. */
const saleDelayMs = 3_000
const salePollMs = 100

/** Describes how the nodes differ, or returns null if they agree. */
function disagreement(cluster: ChaosCluster, views: readonly (View | null)[]): string | null {
  const missing = cluster.hosts.find((_, index) => !views[index])
  if (missing !== undefined) return `${missing.name} does not respond`
  const all = views.filter((view) => view !== null)
  const restless = all.filter(({ settled }) => !settled).map(({ node }) => node)
  if (restless.length > 0) return `${restless.join()} not settled`
  const catalogs = all.map(({ node, catalog }) => `${node} ${catalog.version}`)
  if (new Set(all.map(({ catalog }) => `${catalog.version} ${catalog.digest}`)).size > 1)
    return `catalogs of ${catalogs.join(', ')}`
  const books = all.flatMap(({ node, orders }) => (orders === null ? [] : [{ node, ...orders }]))
  if (new Set(books.map(({ count, digest }) => `${count} ${digest}`)).size > 1)
    return `orders of ${books.map(({ node, count }) => `${node} ${count}`).join(', ')}`
  return null
}

/** Reads all pages of a list from one node. */
export async function allPages<T>(cluster: ChaosCluster, host: Host, path: string): Promise<T[]> {
  const found: T[] = []
  let cursor: string | null = ''
  while (cursor !== null) {
    const more: string = cursor === '' ? '' : `&cursor=${encodeURIComponent(cursor)}`
    const response = await sendRequest(`${host.url}${path}&limit=${pageSize}${more}`, {
      token: cluster.adminToken,
      timeoutMs: settleTimeoutMs,
    })
    if (response.status !== 200) throw new Error(`${path} at ${host.name} returned ${response.status}`)
    const page = response.json as { items: T[]; next: string | null }
    found.push(...page.items)
    cursor = page.next
  }
  return found
}

async function recordCatalogAndOrders(cluster: ChaosCluster, views: readonly View[]): Promise<void> {
  const { recorder } = cluster
  const voters = new Set(views.flatMap((view) => view.voters))
  for (const host of cluster.hosts) {
    const final = { type: 'final', node: host.name } as const
    const documents = await allPages<Parameters<typeof productSeen>[0]>(cluster, host, '/api/admin/products?')
    const products = documents.map(productSeen)
    recorder.add({ ...final, of: 'products', products, atMs: recorder.nowMs() })
    if (!voters.has(host.name)) continue
    const rows = await allPages<OrderDocument>(cluster, host, '/api/admin/orders?local=true')
    const orders: OrderSeen[] = rows.map(orderSeen)
    recorder.add({ ...final, of: 'orders', orders, atMs: recorder.nowMs() })
  }
}

/** Polls a session's cart until it is complete. */
async function completeCart(cluster: ChaosCluster, token: string): Promise<CartSeen | null> {
  let cart: CartSeen | null = null
  let turn = 0
  const readCart = async (): Promise<string | null> => {
    const host = cluster.hosts[turn % cluster.hosts.length] as Host
    turn += 1
    const response = await sendRequest(`${host.url}/api/cart`, { token })
    if (response.status !== 200) return `${response.status} ${response.problem} at ${host.name}`
    cart = cartSeen(response.json as CartDocument)
    return cart.complete ? null : `incomplete at ${cart.home}`
  }
  await until('the cart is complete', readCart, cartTimeoutMs)
  return cart
}

/** Describes the replica of the user's cart on each node of `set`. */
async function readCopies(
  cluster: ChaosCluster,
  user: string,
  set: SessionDocument['serverSet'],
): Promise<{ [node: string]: string }> {
  const copies: { [node: string]: string } = {}
  for (const { node } of set) {
    const path = `/api/admin/carts/${user}?local=true`
    const response = await sendRequest(`${cluster.host(node).url}${path}`, { token: cluster.adminToken })
    const document = response.json as (CartDocument & { ordering: unknown[] }) | null
    const items = (document?.items ?? []).map(({ sku, quantity }) => `${quantity} ${sku}`).sort()
    copies[node] = [...items, ...(document?.ordering ?? []).map((one) => JSON.stringify(one))].join(', ')
  }
  return copies
}

async function recordCart(
  cluster: ChaosCluster,
  { process, user, token }: { process: string; user: string; token: string },
  salesKnownAtMs: number,
): Promise<void> {
  const { recorder, hosts } = cluster
  const cart = await completeCart(cluster, token)
  if (cart === null) return
  recorder.add({ type: 'final', of: 'cart', process, user, cart, atMs: recorder.nowMs() })
  const session = await sendRequest(`${(hosts[0] as Host).url}/api/session`, { token })
  const set = session.status === 200 ? (session.json as SessionDocument).serverSet : []
  let copies = await readCopies(cluster, user, set)
  while (new Set(Object.values(copies)).size > 1 && performance.now() < salesKnownAtMs) {
    await sleep(salePollMs)
    copies = await readCopies(cluster, user, set)
  }
  recorder.add({ type: 'final', of: 'replicas', user, copies, atMs: recorder.nowMs() })
}

/** Runs a step of the run. If it throws, records that as stuck and returns false. */
export async function noteStuck(cluster: ChaosCluster, work: () => Promise<void>): Promise<boolean> {
  const { recorder } = cluster
  try {
    await work()
    return true
  } catch (error) {
    const { message: why, stack = '' } = error instanceof Error ? error : new Error(String(error))
    const isTimeout = error instanceof TimeoutError
    recorder.add({ type: 'final', of: 'stuck', why, isTimeout, stack, atMs: recorder.nowMs() })
    return false
  }
}

/** Records the final state. A step that times out is recorded as stuck, and the remaining steps still run. */
export async function recordEnd(cluster: ChaosCluster, shoppers: readonly ChaosShopper[]): Promise<void> {
  const { recorder } = cluster
  await noteStuck(cluster, () => cluster.whole())
  // A second read could find a node behind again, because jobs and payments keep writing to the log.
  let lastViews: readonly (View | null)[] = []
  await noteStuck(cluster, () =>
    until(
      'all nodes agree and are settled',
      async () => {
        lastViews = await cluster.views()
        return disagreement(cluster, lastViews)
      },
      settleTimeoutMs,
    ),
  )
  const salesKnownAtMs = performance.now() + saleDelayMs
  const views = lastViews.filter((view) => view !== null)
  recorder.add({ type: 'final', of: 'views', views, atMs: recorder.nowMs() })
  await noteStuck(cluster, () => recordCatalogAndOrders(cluster, views))
  for (const identity of shoppers.flatMap((shopper) => shopper.identities()))
    await noteStuck(cluster, () => recordCart(cluster, identity, salesKnownAtMs))
}

/** Reads all orders that were placed in the shop that `host` belongs to. */
export async function readPlacedOrders(
  cluster: ChaosCluster,
  host = cluster.hosts[0] as Host,
): Promise<AdminOrderDocument[]> {
  const orders = await allPages<AdminOrderDocument>(cluster, host, '/api/admin/orders?')
  return orders.filter(({ number }) => number !== null)
}

/**
 * Counts the units of `sku` that the orders have taken from stock. The clients ship only whole orders and
 * refund only amounts, so an order keeps all its units unless the order ends before shipping.
 */
function countSold(orders: readonly AdminOrderDocument[], sku: string): number {
  const keepsUnits = ({ status, history }: AdminOrderDocument): boolean =>
    status === 'placed' || status === 'paid' || history.some((entry) => entry.status === 'shipped')
  return orders
    .filter(keepsUnits)
    .flatMap(({ lines }) => lines.filter((line) => line.sku === sku))
    .reduce((sum, { quantity }) => sum + quantity, 0)
}

/** Records how many units of each tracked SKU were supplied, sold and left. Call it after `recordEnd`. */
export async function recordStock(cluster: ChaosCluster, manager: StoreManager): Promise<void> {
  const { recorder } = cluster
  const host = cluster.hosts[0] as Host
  await noteStuck(cluster, async () => {
    await manager.resolveRestocks()
    const orders = await readPlacedOrders(cluster)
    const readLevels = (query: string) =>
      allPages<{ sku: string; quantity: number; committed: number }>(
        cluster,
        host,
        `/api/admin/stock?${query}`,
      )
    const levels = [...(await readLevels('')), ...(await readLevels(`store=${store.id}&`))]
    const openOrders = orders.filter(({ status }) => status === 'placed' || status === 'paid')
    for (const [sku, supplied] of manager.supplied) {
      const own = levels.filter((level) => level.sku === sku)
      const quantities = own.map(({ quantity }) => quantity)
      const shelves = {
        left: sum(quantities),
        lowest: Math.min(...quantities),
        committed: sum(own.map((one) => one.committed)),
      }
      const ordered = { sold: countSold(orders, sku), open: countSold(openOrders, sku) }
      recorder.add({
        type: 'final',
        of: 'stock',
        sku,
        supplied,
        ...shelves,
        ...ordered,
        atMs: recorder.nowMs(),
      })
    }
  })
}

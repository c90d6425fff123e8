/** Helpers that read and wait for the state of a test cluster. */

import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { until, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient } from './api-client.ts'
import { sampleSkus } from './busy-shopper.ts'
import type { OrderBody } from './shopper.ts'

/** Fetches a node's view of the cluster. */
export async function fetchStatus(cluster: TestCluster, node: string): Promise<ClusterView> {
  const response = await fetch(cluster.url(node, '/api/cluster'), { signal: AbortSignal.timeout(5_000) })
  return (await response.json()) as ClusterView
}

/** Fetches the status of all `nodes`, or returns null if any does not respond. */
export async function fetchStatuses(
  cluster: TestCluster,
  nodes: readonly string[],
): Promise<ClusterView[] | null> {
  return await Promise.all(nodes.map((node) => fetchStatus(cluster, node))).catch(() => null)
}

/** Returns the names of the voters. */
export function voterNames({ members }: ClusterView): string[] {
  return members.filter(({ voter }) => voter).map(({ node }) => node)
}

/** Returns whether all nodes see each other as alive. Only then is it safe to kill another one. */
export async function allAlive(cluster: TestCluster, nodes: readonly string[]): Promise<boolean> {
  const views = await fetchStatuses(cluster, nodes)
  return views?.flatMap(({ members }) => members).every(({ alive }) => alive) === true
}

/** Waits until all `nodes` agree on a primary other than `former`, and returns its name. */
export async function waitForPrimary(
  cluster: TestCluster,
  nodes: readonly string[],
  former?: string,
): Promise<string> {
  return await until('all know one primary', async () => {
    const views = await fetchStatuses(cluster, nodes)
    const named = [...new Set(views?.map(({ primary }) => primary?.node))]
    return named.length === 1 && named[0] !== former && named[0]
  })
}

/** Waits until all nodes have the same catalog, all voters have the same orders, and no cart awaits sync. */
export async function waitForConvergence(
  cluster: TestCluster,
  nodes: readonly string[],
  timeoutMs?: number,
): Promise<ClusterView[]> {
  const isSettled = async (): Promise<ClusterView[] | false> => {
    const views = (await fetchStatuses(cluster, nodes)) ?? []
    const catalogs = new Set(views.map(({ catalog }) => JSON.stringify(catalog)))
    const books = new Set(views.flatMap(({ orders }) => (orders === null ? [] : [JSON.stringify(orders)])))
    return catalogs.size === 1 && books.size === 1 && views.every((view) => view.settled) && views
  }
  return await until('all nodes agree and are settled', isSettled, timeoutMs)
}

/** Returns all orders that a voter stores, by id. */
export async function fetchOrders(cluster: TestCluster, node: string): Promise<Map<string, OrderBody>> {
  const found = new Map<string, OrderBody>()
  let cursor: string | null = null
  do {
    const more: string = cursor === null ? '' : `&cursor=${encodeURIComponent(cursor)}`
    const response = await fetch(cluster.url(node, `/api/admin/orders?local=true&limit=200${more}`), {
      headers: cluster.adminHeaders(),
      signal: AbortSignal.timeout(5_000),
    })
    const page = (await response.json()) as { items: OrderBody[]; next: string | null }
    for (const order of page.items) {
      if (found.has(order.id)) throw new Error(`${order.id} is there twice at ${node}`)
      found.set(order.id, order)
    }
    cursor = page.next
  } while (cursor !== null)
  return found
}

/** Adds the products that test shoppers buy, and waits until every node has them. */
export async function addSampleProducts(cluster: TestCluster, nodes: readonly string[]): Promise<void> {
  const api = new ApiClient(cluster, nodes)
  for (const sku of sampleSkus) await api.putProduct('n1', sku.toLowerCase(), 1_000)
  await waitForConvergence(cluster, nodes)
}

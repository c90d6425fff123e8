/** The state that the nodes of a test cluster report, and the products that its shoppers buy. */
import type { ClusterView } from '../../node/cluster/view.ts'
import { until } from '../worlds/real-cluster.ts'
import type { TestCluster } from '../worlds/real-cluster.ts'
import { ApiClient } from './api-client.ts'
import { sampleSkus } from './busy-shopper.ts'
import type { OrderAnswer } from './shopper.ts'

export async function viewOf(cluster: TestCluster, node: string): Promise<ClusterView> {
  const response = await fetch(cluster.url(node, '/api/cluster'), { signal: AbortSignal.timeout(5_000) })
  return (await response.json()) as ClusterView
}

/** Null while one of them does not answer. */
export async function viewsOf(cluster: TestCluster, nodes: readonly string[]): Promise<ClusterView[] | null> {
  return await Promise.all(nodes.map((node) => viewOf(cluster, node))).catch(() => null)
}

export function votersOf({ members }: ClusterView): string[] {
  return members.filter(({ voter }) => voter).map(({ node }) => node)
}

/** Each node takes each for alive: until then the cluster has lost two when another one is killed. */
export async function allAlive(cluster: TestCluster, nodes: readonly string[]): Promise<boolean> {
  const views = await viewsOf(cluster, nodes)
  return views?.flatMap(({ members }) => members).every(({ alive }) => alive) === true
}

/** The primary that all these nodes know, when it is another than `former`. */
export async function primaryOf(
  cluster: TestCluster,
  nodes: readonly string[],
  former?: string,
): Promise<string> {
  return await until('all know one primary', async () => {
    const views = await viewsOf(cluster, nodes)
    const named = [...new Set(views?.map(({ primary }) => primary?.node))]
    return named.length === 1 && named[0] !== former && named[0]
  })
}

/** Every node at one catalog, every voter with the same orders, nothing left to deliver. */
export async function settled(
  cluster: TestCluster,
  nodes: readonly string[],
  timeoutMs?: number,
): Promise<ClusterView[]> {
  const isSettled = async (): Promise<ClusterView[] | false> => {
    const views = (await viewsOf(cluster, nodes)) ?? []
    const catalogs = new Set(views.map(({ catalog }) => JSON.stringify(catalog)))
    const books = new Set(views.flatMap(({ orders }) => (orders === null ? [] : [JSON.stringify(orders)])))
    return catalogs.size === 1 && books.size === 1 && views.every((view) => view.settled) && views
  }
  return await until('all nodes agree and are settled', isSettled, timeoutMs)
}

/** All orders on the disk of a voter, by id. */
export async function ordersOf(cluster: TestCluster, node: string): Promise<Map<string, OrderAnswer>> {
  const found = new Map<string, OrderAnswer>()
  let cursor: string | null = null
  do {
    const more: string = cursor === null ? '' : `&cursor=${encodeURIComponent(cursor)}`
    const response = await fetch(cluster.url(node, `/api/admin/orders?local=true&limit=200${more}`), {
      headers: cluster.adminHeaders(),
      signal: AbortSignal.timeout(5_000),
    })
    const page = (await response.json()) as { items: OrderAnswer[]; next: string | null }
    for (const order of page.items) {
      if (found.has(order.id)) throw new Error(`${order.id} is there twice at ${node}`)
      found.set(order.id, order)
    }
    cursor = page.next
  } while (cursor !== null)
  return found
}

/** Puts all that shoppers buy into the catalog of every node. */
export async function sell(cluster: TestCluster, nodes: readonly string[]): Promise<void> {
  const api = new ApiClient(cluster, nodes)
  for (const sku of sampleSkus) await api.putProduct('n1', sku.toLowerCase(), 1_000)
  await settled(cluster, nodes)
}

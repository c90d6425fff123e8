import { tryFetch, ClusterClient, fetchClusterStatus } from '../../cli/client.ts'
import type { ClusterView } from '../../node/ops/monitoring/status.ts'
import { getClusterFiles, type LocalNode } from './directory.ts'

/**
 * Timeout of a health or status request. A local node responds in milliseconds, so a slower one is not ready.
 */
const requestTimeoutMs = 1_000

/** Creates an admin client that connects to the node. */
export function createClient(directory: string, node: LocalNode): ClusterClient {
  return new ClusterClient(node.url, getClusterFiles(directory).adminToken)
}

/** Returns true if the node passes its readiness probe. */
export async function isReady(node: LocalNode): Promise<boolean> {
  const response = await tryFetch(`${node.url}/readyz`, { timeoutMs: requestTimeoutMs })
  return response?.status === 200
}

/** Returns the name of the node that responds at `url`, or null if no Souk node does. */
export async function fetchNodeName(url: string): Promise<string | null> {
  const response = await tryFetch(`${url}/healthz`, { timeoutMs: requestTimeoutMs })
  return response?.headers.get('souk-node') ?? null
}

/** Returns the node's view of the cluster, or null if no Souk node responds at its URL. */
export async function fetchClusterView(node: LocalNode): Promise<ClusterView | null> {
  return await fetchClusterStatus(node.url, requestTimeoutMs)
}

import { tryFetch, ClusterClient, fetchClusterStatus } from '#cli/client.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { tryParseJson } from '#util/json.ts'
import { getClusterFiles, type LocalNode } from './directory.ts'

/** The timeout of a probe. An idle node responds in milliseconds, but one on a busy machine in seconds. */
export const statusTimeoutMs = 3_000
/** The timeout of a read that a command can't do without, and that it sends to a node that is ready. */
const adminReadTimeoutMs = 60_000

/**
 * What a running node's readiness probe shows. A `starting` node has not opened its port yet, a `busy` one
 * does not respond in time, and an `unready` one responds that it can't serve, for example while it joins.
 * A `removed` one has learned that it is no member any more, for example after a removal in the console.
 */
export type Readiness = 'ready' | 'starting' | 'busy' | 'unready' | 'removed'

/** Creates an admin client that connects to the node. */
export function createClient(directory: string, node: LocalNode): ClusterClient {
  return new ClusterClient(node.url, getClusterFiles(directory).adminToken, adminReadTimeoutMs)
}

/** Sends one readiness probe to the node. */
export async function probeReadiness({ url }: Pick<LocalNode, 'url'>, timeoutMs: number): Promise<Readiness> {
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    const response = await fetch(`${url}/readyz`, { signal })
    const problem = tryParseJson(await response.text()) as { removed?: boolean } | null | undefined
    return response.ok ? 'ready' : problem?.removed === true ? 'removed' : 'unready'
  } catch {
    return signal.aborted ? 'busy' : 'starting'
  }
}

/** Returns what the readiness probe says about a node that is not ready, or null if it says nothing. */
export async function explainUnready({ url }: LocalNode): Promise<string | null> {
  const response = await tryFetch(`${url}/readyz`, { timeoutMs: statusTimeoutMs })
  const problem = tryParseJson((await response?.text()) ?? '') as { detail?: string } | null | undefined
  return problem?.detail ?? null
}

/** Returns true if the node is ready, or will never be ready because it was removed from the cluster. */
export async function hasStarted(node: LocalNode): Promise<boolean> {
  return ['ready', 'removed'].includes(await probeReadiness(node, statusTimeoutMs))
}

/** Returns true if the node is running, and knows that it was removed from the cluster. */
export async function isRemoved(node: LocalNode): Promise<boolean> {
  return (await probeReadiness(node, statusTimeoutMs)) === 'removed'
}

/** Returns the name of the node that responds at `url`, or null if no Souk node does. */
export async function fetchNodeName(url: string): Promise<string | null> {
  const response = await tryFetch(`${url}/healthz`, { timeoutMs: statusTimeoutMs })
  return response?.headers.get('souk-node') ?? null
}

/** Returns the node's view of the cluster, or null if no Souk node responds at its URL. */
export async function fetchClusterView(node: LocalNode): Promise<ClusterView | null> {
  return await fetchClusterStatus(node.url, statusTimeoutMs)
}

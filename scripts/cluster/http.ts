/** The launcher's requests to running nodes, beyond those of `souk`. */
import type { ClusterView } from '../../node/cluster/view.ts'
import { ask, ClusterClient, viewAt } from '../../command/client.ts'
import { filesOf, type NodePlace } from './directory.ts'

/** A local node answers in milliseconds; one that takes longer is not ready for shoppers. */
const askTimeoutMs = 1_000

export function clientOf(directory: string, place: NodePlace): ClusterClient {
  return new ClusterClient(place.url, filesOf(directory).adminToken)
}

export async function isReady(place: NodePlace): Promise<boolean> {
  const answer = await ask(`${place.url}/readyz`, { timeoutMs: askTimeoutMs })
  return answer?.status === 200
}

/** The name of the node that answers there, if it is one. */
export async function answeringNode(url: string): Promise<string | null> {
  const answer = await ask(`${url}/healthz`, { timeoutMs: askTimeoutMs })
  return answer?.headers.get('souk-node') ?? null
}

/** How the node sees the cluster; null when it does not answer, or when another program does. */
export async function clusterView(place: NodePlace): Promise<ClusterView | null> {
  return await viewAt(place.url, askTimeoutMs)
}

/** The state of a node's process. */
import { getClusterFiles, listNodes, shopAddress, type ClusterRecord, type LocalNode } from './directory.ts'
import type { ClusterView } from '../../node/shop/monitoring/status.ts'
import { fetchClusterView, isReady } from './http.ts'
import { processState } from './process.ts'

export type NodeState = 'ready' | 'starting' | 'paused' | 'stopped' | 'dead'
type Role = 'primary' | 'voter' | 'member' | 'not admitted' | 'unknown'

/** The process state of a node, and its view of the cluster if it is ready. */
export type NodeStatus = {
  readonly place: LocalNode
  readonly pid: number | null
  readonly state: NodeState
  readonly view: ClusterView | null
}

type ClusterStatus = {
  readonly nodes: readonly NodeStatus[]
  /** The most recent view among the ready nodes, or null if none is ready. */
  readonly view: ClusterView | null
  readonly primary: string | null
}

/** Queries all nodes concurrently, so that hung nodes cost at most one request timeout. */
export async function clusterStatus(directory: string, record: ClusterRecord): Promise<ClusterStatus> {
  const nodes = await Promise.all(listNodes(directory, record).map(nodeStatus))
  return { nodes, ...pickLatestView(nodes) }
}

async function nodeStatus(node: LocalNode): Promise<NodeStatus> {
  const process = processState(node)
  if (process.kind !== 'running') {
    return { place: node, pid: 'pid' in process ? process.pid : null, state: process.kind, view: null }
  }
  const [ready, view] = await Promise.all([isReady(node), fetchClusterView(node)])
  return { place: node, pid: process.pid, state: ready ? 'ready' : 'starting', view: ready ? view : null }
}

/**
 * Picks the view with the highest term, preferring a view that knows the primary. A primary whose process is not running is
 * reported as null, even before its peers notice.
 */
export function pickLatestView(nodes: readonly NodeStatus[]): Pick<ClusterStatus, 'view' | 'primary'> {
  let best: ClusterView | null = null
  for (const { view } of nodes) {
    if (view === null) continue
    const newer = best === null || view.term > best.term
    if (newer || (view.term === best?.term && best.primary === null)) best = view
  }
  const runs = nodes.some(
    ({ place, state }) => place.name === best?.primary?.node && (state === 'ready' || state === 'starting'),
  )
  return { view: best, primary: runs ? (best?.primary?.node ?? null) : null }
}

function findRole(status: ClusterStatus, name: string): Role {
  if (status.primary === name) return 'primary'
  if (status.view === null) return 'unknown'
  const member = status.view.members.find(({ node }) => node === name)
  if (member === undefined) return 'not admitted'
  return member.voter ? 'voter' : 'member'
}

/** Formats the status as JSON. The format is a public interface, documented in the operations guide. */
export function statusJson(directory: string, record: ClusterRecord, status: ClusterStatus): string {
  return JSON.stringify({
    shop: `http://${shopAddress(record)}`,
    nodes: status.nodes.map(({ place, pid, state }) => ({ node: place.name, url: place.url, pid, state })),
    primary: status.primary,
    adminTokenFile: getClusterFiles(directory).adminToken,
  })
}

/** Formats the status as a table. */
export function statusTable(directory: string, record: ClusterRecord, status: ClusterStatus): string {
  const rows = status.nodes.map(({ place, pid, state }) => [
    place.name,
    place.url,
    pid === null ? '-' : String(pid),
    findRole(status, place.name),
    state,
  ])
  const all = [['NODE', 'URL', 'PID', 'ROLE', 'STATE'], ...rows]
  const widths = [0, 1, 2, 3].map((column) => Math.max(...all.map((row) => row[column]?.length ?? 0)))
  const lines = all.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  '))
  return [
    `http://${shopAddress(record)} is the shop; /cluster operations console, /admin administration, /docs API reference`,
    `admin token: ${getClusterFiles(directory).adminToken}`,
    ...lines,
  ].join('\n')
}

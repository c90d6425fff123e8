import { formatTable } from '#cli/terminal.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { getClusterFiles, listNodes, shopAddress, type ClusterRecord, type LocalNode } from './directory.ts'
import { fetchClusterView, probeReadiness, statusTimeoutMs, type Readiness } from './http.ts'
import { waitForNodes, type Patience } from './patience.ts'
import { processState } from './process.ts'

/**
 * The state of a node's process. `stopped` means on purpose or never started, and `dead` that it exited
 * otherwise.
 */
export type NodeState = Readiness | 'paused' | 'stopped' | 'dead'
type Role = 'primary' | 'voter' | 'member' | 'not admitted' | 'unknown'

/** The process state of a node, and its view of the cluster if it is ready or the whole shop is closed. */
export type NodeStatus = {
  readonly local: LocalNode
  readonly pid: number | null
  readonly state: NodeState
  readonly view: ClusterView | null
}

type ClusterStatus = {
  readonly nodes: readonly NodeStatus[]
  /** The most recent view among the nodes, or null if none has one. */
  readonly view: ClusterView | null
  readonly primary: string | null
}

/** A node that does not respond is asked again while it works, because its machine may be slow. */
const responsePatience: Patience = { idleMs: statusTimeoutMs, totalMs: 20_000 }

/** Queries all nodes concurrently, so that several hung nodes take no longer than one. */
export async function clusterStatus(directory: string, record: ClusterRecord): Promise<ClusterStatus> {
  const nodes = await Promise.all(listNodes(directory, record).map(nodeStatus))
  return { nodes, ...pickLatestView(nodes) }
}

async function nodeStatus(node: LocalNode): Promise<NodeStatus> {
  const process = processState(node)
  if (process.kind !== 'running') {
    return { local: node, pid: 'pid' in process ? process.pid : null, state: process.kind, view: null }
  }
  let status: NodeStatus = { local: node, pid: process.pid, state: 'busy', view: null }
  await waitForNodes([node], responsePatience, async () => {
    const [state, view] = await Promise.all([probeReadiness(node, statusTimeoutMs), fetchClusterView(node)])
    status = { ...status, state, view: state === 'ready' || isClosed(view) ? view : null }
    return state === 'ready' ? view !== null : state !== 'busy'
  })
  return status
}

/** Returns whether the shop stays closed until the operator acts, although its nodes are running. */
function isClosed(view: ClusterView | null): view is ClusterView {
  const kind = view?.condition.troubles[0]?.kind
  return kind === 'on-hold' || kind === 'upgrading'
}

/**
 * Picks the view with the highest term, preferring a view that knows the primary. A primary whose process is
 * not running is reported as null, even before its peers notice.
 */
export function pickLatestView(nodes: readonly NodeStatus[]): Pick<ClusterStatus, 'view' | 'primary'> {
  let best: ClusterView | null = null
  for (const { view } of nodes) {
    if (view === null) continue
    const newer = best === null || view.term > best.term
    if (newer || (view.term === best?.term && best.primary === null)) best = view
  }
  const runs = nodes.some(
    ({ local, state }) =>
      local.name === best?.primary?.node && !['paused', 'stopped', 'dead'].includes(state),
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
    nodes: status.nodes.map(({ local, pid, state }) => ({ node: local.name, url: local.url, pid, state })),
    primary: status.primary,
    adminTokenFile: getClusterFiles(directory).adminToken,
  })
}

/** Formats the status as a table. */
export function statusTable(directory: string, record: ClusterRecord, status: ClusterStatus): string {
  const rows = status.nodes.map(({ local, pid, state }) => [
    local.name,
    local.url,
    pid === null ? '-' : String(pid),
    state === 'removed' ? '-' : findRole(status, local.name),
    state,
  ])
  return [
    `http://${shopAddress(record)} is the shop; ` +
      '/cluster operations console, /admin administration, /docs API reference',
    `admin token: ${getClusterFiles(directory).adminToken}`,
    formatTable([['NODE', 'URL', 'PID', 'ROLE', 'STATE'], ...rows]),
    isClosed(status.view) && status.view.condition.sentence,
  ]
    .filter(Boolean)
    .join('\n')
}

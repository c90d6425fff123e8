/** Network faults between nodes. Clients can always reach every node. */

import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { until, type ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import type { Pair } from '#test/chaos/harness/network.ts'
import { sendRequest } from '#test/chaos/workload/http.ts'
import type { Fault, Scene } from './scene.ts'

const cutMs = [
  [300, 1_500],
  [1_500, 3_500],
  [3_500, 6_000],
] as const

function oneWay(from: readonly Host[], to: readonly Host[]): Pair[] {
  return from.flatMap((one) => to.map((other): Pair => [one.name, other.name]))
}

function bothWays(one: readonly Host[], other: readonly Host[]): Pair[] {
  return [...oneWay(one, other), ...oneWay(other, one)]
}

async function cut(
  scene: Scene,
  kind: string,
  struck: readonly Host[],
  pairs: readonly Pair[],
): Promise<boolean> {
  const { cluster } = scene
  if (struck.length === 0) return false
  const detail = pairs.map(([from, to]) => `${from}>${to}`).join(' ')
  return await scene.fault(
    kind,
    struck,
    async () => {
      await cluster.cut(pairs)
      await scene.sleepInAnyRange(cutMs)
      await cluster.cut([])
    },
    detail,
  )
}

async function isolate(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  return host !== null && (await cut(scene, 'full partition', [host], bothWays([host], scene.others([host]))))
}

/** Partitions two nodes from the rest. */
async function split(scene: Scene): Promise<boolean> {
  const pair = [...new Set([await scene.pickTarget(), scene.pickHost()])].filter((host) => host !== null)
  const others = scene.others(pair)
  if (others.length <= pair.length) return false
  return await cut(scene, 'full partition', pair, bothWays(pair, others))
}

/** Drops all packets to a node, or all packets from it. */
async function isolateOneWay(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  const others = scene.others([host])
  const pairs = scene.random.chance(0.5) ? oneWay([host], others) : oneWay(others, [host])
  return await cut(scene, 'one-way partition', [host], pairs)
}

/** Cuts the link between two nodes, which both still reach all others. */
async function unlink(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  const other = scene.pickHost((one) => one !== host)
  if (host === null || other === null) return false
  const pairs = scene.random.chance(0.6) ? bothWays([host], [other]) : oneWay([host], [other])
  return await cut(scene, 'partial partition', [host, other], pairs)
}

/** One link stays cut until the cluster has routed around it. The run fails if that does not happen. */
async function cutOneLink(scene: Scene): Promise<boolean> {
  const { cluster, random } = scene
  const host = await scene.pickTarget()
  const other = scene.pickHost((one) => one !== host)
  if (host === null || other === null || cluster.live.length < 3) return false
  const pairs = random.chance(0.7) ? bothWays([host], [other]) : oneWay([host], [other])
  const mode = random.pick(['drop', 'reject'] as const)
  const work = async (): Promise<void> => {
    await cluster.cut(pairs, mode)
    await expectDetour(cluster, host, other)
    await cluster.cut([])
  }
  return await scene.fault(
    'one cut link',
    [host, other],
    work,
    `${pairs.map((pair) => pair.join('>')).join(' ')} ${mode}`,
  )
}

/**
 * Waits until the status reports the cut link, both ends can commit, and an API key revoked at one end is
 * rejected at the other.
 */
async function expectDetour(cluster: ChaosCluster, host: Host, other: Host): Promise<void> {
  await until(`${host.name} names the cut link`, async () => {
    const { condition } = ((await sendRequest(`${host.url}/api/cluster`, {})).json ??
      {}) as Partial<ClusterView>
    const isNamed = condition?.troubles.some(
      ({ kind, nodes }) => kind === 'cut-link' && nodes.includes(other.name),
    )
    return isNamed === true ? null : String(condition?.sentence)
  })
  const path = '/api/admin/keys/cut-link'
  const made = await cluster.administer(
    path,
    { method: 'PUT', json: { role: 'reader' } },
    (one) => one === other,
  )
  await cluster.administer(path, { method: 'DELETE' }, (one) => one === host)
  // Absent if the first response was lost.
  const { key: token = 'unknown' } = made.json as { key?: string }
  await until(`${other.name} refuses the revoked key`, async () => {
    const { status } = await sendRequest(`${other.url}/api/admin/products`, { token })
    return status === 401 ? null : String(status)
  })
}

/** Partitions the cluster into two halves that share only one node. */
async function bridge(scene: Scene): Promise<boolean> {
  const middle = await scene.pickTarget()
  if (middle === null) return false
  const rest = scene.random.shuffle(scene.others([middle]))
  const half = Math.floor(rest.length / 2)
  const left = rest.slice(0, half)
  const right = rest.slice(half)
  return await cut(scene, 'partial partition', left, bothWays(left, right))
}

export const networkFaults: readonly Fault[] = [
  { kind: 'full partition', weight: 1.2, needs: 'partitions', perform: isolate },
  { kind: 'full partition', weight: 0.6, needs: 'partitions', perform: split },
  { kind: 'one-way partition', weight: 1.5, needs: 'partitions', perform: isolateOneWay },
  { kind: 'partial partition', weight: 1.2, needs: 'partitions', perform: unlink },
  { kind: 'partial partition', weight: 0.6, needs: 'partitions', perform: bridge },
  { kind: 'one cut link', weight: 1, needs: 'partitions', perform: cutOneLink },
]

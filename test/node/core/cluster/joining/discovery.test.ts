/** Bootstrap with simulated nodes: one cluster is created, never a second. */

import { expect, test } from 'vitest'
import {
  allowReplacement,
  waitTimeoutMs,
  newCluster,
  startCluster,
  type SimulatedCluster,
} from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const runs = 10
const faultsPerRun = 12
/** A bootstrap takes about 40 messages and five writes, and most faults should fall among them. */
const faultEveryMs = 60
const bootstrapWritesMax = 8

const getClusterId = (host: Host): string | null =>
  host.hasData ? host.stores.log.identity().clusterId : null

function getClusterIds({ hosts }: SimulatedCluster): string[] {
  return [...new Set(hosts.map(getClusterId).filter((id) => id !== null))]
}

/** Injects a random fault: a kill, a crash at an upcoming write, or a partition. */
function injectFault(cluster: SimulatedCluster): void {
  const { random, hosts, network } = cluster
  const host = random.pick(hosts)
  const incarnation = host.incarnation
  if (incarnation === null) host.start()
  else if (random.chance(0.4))
    incarnation.disk.failAtWrite(random.below(bootstrapWritesMax) + 1, {
      kind: 'kill',
      after: random.chance(0.5),
    })
  else if (random.chance(0.5)) host.kill()
  else {
    const other = random.pick(hosts)
    if (other !== host) network.block(host.id, other.id)
  }
  if (random.chance(0.3)) network.heal()
}

test('three nodes create one cluster despite crashes and partitions', async () => {
  for (let seed = 1; seed <= runs; seed += 1) {
    const cluster = newCluster({ seed })
    try {
      for (const host of cluster.hosts) host.start()
      for (let fault = 0; fault < faultsPerRun; fault += 1) {
        await cluster.runFor(cluster.random.between(0, 2 * faultEveryMs))
        injectFault(cluster)
        expect(getClusterIds(cluster).length, `seed ${seed}`).toBeLessThanOrEqual(1)
      }
      cluster.network.heal()
      for (const host of cluster.hosts) host.incarnation?.disk.clearFaults()
      expect(await cluster.boot(waitTimeoutMs), `seed ${seed}`).toBe(true)
      expect(getClusterIds(cluster).length, `seed ${seed}`).toBe(1)
      expect(cluster.violations, `seed ${seed}`).toEqual([])
    } catch (error) {
      console.error(cluster.events.slice(-60).join('\n'))
      throw error
    } finally {
      cluster.close()
    }
  }
})

test('nodes that share one host name in --join create one cluster once that name resolves to all of them', async () => {
  const cluster = newCluster({ nodes: 3, nodeConfig: { join: ['souk:7000'] } })
  try {
    const addresses = cluster.hosts.map(({ nodeConfig }) => nodeConfig.p2p)
    const [first] = cluster.hosts as [Host]
    for (const [found, reason] of [
      [0, 'no response from souk:7000'],
      [2, '2 met'],
    ] as const) {
      cluster.network.names.set('souk:7000', addresses.slice(0, found))
      for (const host of cluster.hosts) host.start()
      await cluster.runFor(10_000)
      expect(getClusterIds(cluster)).toEqual([])
      expect(first.api.cluster.ready().reason).toEqual(expect.stringContaining(reason))
    }
    cluster.network.names.set('souk:7000', addresses)
    expect(await cluster.boot(waitTimeoutMs)).toBe(true)
    expect(getClusterIds(cluster).length).toBe(1)
    expect(cluster.violations).toEqual([])
  } finally {
    cluster.close()
  }
})

test('a wiped node does not create a new cluster while the other nodes are down, and reports which nodes it is waiting for', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [lost, ...others] = cluster.hosts as [Host, Host, Host]
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const before = getClusterIds(cluster)
  for (const host of cluster.hosts) host.kill()
  lost.wipe(lost.nodeConfig.join)
  lost.start()
  await cluster.runFor(waitTimeoutMs)
  expect(getClusterId(lost)).toBeNull()
  const { ready, reason } = lost.api.cluster.ready()
  expect(ready).toBe(false)
  for (const { nodeConfig } of others) expect(reason).toContain(nodeConfig.p2p)
  expect(cluster.events.join()).toContain('this node is not in a cluster yet')
  for (const host of others) host.start()
  await allowReplacement(cluster, lost)
  await cluster.waitFor('it joins the others', () => getClusterId(lost) === before[0])
})

test('a joining node never reports that members which are running do not respond', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const newcomer = cluster.addHost()
  newcomer.start()
  const reasons = new Set<string | null>()
  await cluster.waitFor('the node has joined', () => {
    reasons.add(newcomer.api.cluster.ready().reason ?? null)
    return getClusterId(newcomer) !== null
  })
  expect([...reasons].join('\n')).not.toContain('no response')
  expect(reasons).toContain('joining the cluster')
})

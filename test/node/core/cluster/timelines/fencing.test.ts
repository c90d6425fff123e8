/** After a takeover, returning members of the old cluster are fenced, so only one shop runs. */

import { expect, test } from 'vitest'
import { restoredCluster, restoreHost, takeBackup } from '#test/fixtures/backups.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { changeCatalog, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SimKeyring } from '#test/sim/machines/network.ts'
import type { ClusterId } from '#util/ids.ts'

const getClusterId = (host: Host): string | null => host.stores.log.identity().clusterId
const isFenced = (cluster: SimulatedCluster, host: Host): boolean =>
  cluster.events.some((event) => event.includes(`${host.name} has a stale data directory`))

/** Kills all nodes and recovers the first as a new cluster at `p2p`. */
async function recovered(
  cluster: SimulatedCluster,
  p2p?: string,
): Promise<{ survivor: Host; others: Host[] }> {
  await cluster.waitFor('all vote', () => cluster.voters().length === cluster.hosts.length)
  const [survivor, ...others] = cluster.hosts as [Host, ...Host[]]
  await cluster.run(changeCatalog(cluster.primary as Host))
  await cluster.runFor(1_000)
  for (const host of cluster.hosts) host.kill()
  await recoverHost(cluster, survivor)
  if (p2p !== undefined) survivor.nodeConfig = { ...survivor.nodeConfig, p2p }
  survivor.start()
  await cluster.waitFor('the survivor is primary', () => cluster.primary === survivor)
  return { survivor, others }
}

async function waitUntilFenced(cluster: SimulatedCluster, hosts: readonly Host[]): Promise<void> {
  await cluster.waitFor('the old members give up', () => hosts.every((host) => isFenced(cluster, host)))
}

test('after souk recover, old members that return stop permanently and say why, even if they form a majority', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { survivor, others } = await recovered(cluster)
  for (const host of others) host.start()
  await waitUntilFenced(cluster, others)
  expect(cluster.violations).toEqual([])
  const [first] = others as [Host]
  expect(() => first.start()).toThrow(`cluster ${getClusterId(survivor)} has taken over`)
  for (const host of others) {
    host.wipe([survivor.nodeConfig.p2p])
    host.start()
  }
  await cluster.waitFor('three vote again', () => cluster.voters().length === 3)
})

test('after souk recover, the recovered node makes the old members stop even if it has a new address', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { others } = await recovered(cluster, '10.0.0.99:7000')
  for (const host of others) host.start()
  await waitUntilFenced(cluster, others)
  expect(cluster.violations).toEqual([])
})

test('after souk recover, a member that joined later makes the old members stop even if the recovered node is dead', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { survivor, others } = await recovered(cluster)
  const later = cluster.addHost()
  later.nodeConfig = { ...later.nodeConfig, join: [survivor.nodeConfig.p2p] }
  later.start()
  await cluster.waitFor('it knows', () => later.parts.fence.createRecord() !== null)
  survivor.kill({ dark: true })
  for (const host of others) host.start()
  await waitUntilFenced(cluster, others)
  expect(cluster.violations).toEqual([])
})

test('after souk recover, an old member that learns that its cluster was replaced makes the other old members stop too', async () => {
  const cluster = await startCluster({ nodes: 5 })
  const { survivor, others } = await recovered(cluster)
  const [near, ...far] = others as [Host, ...Host[]]
  for (const { id } of far) {
    cluster.network.block(survivor.id, id)
    cluster.network.block(id, survivor.id)
  }
  for (const host of far) host.start()
  await cluster.waitFor(
    'a second shop is open',
    () =>
      cluster.incarnations().filter(({ incarnation }) => incarnation.replica.parts.raftDriver.isPrimary())
        .length === 2,
  )
  near.start()
  await waitUntilFenced(cluster, others)
  expect(cluster.violations).toEqual([])
})

test('a record that says this cluster was replaced is ignored unless its signature is valid for its content', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const host = cluster.host('n1')
  const [own, other] = [getClusterId(host), 'f'.repeat(32)] as [ClusterId, ClusterId]
  const sign = (replaces: ClusterId[]) => [
    ...new SimKeyring().sign('fencing', JSON.stringify([other, replaces])),
  ]
  for (const signatures of [[], ['made up'], sign([])])
    host.parts.fence.observe({ cluster: other, replaces: [own], signatures })
  expect(await cluster.run(host.parts.fence.permit())).toBeNull()
  host.parts.fence.observe({ cluster: other, replaces: [own], signatures: sign([own]) })
  await waitUntilFenced(cluster, [host])
})

test.each(['the network', 'the bucket'])(
  'after a restore from a file, the old host learns through %s that it was replaced, and stops',
  async (way) => {
    const bucket = new SimBucket()
    const backup = way === 'the network' ? undefined : { bucket }
    const cluster = await startCluster({ nodes: 1, backup })
    const old = cluster.host('n1')
    const file = await cluster.run(takeBackup(old))
    old.kill()
    if (way === 'the network') {
      const host = cluster.addHost()
      host.nodeConfig = { ...host.nodeConfig, join: [], expect: 1 }
      restoreHost(host, file, { random: cluster.random })
      host.start()
    } else {
      const restored = await restoredCluster(file, { nodes: 1, backup })
      await restored.waitFor('it has left its record', () =>
        bucket.objects.keys().some((key) => key.includes('/fencing/')),
      )
    }
    old.start()
    await waitUntilFenced(cluster, [old])
    expect(() => old.start()).toThrow('was replaced')
  },
)

// @module-tag gate

/** After `souk recover`, returning members of the old cluster are fenced, so only one shop runs. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster, type SimulatedCluster } from '../../../../fixtures/simulated-cluster.ts'
import type { Host } from '../../../../sim/machines/host.ts'
import { recoverHost } from './recovered-host.ts'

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
  recoverHost(cluster, survivor)
  if (p2p !== undefined) survivor.nodeConfig = { ...survivor.nodeConfig, p2p }
  survivor.start()
  await cluster.waitFor('the survivor is primary', () => cluster.primary === survivor)
  return { survivor, others }
}

async function waitUntilFenced(cluster: SimulatedCluster, hosts: readonly Host[]): Promise<void> {
  await cluster.waitFor('the old members give up', () => hosts.every((host) => isFenced(cluster, host)))
}

test('a returning majority of old members stops permanently and logs the remedy', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { survivor, others } = await recovered(cluster)
  for (const host of others) host.start()
  await waitUntilFenced(cluster, others)
  expect(cluster.violations).toEqual([])
  const [first] = others as [Host]
  expect(() => first.start()).toThrow(`as cluster ${getClusterId(survivor)}, which replaces it; empty this`)
  for (const host of others) {
    host.wipe([survivor.nodeConfig.p2p])
    host.start()
  }
  await cluster.waitFor('three vote again', () => cluster.voters().length === 3)
})

test('the survivor fences old members even from a new address', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { others } = await recovered(cluster, '10.0.0.99:7000')
  for (const host of others) host.start()
  await waitUntilFenced(cluster, others)
  expect(cluster.violations).toEqual([])
})

test('a member that joined later fences old members when the survivor is dead', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { survivor, others } = await recovered(cluster)
  const later = cluster.addHost()
  later.nodeConfig = { ...later.nodeConfig, join: [survivor.nodeConfig.p2p] }
  later.start()
  await cluster.waitFor('it knows', () => later.incarnation?.stores.log.recoveryRecords().length === 1)
  survivor.kill({ dark: true })
  for (const host of others) host.start()
  await waitUntilFenced(cluster, others)
  expect(cluster.violations).toEqual([])
})

test('old members pass the recovery record to each other', async () => {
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

test('a forged recovery record is ignored', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const [liar, ...others] = cluster.hosts as [Host, ...Host[]]
  const from = getClusterId(liar) as never
  const claim = { from, to: 'f'.repeat(32) as never, addresses: [] }
  liar.stores.log.setRecoveryRecords([
    { ...claim, by: others[0]?.id as never, signature: 'made up' },
    { ...claim, by: 'stranger' as never, signature: 'by itself' },
  ])
  liar.kill()
  liar.start()
  await cluster.waitFor('all are in touch', () => liar.parts.failureDetector.alive(others[0]?.id as never))
  await cluster.runFor(5_000)
  expect(cluster.tally['stale data directories detected']).toBeUndefined()
})

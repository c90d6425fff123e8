/** A node with the cluster secret may connect and ask to join, but is not trusted until it is a member. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import { Intruder } from '#test/sim/faults/intruder.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { IncarnationId } from '#util/ids.ts'

const calmPeriodMs = 15_000

test('destructive messages from a non-member have no effect', async () => {
  // The fourth node is a non-voter, so it relies on announcements and member lists.
  const cluster = await startCluster({ nodes: 4, eligible: 3 })
  const primary = cluster.primary as Host
  const { term } = primary.parts.raftDriver.raft
  const intruder = new Intruder(cluster, 1)
  await intruder.connect()
  await cluster.waitFor('all listen to it', () => intruder.rpc === cluster.hosts.length)
  for (let round = 0; round < 10; round += 1) {
    intruder.attack()
    await cluster.runFor(calmPeriodMs / 10)
  }
  expect(cluster.primary).toBe(primary)
  expect(primary.parts.raftDriver.raft.term).toBe(term)
  const version = await cluster.run(changeCatalog(cluster.hosts[3] as Host))
  const haveIt = (): boolean =>
    cluster.incarnations().every(({ incarnation }) => incarnation.api.catalog.version() === version)
  await cluster.waitFor('all have the change', haveIt)
  for (const { incarnation } of cluster.incarnations()) {
    expect(incarnation.api.cluster.ready()).toEqual({ ready: true, reason: 'ready', isRemoved: false })
    expect(incarnation.api.cluster.view().members).toHaveLength(4)
  }
  expect(cluster.violations).toEqual([])
})

test('a node that reaches only a malicious non-member for a long time neither adopts nor spreads that peer’s member list', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [cut, ...others] = cluster.hosts as [Host, ...Host[]]
  cluster.network.pause(cut.id)
  await cluster.runFor(20_000)
  const intruder = new Intruder(cluster, 1)
  cluster.network.partition([[cut.id, intruder.id], others.map(({ id }) => id)])
  await intruder.connect()
  cluster.network.resume(cut.id)
  for (let round = 0; round < 10; round += 1) {
    intruder.attack()
    await cluster.runFor(3_000)
  }
  expect(intruder.rpc).toBe(1)
  cluster.network.heal()
  const seesAll = (): boolean =>
    cluster.incarnations().every(({ incarnation }) => incarnation.api.cluster.ready().ready)
  await cluster.waitFor('all are well', () => seesAll() && cluster.primary !== null)
  await cluster.run(changeCatalog(cut))
  expect(cluster.violations).toEqual([])
})

test('a node that was offline while all members were replaced finds the new ones through --join', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [away, ...old] = cluster.hosts as [Host, ...Host[]]
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  away.kill()
  const added = [cluster.addHost(), cluster.addHost(), cluster.addHost()]
  for (const host of added) host.start()
  const isHome = (host: Host): boolean => host.incarnation?.api.cluster.view().members.length === 6
  await cluster.waitFor('all have joined', () => [...old, ...added].every(isHome))
  for (const host of old) {
    const { api } = (added[0] as Host).running
    await cluster.run(api.cluster.removeMember(host.name))
    host.isRemoved = true
    await cluster.runFor(5_000)
    host.kill()
  }
  away.nodeConfig = { ...away.nodeConfig, join: added.map(({ nodeConfig }) => nodeConfig.p2p) }
  away.start()
  const knows = (): boolean => away.api.cluster.view().members.length === 4
  await cluster.waitFor('it knows the new members', () => knows() && away.api.cluster.ready().ready)
  expect(cluster.violations).toEqual([])
})

test('a node that starts while only a malicious non-member is up does not trust that peer', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const intruder = new Intruder(cluster, 1)
  await intruder.connect()
  for (const host of cluster.hosts) host.kill()
  const [first, ...others] = cluster.hosts as [Host, ...Host[]]
  first.start()
  await cluster.waitFor('it is connected', () => intruder.rpc === 1)
  intruder.attack()
  await cluster.runFor(2_000)
  for (const host of others) host.start()
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  await cluster.run(changeCatalog(first))
  expect(first.api.cluster.view().members).toHaveLength(3)
  expect(cluster.violations).toEqual([])
})

test('a node keeps running when a non-member falsely claims that the node’s disk was rolled back', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const intruder = new Intruder(cluster, 1, { id: 'e'.repeat(32) as IncarnationId, age: 7 })
  await intruder.connect()
  await cluster.runFor(calmPeriodMs)
  expect(intruder.rpc).toBe(0)
  expect(cluster.incarnations()).toHaveLength(3)
  expect(cluster.violations).toEqual([])
})

/** Operator mistakes do no lasting harm once they are corrected. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'

test('a node whose only reachable peer rejects it over a wrong secret serves again once that peer is gone', async () => {
  const cluster = await startCluster({ nodes: 3 })
  cluster.mayLog = /no member accepts this node/
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const [odd, one, other] = cluster.hosts as [Host, Host, Host]
  odd.kill()
  odd.keys = ['another key']
  odd.start()
  other.kill()
  await cluster.waitFor('the refusal is noticed', () => !one.api.cluster.ready().ready)
  odd.kill()
  await cluster.waitFor('it serves alone', () => one.api.cluster.ready().ready)
  expect(one.api.cluster.view().condition.troubles[0]?.kind).toBe('no-majority')
})

test('a node with an unresolvable address gets an error, and joins after it is corrected', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const newcomer = cluster.addHost()
  const { p2p } = newcomer.nodeConfig
  cluster.network.names.set(p2p, [])
  newcomer.start()
  const reason = `n1 finds no host for ${p2p}`
  expect(await cluster.until(() => newcomer.api.cluster.ready().reason.includes(reason))).toBe(true)
  cluster.network.names.clear()
  expect(await cluster.until(() => newcomer.api.cluster.ready().ready)).toBe(true)
})

test('a draining primary transfers leadership to a voter that can lead', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const { raftDriver, selfId } = primary.parts
  const firstId = raftDriver.config.voters.find((id) => id !== selfId)
  const halted = cluster.hosts.find((host) => host.parts.selfId === firstId) as Host
  halted.parts.raftDriver.haltDiverged('a test', { repair: false })
  const { api } = primary.running
  await cluster.run(api.cluster.patchMember(primary.name, { draining: true }))
  const heir = cluster.hosts.find((host) => host !== primary && host !== halted) as Host
  await cluster.waitFor('the third one leads', () => cluster.primary === heir)
  await cluster.run(changeCatalog(heir))
  expect(cluster.primary).toBe(heir)
})

test.each([1, 2, 3, 4])(
  'after a node was rejected for starting from an old disk copy, it is accepted again with its current disk (seed %i)',
  async (seed) => {
    const cluster = await startCluster({ nodes: 3, seed })
    await cluster.waitFor('three voters', () => cluster.voters().length === 3)
    const [, mistaken, away] = cluster.hosts as [Host, Host, Host]
    mistaken.kill()
    const old = mistaken.image()
    away.kill()
    mistaken.start()
    await cluster.waitFor('a primary', () => cluster.primary !== null)
    await cluster.run(changeCatalog(cluster.primary as Host))
    await cluster.runFor(1_000)
    mistaken.kill()
    const right = mistaken.image()
    mistaken.restore(old)
    mistaken.start()
    away.start()
    await cluster.waitFor('the copy is found out', () => !mistaken.isUp)
    mistaken.restore(right)
    mistaken.start()
    await cluster.waitFor('all three are ready', () =>
      cluster.hosts.every((host) => host.isUp && host.api.cluster.ready().ready),
    )
    expect(cluster.hosts.map((host) => host.api.catalog.version())).toEqual([1, 1, 1])
  },
)

test('a node that has lost shop.db and has a wrong clock neither expires a guest’s data nor forgets a revoked session', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const { api } = (cluster.hosts[0] as Host).running
  const { user } = await cluster.run(api.users.createGuest())
  await cluster.run(api.carts.view(user.id))
  await cluster.waitFor('the assignment is stored', () =>
    cluster.hosts.some((host) => host.stores.local.assignments.get(user.id) !== null),
  )
  const session = { id: 'stolen', user: user.id, since: 0 }
  await cluster.run(api.users.revoke(session.id, api.clusterTime.nowMs() + dayMs))
  const knows = (host: Host): boolean => host.api.users.isRevoked(session)
  await cluster.waitFor('all know it', () => cluster.hosts.every(knows))
  const holder = cluster.hosts.find((host) => host.stores.local.assignments.get(user.id) !== null) as Host
  for (const host of cluster.hosts) host.kill()
  holder.restore({ ...holder.image(), shop: undefined })
  holder.setClock(60 * dayMs)
  holder.start()
  await cluster.runFor(15_000)
  expect(knows(holder)).toBe(true)
  expect(holder.stores.local.assignments.get(user.id)?.user).toEqual(user.id)
})

test('a node that is restarted with changed flags which only apply when joining warns once about each', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const [host] = cluster.hosts as [Host]
  await cluster.runFor(1_000)
  host.kill()
  Object.assign(host.nodeConfig, { capacity: 5, eligible: false })
  host.start()
  await cluster.runFor(5_000)
  expect(cluster.events.filter((line) => line.includes('a flag has no effect'))).toEqual([
    expect.stringContaining('--capacity'),
    expect.stringContaining('--not-eligible'),
  ])
})

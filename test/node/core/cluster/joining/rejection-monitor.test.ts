/** A node that all peers reject stops serving; a node that reaches no peer keeps serving (guarantee P8). */

import { expect, test } from 'vitest'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId } from '#util/ids.ts'

const guest = async (cluster: SimulatedCluster, host: Host): Promise<UserId> => {
  const { user } = await cluster.run(host.api.users.createGuest())
  return user.id
}

function restart(host: Host, keys: readonly string[]): void {
  host.kill()
  host.keys = keys
  host.start()
}

test('a node with a wrong secret is not ready, logs that once, and serves no cart until fixed', async () => {
  const cluster = await startCluster({ nodes: 3 })
  cluster.mayLog = /no member accepts this node/
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const [odd, other] = cluster.hosts as [Host, Host]
  const user = await guest(cluster, odd)
  restart(odd, ['another key'])
  // This also holds for a request that arrives before any peer has rejected the node.
  const early = odd.api.carts.view(user)
  await expect(cluster.run(early)).rejects.toMatchObject({ code: 'no-home' })
  await cluster.runFor(5_000)
  const { ready, reason } = odd.api.cluster.ready()
  expect(ready).toBe(false)
  expect(reason).toEqual(expect.stringContaining("does not hold this cluster's secret"))
  const route = odd.api.carts.view(user)
  await expect(cluster.run(route)).rejects.toMatchObject({ code: 'no-home' })
  await expect(guest(cluster, odd)).rejects.toMatchObject({ code: 'no-home' })
  expect(other.api.cluster.ready().ready).toBe(true)
  const said = cluster.violations.filter((text) => text.includes('no member accepts this node'))
  expect(said.length).toBe(1)
  expect(cluster.violations.length).toBe(1)
  restart(odd, ['another key', 'key'])
  await cluster.runFor(5_000)
  expect(odd.api.cluster.ready().ready).toBe(true)
  await cluster.run(odd.api.carts.view(user))
})

test('a member keeps serving while one peer rejects it because of a different secret and its only other peer restarts', async () => {
  const cluster = await startCluster({ nodes: 3 })
  cluster.mayLog = /no member accepts this node/
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const [odd, one, other] = cluster.hosts as [Host, Host, Host]
  restart(odd, ['another key'])
  await cluster.runFor(5_000)
  const before = cluster.violations.length
  other.kill()
  await cluster.runFor(5_000)
  expect(one.api.cluster.ready()).toEqual({ ready: true, reason: 'ready', isRemoved: false })
  other.start()
  await cluster.runFor(20_000)
  expect(one.api.cluster.ready().ready).toBe(true)
  expect(cluster.violations.slice(before)).toEqual([])
  // From now on the only reachable peer rejects this node.
  other.kill()
  await cluster.runFor(15_000)
  expect(one.api.cluster.ready().ready).toBe(false)
})

test('a node that reaches no peer keeps serving', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [alone, ...others] = cluster.hosts as [Host, ...Host[]]
  const user = await guest(cluster, alone)
  for (const host of others) host.kill()
  restart(alone, ['key'])
  await cluster.runFor(5_000)
  expect(alone.api.cluster.ready().ready).toBe(true)
  const { home } = await cluster.run(alone.api.carts.view(user))
  expect(home.node).toBe(alone.name)
})

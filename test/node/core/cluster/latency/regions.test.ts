/** Three regions, with round trips of 40 ms (a–b), 120 ms (b–c) and 150 ms (a–c). */

import { expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const roundTripsMs: Record<string, number> = { ab: 40, bc: 120, ac: 150 }

/** The distances begin in a running cluster, as after a change of routes. */
async function start(nodes = 3, factor = 1) {
  const cluster = await stockedCluster(nodes, { zones: 'abcabcabc' })
  cluster.network.distanceMs = (...ends) => {
    const zones = ends.map((id) => cluster.host(id).nodeConfig.zone ?? '')
    return (factor * (roundTripsMs[zones.sort().join('')] ?? 0)) / 2
  }
  await cluster.runFor(60_000)
  const [a, b, c] = cluster.hosts as [Host, Host, Host]
  return { cluster, a, b, c }
}

async function arrive(cluster: SimulatedCluster, at: Host) {
  const { user, assignment } = await cluster.run(at.api.users.createGuest())
  return { user: user.id, zone: cluster.host(assignment.home.node).nodeConfig.zone }
}

test.for([3, 9])(
  'in a multi-region cluster of %i nodes, adding to a cart and ordering each wait for one round trip to the nearest other region',
  async (nodes) => {
    const { cluster } = await start(nodes)
    const countRoundTrips = async (step: Promise<unknown>): Promise<number> => {
      const startMs = cluster.nowMs
      await step
      return Math.round((cluster.nowMs - startMs) / 40)
    }
    const entries = cluster.hosts.filter(({ nodeConfig }) => nodeConfig.zone === 'a')
    for (const at of [...entries, ...entries, ...entries, ...entries]) {
      const { user } = await arrive(cluster, at)
      const { orders } = at.api
      expect({
        addition: await countRoundTrips(cluster.add(user, at)),
        order: await countRoundTrips(cluster.run(orders.place(user, { key: 'k', hash: '*' }))),
        page: await countRoundTrips(cluster.run(orders.getNew(orders.computeId(user, 'k'), user))),
        list: await countRoundTrips(cluster.run(orders.list({ user, limit: 10 }))),
      }).toEqual({ addition: 1, order: 1, page: 0, list: expect.toBeOneOf([1, 2]) })
    }
  },
)

test('shoppers get a home server in another region only while their own region is overloaded, and then move back', async () => {
  const { cluster, c } = await start(3, 2)
  for (let count = 0; count < 300; count += 1) expect((await arrive(cluster, c)).zone).toBe('c')
  c.loadPercent = 95
  await cluster.runFor(2_000)
  let guest = await arrive(cluster, c)
  for (let count = 0; count < 30 && guest.zone === 'c'; count += 1) guest = await arrive(cluster, c)
  const browse = async (): Promise<string> => {
    for (let count = 0; count < 6; count += 1) await cluster.add(guest.user, c)
    await cluster.runFor(3_000)
    return (await cluster.findHome(guest.user, c)).name
  }
  expect(await browse()).not.toBe(c.name)
  c.loadPercent = 5
  expect(await browse()).toBe(c.name)
  expect(cluster.totals().get('slow_periods_total') ?? 0).toBe(0)
})

test('the primary role moves from a distant region to the shoppers’ region, and stays there', async () => {
  const { cluster, a, c } = await start()
  for (let count = 0; count < 10; count += 1) await cluster.add((await arrive(cluster, a)).user, a)
  await cluster.run(a.parts.raftDriver.transfer(c.id))
  await cluster.fastForward(240_000)
  expect(cluster.primary?.name).toBe(c.name)
  const { term } = c.api.cluster.view()
  await cluster.fastForward(420_000)
  expect(a.api.cluster.view()).toMatchObject({ term: term + 1, primary: { node: a.name } })
  expect(cluster.events.join()).toContain('n3 handed over, because orders commit sooner there')
})

test('the primary that the operator has chosen gets its role back after a restart, until the choice is withdrawn', async () => {
  const { cluster, a, c } = await start()
  await cluster.makePrimary(c)
  await cluster.run(c.stop())
  await cluster.bringBack(c)
  await cluster.fastForward(680_000)
  expect(cluster.primary?.name).toBe(c.name)
  await cluster.run(a.api.cluster.handOver(null))
  expect(a.parts.members.get(c.id)?.preferred).toBeUndefined()
})

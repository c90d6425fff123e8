/** Wall clocks that are weeks off, tested on whole nodes with their HTTP apps in virtual time. */

import { expect, test } from 'vitest'
import { clusterTimePersistIntervalMs } from '#node/core/log/cluster-clock.ts'
import { fetchFrom, createTestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { changeCatalog, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId, VariantId } from '#util/ids.ts'

const weeksMs = 40 * 86_400_000

type Guest = { readonly token: string; readonly user: UserId }

/** Sends an HTTP request to a node with a guest's session. */
async function request(
  cluster: SimulatedCluster,
  host: Host,
  method: string,
  path: string,
  token = '',
): Promise<TestResponse> {
  return await cluster.run(
    fetchFrom(createTestNode(host), path, { method, ...(token === '' ? {} : { token }) }),
  )
}

async function newGuest(cluster: SimulatedCluster, host: Host): Promise<Guest> {
  const { json } = await request(cluster, host, 'POST', '/api/guests')
  return { token: String(json['token']), user: String(json['user']?.['id']) as UserId }
}

async function guestWithCart(cluster: SimulatedCluster, host: Host): Promise<Guest> {
  const guest = await newGuest(cluster, host)
  const { carts, catalog } = host.api
  const [product] = catalog.allProducts()
  const change = { kind: 'add', variant: product?.variants[0]?.id as VariantId, quantity: 1 } as const
  await cluster.run(carts.change(guest.user, change))
  return guest
}

/** Returns each node's HTTP status for this guest's session. */
async function statuses(cluster: SimulatedCluster, { token }: Guest): Promise<number[]> {
  const statuses: number[] = []
  for (const host of cluster.hosts)
    statuses.push((await request(cluster, host, 'GET', '/api/session', token)).status)
  return statuses
}

async function shop(task: (cluster: SimulatedCluster) => Promise<void>): Promise<void> {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const version = await cluster.run(changeCatalog(cluster.primary as Host))
  await cluster.waitFor('the catalog is everywhere', () =>
    cluster.incarnations().every(({ incarnation }) => incarnation.api.catalog.version() === version),
  )
  await task(cluster)
}

test('no cart or session expires when all clocks are 40 days ahead for 70 seconds', async () => {
  await shop(async (cluster) => {
    const guests: Guest[] = []
    for (const host of cluster.hosts) guests.push(await guestWithCart(cluster, host))
    for (const host of cluster.hosts) host.setClock(weeksMs)
    await cluster.runFor(70_000)
    for (const guest of guests) expect(await statuses(cluster, guest)).toEqual([200, 200, 200])
    for (const host of cluster.hosts) host.setClock(0)
    await cluster.runFor(70_000)
    for (const guest of guests) {
      expect(await statuses(cluster, guest)).toEqual([200, 200, 200])
      const held = cluster
        .incarnations()
        .filter(({ incarnation }) => incarnation.stores.local.carts.head(guest.user) !== null)
      expect(held).toHaveLength(3)
    }
  })
})

test.each([weeksMs, -weeksMs])(
  'a node that boots with its clock off by %d ms accepts valid sessions and rejects revoked ones',
  async (aheadMs) => {
    await shop(async (cluster) => {
      const host = cluster.hosts[2] as Host
      const gone = await guestWithCart(cluster, host)
      const stays = await guestWithCart(cluster, host)
      expect((await request(cluster, host, 'DELETE', '/api/session', gone.token)).status).toBe(204)
      await cluster.runFor(2_000)
      for (const clockMs of [aheadMs, 0]) {
        host.kill()
        host.setClock(clockMs)
        host.start()
        // Check immediately, before the node receives cluster time from its peers.
        const sessions = [gone, stays].map(({ token }) =>
          request(cluster, host, 'GET', '/api/session', token),
        )
        expect((await Promise.all(sessions)).map(({ status }) => status)).toEqual([401, 200])
        await cluster.waitFor('it is ready', () => host.api.cluster.ready().ready)
        const later = await newGuest(cluster, host)
        expect(await statuses(cluster, gone)).toEqual([401, 401, 401])
        for (const guest of [stays, later]) expect(await statuses(cluster, guest)).toEqual([200, 200, 200])
      }
    })
  },
)

test('an idle cluster persists cluster time periodically, also on a non-voter', async () => {
  const cluster = await startCluster({ nodes: 2, eligible: 1 })
  const kept = (): number[] =>
    cluster.incarnations().map(({ incarnation }) => incarnation.stores.shop.clusterTimeMs())
  await cluster.runFor(30_000)
  const before = kept()
  const checks = (cluster.hosts[0] as Host).running.replica.parts.raftDriver.appliedIndex
  await cluster.fastForward(2 * clusterTimePersistIntervalMs)
  for (const [index, timeMs] of kept().entries())
    expect(timeMs - (before[index] ?? 0)).toBeGreaterThan(clusterTimePersistIntervalMs / 2)
  expect(
    (cluster.hosts[0] as Host).running.replica.parts.raftDriver.appliedIndex - checks,
  ).toBeLessThanOrEqual(4)
})

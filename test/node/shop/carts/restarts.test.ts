/** A node that has just started, or has lost a cart without being told, must not take that cart for empty. */

import { expect, test } from 'vitest'
import { startupWaitMaxMs } from '#node/core/homes/startup-barrier.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant, variantId } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'

/** Longer than rollback detection, a quorum read and a write wait for a peer together. */
const slowDialMs = 2_800

/** Returns a cluster whose n3 was stopped gracefully. */
async function stopOne() {
  const cluster = await stockedCluster(3)
  const [first, second, stopped] = cluster.hosts as [Host, Host, Host]
  await cluster.run(stopped.stop())
  return { cluster, first, second, stopped }
}

async function createGuest(cluster: SimulatedCluster, at: Host): Promise<UserId> {
  return (await cluster.run(at.api.users.createGuest())).user.id
}

async function order(cluster: SimulatedCluster, user: UserId, at: Host, hash = '*') {
  const request = { key: 'key', hash, contact: { name: 'Guest', email: 'guest@example.test' } }
  return (await cluster.run(at.api.orders.place(user, request))).order
}

test('a guest who is created at a node that is still starting sees there the item that was added through another node', async () => {
  const { cluster, first, stopped } = await stopOne()
  cluster.network.dialDelayMs = () => slowDialMs
  stopped.start()
  await cluster.runFor(10)
  const user = await createGuest(cluster, stopped)
  await cluster.add(user, first)
  expect(await cluster.run(stopped.api.carts.view(user))).toMatchObject({ total: 1_000 })
})

test('a cart change at a node that is still starting is stored on two replicas, and is visible on the other nodes', async () => {
  const { cluster, first, stopped } = await stopOne()
  const user = await createGuest(cluster, first)
  cluster.network.dialDelayMs = () => slowDialMs
  stopped.start()
  expect((await cluster.add(user, stopped)).acks).toBe(2)
  expect(await cluster.run(first.api.carts.view(user))).toMatchObject({ total: 1_000 })
})

test('a restarting home server shows the cart changes that were made elsewhere while it was down', async () => {
  const cluster = await stockedCluster(3)
  const [first, , home] = cluster.hosts as [Host, Host, Host]
  const user = await createGuest(cluster, home)
  expect((await cluster.add(user, home)).home).toBe(home)
  await cluster.run(home.stop())
  await cluster.add(user, first)
  cluster.network.dialDelayMs = () => slowDialMs
  home.start()
  expect(await cluster.run(home.api.carts.view(user))).toMatchObject({ total: 2_000 })
})

test('a starting node is not ready while it has reached only some of the running members', async () => {
  const { cluster, first, second, stopped } = await stopOne()
  cluster.network.dialDelayMs = (from, to) => ([from, to].includes(second.id) ? slowDialMs : 0)
  stopped.start()
  await cluster.waitFor('it is ready', () => stopped.api.cluster.ready().ready)
  expect(stopped.parts.failureDetector.livePeers()).toEqual([first.id, second.id])
})

test.for([
  { peers: 'have exited', fail: (host: Host) => host.kill(), limitMs: 2_000 },
  { peers: 'have no power', fail: (host: Host) => host.kill({ dark: true }), limitMs: 2_500 },
  { peers: 'hang', fail: (host: Host) => host.running.clock.pause(), limitMs: startupWaitMaxMs + 1_500 },
])('a starting node whose peers $peers serves carts within $limitMs ms', async ({ fail, limitMs }) => {
  const { cluster, first, second, stopped } = await stopOne()
  for (const host of [first, second]) fail(host)
  const startMs = cluster.nowMs
  stopped.start()
  expect(await cluster.add(cluster.guest(), stopped)).toEqual({ home: stopped, acks: 1 })
  expect(cluster.nowMs - startMs).toBeLessThan(limitMs)
})

test.for(['empty', 'outdated'])(
  'a home server that does not know it was replaced lets an order succeed although its own copy of the cart is %s',
  async (state) => {
    const cluster = await stockedCluster(3)
    const [, former, next] = cluster.hosts as [Host, Host, Host]
    const user = await createGuest(cluster, former)
    if (state === 'outdated') await cluster.add(user, former)
    cluster.cut(former, next)
    await cluster.run(next.parts.homes.adopt(user, { epoch: 2, home: next.id }))
    expect(await cluster.add(user, next)).toEqual({ home: next, acks: 2 })
    const { hash, total } = await cluster.run(next.api.carts.view(user))
    cluster.heal()
    expect(former.parts.homes.isHome(user)).toBe(true)
    expect(await order(cluster, user, former, hash)).toMatchObject({ status: 'placed', total })
  },
)

/**
 * Fills a cart while two of its three replicas are down, and restarts them. They then form a read quorum that
 * lacks the items. The third replica, `holder`, responds after `delayMs` each way.
 */
async function restartQuorum(delayMs: number) {
  const cluster = await stockedCluster(5, { nodeConfig: { cartSyncIntervalMs: 10_000 } })
  await cluster.waitForVoters()
  await cluster.makePrimary(cluster.host('n1'))
  const user = cluster.findGuestWithServerSet('n3', 'n4', 'n5')
  const home = await cluster.findHome(user, cluster.host('n3'))
  const [other, holder] = cluster.serverSet(user).filter((host) => host !== home) as [Host, Host]
  for (const host of [home, other]) host.kill()
  expect(await cluster.add(user, holder, 2)).toEqual({ home: holder, acks: 1 })
  const { hash } = await cluster.run(holder.api.carts.view(user))
  for (const host of [home, other]) host.start()
  await cluster.waitFor('both are ready', () => [home, other].every(({ api }) => api.cluster.ready().ready))
  cluster.network.distanceMs = (from, to) => ([from, to].includes(holder.id) ? delayMs : 0)
  expect(cluster.quantities(user).filter((quantity) => quantity === 2)).toHaveLength(1)
  return { cluster, place: () => order(cluster, user, home, hash) }
}

test('a restarted home server waits for a slow replica that alone has the items, instead of refusing the order as empty', async () => {
  const { place } = await restartQuorum(150)
  expect(await place()).toMatchObject({ status: 'placed', total: 2_000 })
})

test('an order is not refused as empty while a running replica does not respond in time, so its key can be used again', async () => {
  const { cluster, place } = await restartQuorum(600)
  await place().catch(ignoreExpected)
  cluster.network.distanceMs = () => 0
  await cluster.runFor(2_000)
  expect(await place()).toMatchObject({ status: 'placed', total: 2_000 })
})

test('an empty cart is refused while a replica is down, even by a node that has not heard from it since its own start', async () => {
  const { cluster, second } = await stopOne()
  const user = await createGuest(cluster, second)
  await cluster.run(second.stop())
  second.start()
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  expect(await order(cluster, user, second)).toMatchObject({ status: 'refused', reason: 'empty-cart' })
})

test('a cart that lacks its read quorum stays incomplete if its node forgets that read while a request waits for the cart', async () => {
  const cluster = await stockedCluster(3)
  const [first, second, home] = cluster.hosts as [Host, Host, Host]
  const user = await createGuest(cluster, home)
  await cluster.run(home.api.carts.view(user))
  await cluster.run(home.stop())
  await cluster.add(user, first)
  for (const host of [first, second]) host.kill()
  home.start()
  expect(await cluster.run(home.api.carts.view(user))).toMatchObject({ items: [], complete: false })
  const lock = await cluster.run(home.parts.carts.lock(user))
  const view = home.api.carts.view(user)
  await cluster.runFor(10)
  // A restarted node does this when it installs a snapshot, or skips old orders.
  home.parts.carts.sold.invalidate()
  lock.release()
  expect(await cluster.run(view)).toMatchObject({ items: [], complete: false })
})

test('a home server that learns it was replaced, but can’t reach a read quorum, fails an order with a retryable error instead of refusing it', async () => {
  const cluster = await stockedCluster(3, { nodeConfig: { cartAcks: 1 } })
  const [third, former, next] = cluster.hosts as [Host, Host, Host]
  const user = await createGuest(cluster, former)
  cluster.isolate(next)
  await cluster.run(third.parts.homes.adopt(user, { epoch: 2, home: next.id }))
  await expect(order(cluster, user, former)).rejects.toSatisfy(({ code }) =>
    ['no-home', 'outcome-unknown'].includes(code),
  )
})

test('a replaced home server stops serving its stale cart before the new home server acknowledges a change', async () => {
  const cluster = await stockedCluster(3)
  // n1 needs the ack of n2, and sends its edits to n3 in a later batch.
  const [next, , former] = cluster.hosts as [Host, Host, Host]
  const user = await createGuest(cluster, former)
  await cluster.run(next.parts.homes.adopt(user, { epoch: 2, home: next.id }))
  expect(await cluster.add(user, next)).toEqual({ home: next, acks: 2 })
  expect(await cluster.run(former.api.carts.view(user))).toMatchObject({ total: 1_000 })
})

test('a cart is incomplete while a power cut has left its node’s catalog behind the node’s own log', async () => {
  const cluster = await stockedCluster(3)
  const host = cluster.primary!
  const user = await createGuest(cluster, host)
  const { shop } = host.image()
  await cluster.changeCatalog(replace('vase', { variants: [variant('VASE', 100)] }))
  await cluster.run(host.api.carts.change(user, { kind: 'add', variant: variantId('VASE'), quantity: 1 }))
  for (const one of cluster.hosts) one.kill({ dark: true })
  host.restore({ ...host.image(), shop })
  host.start()
  await cluster.waitFor('the node is ready', () => host.api.cluster.ready().ready)
  const view = () => cluster.run(host.api.carts.view(user))
  expect(await view()).toMatchObject({ complete: false, items: [{ forSale: false }] })
  for (const one of cluster.hosts) if (one !== host) one.start()
  await cluster.waitFor('the node has caught up', () => host.api.catalog.variant(variantId('VASE')) !== null)
  expect(await view()).toMatchObject({ items: [{ forSale: true }] })
})

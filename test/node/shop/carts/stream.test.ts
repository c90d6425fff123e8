/** A home server's edits travel as one numbered stream, and one watermark confirms them. */

import { expect, test } from 'vitest'
import { frameSizeBytesMax } from '#node/core/network/frames.ts'
import type { CartContext } from '#node/shop/carts/carts-table.ts'
import { cartCopyRpc, cartPushRpc, type CartTransfer } from '#node/shop/carts/messages.ts'
import type { CartBacklog } from '#node/shop/carts/replication/backlog.ts'
import type { CartReplicator } from '#node/shop/carts/replication/replicator.ts'
import { CartStream } from '#node/shop/carts/replication/stream.ts'
import { startRejectingCarts } from '#test/fixtures/rejected-carts.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import type { UserId } from '#util/ids.ts'

/** Several rounds of anti-entropy on every member. */
const quietMs = 15_000

/** Returns the replicated carts in the messages since the last call. */
function takeItems(cluster: SimulatedCluster): CartTransfer[] {
  const sent = cluster.sent.splice(0).filter(({ request }) => request.kind === 'cart-push')
  return sent.flatMap(({ request }) => cartPushRpc.request.parse(request).items)
}

/** Returns the users whose carts were in any message since the last call of `takeItems`. */
function listUsers(cluster: SimulatedCluster): Set<UserId> {
  const sent = cluster.sent.filter(({ request }) => request.kind === 'cart-copy')
  const copies = sent.flatMap(({ request }) => cartCopyRpc.request.parse(request).carts)
  return new Set([...copies, ...takeItems(cluster)].map(({ user }) => user))
}

async function createCarts(cluster: SimulatedCluster, count: number): Promise<UserId[]> {
  const users = Array.from({ length: count }, () => cluster.guest())
  for (const user of users) await cluster.add(user, cluster.host('n1'))
  await cluster.runFor(quietMs)
  takeItems(cluster)
  return users
}

test.each([3, 5])(
  'in a cluster of %i nodes, each cart edit is sent exactly once to each replica, with no follow-up checks',
  async (nodes) => {
    const cluster = await stockedCluster(nodes)
    const users = await createCarts(cluster, 10)
    for (let round = 0; round < 10; round += 1) {
      for (const user of users) await cluster.add(user, cluster.host('n2'))
      await cluster.runFor(700)
    }
    await cluster.runFor(quietMs)
    const items = takeItems(cluster)
    expect(items.length).toBe(200)
    expect(items.filter(({ before }) => before !== null).length).toBe(200)
    expect(cluster.areCartsSettled()).toBe(true)
  },
)

test('edits are batched into fewer messages for the replica whose ack the shopper’s response does not wait for', async () => {
  const cluster = await stockedCluster(3)
  const users = await createCarts(cluster, 30)
  const home = cluster.host('n1')
  const served = users.filter((user) => home.parts.homes.isHome(user))
  for (const user of served) {
    await cluster.add(user, home)
    await cluster.runFor(50)
  }
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  const pushes = cluster.sent.filter(({ request }) => request.kind === 'cart-push')
  const [fewer, more] = [...Map.groupBy(pushes, ({ to }) => to).values()]
    .map(({ length }) => length)
    .sort((a, b) => a - b)
  expect(more).toBe(served.length)
  expect(fewer).toBeLessThan(served.length / 3)
})

test('if the replica that a response waits for rejects the cart, the other replica gets the edit at once', async () => {
  const cluster = await stockedCluster(3)
  const [user] = (await createCarts(cluster, 1)) as [UserId]
  const home = await cluster.findHome(user, cluster.host('n1'))
  await cluster.add(user, home)
  const hasEdit = (host: Host): boolean => host.parts.carts.localView(user)?.total === 2_000
  startRejectingCarts(cluster.hosts.find((host) => host !== home && hasEdit(host))!)
  await cluster.runFor(quietMs)
  const beganMs = cluster.nowMs
  expect((await cluster.add(user, home)).acks).toBe(2)
  expect(cluster.nowMs - beganMs).toBeLessThan(25)
})

test('a cart that is edited continuously does not count as lagging in replication', async () => {
  const cluster = await stockedCluster(3)
  const [user] = (await createCarts(cluster, 1)) as [UserId]
  const home = await cluster.findHome(user, cluster.host('n1'))
  for (const endMs = cluster.nowMs + 5_000; cluster.nowMs < endMs; await cluster.runFor(10))
    await cluster.add(user, home)
  expect(home.parts.carts.counts().oldestUndeliveredMs).toBeLessThan(2_500)
  expect(takeItems(cluster).filter(({ bytes }) => bytes === null)).toEqual([])
})

test('a replica that missed an edit is sent the whole cart before its ack for the next edit counts', async () => {
  const cluster = await stockedCluster(3, { nodeConfig: { cartSyncIntervalMs: 600_000 } })
  const [user] = (await createCarts(cluster, 1)) as [UserId]
  const home = await cluster.findHome(user, cluster.host('n1'))
  const [stale, other] = cluster.hosts.filter((host) => host !== home) as [Host, Host]
  stale.kill()
  await cluster.add(user, home)
  // After the restart the home server writes under a new Yjs client id, so Yjs would see no gap.
  home.kill()
  home.start()
  await cluster.run(home.api.carts.view(user))
  await cluster.bringBack(stale)
  other.kill()
  expect((await cluster.add(user, home)).acks).toBe(2)
  expect(stale.parts.carts.localView(user)?.total).toBe(3_000)
})

test('a restarted node checks with its peers only the carts that changed after its last stored replication progress', async () => {
  const cluster = await stockedCluster(3)
  const [user] = (await createCarts(cluster, 20)) as [UserId]
  const home = await cluster.findHome(user, cluster.host('n1'))
  const others = cluster.hosts.filter((host) => host !== home)
  for (const other of others) other.kill()
  await cluster.add(user, home)
  await cluster.runFor(quietMs)
  home.kill()
  takeItems(cluster)
  for (const host of cluster.hosts) host.start()
  await cluster.runFor(quietMs)
  expect(cluster.quantities(user)).toEqual([2, 2, 2])
  expect(listUsers(cluster)).toEqual(new Set([user]))
})

test('a node checks all its carts with its peers if it restarts with a different server set size', async () => {
  const cluster = await stockedCluster(3)
  const users = await createCarts(cluster, 2)
  const node = cluster.host('n2')
  const sql = `UPDATE meta SET value = json_set(value, '$.serverSetSize', 2) WHERE key = 'cart_cursors'`
  node.stores.connections.local.run(sql)
  node.kill()
  node.start()
  await cluster.runFor(quietMs)
  expect(listUsers(cluster)).toEqual(new Set(users))
})

test('a node that restarts during a hand-off still delivers its carts to the new member', async () => {
  const cluster = await stockedCluster(1)
  const users = await createCarts(cluster, 5)
  const first = cluster.host('n1')
  const second = cluster.addHost()
  startRejectingCarts(second)
  await cluster.runFor(quietMs)
  expect(second.stores.local.carts.count()).toBe(0)
  for (const host of [first, second]) host.kill()
  for (const host of [first, second]) host.start()
  await cluster.waitFor('it has all carts', () => second.stores.local.carts.count() === users.length)
})

test('many large concurrent edits are split into messages that each fit into a network frame', async () => {
  const scheduler = new Scheduler()
  const messages: (readonly CartTransfer[])[] = []
  const bytes = new Uint8Array(100_000).toBase64()
  const replicator = {
    createItem: (user: UserId) => ({ user, bytes }),
    send: async (member: string, items: readonly CartTransfer[]) => {
      messages.push(items)
      return items.map(({ user }) => ({ user, member, needFull: false }))
    },
  } as unknown as CartReplicator
  const context = {
    selfId: 'me',
    clock: new SimClock(scheduler),
    members: { get: () => null },
    homes: {
      serverSet: () => ['me', 'other'],
      setsChanged: { on: () => undefined },
      lookup: { isKnownDead: () => false },
    },
  } as unknown as CartContext
  const stream = new CartStream(context, replicator, { renew: () => undefined } as unknown as CartBacklog)

  const users = Array.from({ length: 150 }, (_, number) => `user ${number}` as UserId)
  const pushes = Promise.all(users.map((user) => stream.push(user, null, 2)))
  expect(await scheduler.settle(pushes, 1_000)).toEqual(users.map(() => 2))
  expect(messages.flat().map(({ user }) => user)).toEqual(users)
  for (const items of messages) expect(JSON.stringify(items).length).toBeLessThan(frameSizeBytesMax)
})

test('if a replica’s disk is full, the other members retry the cart with backoff, and deliver it once there is space', async () => {
  const cluster = await stockedCluster(3)
  const [user] = (await createCarts(cluster, 1)) as [UserId]
  const home = await cluster.findHome(user, cluster.host('n1'))
  const full = cluster.hosts.find((host) => host !== home) as Host
  full.running.disk.fill(['local'])
  await cluster.add(user, home)
  await cluster.runFor(120_000)
  takeItems(cluster)
  await cluster.runFor(60_000)
  expect(takeItems(cluster).length).toBeLessThan(40)
  full.running.disk.fill([])
  await cluster.runFor(90_000)
  expect(cluster.quantities(user)).toEqual([2, 2, 2])
})

test('with --cart-acks 3, a cart that is edited continuously does not block the completion of a hand-off', async () => {
  const cluster = await stockedCluster(3, { nodeConfig: { cartAcks: 3 } })
  await cluster.runFor(quietMs)
  const user = cluster.findGuestWithServerSet('n1')
  const { home } = await cluster.add(user, cluster.host('n1'))
  const startsMs = cluster.hosts.map(({ running }) => running.clock.monotonicMs())
  for (const endMs = cluster.nowMs + 20_000; cluster.nowMs < endMs; await cluster.runFor(200))
    await cluster.add(user, home)
  const isBlocking = ({ parts }: Host, index: number): boolean =>
    parts.homes.data.hasWaitedSince((startsMs[index] as number) + 3_000)
  expect(cluster.hosts.filter(isBlocking).map(({ name }) => name)).toEqual([])
})

/** The backlog of carts that some member may lack. */

import { expect, test } from 'vitest'
import type { CartContext, CartRow } from '#node/shop/carts/carts-table.ts'
import type { CartWatermark } from '#node/shop/carts/messages.ts'
import { CartBacklog } from '#node/shop/carts/replication/backlog.ts'
import type { CartCursors } from '#node/shop/carts/replication/cursors.ts'
import type { CartStore } from '#node/shop/carts/store.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { MemberId, UserId } from '#util/ids.ts'

test('with a large replication backlog, no failover or returning member makes a node check all carts in one tick, and all carts are eventually replicated', async () => {
  const count = 1_200
  const cluster = await stockedCluster(3)
  const n1 = cluster.host('n1')
  const n2 = cluster.host('n2')
  const n3 = cluster.host('n3')
  const first = cluster.guest()
  await cluster.add(first, n1)
  await cluster.waitFor('it is delivered', () => cluster.areCartsSettled())
  // Let the nodes store cursors that are past the first cart.
  await cluster.runFor(6_000)
  n3.kill()
  const users = Array.from({ length: count }, () => cluster.guest())
  for (const host of [n1, n2]) {
    const { local } = host.stores
    const row = { ...local.carts.head(first), ...local.carts.content(first) } as CartRow
    local.transaction(() =>
      users.forEach((user, index) => local.carts.put({ ...row, user, sequence: 10 + index })),
    )
    host.kill()
    host.start()
  }
  const undelivered = (): number => n1.parts.carts.counts().undelivered + n2.parts.carts.counts().undelivered
  await cluster.waitFor(
    'all carts wait',
    () =>
      undelivered() === count &&
      n1.parts.carts.counts().underReplicated + n2.parts.carts.counts().underReplicated === 0,
  )

  // Each check of a cart calls this once.
  const { homes } = n1.parts
  const looksAfter = homes.isResponsibleFor.bind(homes)
  const looksByInstant = new Map<number, number>()
  homes.isResponsibleFor = (user) => {
    looksByInstant.set(cluster.nowMs, (looksByInstant.get(cluster.nowMs) ?? 0) + 1)
    return looksAfter(user)
  }
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  await cluster.makePrimary(cluster.primary === n1 ? n2 : n1)
  await cluster.bringBack(n3)
  await cluster.waitFor('n3 has all carts', () => n3.stores.local.carts.count() === count + 1)
  await cluster.waitFor('nothing waits', () => cluster.areCartsSettled())
  expect(looksByInstant.size).toBeGreaterThan(10)
  expect(Math.max(...looksByInstant.values())).toBeLessThanOrEqual(400)
})

const [a, b, c, d] = ['a', 'b', 'c', 'd'] as unknown as [MemberId, MemberId, MemberId, MemberId]
const intervalMs = 2_000

/**
 * Returns the backlog of member `selfId`, where every cart has the server set a, b, c, and its user id as its
 * number.
 */
function createBacklog(
  selfId: MemberId,
  home: MemberId | null,
  cartWatermark?: CartWatermark,
  heartbeatMs = 1_000,
) {
  const time = { nowMs: 0, pauses: 0 }
  const timer = (_delayMs: number, callback: () => void): void => {
    time.pauses += 1
    callback()
  }
  const context = {
    selfId,
    clock: { monotonicMs: () => time.nowMs, timer },
    random: { next: () => 0 },
    nodeConfig: { cartAcks: 2, cartSyncIntervalMs: intervalMs },
    failureDetector: { lastHeartbeat: () => ({ cartWatermark }), intervalMs: () => heartbeatMs },
    homes: {
      serverSet: () => [a, b, c],
      assignment: () => home && { home },
      isResponsibleFor: () => selfId === home,
    },
  } as unknown as CartContext
  const store = { get: (user: string) => ({ hash: 'hash', sequence: Number(user) }) } as unknown as CartStore
  const cursors = { placement: 1, defer: () => false } as unknown as CartCursors
  return { backlog: new CartBacklog(context, store, cursors), time }
}
const user = (number: number): UserId => `${number}` as UserId

test('a backlog of 12,000 carts reports its counts without a scan, yields to the event loop during a scan, and gives every cart its turn', async () => {
  const { backlog, time } = createBacklog(a, a)
  for (; time.nowMs < 12_000; time.nowMs += 1) backlog.add(user(time.nowMs), time.nowMs < 2 ? [] : [b])
  time.nowMs = 20_000
  expect(backlog.counts()).toEqual({
    undelivered: 12_000,
    underReplicated: 2,
    oldestUndeliveredMs: 20_000,
    oldestUnderReplicatedMs: 20_000,
  })
  backlog.acknowledge(user(0), 'hash', [b, c])
  backlog.acknowledge(user(1), 'other content', [b, c])
  expect(await backlog.sweep(2, false)).toEqual({
    due: ['1', '2'],
    oldest: new Map([
      [b, 1],
      [c, 1],
    ]),
  })
  expect([time.pauses, backlog.counts()]).toMatchObject([
    2,
    { undelivered: 11_999, oldestUndeliveredMs: 19_999 },
  ])
  expect(backlog.hasWaitedSince(0)).toBe(false)
  expect(backlog.hasWaitedSince(1)).toBe(true)
  for (const number of [1, 2]) backlog.backOff(user(number))
  time.nowMs += 60_000
  expect((await backlog.sweep(2, false)).due).toEqual(['3', '4'])
})

test('the home server is the first to sync a cart, then the other members of the server set in order, then other nodes', async () => {
  const findRank = async (self: MemberId, home: MemberId | null): Promise<number> => {
    const { backlog, time } = createBacklog(self, home)
    backlog.add(user(1))
    while ((await backlog.sweep(1, false)).due.length === 0) time.nowMs += 100
    return Math.floor(time.nowMs / intervalMs)
  }
  const ranks = (home: MemberId | null) => Promise.all([a, b, c, d].map((self) => findRank(self, home)))
  expect(await ranks(b)).toEqual([1, 0, 2, 3])
  expect(await ranks(null)).toEqual([0, 1, 2, 3])
  // A home server outside the set may have the only replica of a change.
  expect(await ranks(d)).toEqual([1, 2, 3, 0])
})

test('a copy on a node outside the cart’s server set does not count as a replica, and stays in that node’s backlog until it is deleted', () => {
  const { backlog } = createBacklog(d, a)
  backlog.add(user(1), [b])
  expect(backlog.counts()).toMatchObject({ undelivered: 1, underReplicated: 1 })
  backlog.acknowledge(user(1), 'hash', [a, c])
  expect(backlog.counts().undelivered).toBe(0)
  expect(backlog.get(user(1))?.holders).toEqual([d, b, a, c])
})

test('a home server’s heartbeat confirms only the edits in its announced range of sequence numbers, and not those from before its restart', async () => {
  const { backlog } = createBacklog(b, a, { incarnation: 'second', after: 1, through: 3 })
  for (const sequence of [1, 2, 3, 4])
    backlog.add(user(sequence), [a], { member: a, incarnation: 'second', sequence })
  backlog.add(user(5), [a], { member: a, incarnation: 'first', sequence: 2 })
  await backlog.sweep(0, false)
  expect([1, 2, 3, 4, 5].filter((number) => backlog.get(user(number)) !== undefined)).toEqual([1, 4, 5])
})

test('when heartbeats are slow, a replica waits correspondingly longer for the home server’s confirmation before it syncs a cart itself', async () => {
  const { backlog, time } = createBacklog(b, a, undefined, 10_000)
  backlog.add(user(1), [a])
  backlog.acknowledge(user(1), 'hash', [a])
  backlog.renew(user(1), { member: a, incarnation: 'first', sequence: 1 })
  time.nowMs = 15_000
  expect((await backlog.sweep(1, false)).due).toEqual([])
  time.nowMs = 25_000
  expect((await backlog.sweep(1, false)).due).toEqual(['1'])
})

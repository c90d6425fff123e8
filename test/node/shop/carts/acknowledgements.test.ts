// @module-tag quick

/** Write and read quorums of carts for each value of `--cart-acks`. */

import { describe, expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { slowDown } from '#test/fixtures/slow-disk.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { pause } from '#util/timing.ts'

let cluster: SimulatedCluster

const settled = (): boolean => cluster.areCartsSettled()

describe('acknowledgement', () => {
  test('a cart change is stored on two replicas before the response, and on all three soon after', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node, acks } = await cluster.add(user, cluster.host('n1'))
    expect(acks).toBeGreaterThanOrEqual(2)
    expect(cluster.quantities(user).filter((quantity) => quantity === 1).length).toBeGreaterThanOrEqual(2)
    expect(
      await cluster.until(() => cluster.quantities(user).every((quantity) => quantity === 1) && settled()),
    ).toBe(true)
    const hashes = cluster.hosts.map((one) => one.stores.local.carts.head(user)?.hash)
    expect(new Set(hashes).size).toBe(1)
    expect(node.parts.metrics.value('cart_changes_total')).toBe(1)
  })

  test.each(['the home server', 'a replica'])(
    'the response to a cart change waits for the fsync on %s',
    async (who) => {
      cluster = await stockedCluster(3)
      const user = cluster.guest()
      const home = await cluster.findHome(user, cluster.host('n1'))
      const readHash = (host: Host) => host.stores.local.carts.head(user)?.hash
      const durableHashes = new Set<string | undefined>()
      for (const host of cluster.hosts.filter((host) => (host === home) === (who === 'the home server')))
        host.stores.connections.local.flushed = async () => {
          const hash = readHash(host)
          await pause(host.running.clock, 200)
          durableHashes.add(hash)
        }
      // A replica merges the first change of a cart, and appends the second.
      for (const change of ['first', 'second']) {
        expect((await cluster.add(user, home)).acks).toBeGreaterThanOrEqual(2)
        expect(durableHashes.has(readHash(home)), change).toBe(true)
        await cluster.runFor(1_000)
      }
    },
  )

  test('a cart change reports one ack if no other member is up, and is replicated when the members return', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const others = cluster.hosts.filter((other) => other !== node)
    for (const other of others) other.kill()
    const { acks } = await cluster.add(user, node)
    expect(acks).toBe(1)
    expect(node.parts.metrics.value('cart_changes_under_replicated_total')).toBe(1)
    expect(node.parts.carts.counts()).toMatchObject({ undelivered: 1, underReplicated: 1 })
    await cluster.runFor(30_000)
    const { oldestUndeliveredMs, oldestUnderReplicatedMs } = node.parts.carts.counts()
    // Ages are updated once a second, by a clock that may run slow.
    expect(oldestUndeliveredMs).toBeGreaterThan(28_000)
    expect(oldestUnderReplicatedMs).toBeGreaterThan(28_000)
    // One returning member is enough for two replicas, and its return skips the backoff.
    const [first, second] = others as [Host, Host]
    first.start()
    const backAtMs = cluster.nowMs
    expect(await cluster.until(() => node.parts.carts.counts().underReplicated === 0)).toBe(true)
    expect(cluster.nowMs - backAtMs).toBeLessThan(2_500)
    expect(node.parts.carts.counts()).toMatchObject({ undelivered: 1, oldestUnderReplicatedMs: 0 })
    second.start()
    expect(await cluster.until(settled)).toBe(true)
    expect(node.parts.carts.counts()).toMatchObject({ oldestUndeliveredMs: 0, oldestUnderReplicatedMs: 0 })
    expect(cluster.quantities(user)).toEqual([2, 2, 2])
  })

  test('an unreachable replica does not delay a cart change if another replica responds, and delays it by at most a second otherwise', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const [first, second] = cluster.hosts.filter((other) => other !== node) as [Host, Host]
    cluster.isolate(first)
    const beganAtMs = cluster.nowMs
    expect((await cluster.add(user, node)).acks).toBe(2)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(50)
    cluster.isolate(second)
    const againAtMs = cluster.nowMs
    expect((await cluster.add(user, node)).acks).toBe(1)
    expect(cluster.nowMs - againAtMs).toBeLessThan(1_100)
  })

  test('each of many concurrent cart changes soon has two replicas', async () => {
    cluster = await stockedCluster(2)
    const node = cluster.host('n1')
    const users = Array.from({ length: 250 }, () => cluster.findGuestWithServerSet('n1', 'n2'))
    const addAll = () => cluster.run(Promise.all(users.map((user) => cluster.add(user, node))))
    await addAll()
    await cluster.waitFor('all are delivered', settled)
    const beganAtMs = cluster.nowMs
    expect((await addAll()).filter(({ acks }) => acks < 2)).toEqual([])
    expect(cluster.nowMs - beganAtMs).toBeLessThan(500)
  })

  test('when replicas report newer home assignments for many carts at once, the former home server stores them in parallel rather than one by one', async () => {
    cluster = await stockedCluster(2)
    const [via, home] = cluster.hosts as [Host, Host]
    const users = Array.from({ length: 20 }, () => cluster.guest())
    await cluster.run(
      Promise.all(users.map((user) => home.parts.homes.adopt(user, { epoch: 1, home: home.id }))),
    )
    await cluster.run(Promise.all(users.map((user) => cluster.add(user, via))))
    await cluster.waitFor('all are delivered', settled)
    const served = users.filter((user) => home.parts.homes.isHome(user))
    expect(served.length).toBeGreaterThan(15)
    const assignment = { epoch: 9, home: via.id }
    await cluster.run(Promise.all(served.map((user) => via.parts.homes.adopt(user, assignment))))
    slowDown(cluster, home, 60)
    const beganAtMs = cluster.nowMs
    await cluster.run(Promise.all(served.map((user) => cluster.add(user, home))))
    expect(cluster.nowMs - beganAtMs).toBeLessThan(500)
  })

  test('a cart change is stored in two zones before the response, unless the other zone is down', async () => {
    cluster = await stockedCluster(3, { zones: 'aab' })
    const [, , far] = cluster.hosts as [Host, Host, Host]
    for (let round = 0; round < 20; round += 1) {
      const user = cluster.guest()
      const { home } = await cluster.add(user, cluster.host('n1'))
      expect(home === far || cluster.quantities(user)[2] === 1).toBe(true)
    }
    far.kill()
    const beganAtMs = cluster.nowMs
    expect((await cluster.add(cluster.guest(), cluster.host('n1'))).acks).toBe(2)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(200)
  })

  test('in a single-node cluster, a cart change with one ack counts as fully replicated', async () => {
    cluster = await stockedCluster(1)
    const user = cluster.guest()
    const { home: node, acks } = await cluster.add(user, cluster.host('n1'))
    expect(acks).toBe(1)
    expect(await cluster.until(() => node.parts.carts.counts().undelivered === 0 && settled())).toBe(true)
  })
})

describe.each([1, 2, 3])('--cart-acks %i', (cartAcks) => {
  const othersOf = (node: Host): Host[] => cluster.hosts.filter((other) => other !== node)

  test('a cart change waits for that many replicas, and reports the actual number if fewer are up', async () => {
    cluster = await stockedCluster(3, { nodeConfig: { cartAcks } })
    const user = cluster.guest()
    const { home: node, acks } = await cluster.add(user, cluster.host('n1'))
    expect(acks).toBeGreaterThanOrEqual(cartAcks)
    expect(cluster.quantities(user).filter((quantity) => quantity === 1).length).toBeGreaterThanOrEqual(
      cartAcks,
    )
    await cluster.waitFor('all is delivered', settled)
    const others = othersOf(node) as [Host, Host]
    for (const [dead, other] of others.entries()) {
      other.kill()
      const left = 2 - dead
      const response = await cluster.add(user, node)
      expect(response.acks).toBe(Math.min(left, cartAcks))
      expect(node.parts.carts.counts().underReplicated).toBe(left < cartAcks ? 1 : 0)
    }
    expect(node.parts.metrics.value('cart_changes_under_replicated_total')).toBe(cartAcks - 1)
    for (const other of others) other.start()
    expect(await cluster.until(settled)).toBe(true)
    expect(cluster.quantities(user)).toEqual([3, 3, 3])
  })

  test('a new home server reports a cart as complete, with every acknowledged change, once it has read (replicas − acks + 1) replicas', async () => {
    // The voters stay up, because a complete cart also needs their response.
    cluster = await stockedCluster(3, { hasOwnVoters: true, nodeConfig: { cartAcks } })
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    await cluster.waitFor('earlier server sets are forgotten', () =>
      cluster.hosts.every(({ parts }) => parts.members.placements().length === 1),
    )
    // The next home server misses the last change, unless all three acks were required.
    const [next, third] = othersOf(node) as [Host, Host]
    if (cartAcks < 3) cluster.isolate(next)
    if (cartAcks < 2) cluster.isolate(third)
    expect((await cluster.add(user, node)).acks).toBe(cartAcks)
    // Let the messages that were not awaited get lost too.
    await cluster.runFor(20)
    node.kill()
    cluster.heal()
    if (cartAcks === 3) third.kill()
    const serving = await cluster.findHome(user, next)
    const view = await cluster.run(serving.parts.carts.viewAtHome(user))
    expect(view.complete).toBe(cartAcks > 1)
    expect(view.total).toBe(cartAcks > 1 ? 2_000 : 1_000)
    for (const one of cluster.hosts) if (!one.isUp) one.start()
    expect(
      await cluster.until(() => settled() && cluster.quantities(user).slice(0, 3).join() === '2,2,2'),
    ).toBe(true)
    const last = await cluster.findHome(user, next)
    expect((await cluster.run(last.parts.carts.viewAtHome(user))).complete).toBe(true)
  })
})

test('after a cluster grew from one node to three, a new home server reports a cart as complete although the original node is down', async () => {
  cluster = await stockedCluster(1)
  for (let count = 1; count < 3; count += 1) await cluster.join()
  const [first, second, third] = cluster.hosts as [Host, Host, Host]
  const user = cluster.guest()
  await cluster.run(second.parts.homes.adopt(user, { epoch: 1, home: second.id }))
  await cluster.add(user, second)
  await cluster.waitFor('all is delivered', settled)
  // n2 crashes with an unreplicated change, restarts, activates the cart, and learns that it was replaced.
  for (const other of [first, third]) cluster.isolate(other)
  expect((await cluster.add(user, second)).acks).toBe(1)
  await cluster.runFor(20)
  second.kill()
  cluster.heal()
  await cluster.run(first.parts.homes.adopt(user, { epoch: 2, home: first.id }))
  await cluster.add(user, first)
  second.start()
  expect(await cluster.findHome(user, second)).toBe(first)
  expect(
    await cluster.until(() => settled() && cluster.quantities(user).every((quantity) => quantity === 3)),
  ).toBe(true)
  await cluster.runFor(10_000)
  first.kill()
  for (const via of [second, third]) {
    const node = await cluster.findHome(user, via)
    expect(await cluster.run(node.parts.carts.viewAtHome(user))).toMatchObject({
      total: 3_000,
      complete: true,
    })
  }
})

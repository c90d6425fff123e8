/** Each number of disks that may be asked for: what is promised, what is said when it can't be kept, what a takeover needs. */
import { describe, expect, test } from 'vitest'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import { slowDown } from '../../worlds/slow-disk.ts'
import type { Host } from '../../sim/machines/host.ts'

let cluster: SimulatedCluster

const settled = (): boolean => cluster.areCartsSettled()

describe('acknowledgement', () => {
  test('a change is on two disks before it is answered, and on all three soon', async () => {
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
    expect(node.parts.counters.value('cart_changes_total')).toBe(1)
  })

  test('says so when nobody else is up, and makes up for it when somebody is', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const others = cluster.hosts.filter((other) => other !== node)
    for (const other of others) other.kill()
    const { acks } = await cluster.add(user, node)
    expect(acks).toBe(1)
    expect(node.parts.counters.value('cart_changes_under_replicated_total')).toBe(1)
    expect(node.parts.carts.counts()).toMatchObject({ undelivered: 1, underReplicated: 1 })
    await cluster.runFor(30_000)
    const { oldestUndeliveredMs, oldestUnderReplicatedMs } = node.parts.carts.counts()
    // Ages are measured once a second, by a clock that may be slow.
    expect(oldestUndeliveredMs).toBeGreaterThan(28_000)
    expect(oldestUnderReplicatedMs).toBeGreaterThan(28_000)
    // The first one that is back is enough for two disks, and it need not wait for a turn of the back-off.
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

  test('a silent member costs nothing while another one answers, and a bounded wait when none does', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const [first, second] = cluster.hosts.filter((other) => other !== node) as [Host, Host]
    cluster.silence(first)
    const beganAtMs = cluster.nowMs
    expect((await cluster.add(user, node)).acks).toBe(2)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(50)
    cluster.silence(second)
    const againAtMs = cluster.nowMs
    expect((await cluster.add(user, node)).acks).toBe(1)
    expect(cluster.nowMs - againAtMs).toBeLessThan(1_100)
  })

  test('however many carts change at once, each change is on two disks soon', async () => {
    cluster = await stockedCluster(2)
    const node = cluster.host('n1')
    const users = Array.from({ length: 250 }, () => cluster.guestOf('n1', 'n2'))
    const addAll = () => cluster.run(Promise.all(users.map((user) => cluster.add(user, node))))
    await addAll()
    await cluster.waitFor('all are delivered', settled)
    const beganAtMs = cluster.nowMs
    expect((await addAll()).filter(({ acks }) => acks < 2)).toEqual([])
    expect(cluster.nowMs - beganAtMs).toBeLessThan(500)
  })

  test('it does not wait for each of the newer homes that the other disk tells of', async () => {
    cluster = await stockedCluster(2)
    const [asked, home] = cluster.hosts as [Host, Host]
    const users = Array.from({ length: 20 }, () => cluster.guest())
    await cluster.run(Promise.all(users.map((user) => cluster.add(user, asked))))
    await cluster.waitFor('all are delivered', settled)
    const served = users.filter((user) => home.parts.homes.isHome(user))
    expect(served.length).toBeGreaterThan(15)
    const record = { epoch: 9, home: asked.id }
    await cluster.run(Promise.all(served.map((user) => asked.parts.homes.take(user, record))))
    slowDown(cluster, home, 60)
    const beganAtMs = cluster.nowMs
    await cluster.run(Promise.all(served.map((user) => cluster.add(user, home))))
    expect(cluster.nowMs - beganAtMs).toBeLessThan(500)
  })

  test('a change is in two zones before it is answered, unless the other zone is dead', async () => {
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

  test('a single node wants no more disks than there are', async () => {
    cluster = await stockedCluster(1)
    const user = cluster.guest()
    const { home: node, acks } = await cluster.add(user, cluster.host('n1'))
    expect(acks).toBe(1)
    expect(await cluster.until(() => node.parts.carts.counts().undelivered === 0 && settled())).toBe(true)
  })
})

describe.each([1, 2, 3])('--cart-acks %i', (cartAcks) => {
  const othersOf = (node: Host): Host[] => cluster.hosts.filter((other) => other !== node)

  test('waits for so many disks, and says on how many it is when there are fewer', async () => {
    cluster = await stockedCluster(3, { settings: { cartAcks } })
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
      const answer = await cluster.add(user, node)
      expect(answer.acks).toBe(Math.min(left, cartAcks))
      expect(node.parts.carts.counts().underReplicated).toBe(left < cartAcks ? 1 : 0)
    }
    expect(node.parts.counters.value('cart_changes_under_replicated_total')).toBe(cartAcks - 1)
    for (const other of others) other.start()
    expect(await cluster.until(settled)).toBe(true)
    expect(cluster.quantities(user)).toEqual([3, 3, 3])
  })

  test('a takeover is complete with S − W + 1 answers, and has what was acknowledged', async () => {
    cluster = await stockedCluster(3, { settings: { cartAcks } })
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    // Whoever is home next did not get the last change, unless all three had to have it.
    const [next, third] = othersOf(node) as [Host, Host]
    if (cartAcks < 3) cluster.silence(next)
    if (cartAcks < 2) cluster.silence(third)
    expect((await cluster.add(user, node)).acks).toBe(cartAcks)
    // Messages that were sent without waiting are lost as well.
    await cluster.runFor(20)
    node.kill()
    cluster.heal()
    if (cartAcks === 3) third.kill()
    const serving = await cluster.homeOf(user, next)
    const view = await cluster.run(serving.parts.carts.view(user))
    expect(view.complete).toBe(cartAcks > 1)
    expect(view.total).toBe(cartAcks > 1 ? 2_000 : 1_000)
    for (const one of cluster.hosts) if (!one.isUp) one.start()
    expect(
      await cluster.until(() => settled() && cluster.quantities(user).every((quantity) => quantity === 2)),
    ).toBe(true)
    const last = await cluster.homeOf(user, next)
    expect((await cluster.run(last.parts.carts.view(user))).complete).toBe(true)
  })
})

test('a home that saw the cluster grow is not needed by its successor, whoever heard of those times meanwhile', async () => {
  cluster = await stockedCluster(1)
  for (let count = 1; count < 3; count += 1) await cluster.join()
  const [first, second, third] = cluster.hosts as [Host, Host, Host]
  const user = cluster.guest()
  await cluster.run(second.parts.homes.take(user, { epoch: 1, home: second.id }))
  await cluster.add(user, second)
  await cluster.waitFor('all is delivered', settled)
  // n2 dies with a change that nobody else has, comes back, opens the cart, and hears that it is not home any more.
  for (const other of [first, third]) cluster.silence(other)
  expect((await cluster.add(user, second)).acks).toBe(1)
  await cluster.runFor(20)
  second.kill()
  cluster.heal()
  await cluster.run(first.parts.homes.take(user, { epoch: 2, home: first.id }))
  await cluster.add(user, first)
  second.start()
  expect(await cluster.homeOf(user, second)).toBe(first)
  expect(
    await cluster.until(() => settled() && cluster.quantities(user).every((quantity) => quantity === 3)),
  ).toBe(true)
  await cluster.runFor(10_000)
  first.kill()
  for (const asked of [second, third]) {
    const node = await cluster.homeOf(user, asked)
    expect(await cluster.run(node.parts.carts.view(user))).toMatchObject({ total: 3_000, complete: true })
  }
})

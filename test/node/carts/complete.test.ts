/** When a cart is called complete: nothing that was acknowledged can be missing. */
import { describe, expect, test } from 'vitest'
import type { Sku, UserId } from '../../../node/kit/ids.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import type { Host } from '../../sim/machines/host.ts'

let cluster: SimulatedCluster

test.each([
  ['was there before', false],
  ['was made just now', true],
])('a user who %s, two members were replaced, and one of the earlier set is down', async (_when, isNew) => {
  cluster = await stockedCluster(4, { hasOwnVoters: true })
  const [one, second, third, last] = cluster.hosts as [Host, Host, Host, Host]
  await cluster.replace(second)
  await cluster.replace(third)
  last.kill()
  const isConcerned = (user: UserId): boolean =>
    one.parts.homes.earlierSets(user).some((set) => set.includes(last.id) && !set.includes(one.id))
  let user = cluster.guest()
  while (!isConcerned(user)) user = cluster.guest()
  await cluster.run(one.parts.homes.assign(user, isNew))
  const home = await cluster.homeOf(user, one)
  expect(await cluster.run(home.parts.carts.view(user))).toMatchObject({ complete: isNew, total: 0 })
})

test('the node that began the cluster dies at once: the carts that it served are complete at the next home', async () => {
  cluster = await stockedCluster(3)
  const founder = cluster.primary as Host
  const other = cluster.hosts.find((one) => one !== founder) as Host
  let user = cluster.guest()
  while ((await cluster.add(user, other)).home !== founder) user = cluster.guest()
  founder.kill()
  const home = await cluster.homeOf(user, other)
  expect(await cluster.run(home.parts.carts.view(user))).toMatchObject({ complete: true, total: 1_000 })
})

test('a change by a home that hears of another one before it answers is not called complete', async () => {
  cluster = await stockedCluster(3)
  const user = cluster.guest()
  const { home: node } = await cluster.add(user, cluster.host('n1'))
  const others = cluster.hosts.filter((one) => one !== node)
  for (const other of others) cluster.cut(node, other)
  await cluster.waitFor('it is taken for dead', () =>
    others.every(({ parts }) => !parts.presence.alive(node.id)),
  )
  await cluster.add(user, others[0] as Host, 2)
  cluster.heal()
  // It has not noticed that it was cut off.
  node.parts.presence.alive = () => true
  const { cart } = await cluster.run(
    node.parts.carts.change(user, { kind: 'set', sku: 'LAMP' as Sku, quantity: 5 }),
  )
  expect([node.parts.homes.isHome(user), cart.complete]).toEqual([false, false])
})

test('a new home that missed a change of the members does not call its old cart complete', async () => {
  cluster = await stockedCluster(3, { hasOwnVoters: true })
  const [home, behind] = [cluster.host('n1'), cluster.host('n2')]
  // As on a full disk.
  behind.parts.members.take = () => undefined
  const newcomer = await cluster.join()
  await cluster.waitFor('the home knows it', () => home.parts.members.get(newcomer.id) !== null)
  const user = cluster.guestOf('n1', newcomer.name, 'n2')
  cluster.cut(home, behind)
  await cluster.run(home.parts.homes.take(user, { epoch: 1, home: home.id }))
  expect((await cluster.add(user, home)).acks).toBe(2)
  for (const holder of [home, newcomer]) holder.kill()
  await cluster.run(behind.parts.homes.take(user, { epoch: 2, home: behind.id }))
  expect(await cluster.run(behind.parts.carts.view(user))).toMatchObject({ complete: false, total: 0 })
})

test('a minority that missed a membership change does not call its old cart complete', async () => {
  cluster = await stockedCluster(5, { hasOwnVoters: true })
  const [home, , , stale, other] = cluster.hosts as [Host, Host, Host, Host, Host]
  await cluster.waitFor('earlier server sets are forgotten', () =>
    cluster.hosts.every(({ parts }) => parts.members.placements().length === 1),
  )
  for (const host of [stale, other]) host.kill()
  const newcomer = await cluster.join()
  const guests = Array.from({ length: 20 }, () => cluster.guestOf(newcomer.name, home.name, stale.name))
  const user = guests.find((one) => home.parts.homes.earlierSets(one)[0]?.includes(other.id)) as UserId
  expect((await cluster.add(user, home)).acks).toBe(2)
  for (const host of cluster.up) host.kill()
  for (const host of [stale, other]) host.start()
  await cluster.waitFor('they have exchanged their member lists', () => stale.parts.members.isCurrent())
  const next = await cluster.homeOf(user, stale)
  expect(await cluster.run(next.parts.carts.view(user))).toMatchObject({ complete: false, total: 0 })
})

test('a cart is not complete while only removed members have its last change', async () => {
  cluster = await stockedCluster(5, { hasOwnVoters: true })
  const [last, home, second] = [cluster.host('n1'), cluster.host('n4'), cluster.host('n5')]
  const user = cluster.guestOf(home.name, second.name, last.name)
  await cluster.run(home.parts.homes.take(user, { epoch: 1, home: home.id }))
  // The removals need the links, so only the carts are held back.
  last.parts.homes.isInSet = () => false
  expect((await cluster.add(user, home)).acks).toBe(2)
  for (const holder of [home, second]) holder.kill()
  await cluster.run(
    Promise.all([home, second].map(({ name }) => last.api.cluster.removeMember(name, true, true))),
  )
  Reflect.deleteProperty(last.parts.homes, 'isInSet')
  const next = await cluster.homeOf(user, last)
  expect(await cluster.run(next.parts.carts.view(user))).toMatchObject({ complete: false, total: 0 })
})

describe('earlier sets', () => {
  /** Of a user whose set was n2, n3 and n4, of which the first two are replaced, one after the other. */
  async function replaced(whileDown: readonly string[]): Promise<UserId> {
    cluster = await stockedCluster(4, { hasOwnVoters: true })
    const isConcerned = (one: UserId): boolean =>
      !cluster.host('n1').parts.homes.serverSet(one).includes(cluster.host('n1').id)
    let user = cluster.guest()
    while (!isConcerned(user)) user = cluster.guest()
    await cluster.add(user, cluster.host('n1'))
    for (const name of whileDown) cluster.host(name).kill()
    for (const name of ['n2', 'n3']) await cluster.replace(cluster.host(name))
    return user
  }
  const members = (): Host[] => cluster.hosts.filter(({ name }) => name !== 'n2' && name !== 'n3')
  const areForgotten = (user: UserId): boolean =>
    cluster.up.every(({ parts }) => parts.homes.earlierSets(user).length === 0)

  test('do not matter once all members have brought there what they had: then nobody who died of them is missed', async () => {
    const user = await replaced([])
    expect(areForgotten(user)).toBe(false)
    expect(await cluster.until(() => areForgotten(user), 30_000)).toBe(true)
    const home = await cluster.homeOf(user, cluster.host('n1'))
    home.kill()
    const next = await cluster.homeOf(user, cluster.host('n1'))
    const beganAtMs = cluster.nowMs
    expect(await cluster.run(next.parts.carts.view(user))).toMatchObject({ complete: true, total: 1_000 })
    expect(cluster.nowMs - beganAtMs).toBeLessThan(1_000)
  })

  test('matter as long as a member that was down then has not looked, and its cart is not lost', async () => {
    const user = await replaced(['n4'])
    await cluster.runFor(60_000)
    expect(areForgotten(user)).toBe(false)
    const home = await cluster.homeOf(user, cluster.host('n1'))
    expect(await cluster.run(home.parts.carts.view(user))).toMatchObject({ complete: false, total: 0 })
    cluster.host('n4').start()
    expect(await cluster.until(() => areForgotten(user), 30_000)).toBe(true)
    // The home checks its incomplete carts once a second.
    await cluster.runFor(1_500)
    const now = await cluster.homeOf(user, cluster.host('n1'))
    expect(await cluster.run(now.parts.carts.view(user))).toMatchObject({ complete: true, total: 1_000 })
  })

  test('matter as long as a cart has not left a member that is in the set no more', async () => {
    const user = await replaced([])
    const [left, ...others] = members().filter(({ stores }) => stores.local.carts.head(user) !== null)
    for (const other of cluster.hosts) if (left !== undefined && other !== left) cluster.cut(left, other)
    expect(others).toEqual([])
    await cluster.runFor(60_000)
    expect(areForgotten(user)).toBe(false)
    cluster.heal()
    expect(await cluster.until(() => areForgotten(user), 30_000)).toBe(true)
    expect(cluster.quantities(user).filter((quantity) => quantity === 1).length).toBeGreaterThan(1)
  })
})

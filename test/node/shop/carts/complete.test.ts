/** A cart is `complete` only if no acknowledged change can be missing. */

import { describe, expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId } from '#util/ids.ts'

let cluster: SimulatedCluster

test.each([
  ['was there before', false],
  ['was made just now', true],
])(
  'if a member of a cart’s earlier server set is down, the empty cart counts as complete only for a brand-new user (the user %s)',
  async (_when, isNew) => {
    cluster = await stockedCluster(4, { hasOwnVoters: true })
    const [one, second, third, last] = cluster.hosts as [Host, Host, Host, Host]
    await cluster.replace(second)
    await cluster.replace(third)
    last.kill()
    const isConcerned = (user: UserId): boolean =>
      one.parts.homes.earlierSets(user).some((set) => set.includes(last.id) && !set.includes(one.id))
    let user = cluster.guest()
    while (!isConcerned(user)) user = cluster.guest()
    await cluster.run(one.parts.homes.assign(user, { isNew }))
    const home = await cluster.findHome(user, one)
    expect(await cluster.run(home.parts.carts.viewAtHome(user))).toMatchObject({ complete: isNew, total: 0 })
  },
)

test('if the first node of a cluster crashes early, its carts are complete on their next home server', async () => {
  cluster = await stockedCluster(3)
  const founder = cluster.primary as Host
  const other = cluster.hosts.find((one) => one !== founder) as Host
  let user = cluster.guest()
  while ((await cluster.add(user, other)).home !== founder) user = cluster.guest()
  founder.kill()
  const home = await cluster.findHome(user, other)
  expect(await cluster.run(home.parts.carts.viewAtHome(user))).toMatchObject({ complete: true, total: 1_000 })
})

test('a cart change is reported as incomplete if the home server learns during the change that another node has replaced it', async () => {
  cluster = await stockedCluster(3)
  const user = cluster.guest()
  const { home: node } = await cluster.add(user, cluster.host('n1'))
  const others = cluster.hosts.filter((one) => one !== node)
  for (const other of others) cluster.cut(node, other)
  await cluster.waitFor('it is taken for dead', () =>
    others.every(({ parts }) => !parts.failureDetector.alive(node.id)),
  )
  await cluster.add(user, others[0] as Host, 2)
  cluster.heal()
  // It has not noticed the partition.
  node.parts.failureDetector.alive = () => true
  const { cart } = await cluster.run(
    node.parts.carts.changeAtHome(user, { kind: 'set', item: 'LAMP', quantity: 5 }),
  )
  expect(node.parts.homes.isHome(user)).toBe(false)
  expect(cart.complete).toBe(false)
})

test('a new home server that missed a membership change doesn’t report its stale cart complete', async () => {
  cluster = await stockedCluster(3, { hasOwnVoters: true })
  const home = cluster.host('n1')
  const behind = cluster.host('n2')
  // As on a full disk.
  behind.parts.members.adopt = () => undefined
  const newcomer = await cluster.join()
  await cluster.waitFor('the home knows it', () => home.parts.members.get(newcomer.id) !== null)
  const user = cluster.findGuestWithServerSet('n1', newcomer.name, 'n2')
  cluster.cut(home, behind)
  await cluster.run(home.parts.homes.adopt(user, { epoch: 1, home: home.id }))
  expect((await cluster.add(user, home)).acks).toBe(2)
  for (const holder of [home, newcomer]) holder.kill()
  await cluster.run(behind.parts.homes.adopt(user, { epoch: 2, home: behind.id }))
  expect(await cluster.run(behind.parts.carts.viewAtHome(user))).toMatchObject({ complete: false, total: 0 })
})

test('a minority that missed a membership change does not report its stale cart as complete', async () => {
  cluster = await stockedCluster(5, { hasOwnVoters: true })
  const [home, , , stale, other] = cluster.hosts as [Host, Host, Host, Host, Host]
  await cluster.waitFor('earlier server sets are forgotten', () =>
    cluster.hosts.every(({ parts }) => parts.members.placements().length === 1),
  )
  for (const host of [stale, other]) host.kill()
  const newcomer = await cluster.join()
  const guests = Array.from({ length: 20 }, () =>
    cluster.findGuestWithServerSet(newcomer.name, home.name, stale.name),
  )
  const user = guests.find((one) => home.parts.homes.earlierSets(one)[0]?.includes(other.id)) as UserId
  expect((await cluster.add(user, home)).acks).toBe(2)
  for (const host of cluster.up) host.kill()
  for (const host of [stale, other]) host.start()
  await cluster.waitFor('they have exchanged their member lists', () => stale.parts.members.isCurrent())
  const next = await cluster.findHome(user, stale)
  expect(await cluster.run(next.parts.carts.viewAtHome(user))).toMatchObject({ complete: false, total: 0 })
})

test('a cart is reported as incomplete if its last change was stored only on members that have been removed', async () => {
  cluster = await stockedCluster(5, { hasOwnVoters: true })
  const last = cluster.host('n1')
  const home = cluster.host('n4')
  const second = cluster.host('n5')
  const user = cluster.findGuestWithServerSet(home.name, second.name, last.name)
  await cluster.run(home.parts.homes.adopt(user, { epoch: 1, home: home.id }))
  // The removals need the network, so block only cart replication.
  last.parts.homes.isInSet = () => false
  expect((await cluster.add(user, home)).acks).toBe(2)
  for (const holder of [home, second]) holder.kill()
  await cluster.run(
    Promise.all([home, second].map(({ name }) => last.api.cluster.removeMember(name, true, true))),
  )
  Reflect.deleteProperty(last.parts.homes, 'isInSet')
  const next = await cluster.findHome(user, last)
  expect(await cluster.run(next.parts.carts.viewAtHome(user))).toMatchObject({ complete: false, total: 0 })
})

describe('earlier server sets', () => {
  /** Returns a user whose server set was n2, n3 and n4, after n2 and n3 were replaced in turn. */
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

  test('are no longer needed for a read quorum once all members have completed their hand-off', async () => {
    const user = await replaced([])
    expect(areForgotten(user)).toBe(false)
    expect(await cluster.until(() => areForgotten(user), 30_000)).toBe(true)
    const home = await cluster.findHome(user, cluster.host('n1'))
    home.kill()
    const next = await cluster.findHome(user, cluster.host('n1'))
    const beganAtMs = cluster.nowMs
    expect(await cluster.run(next.parts.carts.viewAtHome(user))).toMatchObject({
      complete: true,
      total: 1_000,
    })
    expect(cluster.nowMs - beganAtMs).toBeLessThan(1_000)
  })

  test('stay in the read quorum until a member that was down has handed off its carts, so that none is lost', async () => {
    const user = await replaced(['n4'])
    await cluster.runFor(60_000)
    expect(areForgotten(user)).toBe(false)
    const home = await cluster.findHome(user, cluster.host('n1'))
    expect(await cluster.run(home.parts.carts.viewAtHome(user))).toMatchObject({
      complete: false,
      total: 0,
    })
    cluster.host('n4').start()
    expect(await cluster.until(() => areForgotten(user), 30_000)).toBe(true)
    // The home server retries incomplete carts once a second.
    await cluster.runFor(1_500)
    const now = await cluster.findHome(user, cluster.host('n1'))
    expect(await cluster.run(now.parts.carts.viewAtHome(user))).toMatchObject({
      complete: true,
      total: 1_000,
    })
  })

  test('stay in the read quorum while a former member of the set still has an unreplicated cart', async () => {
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

/** Anti-entropy: through the primary, to new members, and away from old ones. */

import { describe, expect, test } from 'vitest'
import type { CartDocument } from '#crdt/cart.ts'
import { cartPullRpc, cartPushRpc, cartRelayRpc, cartsPerMessageMax } from '#node/shop/carts/messages.ts'
import { seal, unseal } from '#node/shop/carts/replication/relay.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { slowDown } from '#test/fixtures/slow-disk.ts'
import { storedCart } from '#test/fixtures/stored-cart.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId } from '#util/ids.ts'

let cluster: SimulatedCluster

const settled = (): boolean => cluster.areCartsSettled()

const holders = (user: UserId): string[] =>
  cluster.hosts.filter((node) => node.stores.local.carts.head(user) !== null).map(({ name }) => name)
const serverSetNames = (user: UserId): string[] =>
  cluster
    .serverSet(user)
    .map(({ name }) => name)
    .sort()

async function shoppers(count: number): Promise<UserId[]> {
  const users = Array.from({ length: count }, () => cluster.guest())
  for (const user of users) await cluster.add(user, cluster.host('n1'))
  await cluster.waitFor('all is delivered', settled)
  return users
}

describe('sync', () => {
  test('the primary relays a change to a member that the home server can’t reach', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const other = cluster.serverSet(user).find((one) => one !== node) as Host
    cluster.cut(node, other)
    await cluster.add(user, node)
    expect(node.parts.carts.counts().undelivered).toBe(1)
    expect(await cluster.until(() => other.parts.carts.localView(user)?.total === 2_000, 10_000)).toBe(true)
    expect(await cluster.until(settled, 10_000)).toBe(true)
  })

  test('the changes of many carts are batched into one message per destination', async () => {
    // Its capacity makes it the home server of nearly all these users.
    cluster = await stockedCluster(4, { hasOwnVoters: true, capacities: [100] })
    const cartsCount = cartsPerMessageMax
    const home = cluster.host('n1')
    const users = Array.from({ length: cartsCount }, () => cluster.findGuestWithServerSet('n1'))
    for (const user of users) await cluster.run(home.parts.homes.adopt(user, { epoch: 1, home: home.id }))
    for (const user of users) await cluster.add(user, home)
    await cluster.waitFor('all is delivered', settled)
    await cluster.runFor(10_000)
    cluster.sent.length = 0
    // Cut off one member, so that the primary has to relay.
    const far = cluster.host('n2')
    cluster.cut(home, far)
    await Promise.all(users.map(async (user) => await cluster.add(user, home)))
    await cluster.runFor(2 * home.nodeConfig.cartSyncIntervalMs)
    const all = cluster.sent.filter(({ request }) => request.kind === 'cart-relay')
    const syncs = all
      .filter(({ from }) => from === home.id)
      .map(({ request }) => cartRelayRpc.request.parse(request))
    const brought = new Set(
      syncs.flatMap(({ envelope }) => unseal(envelope, cartPushRpc.request).items).map(({ user }) => user),
    )
    // Some users may have been rebalanced meanwhile.
    const stayed = users.filter((user) => home.parts.homes.isHome(user))
    const isFar = (user: UserId): boolean => cluster.serverSet(user).includes(far)
    expect(stayed.filter((user) => brought.has(user))).toEqual(stayed.filter(isFar))
    expect(brought.size).toBeGreaterThan(0.9 * users.filter(isFar).length)
    // A round sends one envelope for up to 100 carts. A second round may overlap with the changes.
    expect(syncs.length).toBeLessThanOrEqual(2)
    expect(new Set(syncs.map(({ to }) => to))).toEqual(new Set([far.id]))
    const passedOn = all
      .filter(({ from }) => from === cluster.primary?.id)
      .map(({ request }) => request['envelope'])
    expect(passedOn).toEqual(expect.arrayContaining(syncs.map(({ envelope }) => envelope)))
  })

  test('the primary relays a damaged message of carts without checking it, and the receiver rejects it', async () => {
    cluster = await stockedCluster(2, { hasOwnVoters: true })
    const [from, to] = cluster.hosts as [Host, Host]
    const envelope = { ...seal({ items: [], membersVersion: 1, incarnation: '' }), digest: '0' }
    const request = { to: to.id, membersVersion: 1, envelope }
    const relayed = cluster.run(cluster.request(from, cluster.primary as Host, cartRelayRpc, request))
    await expect(relayed).rejects.toMatchObject({ code: 'invalid-request' })
    expect(cluster.sent.findLast(({ request }) => request.kind === 'cart-relay')?.to).toBe(to.id)
  })

  test('nothing is relayed through the primary for carts that are already replicated, or for guests without a cart', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const node = cluster.host('n1')
    await cluster.run(node.api.users.createGuest())
    await shoppers(5)
    // It has not stored its cursors yet, so it must ask.
    node.kill()
    node.start()
    await cluster.runFor(15_000)
    expect(cluster.sent.filter(({ request }) => request.kind === 'cart-relay')).toEqual([])
  })

  test('a primary that relays a cart stores no replica of it unless it is in the cart’s server set', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const user = cluster.guest()
    const { home } = await cluster.add(user, cluster.host('n1'))
    cluster.cut(home, cluster.serverSet(user).find((one) => one !== home) as Host)
    await cluster.add(user, home)
    const isSynced = (): boolean => cluster.sent.some(({ request }) => request.kind === 'cart-relay')
    expect(await cluster.until(isSynced, 10_000)).toBe(true)
    expect(await cluster.until(settled, 20_000)).toBe(true)
    expect(holders(user)).toEqual(['n1', 'n2', 'n3'])
  })

  test('carts are sent directly to their replicas while there is no primary', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const voters = cluster.hosts.slice(3)
    for (const voter of voters) voter.kill()
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const set = serverSetNames(user)
    const lagging = cluster.host(set.find((name) => name !== node.name) as string)
    lagging.kill()
    await cluster.add(user, node)
    lagging.start()
    expect(await cluster.until(() => lagging.parts.carts.localView(user)?.total === 2_000, 10_000)).toBe(true)
  })

  test('no sync messages are sent while no cart changes, even if a member is down', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const other = cluster.hosts.find((one) => one !== node && one.name !== 'n1') as Host
    other.kill()
    await cluster.add(user, node)
    await cluster.runFor(20_000)
    cluster.sent.length = 0
    await cluster.fastForward(600_000)
    expect(cluster.sent.filter(({ request }) => request.kind.startsWith('cart-')).length).toBeLessThan(5)
    expect(node.parts.carts.counts().undelivered).toBe(1)
  })

  test('if the home server crashes before a change has reached every replica, another replica delivers it', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const [near, far] = cluster.serverSet(user).filter((one) => one !== node) as [Host, Host]
    far.kill()
    await cluster.add(user, node)
    node.kill()
    far.start()
    expect(await cluster.until(() => far.parts.carts.localView(user)?.total === 2_000, 30_000)).toBe(true)
    expect(near.parts.carts.localView(user)?.total).toBe(2_000)
  })
})

describe('members', () => {
  test('a new member gets the carts of a removed home server, even those of idle users', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const gone = cluster.host('n2')
    const users = await shoppers(60)
    const served = users.filter((user) => gone.parts.homes.assignment(user)?.home === gone.id)
    const newcomer = await cluster.replace(gone)
    // The new member is first in these sets, so it is responsible for carts that it does not have yet.
    const kept = served.filter((user) => newcomer.parts.homes.serverSet(user)[0] === newcomer.id)
    expect(kept.length).toBeGreaterThan(0)
    const isThere = (user: UserId): boolean => newcomer.stores.local.carts.head(user) !== null
    expect(await cluster.until(() => kept.every(isThere), 60_000)).toBe(true)
  })

  test('a new member gets a cart even if the existing members disagree about which of them is its home server', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const user = cluster.findGuestWithServerSet('n1')
    cluster.host('n1').loadPercent = 90
    await cluster.runFor(3_000)
    const { home } = await cluster.add(user, cluster.host('n2'))
    const away = cluster.host('n1')
    const other = cluster.host(home.name === 'n2' ? 'n3' : 'n2')
    await cluster.waitFor('all is delivered', settled)
    home.kill()
    expect(await cluster.findHome(user, other)).toBe(other)
    home.start()
    expect(await cluster.until(settled)).toBe(true)
    away.kill()
    // It becomes the home server again; all replicas are current, so nothing is sent.
    const assignment = { epoch: 3, home: home.id }
    for (const { parts } of [home, other]) await cluster.run(parts.homes.adopt(user, assignment))
    await cluster.bringBack(away)
    // This member still believes that the other, live one is the home server.
    expect(away.parts.homes.assignment(user)?.home).toBe(other.id)
    const newcomer = await cluster.replace(home)
    expect(await cluster.until(() => newcomer.parts.carts.localView(user) !== null)).toBe(true)
  })

  test('members that have left a cart’s server set delete their replicas only after the new members have the cart', async () => {
    cluster = await stockedCluster(3)
    const users = await shoppers(12)
    for (let count = 0; count < 2; count += 1) await cluster.join()
    const isMoved = (): boolean =>
      users.every((user) => String(holders(user)) === String(serverSetNames(user)))
    expect(await cluster.until(() => settled() && isMoved(), 120_000)).toBe(true)
    expect(users.some((user) => serverSetNames(user).includes('n4'))).toBe(true)
    for (const user of users) {
      const node = await cluster.findHome(user, cluster.host('n4'))
      expect(serverSetNames(user)).toContain(node.name)
      expect(await cluster.run(node.parts.carts.viewAtHome(user))).toMatchObject({
        total: 1_000,
        complete: true,
      })
    }
  })

  test('a slow disk does not stall a node that drops many replicas', async () => {
    cluster = await stockedCluster(3)
    const users = await shoppers(40)
    for (const host of cluster.hosts) slowDown(cluster, host, 500)
    await cluster.join()
    const beganAtMs = cluster.nowMs
    await cluster.waitFor('each cart is where it belongs', () =>
      users.every((user) => String(holders(user)) === String(serverSetNames(user))),
    )
    expect(cluster.nowMs - beganAtMs).toBeLessThan(10_000)
  })

  test('carts move to new members even while their shoppers keep ordering', async () => {
    cluster = await stockedCluster(3)
    const users = await shoppers(6)
    const at = cluster.host('n1')
    for (const host of [cluster.addHost(), cluster.addHost()]) host.start()
    const isMoved = (): boolean =>
      users.some((user) => serverSetNames(user).some((name) => name === 'n4' || name === 'n5')) &&
      users.every((user) => String(holders(user)) === String(serverSetNames(user)))
    for (let turn = 0; turn < 60 && !isMoved(); turn += 1) {
      for (const user of users) {
        await cluster.add(user, at)
        await cluster.run(at.api.orders.place(user, { key: `${turn}`, hash: '*' }))
      }
      await cluster.runFor(500)
    }
    expect(isMoved()).toBe(true)
  })

  test('a node rejects a cart if it is not in that cart’s server set', async () => {
    cluster = await stockedCluster(5)
    const user = cluster.findGuestWithServerSet('n1', 'n2', 'n3')
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const cart = storedCart(node.stores.local, user) as CartDocument
    const bytes = Buffer.from(cart.encode()).toString('base64')
    const item = { user, assignment: null, hash: cart.contentHash(), bytes, before: null, holders: [node.id] }
    const membersVersion = node.parts.members.version()
    const push = cluster.request(node, cluster.host('n4'), cartPushRpc, {
      items: [item],
      membersVersion,
      incarnation: '',
    })
    const response = await cluster.run(push)
    expect(response).toEqual({ acks: [], assignments: [], membersVersion })
    expect(holders(user)).not.toContain('n4')
    const pull = cluster.request(cluster.host('n5'), node, cartPullRpc, {
      user,
      membersVersion,
      assignment: null,
    })
    await expect(cluster.run(pull)).rejects.toMatchObject({ code: 'conflict' })
  })

  test('a cart update with invalid bytes is rejected, is counted in a metric, and changes nothing', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const other = cluster.hosts.find((one) => one !== node) as Host
    const before = node.stores.local.carts.head(user)?.hash
    for (const bytes of ['', 'AAAA', Buffer.from('hello world, this is no cart').toString('base64')]) {
      const item = { user, assignment: null, bytes, hash: 'x', before: null, holders: [other.id] }
      const push = cluster.request(other, node, cartPushRpc, {
        items: [item],
        membersVersion: 1,
        incarnation: '',
      })
      expect((await cluster.run(push)).acks).toEqual([])
    }
    expect(node.parts.metrics.value('cart_updates_refused_total')).toBe(3)
    expect(node.stores.local.carts.head(user)?.hash).toBe(before)
    expect((await cluster.add(user, node)).acks).toBeGreaterThanOrEqual(2)
  })

  test('a draining node hands off all its users without loss', async () => {
    cluster = await stockedCluster(3)
    const users = await shoppers(10)
    const leaving = cluster.host('n2')
    expect(leaving.stores.local.assignments.count(leaving.id)).toBeGreaterThan(0)
    await cluster.setDraining(leaving, true)
    expect(await cluster.until(() => leaving.parts.homes.drained(), 20_000)).toBe(true)
    leaving.kill()
    for (const user of users) {
      const node = await cluster.findHome(user, cluster.host('n1'))
      expect((await cluster.run(node.parts.carts.viewAtHome(user))).total).toBe(1_000)
    }
  })

  test('active users are rebalanced away from an overloaded node, and don’t move back', async () => {
    cluster = await stockedCluster(2)
    const [busy, idle] = cluster.hosts as [Host, Host]
    idle.kill()
    const users = Array.from({ length: 60 }, () => cluster.guest())
    for (const user of users) await cluster.add(user, busy)
    const shopForAMinute = async (): Promise<void> => {
      for (let round = 0; round < 12; round += 1) {
        await cluster.run(Promise.all(users.map((user) => busy.api.carts.view(user))))
        await cluster.runFor(5_000)
      }
    }
    idle.start()
    await shopForAMinute()
    const moved = idle.stores.local.assignments.count(idle.id)
    expect(moved).toBeGreaterThan(10)
    expect(moved).toBeLessThan(31)
    expect(busy.parts.metrics.value('migrations_total')).toBe(moved)
    await shopForAMinute()
    expect(idle.stores.local.assignments.count(idle.id)).toBe(moved)
  })
})

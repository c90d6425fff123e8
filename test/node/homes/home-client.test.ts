/** Any node has a shopper's request done at the home, and at the next home when that one dies. */
import { describe, expect, test } from 'vitest'
import type { Sku, UserId } from '../../../node/kit/ids.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import type { Host } from '../../sim/machines/host.ts'

let cluster: SimulatedCluster

const lamp = { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 } as const

/** A user with one lamp, the home, and a node that is not in the server set. */
async function shopper(): Promise<{ user: UserId; home: Host; door: Host }> {
  const user = cluster.guest()
  const { home } = await cluster.add(user, cluster.host('n1'))
  const set = cluster.serverSet(user)
  const door = cluster.hosts.find((host) => !set.includes(host)) as Host
  expect(await cluster.homeOf(user, door)).toBe(home)
  return { user, home, door }
}

const lamps = async (user: UserId, at: Host): Promise<number | undefined> =>
  (await cluster.run(at.api.carts.view(user))).items[0]?.quantity

describe('a node that has nothing of the cart', () => {
  test('answers as the home does, and keeps no copy', async () => {
    cluster = await stockedCluster(5)
    const { user, home, door } = await shopper()
    const answer = await cluster.run(door.api.carts.change(user, lamp))
    expect(answer).toMatchObject({ acks: 2, wanted: 2, cart: { home: { node: home.name }, total: 2_000 } })
    expect(answer.cart).toEqual(await cluster.run(home.api.carts.view(user)))
    expect(door.parts.carts.localView(user)).toBeNull()
    const nothing = { kind: 'add', sku: 'NOTHING' as Sku, quantity: 1 } as const
    await expect(cluster.run(door.api.carts.change(user, nothing))).rejects.toMatchObject({
      code: 'not-found',
    })
  })

  test('asks the home alone, once', async () => {
    cluster = await stockedCluster(5)
    const { user, home, door } = await shopper()
    cluster.sent.length = 0
    await cluster.run(door.api.carts.change(user, lamp))
    const asked = cluster.sent.filter(
      ({ from, request }) => from === door.id && request.kind.startsWith('cart-'),
    )
    expect(asked.map(({ to, request }) => [to, request.kind])).toEqual([[home.id, 'cart-change']])
  })
})

describe('a home that dies', () => {
  test.each(['before the request', 'with the request on its way', 'after the change, before its answer'])(
    '%s costs nobody a change, and doubles none',
    async (when) => {
      cluster = await stockedCluster(5)
      const { user, home, door } = await shopper()
      if (when === 'before the request') home.kill()
      const answer = door.api.carts.change(user, lamp)
      if (when !== 'before the request') {
        const isDone = (): boolean => (home.parts.carts.localView(user)?.total ?? 0) === 2_000
        await cluster.waitFor('the moment has come', () => !when.startsWith('after') || isDone())
        home.kill()
      }
      expect((await cluster.run(answer)).cart).toMatchObject({ complete: true, total: 2_000 })
      home.start()
      await cluster.runFor(10_000)
      for (const node of cluster.hosts) expect(await lamps(user, node)).toBe(2)
    },
  )

  test('silently costs the shopper some 600 ms, and the next one nothing', async () => {
    cluster = await stockedCluster(5)
    const { user, home, door } = await shopper()
    cluster.silence(home)
    let beganAtMs = cluster.nowMs
    expect(await lamps(user, door)).toBe(1)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(750)
    beganAtMs = cluster.nowMs
    expect(await lamps(user, door)).toBe(1)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(20)
  })

  test('with the whole server set: 503 for what did not happen, 504 for what nobody knows', async () => {
    cluster = await stockedCluster(5)
    const { user, home, door } = await shopper()
    const set = cluster.serverSet(user)
    const onItsWay = door.api.carts.change(user, lamp)
    expect(await cluster.until(() => (home.parts.carts.localView(user)?.total ?? 0) === 2_000, 1_000)).toBe(
      true,
    )
    for (const node of set) node.kill()
    await expect(cluster.run(onItsWay)).rejects.toMatchObject({ code: 'outcome-unknown' })
    const later = cluster.run(door.api.carts.change(user, lamp))
    await expect(later).rejects.toMatchObject({ code: 'no-home', retryAfterSeconds: 1 })
  })
})

/** The home waits for a second disk in vain. */
function cutFromDisks(home: Host, door: Host): void {
  const others = cluster.hosts.filter((other) => other !== home && other !== door)
  for (const other of others) cluster.network.block(home.id, other.id)
}

test('a home that is busy, but there, is waited for', async () => {
  cluster = await stockedCluster(5)
  const { user, home, door } = await shopper()
  cutFromDisks(home, door)
  const { cart, acks } = await cluster.run(door.api.carts.change(user, lamp))
  expect([cart.home.node, cart.epoch, acks]).toEqual([home.name, 1, 1])
})

test('a home whose catalog is older than what the shopper saw gives way to another one', async () => {
  cluster = await stockedCluster(5)
  const { user, home, door } = await shopper()
  home.api.catalog.waitForVersion = async () => await Promise.resolve(false)
  const { cart } = await cluster.run(door.api.carts.change(user, lamp))
  expect([cart.home.node === home.name, cart.complete, cart.total]).toEqual([false, true, 2_000])
})

test('a home that stood still looks for its successor before it serves again', async () => {
  cluster = await stockedCluster(5)
  const { user, home, door } = await shopper()
  const other = cluster.hosts.find((node) => node !== home && node !== door) as Host
  cluster.network.pause(home.id)
  expect((await cluster.run(other.api.carts.change(user, lamp))).cart.home.node).not.toBe(home.name)
  cluster.network.resume(home.id)
  // This node has not heard of the successor either.
  expect(await cluster.run(door.api.carts.view(user))).toMatchObject({ complete: true, total: 2_000 })
})

test('everybody answers late: nobody is moved, and everybody is served', async () => {
  cluster = await stockedCluster(5)
  const { user, home, door } = await shopper()
  Object.assign(cluster.network.settings, { delayMinMs: 175, delayMaxMs: 175 })
  for (let count = 0; count < 5; count += 1)
    expect((await cluster.run(door.api.carts.change(user, lamp))).cart.home.node).toBe(home.name)
})

test('a node that the homes don’t know as a member yet says 503, not what they told it', async () => {
  cluster = await stockedCluster(5)
  const { user, door } = await shopper()
  for (const { parts } of cluster.serverSet(user)) {
    const { members } = parts
    const get = members.get.bind(members)
    members.get = (id) => (id === door.id ? null : get(id))
  }
  await expect(cluster.run(door.api.carts.change(user, lamp))).rejects.toMatchObject({ code: 'no-home' })
})

test('a home with too much to do says so, and nobody else is made home', async () => {
  cluster = await stockedCluster(5)
  const { user, home, door } = await shopper()
  cutFromDisks(home, door)
  const changes = Array.from({ length: 600 }, () => door.api.carts.change(user, lamp))
  const answers = await cluster.run(Promise.allSettled(changes))
  const refused = answers.filter(({ status }) => status === 'rejected')
  expect(refused.length).toBeGreaterThan(50)
  for (const answer of refused)
    expect(answer).toMatchObject({ reason: { code: 'overloaded', retryAfterSeconds: 1 } })
  expect(home.parts.homes.isHome(user)).toBe(true)
})

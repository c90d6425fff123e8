/** Any node forwards a request to the home server, and fails over when that dies. */

import { describe, expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { Sku, UserId } from '#util/ids.ts'

let cluster: SimulatedCluster

const lamp = { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 } as const

/** Creates a user with one lamp. Returns the user, the home server, and a node outside the server set. */
async function shopper(): Promise<{ user: UserId; home: Host; app: Host }> {
  // Keep the home server apart from the primary, whose loss would add an election.
  const entry = cluster.hosts.find((host) => host !== cluster.primary) as Host
  const user = cluster.findGuestWithServerSet(entry.name)
  const { home } = await cluster.add(user, entry)
  const set = cluster.serverSet(user)
  const app = cluster.hosts.find((host) => !set.includes(host)) as Host
  expect(await cluster.findHome(user, app)).toBe(home)
  return { user, home, app }
}

const lamps = async (user: UserId, at: Host): Promise<number | undefined> =>
  (await cluster.run(at.api.carts.view(user))).items[0]?.quantity

describe('a node that does not store the user’s cart', () => {
  test('returns the home server’s response, and stores no replica', async () => {
    cluster = await stockedCluster(5)
    const { user, home, app } = await shopper()
    const result = await cluster.run(app.api.carts.change(user, lamp))
    expect(result).toMatchObject({ acks: 2, wanted: 2, cart: { home: { node: home.name }, total: 2_000 } })
    expect(result.cart).toEqual(await cluster.run(home.api.carts.view(user)))
    expect(app.parts.carts.localView(user)).toBeNull()
    const nothing = { kind: 'add', sku: 'NOTHING' as Sku, quantity: 1 } as const
    await expect(cluster.run(app.api.carts.change(user, nothing))).rejects.toMatchObject({
      code: 'not-found',
    })
  })

  test('sends a single request, to the home server', async () => {
    cluster = await stockedCluster(5)
    const { user, home, app } = await shopper()
    cluster.sent.length = 0
    await cluster.run(app.api.carts.change(user, lamp))
    const requests = cluster.sent.filter(
      ({ from, request }) => from === app.id && request.kind.startsWith('cart-'),
    )
    expect(requests.map(({ to, request }) => [to, request.kind])).toEqual([[home.id, 'cart-change']])
  })
})

describe('a home server that dies', () => {
  test.each(['before the request', 'with the request on its way', 'after the change, before its response'])(
    'neither loses nor duplicates a cart change if it dies %s',
    async (when) => {
      cluster = await stockedCluster(5)
      const { user, home, app } = await shopper()
      if (when === 'before the request') home.kill()
      const result = app.api.carts.change(user, lamp)
      if (when !== 'before the request') {
        const isDone = (): boolean => (home.parts.carts.localView(user)?.total ?? 0) === 2_000
        await cluster.waitFor('the moment has come', () => !when.startsWith('after') || isDone())
        home.kill()
      }
      expect((await cluster.run(result)).cart).toMatchObject({ complete: true, total: 2_000 })
      home.start()
      await cluster.runFor(10_000)
      for (const node of cluster.hosts) expect(await lamps(user, node)).toBe(2)
    },
  )

  test('delays one request by about 600 ms, and the next not at all, if it goes silent without closing its port', async () => {
    cluster = await stockedCluster(5)
    const { user, home, app } = await shopper()
    cluster.isolate(home)
    let beganAtMs = cluster.nowMs
    expect(await lamps(user, app)).toBe(1)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(750)
    beganAtMs = cluster.nowMs
    expect(await lamps(user, app)).toBe(1)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(20)
  })

  test('together with all replicas causes outcome-unknown for a change in flight, and no-home for a later change', async () => {
    cluster = await stockedCluster(5)
    const { user, home, app } = await shopper()
    const set = cluster.serverSet(user)
    const onItsWay = app.api.carts.change(user, lamp)
    expect(await cluster.until(() => (home.parts.carts.localView(user)?.total ?? 0) === 2_000, 1_000)).toBe(
      true,
    )
    for (const node of set) node.kill()
    await expect(cluster.run(onItsWay)).rejects.toMatchObject({ code: 'outcome-unknown' })
    const later = cluster.run(app.api.carts.change(user, lamp))
    await expect(later).rejects.toMatchObject({ code: 'no-home', retryAfterSeconds: 1 })
  })
})

/** Cuts the home server off from its replicas, so that it waits for a second ack in vain. */
function cutFromReplicas(home: Host, app: Host): void {
  const others = cluster.hosts.filter((other) => other !== home && other !== app)
  for (const other of others) cluster.network.block(home.id, other.id)
}

test('a request waits for a busy home server that still responds to pings, and does not fail over', async () => {
  cluster = await stockedCluster(5)
  const { user, home, app } = await shopper()
  cutFromReplicas(home, app)
  const { cart, acks } = await cluster.run(app.api.carts.change(user, lamp))
  expect(cart.home.node).toEqual(home.name)
  expect(cart.epoch).toBe(1)
  expect(acks).toBe(1)
})

test('a user gets a new home server if the current one has an older catalog than the shopper has already seen', async () => {
  cluster = await stockedCluster(5)
  const { user, home, app } = await shopper()
  home.api.catalog.waitForVersion = async () => await Promise.resolve(false)
  const { cart } = await cluster.run(app.api.carts.change(user, lamp))
  expect(cart.home.node === home.name).toBe(false)
  expect(cart.complete).toBe(true)
  expect(cart.total).toBe(2_000)
})

test('a home server that resumes from a pause checks whether another member has taken over a user before it serves that user', async () => {
  cluster = await stockedCluster(5)
  const { user, home, app } = await shopper()
  const other = cluster.hosts.find((node) => node !== home && node !== app) as Host
  cluster.network.pause(home.id)
  expect((await cluster.run(other.api.carts.change(user, lamp))).cart.home.node).not.toBe(home.name)
  cluster.network.resume(home.id)
  // This node does not know the successor either.
  expect(await cluster.run(app.api.carts.view(user))).toMatchObject({ complete: true, total: 2_000 })
})

test('when all members respond slowly, no user moves and all are served', async () => {
  cluster = await stockedCluster(5)
  const { user, home, app } = await shopper()
  Object.assign(cluster.network.nodeConfig, { delayMinMs: 175, delayMaxMs: 175 })
  for (let count = 0; count < 5; count += 1)
    expect((await cluster.run(app.api.carts.change(user, lamp))).cart.home.node).toBe(home.name)
})

test('a node that the home servers don’t know as a member yet fails a request with the retryable no-home, and not with their error', async () => {
  cluster = await stockedCluster(5)
  const { user, app } = await shopper()
  for (const { parts } of cluster.serverSet(user)) {
    const { members } = parts
    const get = members.get.bind(members)
    members.get = (id) => (id === app.id ? null : get(id))
  }
  await expect(cluster.run(app.api.carts.change(user, lamp))).rejects.toMatchObject({ code: 'no-home' })
})

test('an overloaded home server fails a request with overloaded, and no other member takes the user over', async () => {
  cluster = await stockedCluster(5)
  const { user, home, app } = await shopper()
  cutFromReplicas(home, app)
  const changes = Array.from({ length: 600 }, () => app.api.carts.change(user, lamp))
  const results = await cluster.run(Promise.allSettled(changes))
  const refused = results.filter(({ status }) => status === 'rejected')
  expect(refused.length).toBeGreaterThan(50)
  for (const result of refused)
    expect(result).toMatchObject({ reason: { code: 'overloaded', retryAfterSeconds: 1 } })
  expect(home.parts.homes.isHome(user)).toBe(true)
})

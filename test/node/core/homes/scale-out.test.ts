/** Counts what a visit costs and where it is served, as the cluster grows. */

import { describe, expect, test, vi } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { NodeName, Sku, UserId } from '#util/ids.ts'

let cluster: SimulatedCluster

type Session = { readonly user: UserId; readonly home: NodeName }

const lamp = { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 } as const
const countSent = (...kinds: string[]): number =>
  cluster.sent.filter(({ request }) => kinds.includes(request.kind)).length

async function createGuest(at: Host): Promise<Session> {
  const { user, assignment } = await at.api.users.createGuest()
  return { user: user.id, home: assignment.home.node }
}

/** Reads the cart as the HTTP layer does, with the session's hint. */
function read({ user, home }: Session, at: Host) {
  at.api.hintHome(user, home)
  return at.api.carts.view(user)
}

/** Creates `rate` guests a second. Returns the busiest member's number of them, relative to the mean. */
async function measureBusiest(entries: readonly Host[], rate: number, seconds: number) {
  const counts = new Map(cluster.up.map(({ name }) => [name, 0]))
  for (let count = 0; count < rate * seconds; count += 1) {
    const { home } = await cluster.run(createGuest(entries[count % entries.length] as Host))
    counts.set(home, (counts.get(home) ?? 0) + 1)
    await cluster.runFor(1_000 / rate)
  }
  const mean = (rate * seconds) / counts.size
  return { most: Math.max(...counts.values()) / mean, least: Math.min(...counts.values()) / mean }
}

test('with 12 nodes in three zones, a new guest gets a home server in the entry node’s zone, and requests need no lookup', async () => {
  cluster = await stockedCluster(12, { zones: 'abcabcabcabc', eligible: 3 })
  await cluster.runFor(3_000)
  cluster.sent.length = 0
  const visits = 90
  let near = 0
  for (let count = 0; count < visits; count += 1) {
    const entry = cluster.random.pick(cluster.up)
    const session = await cluster.run(createGuest(entry))
    if (cluster.host(session.home).nodeConfig.zone === entry.nodeConfig.zone) near += 1
    const at = cluster.random.pick(cluster.up)
    at.api.hintHome(session.user, session.home)
    await cluster.run(at.api.carts.change(session.user, lamp))
    expect((await cluster.run(read(session, cluster.random.pick(cluster.up)))).total).toBe(1_000)
  }
  expect(countSent('home-lookup', 'cart-pull', 'ping')).toBe(0)
  expect(countSent('home-assume')).toBeLessThan(visits / 3)
  expect(near).toBe(visits)
})

test('a guest who never uses a cart costs no message and no disk write', async () => {
  cluster = await stockedCluster(5)
  const at = cluster.host('n4')
  await cluster.runFor(2_000)
  cluster.sent.length = 0
  const session = await cluster.run(createGuest(at))
  await cluster.runFor(1_000)
  expect(session.home).toBe('n4')
  expect(countSent('home-lookup', 'home-assume')).toBe(0)
  expect(cluster.up.flatMap(({ stores }) => stores.local.assignments.get(session.user) ?? [])).toEqual([])
  await cluster.add(session.user, at)
  expect(at.stores.local.assignments.get(session.user)?.assignment).toEqual({ epoch: 1, home: at.id })
})

describe('a new user’s home server assignment that is not on disk yet', () => {
  async function arrive(): Promise<{ home: Host; session: Session }> {
    cluster = await stockedCluster(5)
    await cluster.runFor(2_000)
    const home = cluster.host('n4')
    return { home, session: await cluster.run(createGuest(home)) }
  }

  test('is lost when the home server restarts, and all nodes then agree on one home server', async () => {
    const { home, session } = await arrive()
    home.kill()
    home.start()
    await cluster.runFor(3_000)
    expect(home.parts.homes.assignment(session.user)).toBeNull()
    for (const at of cluster.up) {
      at.api.hintHome(session.user, session.home)
      await cluster.run(at.api.carts.change(session.user, lamp))
    }
    const carts = await cluster.run(Promise.all(cluster.up.map((at) => read(session, at))))
    for (const cart of carts)
      expect(cart).toMatchObject({ complete: true, total: 5_000, home: carts[0]?.home })
  })

  test('is not stored if the user is erased before the deferred write', async () => {
    const { home, session } = await arrive()
    await cluster.run(read(session, home))
    expect(home.stores.local.assignments.get(session.user)).toBeNull()
    await cluster.run(home.parts.carts.erase(session.user))
    await cluster.runFor(1_000)
    expect(home.stores.local.assignments.get(session.user)).toBeNull()
    expect(home.parts.homes.assignment(session.user)).toBeNull()
  })
})

test.each(['drained', 'dead', 'another'])(
  'if the session names a wrong home server (%s member), a request costs at most one extra hop',
  async (how) => {
    cluster = await stockedCluster(6, { eligible: 3 })
    const old = cluster.host('n6')
    await cluster.runFor(2_000)
    const session = await cluster.run(createGuest(old))
    await cluster.add(session.user, old)
    const set = cluster.serverSet(session.user)
    const other = set.find((host) => host !== old) as Host
    if (how === 'drained') await cluster.setDraining(old, true)
    if (how === 'dead') old.kill()
    await cluster.runFor(3_000)
    await cluster.add(session.user, other)
    await cluster.runFor(100)
    const hinted = how === 'another' ? { ...session, home: other.name } : session
    for (const at of cluster.up.filter((host) => !set.includes(host))) {
      cluster.sent.length = 0
      expect(await cluster.run(read(hinted, at))).toMatchObject({ complete: true, total: 2_000 })
      expect(countSent('home-lookup', 'home-assume')).toBe(0)
      expect(countSent('cart-view')).toBeLessThanOrEqual(2)
    }
  },
)

test('a login in another zone moves the account’s home server to that zone only if the account has been idle', async () => {
  cluster = await stockedCluster(3, { zones: 'abc', nodeConfig: { idleAfterMs: 5_000 } })
  await cluster.runFor(2_000)
  const [first, second] = cluster.hosts as [Host, Host]
  const credentials = { email: 'ada@example.org', password: 'correct horse' }
  const { user, assignment } = await cluster.run(first.api.users.register(credentials))
  await cluster.add(user.id, first)
  const logIn = async () => (await cluster.run(second.api.users.logIn(credentials))).assignment.home.node
  expect(assignment.home.node).toBe('n1')
  expect(await logIn()).toBe('n1')
  await cluster.runFor(6_000)
  expect(await logIn()).toBe('n2')
  expect(await cluster.run(second.api.carts.view(user.id))).toMatchObject({ complete: true, total: 1_000 })
})

describe('new users', () => {
  test('are spread over the members even if one node gets all requests', async () => {
    cluster = await stockedCluster(4)
    expect((await measureBusiest([cluster.host('n1')], 20, 30)).most).toBeLessThan(1.25)
  })

  test('mostly stay at the node that got their request, if they choose among the nodes at random', async () => {
    cluster = await stockedCluster(3)
    await cluster.runFor(2_000)
    const count = 1_200
    for (let number = 0; number < count; number += 1) {
      await cluster.run(createGuest(cluster.random.pick(cluster.hosts)))
      await cluster.runFor(25)
    }
    expect(countSent('home-assume') / count).toBeLessThan(0.2)
  })

  test.each([
    ['gets requests', 4],
    ['gets no requests', 3],
  ])('are spread evenly in the minute after a node joins, if that node %s', async (_how, entries) => {
    cluster = await stockedCluster(3)
    for (const { id, stores } of cluster.up)
      for (let count = 0; count < 1_000; count += 1)
        stores.local.assignments.put({
          user: cluster.guest(),
          assignment: { epoch: 1, home: id },
          lastActiveAtMs: 0,
        })
    await measureBusiest(cluster.up, 20, 10)
    await cluster.join()
    const { most, least } = await measureBusiest(cluster.up.slice(0, entries), 20, 60)
    expect(most).toBeLessThan(1.25)
    expect(least).toBeGreaterThan(0.7)
  })
})

test('a draining node neither reads nor moves the carts of its idle users, and those users lose nothing', async () => {
  cluster = await stockedCluster(3)
  const leaving = cluster.host('n2')
  await cluster.runFor(2_000)
  const session = await cluster.run(createGuest(leaving))
  await cluster.add(session.user, leaving)
  await cluster.runFor(11_000)
  const page = vi.spyOn(
    Object.getPrototypeOf(leaving.stores.local.assignments) as { page(): unknown },
    'page',
  )
  await cluster.setDraining(leaving, true)
  await cluster.runFor(2_000)
  const pages = page.mock.calls.length
  page.mockRestore()
  expect(leaving.parts.homes.drained()).toBe(true)
  expect(leaving.parts.failureDetector.get(leaving.id)?.users).toBe(0)
  expect(pages).toBe(0)
  expect(cluster.totals().get('migrations_total') ?? 0).toBe(0)
  leaving.kill()
  expect(await cluster.run(read(session, cluster.host('n1')))).toMatchObject({ complete: true, total: 1_000 })
})

describe('after a node’s process has stalled', () => {
  /**
   * Stalls a home server of 20 users while another member takes over the first. The pushes to it are lost.
   */
  async function stall(meanwhile: (next: Host) => Promise<void>): Promise<number> {
    cluster = await stockedCluster(3, { zones: 'abc', nodeConfig: { cartSyncIntervalMs: 600_000 } })
    await cluster.runFor(4_000)
    const home = cluster.up.find((host) => host !== cluster.primary) as Host
    const next = cluster.up.find((host) => host !== cluster.primary && host !== home) as Host
    const users: UserId[] = []
    while (users.length < 20) users.push((await cluster.run(createGuest(home))).user)
    for (const user of users) await cluster.add(user, home)
    await cluster.runFor(100)
    const dispatch = home.parts.rpc.dispatch.bind(home.parts.rpc)
    home.parts.rpc.dispatch = (from, kind, request) =>
      kind === 'cart-push' ? new Promise(() => undefined) : dispatch(from, kind, request)
    cluster.network.pause(home.id)
    await cluster.add(users[0] as UserId, next)
    await meanwhile(next)
    cluster.sent.length = 0
    cluster.network.resume(home.id)
    const carts = await cluster.run(Promise.all(users.map((user) => home.api.carts.view(user))))
    expect(carts.map(({ total }) => total)).toEqual(users.map((_, index) => (index === 0 ? 2_000 : 1_000)))
    const pulls = cluster.sent.filter(({ from, request }) => from === home.id && request.kind === 'cart-pull')
    return new Set(pulls.map(({ request }) => (request as unknown as Session).user)).size
  }

  test('the node re-reads from the replicas only those carts that another member took over meanwhile', async () => {
    expect(await stall(async () => undefined)).toBe(1)
  })

  test('the node re-reads all carts that it shares with a member that is down, and so can’t report its takeovers', async () => {
    expect(await stall(async (next) => next.kill())).toBe(20)
  })

  test('the node re-reads all carts that it shares with a member that has restarted, and so has forgotten its takeovers', async () => {
    const restart = async (next: Host): Promise<void> => {
      next.kill()
      next.start()
      await cluster.runFor(500)
    }
    expect(await stall(restart)).toBe(20)
  })
})

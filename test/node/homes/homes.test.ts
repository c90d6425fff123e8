/** The choice of a user's home: the pure decision, and nodes that ask each other. */
import { describe, expect, test } from 'vitest'
import { compareRecords, decideHome, higherRecord, isTakeoverComplete } from '../../../node/homes/decide.ts'
import type { HomeAnswer, HomeBelief } from '../../../node/homes/decide.ts'
import type { MemberId, UserId } from '../../../node/kit/ids.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import type { Host } from '../../sim/machines/host.ts'

const [a, b, c, d] = ['a', 'b', 'c', 'd'] as unknown as [MemberId, MemberId, MemberId, MemberId]
const record = (epoch: number, home: MemberId): { epoch: number; home: MemberId } => ({ epoch, home })

function belief(more: Partial<HomeBelief>): HomeBelief {
  return {
    self: d,
    isSelfDraining: false,
    set: [a, b, c],
    record: null,
    answers: new Map(),
    unwilling: new Set(),
    loadOf: () => ({ users: 0, loadPercent: 0, capacity: 1 }),
    ...more,
  }
}
const answer = (own: HomeAnswer['record'], serving: boolean, draining = false): HomeAnswer => ({
  record: own,
  serving,
  draining,
})

describe('records', () => {
  test('are ordered by epoch, then home', () => {
    expect(compareRecords(record(2, a), record(1, b))).toBeGreaterThan(0)
    expect(compareRecords(record(1, a), record(1, b))).toBeLessThan(0)
    expect(compareRecords(record(1, a), record(1, a))).toBe(0)
    expect(higherRecord(record(1, b), record(1, a))).toEqual(record(1, b))
    expect(higherRecord(null, record(1, a))).toEqual(record(1, a))
  })
})

describe('the decision', () => {
  test('serves at the recorded home', () => {
    expect(decideHome(belief({ self: a, record: record(3, a) }))).toEqual({
      kind: 'home',
      record: record(3, a),
    })
  })

  test('believes a home that confirmed, not one that is only recorded', () => {
    const answers = new Map([[a, answer(record(3, a), true)]])
    expect(decideHome(belief({ record: record(3, a), answers }))).toEqual({
      kind: 'home',
      record: record(3, a),
    })
    expect(decideHome(belief({ self: b, record: record(3, a) }))).toEqual({
      kind: 'assume',
      record: record(4, b),
    })
  })

  test('does not trust a home that does not know of a higher record', () => {
    const answers = new Map([
      [a, answer(record(3, a), true)],
      [c, answer(record(5, b), false)],
    ])
    expect(decideHome(belief({ answers }))).toEqual({ kind: 'assume', record: record(6, a) })
  })

  test('raises the record at the least loaded live member that is not draining', () => {
    const answers = new Map([
      [a, answer(null, false)],
      [b, answer(null, false, true)],
      [c, answer(null, false)],
    ])
    const loadOf: HomeBelief['loadOf'] = (member) => ({
      users: member === c ? 1 : member === a ? 9 : 0,
      loadPercent: 0,
      capacity: 1,
    })
    expect(decideHome(belief({ answers, loadOf }))).toEqual({ kind: 'assume', record: record(1, c) })
    const onlyB = new Map([[b, answer(null, false, true)]])
    expect(decideHome(belief({ answers: onlyB }))).toEqual({ kind: 'assume', record: record(1, b) })
    const unwilling = new Set([b])
    expect(decideHome(belief({ answers: onlyB, unwilling }))).toEqual({ kind: 'unreachable' })
  })

  test('a home that would not serve is replaced, also this node itself', () => {
    const answers = new Map([
      [a, answer(record(3, a), true)],
      [b, answer(record(3, a), false)],
    ])
    const unwilling = new Set([a])
    expect(decideHome(belief({ answers, unwilling }))).toEqual({ kind: 'assume', record: record(4, b) })
    expect(decideHome(belief({ self: a, record: record(3, a), answers, unwilling }))).toEqual({
      kind: 'assume',
      record: record(4, b),
    })
  })

  test('a home that left the set is replaced', () => {
    const answers = new Map([
      [d, answer(record(3, d), false)],
      [a, answer(null, false)],
    ])
    expect(decideHome(belief({ self: b, answers }))).toMatchObject({ kind: 'assume', record: { epoch: 4 } })
  })
})

describe('a takeover is complete', () => {
  const complete = (groups: MemberId[][], answered: MemberId[]): boolean =>
    isTakeoverComplete(groups, new Set(answered), 2)

  test('with S − W + 1 answers of each set', () => {
    expect(complete([[a, b, c]], [a])).toBe(false)
    expect(complete([[a, b, c]], [a, b])).toBe(true)
    expect(complete([[a, b]], [a])).toBe(true)
    expect(complete([[a], []], [a])).toBe(true)
    expect(complete([[a, b, c], [d]], [a, b])).toBe(false)
    expect(complete([[a, b, c], [d]], [a, b, d])).toBe(true)
  })
})

describe('nodes', () => {
  let cluster: SimulatedCluster
  const outside = (user: UserId): Host[] => {
    const set = cluster.serverSet(user)
    return cluster.hosts.filter((host) => !set.includes(host))
  }

  test('agree on one home, wherever the user asks, and ask nobody else', async () => {
    cluster = await stockedCluster(5)
    const user = cluster.guest()
    const home = await cluster.homeOf(user, cluster.host('n1'))
    for (const node of cluster.hosts) expect(await cluster.homeOf(user, node)).toBe(home)
    cluster.sent.length = 0
    for (let count = 0; count < 10; count += 1) await cluster.homeOf(user, outside(user)[0] as Host)
    expect(cluster.sent.map(({ to, request }) => [to, request.kind])).toEqual(
      Array.from({ length: 10 }, () => [home.id, 'cart-view']),
    )
  })

  test('a dead home costs far less than 300 ms, a silent one about 600 ms', async () => {
    cluster = await stockedCluster(5)
    const user = cluster.guest()
    const at = outside(user)[0] as Host
    const home = await cluster.homeOf(user, at)
    home.kill()
    let beganAtMs = cluster.nowMs
    const next = await cluster.homeOf(user, at)
    expect(next).not.toBe(home)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(150)
    expect(next.parts.homes.record(user)?.epoch).toBe(2)
    cluster.silence(next)
    await cluster.runFor(2_000)
    beganAtMs = cluster.nowMs
    home.start()
    const last = await cluster.homeOf(user, at)
    expect(last).not.toBe(next)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(750)
  })

  test('a home that was away hears of its successor before it serves', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home } = await cluster.add(user, cluster.host('n1'))
    home.kill()
    const other = cluster.hosts.find((node) => node !== home) as Host
    const { home: next } = await cluster.add(user, other, 5)
    home.start()
    const node = await cluster.homeOf(user, home)
    expect(node).toBe(next)
    expect(home.parts.homes.isHome(user)).toBe(false)
    expect(home.parts.homes.record(user)).toEqual(next.parts.homes.record(user))
  })

  test('a higher record that arrives with a cart ends serving', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home } = await cluster.add(user, cluster.host('n1'))
    const next = cluster.hosts.find((node) => node !== home) as Host
    await cluster.run(next.parts.homes.take(user, { epoch: 9, home: next.id }))
    await cluster.add(user, next)
    expect(home.parts.homes.isHome(user)).toBe(false)
    await expect(cluster.run(home.parts.carts.view(user))).rejects.toMatchObject({ code: 'no-home' })
    expect(await cluster.homeOf(user, home)).toBe(next)
  })

  test('a user without a live member of the set gets no-home elsewhere, and is served when one is back', async () => {
    cluster = await stockedCluster(5)
    const user = cluster.guest()
    const at = outside(user)[0] as Host
    const { home: node } = await cluster.add(user, at)
    await cluster.runFor(5_000)
    for (const one of cluster.serverSet(user)) one.kill()
    await expect(cluster.run(at.api.carts.view(user))).rejects.toMatchObject({
      code: 'no-home',
      retryAfterSeconds: 1,
    })
    node.start()
    expect((await cluster.run(at.api.carts.view(user))).total).toBe(1_000)
  })

  test('draining members become home only when there is no other', async () => {
    cluster = await stockedCluster(3)
    for (const host of cluster.hosts.slice(0, 2)) await cluster.setDraining(host, true)
    for (let count = 0; count < 10; count += 1)
      expect((await cluster.homeOf(cluster.guest(), cluster.host('n1'))).name).toBe('n3')
    cluster.host('n3').kill()
    const node = await cluster.homeOf(cluster.guest(), cluster.host('n1'))
    expect(['n1', 'n2']).toContain(node.name)
  })

  test('many new users at once are spread over the members', async () => {
    cluster = await stockedCluster(5)
    // Until then not all have said how busy they are.
    await cluster.runFor(2_000)
    const { users } = cluster.host('n1').api
    for (let count = 0; count < 10; count += 1)
      await cluster.run(Promise.all(Array.from({ length: 10 }, () => users.createGuest())))
    for (const node of cluster.hosts) expect(node.stores.local.records.count(node.id)).toBeGreaterThan(8)
  })

  test('have the first live one of a set answer for the cart, the home before the others', async () => {
    cluster = await stockedCluster(5, { hasOwnVoters: true })
    const user = cluster.guest()
    const home = await cluster.homeOf(user, cluster.host('n1'))
    const others = cluster.serverSet(user).filter((host) => host !== home)
    await cluster.runFor(6_000)
    for (const { parts } of others) await cluster.run(parts.homes.take(user, record(1, home.id)))
    const answering = (): Host[] => cluster.up.filter(({ parts }) => parts.homes.looksAfter(user))
    expect(answering()).toEqual([home])
    home.kill()
    await cluster.waitFor('the home is known to be dead', () =>
      others.every(({ parts }) => !parts.presence.alive(home.id)),
    )
    expect(answering()).toEqual([others[0]])
  })
})

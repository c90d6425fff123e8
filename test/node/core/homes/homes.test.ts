// @module-tag quick

/** Home server selection: the pure function, then simulated nodes. */

import { describe, expect, test } from 'vitest'
import {
  compareAssignments,
  selectHome,
  maxAssignment,
  hasReadQuorum,
  type LookupResponse,
  type SelectionInput,
} from '#node/core/homes/selection.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { MemberId, UserId } from '#util/ids.ts'

const [a, b, c, d] = ['a', 'b', 'c', 'd'] as unknown as [MemberId, MemberId, MemberId, MemberId]
const assignment = (epoch: number, home: MemberId): { epoch: number; home: MemberId } => ({ epoch, home })

function createInput(more: Partial<SelectionInput>): SelectionInput {
  return {
    self: d,
    isSelfDraining: false,
    set: [a, b, c],
    assignment: null,
    responses: new Map(),
    excluded: new Set(),
    mayMove: false,
    loads: {
      get: () => ({ users: 0, loadPercent: 0, capacity: 1 }),
      isNear: () => true,
      distanceMs: () => 0,
    },
    ...more,
  }
}
const response = (own: LookupResponse['assignment'], serving: boolean, draining = false): LookupResponse => ({
  assignment: own,
  serving,
  draining,
  isIdle: false,
})

describe('home server assignments', () => {
  test('are ordered by epoch, and then by the home server’s id', () => {
    expect(compareAssignments(assignment(2, a), assignment(1, b))).toBeGreaterThan(0)
    expect(compareAssignments(assignment(1, a), assignment(1, b))).toBeLessThan(0)
    expect(compareAssignments(assignment(1, a), assignment(1, a))).toBe(0)
    expect(maxAssignment(assignment(1, b), assignment(1, a))).toEqual(assignment(1, b))
    expect(maxAssignment(null, assignment(1, a))).toEqual(assignment(1, a))
  })
})

describe('selectHome', () => {
  test('keeps the assigned home server', () => {
    expect(selectHome(createInput({ self: a, assignment: assignment(3, a) }))).toEqual({
      kind: 'home',
      assignment: assignment(3, a),
    })
  })

  test('requires a remote home server to confirm its assignment', () => {
    const responses = new Map([[a, response(assignment(3, a), true)]])
    expect(selectHome(createInput({ assignment: assignment(3, a), responses }))).toEqual({
      kind: 'home',
      assignment: assignment(3, a),
    })
    expect(selectHome(createInput({ self: b, assignment: assignment(3, a) }))).toEqual({
      kind: 'assume',
      assignment: assignment(4, b),
    })
  })

  test('does not trust a home server that is unaware of a higher assignment', () => {
    const responses = new Map([
      [a, response(assignment(3, a), true)],
      [c, response(assignment(5, b), false)],
    ])
    expect(selectHome(createInput({ responses }))).toEqual({ kind: 'assume', assignment: assignment(6, a) })
  })

  test('appoints the least loaded live member that is not draining, at the next epoch', () => {
    const responses = new Map([
      [a, response(null, false)],
      [b, response(null, false, true)],
      [c, response(null, false)],
    ])
    const get: SelectionInput['loads']['get'] = (member) => ({
      users: member === c ? 1 : member === a ? 9 : 0,
      loadPercent: 0,
      capacity: 1,
    })
    expect(
      selectHome(createInput({ responses, loads: { get, isNear: () => true, distanceMs: () => 0 } })),
    ).toEqual({
      kind: 'assume',
      assignment: assignment(1, c),
    })
    const onlyB = new Map([[b, response(null, false, true)]])
    expect(selectHome(createInput({ responses: onlyB }))).toEqual({
      kind: 'assume',
      assignment: assignment(1, b),
    })
    const unwilling = new Set([b])
    expect(selectHome(createInput({ responses: onlyB, excluded: unwilling }))).toEqual({
      kind: 'unreachable',
    })
  })

  test('replaces a home server that refused to serve, even this node', () => {
    const responses = new Map([
      [a, response(assignment(3, a), true)],
      [b, response(assignment(3, a), false)],
    ])
    const unwilling = new Set([a])
    expect(selectHome(createInput({ responses, excluded: unwilling }))).toEqual({
      kind: 'assume',
      assignment: assignment(4, b),
    })
    expect(
      selectHome(createInput({ self: a, assignment: assignment(3, a), responses, excluded: unwilling })),
    ).toEqual({
      kind: 'assume',
      assignment: assignment(4, b),
    })
  })

  test('replaces a home server that left the server set', () => {
    const responses = new Map([
      [d, response(assignment(3, d), false)],
      [a, response(null, false)],
    ])
    expect(selectHome(createInput({ self: b, responses }))).toMatchObject({
      kind: 'assume',
      assignment: { epoch: 4 },
    })
  })
})

describe('the read quorum', () => {
  const complete = (groups: MemberId[][], responded: MemberId[]): boolean =>
    hasReadQuorum(groups, new Set(responded), 2)

  test('needs S − W + 1 responses from each set of S replicas, where W is the write quorum', () => {
    expect(complete([[a, b, c]], [a])).toBe(false)
    expect(complete([[a, b, c]], [a, b])).toBe(true)
    expect(complete([[a, b]], [a])).toBe(true)
    expect(complete([[a], []], [a])).toBe(true)
    expect(complete([[a, b, c], [d]], [a, b])).toBe(false)
    expect(complete([[a, b, c], [d]], [a, b, d])).toBe(true)
  })
})

describe('home servers in a cluster', () => {
  let cluster: SimulatedCluster
  const outside = (user: UserId): Host[] => {
    const set = cluster.serverSet(user)
    return cluster.hosts.filter((host) => !set.includes(host))
  }

  test('all nodes agree on a user’s home server, and forward requests to it without asking other members', async () => {
    cluster = await stockedCluster(5)
    const user = cluster.guest()
    const home = await cluster.findHome(user, cluster.host('n1'))
    for (const node of cluster.hosts) expect(await cluster.findHome(user, node)).toBe(home)
    cluster.sent.length = 0
    for (let count = 0; count < 10; count += 1) await cluster.findHome(user, outside(user)[0] as Host)
    expect(cluster.sent.map(({ to, request }) => [to, request.kind])).toEqual(
      Array.from({ length: 10 }, () => [home.id, 'cart-view']),
    )
  })

  test('a user gets a new home server within 150 ms if the old one was killed, and within 750 ms if it is unresponsive', async () => {
    cluster = await stockedCluster(5)
    const user = cluster.guest()
    const at = outside(user)[0] as Host
    const home = await cluster.findHome(user, at)
    home.kill()
    let beganAtMs = cluster.nowMs
    const next = await cluster.findHome(user, at)
    expect(next).not.toBe(home)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(150)
    expect(next.parts.homes.assignment(user)?.epoch).toBe(2)
    cluster.isolate(next)
    await cluster.runFor(2_000)
    beganAtMs = cluster.nowMs
    home.start()
    const last = await cluster.findHome(user, at)
    expect(last).not.toBe(next)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(750)
  })

  test('a former home server that returns learns of the user’s new home server before it serves the user', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home } = await cluster.add(user, cluster.host('n1'))
    home.kill()
    const other = cluster.hosts.find((node) => node !== home) as Host
    const { home: next } = await cluster.add(user, other, 5)
    home.start()
    const node = await cluster.findHome(user, home)
    expect(node).toBe(next)
    expect(home.parts.homes.isHome(user)).toBe(false)
    expect(home.parts.homes.assignment(user)).toEqual(next.parts.homes.assignment(user))
  })

  test('a home server stops serving a user when the user’s cart arrives with a newer home server assignment', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home } = await cluster.add(user, cluster.host('n1'))
    const next = cluster.hosts.find((node) => node !== home) as Host
    await cluster.run(next.parts.homes.adopt(user, { epoch: 9, home: next.id }))
    await cluster.add(user, next)
    expect(await cluster.until(() => !home.parts.homes.isHome(user), 100)).toBe(true)
    await expect(cluster.run(home.parts.carts.viewAtHome(user))).rejects.toMatchObject({ code: 'no-home' })
    expect(await cluster.findHome(user, home)).toBe(next)
  })

  test('a user whose replicas are all down gets a no-home error until one of them returns', async () => {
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

  test('a draining member becomes a user’s home server only if no other member can', async () => {
    cluster = await stockedCluster(3)
    for (const host of cluster.hosts.slice(0, 2)) await cluster.setDraining(host, true)
    for (let count = 0; count < 10; count += 1)
      expect((await cluster.findHome(cluster.guest(), cluster.host('n1'))).name).toBe('n3')
    cluster.host('n3').kill()
    const node = await cluster.findHome(cluster.guest(), cluster.host('n1'))
    expect(['n1', 'n2']).toContain(node.name)
  })

  test('many new users at once are spread over the members', async () => {
    cluster = await stockedCluster(5)
    // Wait until all members have reported their load.
    await cluster.runFor(2_000)
    const { users } = cluster.host('n1').api
    for (let count = 0; count < 10; count += 1)
      await cluster.run(Promise.all(Array.from({ length: 10 }, () => users.createGuest())))
    for (const node of cluster.hosts) expect(node.parts.homes.loads.get(node.id).users).toBeGreaterThan(8)
  })

  test('exactly one node is responsible for a cart: its home server, or else its first live replica', async () => {
    cluster = await stockedCluster(5, { hasOwnVoters: true })
    const user = cluster.guest()
    const home = await cluster.findHome(user, cluster.host('n1'))
    const others = cluster.serverSet(user).filter((host) => host !== home)
    await cluster.runFor(6_000)
    for (const { parts } of others) await cluster.run(parts.homes.adopt(user, assignment(1, home.id)))
    const answering = (): Host[] => cluster.up.filter(({ parts }) => parts.homes.isResponsibleFor(user))
    expect(answering()).toEqual([home])
    home.kill()
    await cluster.waitFor('the home is known to be dead', () =>
      others.every(({ parts }) => !parts.failureDetector.alive(home.id)),
    )
    expect(answering()).toEqual([others[0]])
  })
})

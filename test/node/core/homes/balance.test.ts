/** Users are spread in proportion to capacity, after many arrivals and after a node is replaced. */

import { describe, expect, test } from 'vitest'
import type { HomeAssignment } from '../../../../node/core/homes/messages.ts'
import { maxAssignment } from '../../../../node/core/homes/selection.ts'
import type { UserId } from '../../../../node/util/ids.ts'
import { stockedCluster, type SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import type { Host } from '../../../sim/machines/host.ts'

const guests = 5_000
/** Concurrent requests per batch. With the pause, about 500 requests per second. */
const togetherMax = 50
const pauseMs = 100
const differenceMax = 0.1

let cluster: SimulatedCluster

const anyNode = (): Host => cluster.random.pick(cluster.up)

async function forEach(users: readonly UserId[], work: (user: UserId) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < users.length; from += togetherMax) {
    await cluster.run(Promise.all(users.slice(from, from + togetherMax).map(work)))
    await cluster.runFor(pauseMs)
  }
}

async function request(user: UserId): Promise<void> {
  await anyNode().api.carts.view(user)
}

/** Returns each member's relative deviation from its fair share of users. */
function differences(users: readonly UserId[]): Record<string, number> {
  const counts = new Map<string, number>()
  for (const user of users) {
    let best: HomeAssignment | null = null
    for (const { parts } of cluster.up) best = maxAssignment(best, parts.homes.record(user))
    const home = best === null ? 'none' : cluster.host(best.home).name
    counts.set(home, (counts.get(home) ?? 0) + 1)
  }
  const total = cluster.up.reduce((sum, { nodeConfig }) => sum + nodeConfig.capacity, 0)
  return Object.fromEntries(
    cluster.up.map(({ name, nodeConfig }) => {
      const share = (users.length * nodeConfig.capacity) / total
      return [name, Number((((counts.get(name) ?? 0) - share) / share).toFixed(3))]
    }),
  )
}

function expectEven(users: readonly UserId[], when: string): void {
  const found = differences(users)
  const worst = Math.max(...Object.values(found).map(Math.abs))
  expect(worst, `${when}: ${JSON.stringify(found)}`).toBeLessThan(differenceMax)
}

describe.each([
  ['equal', [1, 1, 1, 1, 1]],
  ['unequal', [2, 1, 1, 3, 1]],
])('with %s capacities', (_name, capacities) => {
  test(
    `${guests} guests come through random nodes; a node is killed and replaced`,
    { timeout: 300_000 },
    async () => {
      cluster = await stockedCluster(5, { capacities })
      const users = Array.from({ length: guests }, () => cluster.guest())
      await forEach(users, (user) => anyNode().parts.homes.assign(user, false))
      expectEven(users, 'after they came')
      await cluster.replace(cluster.host('n3'))
      await forEach(cluster.random.shuffle(users), request)
      await cluster.runFor(3_000)
      expectEven(users, 'after one request of each')
      const moves = cluster.totals().get('migrations_total')
      // Only the new node's share moves, and no user moves back and forth.
      expect(moves).toBeLessThan(guests / 5)
    },
  )
})

describe('a member that was drained and is back', () => {
  /** Mirrors the cluster test: three home servers and 79 users, four of them active. */
  const usersCount = 79
  const shoppersCount = 4
  const namesOf = (user: UserId): string =>
    cluster.hosts.find((node) => node.parts.homes.isHome(user))?.name ?? 'nobody'
  const usersOf = (name: string): number =>
    cluster.host(name).stores.local.records.count(cluster.host(name).id)

  async function arriveAndDrain(seed: number): Promise<UserId[]> {
    cluster = await stockedCluster(3, { seed, nodeConfig: { idleAfterMs: 1_000 } })
    const users = Array.from({ length: usersCount }, () => cluster.guest())
    for (const user of users) await cluster.run(anyNode().parts.homes.assign(user, false))
    await cluster.setDraining(cluster.host('n1'), true)
    expect(await cluster.until(() => cluster.host('n1').parts.homes.drained())).toBe(true)
    return users
  }

  test.each([
    ['as busy as the others', 40],
    // One load step above the other two, which is common for a node that has just started.
    ['a little busier', 55],
  ])('gets its share though it is %s', async (_how, loadPercent) => {
    await arriveAndDrain(1)
    for (const name of ['n2', 'n3']) cluster.host(name).loadPercent = 45
    cluster.host('n1').loadPercent = loadPercent
    await cluster.setDraining(cluster.host('n1'), false)
    await cluster.runFor(20_000)
    const counts = ['n1', 'n2', 'n3'].map(usersOf)
    expect(Math.max(...counts) - Math.min(...counts), `users: ${counts.join(', ')}`).toBeLessThan(4)
  })

  test('gets no users while it is busy enough to move idle users away', async () => {
    await arriveAndDrain(1)
    cluster.host('n1').loadPercent = 60
    await cluster.setDraining(cluster.host('n1'), false)
    await cluster.runFor(20_000)
    expect(usersOf('n1')).toBe(0)
    cluster.host('n1').loadPercent = 40
    await cluster.runFor(20_000)
    expect(usersOf('n1')).toBeGreaterThan(20)
  })

  test('gets a mix of active and idle users', async () => {
    let moved = 0
    for (let seed = 1; seed <= 10; seed += 1) {
      const shoppers = (await arriveAndDrain(seed)).slice(0, shoppersCount)
      await cluster.setDraining(cluster.host('n1'), false)
      for (let second = 0; second < 10; second += 1) {
        await Promise.all(shoppers.map((user) => cluster.run(request(user))))
        await cluster.runFor(1_000)
      }
      expect(usersOf('n1')).toBeGreaterThan(20)
      moved += shoppers.filter((user) => namesOf(user) === 'n1').length
    }
    // Its fair share is a third of the active users, not all of them.
    expect(moved / (10 * shoppersCount)).toBeGreaterThan(0.1)
    expect(moved / (10 * shoppersCount)).toBeLessThan(0.6)
  })
})

import { describe, expect, test } from 'vitest'
import {
  shouldStartRebalancing,
  shouldContinueRebalancing,
  isMuchBusier,
  leastLoaded,
  serverSet,
  shouldPassOn,
  type Load,
} from '#node/core/homes/placement.ts'
import type { MemberId, UserId } from '#util/ids.ts'

const user = (number: number): UserId => `g20000-${number.toString(16).padStart(24, '0')}` as UserId
const members = (count: number, capacity = 1): { id: MemberId; capacity: number }[] =>
  Array.from({ length: count }, (_, index) => ({ id: `member${index + 1}` as MemberId, capacity }))

describe('server sets (the members that store a user’s data)', () => {
  test('do not depend on the order of the members list', () => {
    const list = members(9)
    for (let number = 0; number < 50; number += 1)
      expect(serverSet(user(number), list.toReversed(), 3)).toEqual(serverSet(user(number), list, 3))
  })

  // Placement decides where carts are stored, so a different result after an upgrade would strand them.
  test('are computed exactly as in the first release', () => {
    const first = [1, 2].map((number) => serverSet(user(number), members(5), 3).join(' '))
    expect(first).toEqual(['member1 member3 member5', 'member2 member4 member5'])
  })

  test('are limited in size by the number of members that have capacity', () => {
    expect(serverSet(user(1), [], 3)).toEqual([])
    expect(serverSet(user(1), members(2), 3)).toHaveLength(2)
    const list = members(4).map((member, index) => ({ ...member, capacity: index === 0 ? 0 : 1 }))
    for (let number = 0; number < 200; number += 1)
      expect(serverSet(user(number), list, 3)).not.toContain('member1')
  })

  test.each([['aaabbbccc'], ['aabbc']])('are spread evenly over members in the zones %s', (zones) => {
    const list = members(zones.length).map((member, index) => ({ ...member, zone: zones[index] }))
    const places = new Map<MemberId, number>()
    for (let number = 0; number < 6_000; number += 1)
      for (const id of serverSet(user(number), list, 3)) places.set(id, (places.get(id) ?? 0) + 1)
    expect(places.size).toBe(zones.length)
    const shares = [...places.values()].map((count) => (count * zones.length) / (6_000 * 3))
    expect(Math.min(...shares)).toBeGreaterThan(0.95)
    expect(Math.max(...shares)).toBeLessThan(1.05)
  })

  test('give each member users in proportion to its capacity', () => {
    const list = members(4).map((member, index) => ({ ...member, capacity: index === 0 ? 3 : 1 }))
    let first = 0
    for (let number = 0; number < 6_000; number += 1)
      if (serverSet(user(number), list, 1)[0] === 'member1') first += 1
    expect(first / 6_000).toBeGreaterThan(0.47)
    expect(first / 6_000).toBeLessThan(0.53)
  })
})

test.each([
  ['has clearly more users', [130, 40], [100, 40], 'near', true],
  ['has more users only by chance', [110, 40], [100, 40], 'near', false],
  ['has clearly more users, but the other is busy too', [130, 90], [100, 60], 'near', false],
  ['has clearly more users, but the other is in another zone', [130, 40], [100, 40], 'far', false],
  ['is overloaded', [100, 85], [130, 40], 'far', true],
] as const)(
  'a new user is passed on or not if the preferred member %s',
  (_, own, other, distance, isPassed) => {
    const toLoad = ([users, loadPercent]: readonly [number, number]): Load => ({
      users,
      loadPercent,
      capacity: 1,
    })
    expect(shouldPassOn(toLoad(own), toLoad(other), distance)).toBe(isPassed)
  },
)

describe('the least loaded member', () => {
  const loads = new Map<string, Load>([
    ['a', { users: 10, loadPercent: 10, capacity: 1 }],
    ['b', { users: 10, loadPercent: 20, capacity: 2 }],
    ['c', { users: 0, loadPercent: 90, capacity: 1 }],
    ['d', { users: 10, loadPercent: 5, capacity: 1 }],
  ])
  const least = (...candidates: string[]): MemberId | null =>
    leastLoaded(candidates as MemberId[], (member) => loads.get(member) as Load)

  test('has the fewest users per capacity among the least busy, and ties go to the first', () => {
    expect(least('a', 'b', 'c', 'd')).toBe('b')
    expect(least('a', 'c')).toBe('a')
    expect(least('d', 'a')).toBe('d')
    expect(least('a', 'd')).toBe('a')
    expect(least()).toBe(null)
  })

  test('rebalancing starts at a clear difference, stops at a small one, and never overshoots', () => {
    const load = (users: number, loadPercent = 0, capacity = 1): Load => ({ users, loadPercent, capacity })
    expect(shouldStartRebalancing(load(60), load(0))).toBe(true)
    expect(shouldStartRebalancing(load(15), load(0))).toBe(false)
    expect(shouldStartRebalancing(load(110), load(100))).toBe(false)
    expect(shouldStartRebalancing(load(60), load(0, 0, 0))).toBe(false)
    expect(shouldContinueRebalancing(load(110), load(100))).toBe(true)
    expect(shouldContinueRebalancing(load(103), load(100))).toBe(false)
    expect(shouldContinueRebalancing(load(60), load(0, 0, 0))).toBe(false)
    expect(isMuchBusier(load(10, 95), load(10, 20))).toBe(true)
    expect(isMuchBusier(load(10, 60), load(10, 20))).toBe(false)
    const turnedRound: string[] = []
    for (const [capacityFrom, capacityTo] of [
      [1, 1],
      [1, 4],
      [4, 1],
    ] as const)
      for (let from = 0; from < 400; from += 7)
        for (let to = 0; to < 400; to += 5) {
          const before = load(from, 0, capacityFrom)
          const after = load(to, 0, capacityTo)
          if (!shouldContinueRebalancing(before, after) && !shouldStartRebalancing(before, after)) continue
          const back = [load(to + 1, 0, capacityTo), load(from - 1, 0, capacityFrom)] as const
          if (shouldStartRebalancing(...back) || shouldContinueRebalancing(...back))
            turnedRound.push(`${from} to ${to}`)
        }
    expect(turnedRound).toEqual([])
  })
})

/** Compares the server sets of 6,000 users before and after a join. */
test('a new member takes its fair share of the users’ replicas, and no replica moves between the old members', () => {
  for (const count of [3, 5, 10, 25]) {
    const before = members(count)
    const after = members(count + 1)
    const newcomer = `member${count + 1}`
    const size = 3
    let taken = 0
    let others = 0
    for (let number = 0; number < 6_000; number += 1) {
      const old = serverSet(user(number), before, size)
      const now = serverSet(user(number), after, size)
      if ((now as string[]).includes(newcomer)) taken += 1
      others += now.filter((member) => member !== newcomer && !old.includes(member)).length
    }
    expect(others).toBe(0)
    // With three slots and N + 1 members, a set changes with probability 3 / (N + 1), a slot with 1 / (N +
    // 1).
    expect((taken / (6_000 * size)) * (count + 1), `${count} members`).toBeGreaterThan(0.9)
    expect((taken / (6_000 * size)) * (count + 1), `${count} members`).toBeLessThan(1.1)
  }
})

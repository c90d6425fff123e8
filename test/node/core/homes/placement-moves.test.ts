/** Joins and leaves move no more users than necessary. */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { serverSet } from '#node/core/homes/placement.ts'
import type { MemberId, UserId } from '#util/ids.ts'

const member = fc.record({
  id: fc.integer({ min: 1, max: 60 }).map((number) => `member${number}` as MemberId),
  capacity: fc.double({ min: 0, max: 10, noNaN: true }),
  zone: fc.constantFrom(undefined, 'a', 'b', 'c'),
})
const list = fc.uniqueArray(member, { selector: ({ id }) => id, maxLength: 25 })
const user = fc
  .uint8Array({ minLength: 12, maxLength: 12 })
  .map((bytes) => `g20000-${Buffer.from(bytes).toString('hex')}` as UserId)

/** Returns whether the members common to both lists are in the same order. */
function isSameOrder(one: readonly MemberId[], other: readonly MemberId[]): boolean {
  const common = one.filter((id) => other.includes(id))
  return common.join() === other.filter((id) => one.includes(id)).join()
}

test('when a member joins, a user’s replica set changes at most by replacing one member with the new one', async () => {
  await fc.assert(
    fc.property(list, member, user, fc.integer({ min: 1, max: 5 }), (members, newcomer, who, size) => {
      fc.pre(members.every(({ id }) => id !== newcomer.id))
      const before = serverSet(who, members, size)
      const after = serverSet(who, [...members, newcomer], size)
      const others = after.filter((id) => id !== newcomer.id)
      expect(before).toEqual(expect.arrayContaining(others))
      expect(before.length - others.length).toBeLessThanOrEqual(1)
      expect(isSameOrder(before, after)).toBe(true)
    }),
  )
})

test('when a member leaves, a user’s replica set gains at most one member, and the others keep their order', async () => {
  await fc.assert(
    fc.property(list, fc.nat(), user, fc.integer({ min: 1, max: 5 }), (members, pick, who, size) => {
      fc.pre(members.length > 0)
      const leaving = members[pick % members.length]?.id
      const before = serverSet(who, members, size).filter((id) => id !== leaving)
      const after = serverSet(
        who,
        members.filter(({ id }) => id !== leaving),
        size,
      )
      expect(after).toEqual(expect.arrayContaining(before))
      expect(after.length - before.length).toBeLessThanOrEqual(1)
      expect(isSameOrder(before, after)).toBe(true)
    }),
  )
})

test('a replica set of two or more members spans two zones whenever the cluster has two', async () => {
  await fc.assert(
    fc.property(list, user, fc.integer({ min: 2, max: 5 }), (members, who, size) => {
      const zones = (ids: readonly MemberId[]): number =>
        new Set(members.filter(({ id }) => ids.includes(id)).map(({ zone }) => zone)).size
      const able = members.filter(({ capacity }) => capacity > 0).map(({ id }) => id)
      expect(zones(serverSet(who, members, size))).toBeGreaterThanOrEqual(Math.min(2, zones(able)))
    }),
  )
})

test('a member with capacity 0 is in no user’s replica set, and every other member can be in one', async () => {
  await fc.assert(
    fc.property(list, user, (members, who) => {
      const able = members.filter(({ capacity }) => capacity > 0)
      expect(new Set(serverSet(who, members, 100))).toEqual(new Set(able.map(({ id }) => id)))
    }),
  )
})

test('a member with the smallest possible capacity is in a replica set that has room for it', () => {
  const members = [{ id: 'member56' as MemberId, capacity: Number.MIN_VALUE, zone: undefined }]
  expect(serverSet('g20000-00050377f277467f4400ae9a' as UserId, members, 3)).toEqual(['member56'])
})

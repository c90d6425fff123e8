import { describe, expect, test } from 'vitest'
import {
  planSync,
  countReplicas,
  findStaleMembers,
  computeSyncRank,
  type ReplicaState,
} from '../../../../node/shop/carts/replication/sync-plan.ts'
import type { MemberId } from '../../../../node/util/ids.ts'

const [a, b, c, d] = ['a', 'b', 'c', 'd'] as unknown as [MemberId, MemberId, MemberId, MemberId]
const copy = (more: Partial<ReplicaState> = {}): ReplicaState => ({
  self: a,
  set: [a, b, c],
  home: a,
  hash: 'new',
  delivered: { b: 'new', c: 'old' },
  ...more,
})
const noneDead = (): boolean => false

test('finds stale members and counts replicas', () => {
  expect(findStaleMembers(copy())).toEqual([c])
  expect(countReplicas(copy())).toBe(2)
  // A node outside the server set does not count.
  expect([findStaleMembers(copy({ self: d })), countReplicas(copy({ self: d }))]).toEqual([[a, c], 1])
})

test('the home server syncs first, then the server set in order, then other nodes', () => {
  const ranks = (home: MemberId | null): number[] =>
    [a, b, c, d].map((self) => computeSyncRank({ self, set: [a, b, c], home }))
  expect(ranks(b)).toEqual([1, 0, 2, 3])
  expect(ranks(null)).toEqual([0, 1, 2, 3])
  // A home server outside the set may have the only replica of a change.
  expect(ranks(d)).toEqual([1, 2, 3, 0])
})

describe('a member of the server set', () => {
  test('sends while another member is stale, and otherwise does nothing', () => {
    expect(planSync(copy(), 2, noneDead)).toBe('send')
    expect(planSync(copy({ delivered: { b: 'new', c: 'new' } }), 2, noneDead)).toBe('nothing')
  })
})

describe('a node outside the server set', () => {
  const outside = (
    delivered: ReplicaState['delivered'],
    dead: readonly MemberId[] = [],
    wanted = 2,
  ): string => planSync(copy({ self: d, delivered }), wanted, (member) => dead.includes(member))

  test('drops its replica once all live members, and enough of them, have it', () => {
    expect(outside({ a: 'new', b: 'new', c: 'new' })).toBe('forget')
    expect(outside({ a: 'new', b: 'new' })).toBe('send')
    expect(outside({ a: 'new', b: 'new' }, [c])).toBe('forget')
    expect(outside({ a: 'new' }, [b, c])).toBe('send')
    expect(outside({ a: 'new' }, [b, c], 1)).toBe('forget')
  })

  test('keeps its replica while the server set is empty', () => {
    expect(planSync(copy({ self: d, set: [], delivered: {} }), 2, noneDead)).toBe('send')
  })
})

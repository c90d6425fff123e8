/**
 * Model test: compares the quorum functions with naive versions (like etcd/raft's `quorum/quick_test.go`).
 */

import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { test } from 'vitest'
import {
  committedIndex,
  isMajority,
  quorumSize,
  reachedByMajority,
  voteResult,
} from '#node/core/raft/quorum.ts'
import { cases } from '#test/harness/settings.ts'
import type { MemberId } from '#util/ids.ts'
import { memberId } from './cluster.ts'

const runs = { numRuns: cases(2_000) }
const indexMax = 6
const member = fc.integer({ min: 1, max: 9 }).map((number) => memberId(`n${number}`))
const voterList = fc.uniqueArray(member, { maxLength: 7 })
/** The index that each member has reached; it is unknown for some, and some are not voters. */
const reached = fc.dictionary(member, fc.nat({ max: indexMax }))
const votes = fc.dictionary(member, fc.boolean())

function toVotes(given: { [member: string]: boolean }): Map<MemberId, boolean> {
  return new Map(Object.entries(given).map(([name, vote]) => [memberId(name), vote]))
}

/** Returns all subsets of `voters`. */
function subsets(voters: readonly MemberId[]): MemberId[][] {
  return voters.reduce<MemberId[][]>(
    (groups, voter) => [...groups, ...groups.map((group) => [...group, voter])],
    [[]],
  )
}

test('any two quorums overlap, and the quorum size is minimal', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(member, { minLength: 1, maxLength: 5 }), (voters) => {
      const majorities = subsets(voters).filter((group) =>
        isMajority(voters, (voter) => group.includes(voter)),
      )
      for (const one of majorities)
        for (const other of majorities) assert(one.some((voter) => other.includes(voter)))
      assert.equal(Math.min(...majorities.map((group) => group.length)), quorumSize(voters.length))
      // With one voter fewer, two disjoint groups would exist.
      assert(2 * (quorumSize(voters.length) - 1) <= voters.length)
    }),
    { numRuns: cases(200) },
  )
})

test('the index that a majority reached is the largest that more than half of the voters hold', async () => {
  await fc.assert(
    fc.property(voterList, reached, (voters, given) => {
      const of = (voter: MemberId): number => given[voter] ?? 0
      let expected = 0
      for (let index = 1; index <= indexMax; index += 1)
        if (voters.filter((voter) => of(voter) >= index).length * 2 > voters.length) expected = index
      assert.equal(reachedByMajority(voters, of), expected)
      assert.equal(committedIndex(voters, of), expected)
    }),
    runs,
  )
})

test('a vote is decided exactly when no outstanding reply can change it', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(member, { minLength: 1, maxLength: 7 }), votes, (voters, given) => {
      const votes = toVotes(given)
      const granted = (missing: boolean): number =>
        voters.filter((voter) => votes.get(voter) ?? missing).length
      const wins = (count: number): boolean => count * 2 > voters.length
      const expected = wins(granted(false)) ? 'won' : wins(granted(true)) ? 'pending' : 'lost'
      assert.equal(voteResult(voters, votes), expected)
    }),
    runs,
  )
})

test('an empty set of voters has no quorum', () => {
  assert.equal(
    committedIndex([], () => 7),
    0,
  )
  assert.notEqual(voteResult([], new Map([[memberId('n1'), true]])), 'won')
  assert.equal(
    isMajority([], () => true),
    false,
  )
})

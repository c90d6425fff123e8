/** Voter selection: one test per rule, then random situations checked against the guarantees. */

import assert from 'node:assert/strict'
import { describe, expect, test } from 'vitest'
import {
  secondLearnerWaitMs,
  learnerTimeoutMs,
  nextVoterChange,
  targetVoterCount,
  type VoterCandidate,
  type VoterDecision,
} from '#node/core/cluster/voters.ts'
import { isAllowedChange } from '#node/core/raft/config.ts'
import type { RaftConfig } from '#node/core/raft/types.ts'
import { memberId } from '#test/node/core/raft/cluster.ts'
import { randomFrom } from '#test/node/core/raft/simulation.ts'

const replaceVoterAfterMs = 60_000
type Traits = Partial<Omit<VoterCandidate, 'id'>>

function member(name: string, traits: Traits = {}): VoterCandidate {
  return { id: memberId(name), eligible: true, alive: true, caughtUp: true, deadForMs: 0, ...traits }
}
const dead: Traits = { alive: false, caughtUp: false, deadForMs: replaceVoterAfterMs }
const away: Traits = { alive: false, caughtUp: false, deadForMs: 1000 }

function config(voters: string, learners = ''): RaftConfig {
  const ids = (names: string) => names.split(' ').filter(Boolean).map(memberId)
  return { voters: ids(voters), learners: ids(learners) }
}
function decide(
  members: VoterCandidate[],
  now: RaftConfig,
  self = 'n1',
  quietForMs = secondLearnerWaitMs,
): VoterDecision {
  return nextVoterChange({ members, config: now, replaceVoterAfterMs, quietForMs, self: memberId(self) })
}
function formatDecision(decision: VoterDecision): string {
  if (decision.kind === 'none') return 'none'
  if (decision.kind === 'primary-transfer') return `hand over to ${decision.to}`
  return `${decision.reason}: ${decision.config.voters.join(' ')} | ${decision.config.learners.join(' ')}`
}
/** Returns whether a majority of the voters is alive. */
function hasLiveMajority(members: readonly VoterCandidate[], { voters }: RaftConfig): boolean {
  const live = voters.filter((id) => members.some((candidate) => candidate.id === id && candidate.alive))
  return live.length > voters.length / 2
}
/** Applies decisions until none is left. Learners catch up at once. */
function settle(
  members: VoterCandidate[],
  from: RaftConfig,
  self = 'n1',
): { steps: string[]; at: RaftConfig } {
  const steps: string[] = []
  let now = from
  let primary = self
  for (;;) {
    const decision = decide(members, now, primary)
    if (decision.kind === 'none') return { steps, at: now }
    steps.push(formatDecision(decision))
    assert(steps.length < 40, `no end: ${steps.join(', ')}`)
    if (decision.kind === 'primary-transfer') {
      primary = decision.to
      continue
    }
    assert(isAllowedChange(now, decision.config), `${JSON.stringify(now)} → ${formatDecision(decision)}`)
    assert(decision.config.voters.includes(memberId(primary)), 'the primary never removes itself')
    assert(
      !hasLiveMajority(members, now) || hasLiveMajority(members, decision.config),
      `orders would wait for the dead: ${JSON.stringify({ members, now })} → ${formatDecision(decision)}`,
    )
    now = decision.config
  }
}

describe('voter selection', () => {
  test('the target number of voters is all eligible members up to three, three for four members, and five for five or more', () => {
    expect([1, 2, 3, 4, 5, 6, 25].map(targetVoterCount)).toEqual([1, 2, 3, 3, 5, 5, 5])
  })

  test('two eligible members both vote, so orders have two replicas', () => {
    const two = [member('n1'), member('n2')]
    expect(settle(two, config('n1')).steps).toEqual(['learner: n1 | n2', 'promote: n1 n2 | '])
    expect(settle(two, config('n1 n2')).steps).toEqual([])
    expect(settle([member('n1'), member('n2', dead)], config('n1 n2')).steps).toEqual([])
  })

  test('a sole voter briefly waits for a second learner before promoting the first, so that a new cluster does not stay at two voters', () => {
    const [one, two, three] = ['n1', 'n2', 'n3'].map((name) => member(name)) as [
      VoterCandidate,
      VoterCandidate,
      VoterCandidate,
    ]
    expect(formatDecision(decide([one, two], config('n1', 'n2'), 'n1', 0))).toBe('none')
    expect(formatDecision(decide([one, two], config('n1', 'n2')))).toBe('promote: n1 n2 | ')
    expect(formatDecision(decide([one, two, three], config('n1', 'n2 n3'), 'n1', 0))).toBe(
      'promote: n1 n2 | n3',
    )
    expect(formatDecision(decide([one, two, three], config('n1 n2', 'n3'), 'n1', 0))).toBe(
      'promote: n1 n2 n3 | ',
    )
  })

  test('a sole voter promotes its one live learner if the other learner has long been dead, but waits if it is only briefly down', () => {
    const members = [member('n1'), member('n2'), member('n3', dead)]
    expect(settle(members, config('n1', 'n2 n3')).at.voters).toEqual(['n1', 'n2'])
    expect(settle([member('n1'), member('n2'), member('n3', away)], config('n1', 'n2 n3')).steps).toEqual([])
    const back = ['n1', 'n2', 'n3'].map((name) => member(name))
    expect(settle(back, config('n1 n2')).steps).toEqual(['learner: n1 n2 | n3', 'promote: n1 n2 n3 | '])
  })

  test('one of two voters is removed only after its replacement is promoted', () => {
    const leaving = member('n2', { eligible: false })
    expect(settle([member('n1'), leaving, member('n3')], config('n1 n2')).steps).toEqual([
      'learner: n1 n2 | n3',
      'promote: n1 n2 n3 | ',
      'remove: n1 n3 | ',
    ])
    expect(settle([member('n1'), leaving, member('n3', dead)], config('n1 n2')).steps).toEqual([])
    expect(settle([member('n1'), leaving], config('n1 n2')).steps).toEqual(['remove: n1 | '])
  })

  test('with two of five voters dead, a dead voter is removed before a live ineligible one, so that a majority stays alive', () => {
    const members = [
      member('n1'),
      member('n2', away),
      member('n3', away),
      member('n4', { eligible: false }),
      member('n5'),
    ]
    const { steps } = settle(members, config('n1 n2 n3 n4 n5'))
    expect(steps).toEqual(['remove: n1 n2 n4 n5 | ', 'remove: n1 n2 n5 | '])
  })

  test('to grow from one voter to three, two learners are added first, and then both are promoted back to back', () => {
    const { steps } = settle([member('n1'), member('n2'), member('n3')], config('n1'))
    expect(steps).toEqual([
      'learner: n1 | n2',
      'learner: n1 | n2 n3',
      'promote: n1 n2 | n3',
      'promote: n1 n2 n3 | ',
    ])
  })

  test('growing from one voter to three begins only when two learners are alive and caught up', () => {
    const slow = member('n3', { caughtUp: false })
    expect(formatDecision(decide([member('n1'), member('n2'), slow], config('n1', 'n2 n3')))).toBe('none')
    expect(
      formatDecision(decide([member('n1'), member('n2'), member('n3', away)], config('n1', 'n2 n3'))),
    ).toBe('none')
  })

  test('to grow from three voters to five, two learners are promoted back to back', () => {
    const members = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'].map((name) => member(name))
    const { steps, at } = settle(members, config('n1 n2 n3'))
    expect(steps.slice(-2)).toEqual(['promote: n1 n2 n3 n4 | n5', 'promote: n1 n2 n3 n4 n5 | '])
    expect(at.voters).toHaveLength(5)
  })

  test('four voters shrink to three if no other member can become the fifth', () => {
    const five = [member('n1'), member('n2', away), member('n3'), member('n4'), member('n5', away)]
    expect(formatDecision(decide(five, config('n1 n2 n3 n4')))).toBe('remove: n1 n3 n4 | ')
  })

  test('the number of voters is never reduced because voters have died', () => {
    const members = [member('n1'), member('n2', dead), member('n3', dead)]
    expect(formatDecision(decide(members, config('n1 n2 n3')))).toBe('none')
  })

  test('a voter dead for replaceVoterAfterMs is removed after a learner is promoted in its place', () => {
    const members = [member('n1'), member('n2', dead), member('n3'), member('n4')]
    expect(settle(members, config('n1 n2 n3')).steps).toEqual([
      'learner: n1 n2 n3 | n4',
      'promote: n1 n2 n3 n4 | ',
      'remove: n1 n3 n4 | ',
    ])
    const briefly = [member('n1'), member('n2', away), member('n3'), member('n4')]
    expect(settle(briefly, config('n1 n2 n3')).steps).toEqual([])
  })

  test('four live voters shrink to three, as when a dead voter returns after its replacement was promoted', () => {
    const members = ['n1', 'n2', 'n3', 'n4'].map((name) => member(name))
    expect(settle(members, config('n1 n2 n3 n4')).at.voters).toHaveLength(3)
  })

  test('the number of voters shrinks when an operator removes a member or makes it ineligible', () => {
    expect(settle([member('n1'), member('n2')], config('n1 n2 n3')).steps).toEqual(['remove: n1 n2 | '])
    expect(settle([member('n1')], config('n1 n2')).steps).toEqual(['remove: n1 | '])
    const members = [member('n1'), member('n2'), member('n3', { eligible: false })]
    expect(settle(members, config('n1 n2 n3')).at.voters).toEqual(['n1', 'n2'])
    const four = ['n1', 'n2', 'n3', 'n4'].map((name) => member(name))
    expect(settle(four, config('n1 n2 n3 n4 n5')).at.voters).toEqual(['n1', 'n2', 'n3'])
  })

  test('an ineligible voter is removed only after another member has been promoted in its place', () => {
    const members = [member('n1'), member('n2'), member('n3', { eligible: false }), member('n4')]
    expect(settle(members, config('n1 n2 n3')).steps).toEqual([
      'learner: n1 n2 n3 | n4',
      'promote: n1 n2 n3 n4 | ',
      'remove: n1 n2 n4 | ',
    ])
  })

  test('a voter whose name a new node has taken over is removed, and the new node becomes a voter in its place', () => {
    const members = [member('n1'), member('n2'), member('n3again')]
    expect(settle(members, config('n1 n2 n3')).at.voters).toEqual(['n1', 'n2', 'n3again'])
  })

  test('an ineligible primary transfers leadership, and its successor removes it', () => {
    const members = [member('n1', { eligible: false }), member('n2'), member('n3'), member('n4')]
    const { steps, at } = settle(members, config('n1 n2 n3'))
    expect(steps[0]).toBe('hand over to n2')
    expect(at.voters).toEqual(['n2', 'n3', 'n4'])
    const alone = [member('n1', { eligible: false }), member('n2')]
    expect(settle(alone, config('n1')).steps).toEqual([
      'learner: n1 | n2',
      'promote: n1 n2 | ',
      'hand over to n2',
      'remove: n2 | ',
    ])
  })

  test('learners that are not needed or long dead are dropped', () => {
    const members = ['n1', 'n2', 'n3', 'n4'].map((name) => member(name))
    expect(formatDecision(decide(members, config('n1 n2 n3', 'n4')))).toBe('learner: n1 n2 n3 | ')
    const lost = member('n2', { ...away, deadForMs: learnerTimeoutMs })
    const { at } = settle([member('n1'), lost, member('n3'), member('n4')], config('n1', 'n2 n3'))
    expect(at.voters).toEqual(['n1', 'n3', 'n4'])
  })

  test.each([
    // Nodes are named after their zones.
    ['a1 a2 a3 b1 b2 b3 c1 c2 c3', 'a1', 'a1 a2 b1 b2 c1'],
    ['a1 a2 a3 a4 b1 c1', 'a1 a2 a3 a4 b1', 'a1 a2 a3 b1 c1'],
    ['a1 a2 b1 c1', 'a1 a2 b1', 'a1 b1 c1'],
    ['a1 a2 a3 b1', 'a1 a2 a3', 'a1 a2 b1'],
  ])(
    'voters spread over the zones a, b and c: with members %s, the voters %s become %s',
    (names, from, voters) => {
      const members = names.split(' ').map((name) => member(name, { zone: name[0] as string }))
      expect(settle(members, config(from), 'a1').at).toEqual(config(voters))
    },
  )

  test('a voter is replaced to even out the zones only while all voters are responsive', () => {
    const members = ['a1', 'b1', 'b2', 'c1'].map((name) => member(name, { zone: name[0] as string }))
    const busy = members.map((one) => (one.id === 'b2' ? { ...one, ...away } : one))
    expect(settle(busy, config('a1 b1 b2'), 'a1').steps).toEqual([])
    expect(settle(members, config('a1 b1 b2'), 'a1').at).toEqual(config('a1 b1 c1'))
  })

  test('nothing changes if no member is eligible or none is known yet', () => {
    expect(formatDecision(decide([], config('n1')))).toBe('none')
    expect(formatDecision(decide([member('n1', { eligible: false })], config('n1')))).toBe('none')
  })
})

/** Returns the largest difference in voters between one zone and another zone that has a spare. */
function unevenness(members: readonly VoterCandidate[], { voters }: RaftConfig): number {
  const count = ({ zone }: VoterCandidate): number =>
    members.filter((other) => other.zone === zone && voters.includes(other.id)).length
  const [primaryTracker, spare] = [true, false].map((votes) =>
    members.filter(({ id, eligible }) => eligible && voters.includes(id) === votes).map(count),
  ) as [number[], number[]]
  return Math.max(0, ...primaryTracker) - Math.min(Number.POSITIVE_INFINITY, ...spare)
}

/**
 * For random clusters the decisions terminate, never at 4 voters, with two replicas where possible and with
 * balanced zones. Deaths alone never reduce the voter count.
 */
test.each(Array.from({ length: 20 }, (_, block) => block))(
  'from random members and failures, the set of voters settles at a valid size and spread (seed block %i)',
  (block) => {
    for (let seed = block * 200; seed < block * 200 + 200; seed += 1) {
      const random = randomFrom(seed)
      const names = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'].slice(0, 1 + Math.floor(random() * 7))
      const operatorActs = random() < 0.5
      const members = names
        .filter((name) => name === 'n1' || !operatorActs || random() < 0.85)
        .map((name) => {
          const fate = random()
          const life = name === 'n1' || fate < 0.6 ? {} : fate < 0.8 ? dead : away
          const zone = ['a', 'b', 'c'][Math.floor(random() * 4)]
          return member(name, { ...life, zone, eligible: !operatorActs || random() < 0.85 })
        })
      const voters = names.slice(0, 1 + Math.floor(random() * Math.min(5, names.length)))
      const learners = names.filter((name) => !voters.includes(name) && random() < 0.3)
      const before = config(voters.join(' '), learners.join(' '))
      const { at, steps } = settle(members, before)
      const why = `seed ${seed}: ${JSON.stringify({ members, before, at, steps })}`
      const eligibleCount = members.filter(({ eligible }) => eligible).length
      const liveCount = members.filter(({ eligible, alive }) => eligible && alive).length
      if (eligibleCount > 0) assert.notEqual(at.voters.length, 4, why)
      // A learner that has only just gone down is waited for.
      const isWaiting = members.some(({ id, alive }) => !alive && at.learners.includes(id))
      if (!isWaiting) assert(at.voters.length >= Math.min(liveCount, 3), why)
      const isWhole = voters.length !== 4 && voters.length <= targetVoterCount(names.length)
      if (!operatorActs && isWhole) assert(at.voters.length >= voters.length, why)
      if (members.every(({ alive }) => alive) && eligibleCount > 0) {
        assert.equal(at.voters.length, targetVoterCount(eligibleCount), why)
        assert.deepEqual(at.learners, [], why)
        assert(unevenness(members, at) < 2, why)
      }
    }
  },
)

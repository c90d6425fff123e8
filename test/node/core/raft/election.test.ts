/** Elections, tested on a single core. Scenarios with several members are golden transcripts. */

import assert from 'node:assert/strict'
import { describe, expect, test } from 'vitest'
import { termsAheadMax, type RaftMessage } from '#node/core/raft/types.ts'
import { memberId } from './cluster.ts'
import { parseConfig, Solo } from './solo.ts'

const three = parseConfig('n1 n2 n3')

function vote(term: number, lastIndex: number, lastTerm: number, transfer = false): RaftMessage {
  return { kind: 'vote', term, lastIndex, lastTerm, transfer }
}
function heartbeat(term: number, round = 1): RaftMessage {
  return { kind: 'heartbeat', term, commitIndex: 0, round }
}

describe('campaigning', () => {
  test('a sole voter becomes primary with a lease at its first tick, and commits an entry as soon as it is durable', () => {
    const solo = new Solo({ config: parseConfig('n1') })
    const effects = solo.tick()
    expect(effects.hardState).toEqual({ term: 1, vote: 'n1' })
    expect(solo.raft.role).toBe('primary')
    expect(solo.raft.commitIndex).toBe(1)
    expect(solo.step({ kind: 'read', ref: 7 }).reads).toEqual([{ ref: 7, index: 1 }])
    solo.nowMs = 100
    solo.tick(2)
    expect(solo.raft.leaseUntilMs).toBe(500)
  })

  test.each([
    ['no configuration at all', parseConfig('')],
    ['a learner', parseConfig('n2', 'n1')],
    ['not in the configuration', parseConfig('n2 n3 n4')],
  ])('a member that is not a voter never starts an election: %s', (_, config) => {
    const solo = new Solo({ config })
    solo.tick(200)
    expect(solo.raft.role).toBe('follower')
    expect(solo.raft.term).toBe(0)
  })

  test.each([
    ['a learner', parseConfig('n2', 'n1')],
    ['not in the configuration', parseConfig('n2 n3 n4')],
  ])('a member that cannot campaign forgets an unresponsive primary: %s', (_, config) => {
    const solo = new Solo({ config })
    solo.receive('n2', heartbeat(1))
    solo.tick(19)
    expect(solo.raft.primary).toBe('n2')
    expect(solo.raft.ticksUntilDue).toBe(1)
    solo.tick()
    // From then on no tick changes anything, so the node can sleep.
    expect(solo.raft.primary).toBeNull()
    expect(solo.raft.ticksUntilDue).toEqual(Infinity)
    solo.receive('n2', heartbeat(1, 2))
    expect(solo.raft.primary).toBe('n2')
  })

  test('section 9.6: a pre-vote changes no member’s term', () => {
    const solo = new Solo({ config: three, terms: [1] })
    solo.tick(10)
    expect(solo.kinds()).toEqual(['pre-vote', 'pre-vote'])
    expect(solo.raft.term).toBe(1)
    const other = new Solo({ config: three, terms: [1] })
    const effects = other.receive('n2', { kind: 'pre-vote', term: 9, lastIndex: 1, lastTerm: 1 })
    expect(effects.hardState).toBeNull()
    expect(other.to('n2')).toEqual([{ kind: 'pre-vote-reply', term: 9, granted: true }])
  })

  test('a pre-candidate repeats its request to a voter that connects, unless that voter has replied', () => {
    const solo = new Solo({ config: parseConfig('n1 n2 n3', 'n4') })
    const connect = (name: string) => solo.step({ kind: 'peer-connected', member: memberId(name) }).messages
    expect(connect('n2')).toEqual([])
    solo.tick(10)
    solo.receive('n3', { kind: 'pre-vote-reply', term: 0, granted: false })
    expect(['n2', 'n3', 'n4'].flatMap(connect)).toEqual([
      { to: 'n2', message: { kind: 'pre-vote', term: 1, lastIndex: 0, lastTerm: 0 } },
    ])
  })

  test('section 3.4: term and vote are persisted in the step that requests votes', () => {
    const solo = new Solo({ config: three })
    solo.tick(10)
    const effects = solo.receive('n2', { kind: 'pre-vote-reply', term: 1, granted: true })
    expect(effects.hardState).toEqual({ term: 1, vote: 'n1' })
    expect(effects.messages.map(({ message }) => message.kind)).toEqual(['vote', 'vote'])
  })
})

describe('voting', () => {
  test('section 5.2: one vote per term, granted again to the same candidate', () => {
    const solo = new Solo({ config: three })
    expect(solo.receive('n2', vote(1, 0, 0)).hardState).toEqual({ term: 1, vote: 'n2' })
    solo.receive('n3', vote(1, 0, 0))
    expect(solo.to('n3')).toEqual([{ kind: 'vote-reply', term: 1, granted: false }])
    solo.receive('n2', vote(1, 0, 0))
    expect(solo.to('n2')).toEqual([{ kind: 'vote-reply', term: 1, granted: true }])
  })

  test.each([
    ['an earlier last term, however long', 9, 1, false],
    ['the same last term, shorter', 1, 2, false],
    ['the same log', 2, 2, true],
    ['the same last term, longer', 3, 2, true],
    ['a later last term, however short', 1, 3, true],
  ])(
    'section 5.4.1: a vote is granted only if the candidate’s log is at least as up to date; it has %s',
    (_, lastIndex, lastTerm, granted) => {
      const solo = new Solo({ config: three, terms: [1, 2], term: 3 })
      solo.receive('n2', vote(4, lastIndex, lastTerm))
      expect(solo.to('n2')).toEqual([{ kind: 'vote-reply', term: 4, granted }])
    },
  )

  test('section 4.2.3: a member that has just received a heartbeat neither votes for a candidate nor adopts its term', () => {
    const solo = new Solo({ config: three })
    solo.receive('n2', heartbeat(1))
    solo.tick(9)
    expect(solo.receive('n3', vote(5, 9, 9)).messages).toEqual([])
    expect(solo.raft.term).toBe(1)
  })

  test('section 3.10: during a leadership transfer, a member votes even though it has just heard from the primary', () => {
    const solo = new Solo({ config: three })
    solo.receive('n2', heartbeat(1))
    solo.receive('n3', vote(2, 9, 9, true))
    expect(solo.to('n3')).toEqual([{ kind: 'vote-reply', term: 2, granted: true }])
  })

  test('section 4.1: a non-member with an up-to-date log gets the vote, and a non-member with a stale log is ignored', () => {
    const solo = new Solo({ config: three, terms: [2, 2] })
    expect(solo.receive('n9', vote(7, 1, 2)).hardState).toBeNull()
    solo.receive('n9', vote(7, 2, 2))
    expect(solo.to('n9')).toEqual([{ kind: 'vote-reply', term: 7, granted: true }])
  })

  test('votes of learners and non-members are not counted', () => {
    const solo = new Solo({ config: parseConfig('n1 n2 n3', 'n4') })
    solo.tick(10)
    for (const from of ['n4', 'n9']) solo.receive(from, { kind: 'pre-vote-reply', term: 1, granted: true })
    expect(solo.raft.role).toBe('pre-candidate')
  })
})

describe('terms', () => {
  test('section 5.1: requests from a lower term get a reply with the current term', () => {
    const solo = new Solo({ config: three, term: 5 })
    const append = { previousIndex: 3, previousTerm: 1, entries: [], commitIndex: 0, round: 4 }
    const requests: RaftMessage[] = [
      { kind: 'pre-vote', term: 2, lastIndex: 9, lastTerm: 9 },
      vote(2, 9, 9),
      { kind: 'append', term: 2, ...append },
      heartbeat(2),
    ]
    for (const message of requests) {
      solo.receive('n2', message)
      expect(solo.to('n2').map(({ kind, term }) => [kind, term])).toEqual([[`${message.kind}-reply`, 5]])
    }
  })

  test('a primary that sees a higher term from a voter steps down and fails its reads', () => {
    const solo = new Solo({ config: three })
    solo.becomePrimary('n2')
    solo.step({ kind: 'read', ref: 1 })
    const effects = solo.receive('n2', { kind: 'heartbeat-reply', term: 8, round: 0, lastIndex: 0 })
    expect(solo.raft.role).toBe('follower')
    expect(effects.readsFailed).toEqual([1])
    expect(solo.raft.leaseUntilMs).toBe(-Infinity)
  })

  test('late replies from a removed member do not depose a primary', () => {
    const solo = new Solo({ config: three })
    solo.becomePrimary('n2')
    solo.receive('n9', { kind: 'heartbeat-reply', term: 8, round: 0, lastIndex: 0 })
    expect(solo.raft.role).toBe('primary')
  })

  test('two primaries in one term violate an invariant', () => {
    const solo = new Solo({ config: three })
    solo.receive('n2', heartbeat(1))
    assert.throws(() => solo.receive('n3', heartbeat(1)), /one primary in a term/)
  })
})

describe('check quorum', () => {
  test('section 6.2: a primary steps down when no majority replied for an election timeout', () => {
    const solo = new Solo({ config: three })
    solo.becomePrimary('n2')
    solo.tick(19)
    expect(solo.raft.role).toBe('primary')
    solo.tick()
    expect(solo.raft.role).toBe('follower')
    expect(solo.raft.primary).toBeNull()
  })

  test('a primary that has lost its quorum starts an election at once, but waits if it loses the quorum again soon', () => {
    const solo = new Solo({ config: three })
    solo.becomePrimary('n2')
    solo.tick(20)
    solo.tick()
    expect(solo.kinds()).toEqual(['pre-vote', 'pre-vote'])
    for (const kind of ['pre-vote-reply', 'vote-reply'] as const)
      solo.receive('n2', { kind, term: 2, granted: true })
    expect(solo.raft.role).toBe('primary')
    solo.tick(20)
    expect(solo.raft.role).toBe('follower')
    expect(solo.raft.ticksUntilDue).toBe(10)
  })

  test('a primary does not step down while one of its two followers replies', () => {
    const solo = new Solo({ config: three })
    solo.becomePrimary('n2')
    for (let round = 2; round < 50; round += 1) {
      solo.tick(2)
      solo.receive('n3', { kind: 'heartbeat-reply', term: 1, round, lastIndex: 0 })
    }
    expect(solo.raft.role).toBe('primary')
  })

  test('a reply to a heartbeat round that was never sent neither extends the lease nor confirms a read', () => {
    const solo = new Solo({ config: three })
    solo.becomePrimary('n2')
    solo.step({ kind: 'read', ref: 1 })
    const effects = solo.receive('n2', { kind: 'heartbeat-reply', term: 1, round: 999, lastIndex: 1 })
    expect(effects.reads).toEqual([])
  })
})

describe('fast failover', () => {
  const gone = (name: string) => ({ kind: 'peer-gone', member: memberId(name) }) as const

  test('a follower campaigns without a timeout when the primary is reported gone', () => {
    const solo = new Solo({ config: three })
    solo.receive('n2', heartbeat(1))
    solo.step(gone('n2'))
    expect(solo.kinds()).toEqual(['pre-vote', 'pre-vote'])
  })

  test.each([
    ['the primary, which has therefore stepped down', 'n2', 2, null],
    ['the primary, delayed from before its election', 'n2', 1, 'n2'],
    ['another member', 'n3', 2, 'n2'],
  ])(
    'right after a heartbeat, a pre-vote is granted only to a primary that has stepped down; this one is from %s',
    (_, from, term, primary) => {
      const solo = new Solo({ config: three })
      solo.receive('n2', heartbeat(1))
      solo.receive(from, { kind: 'pre-vote', term, lastIndex: 1, lastTerm: 1 })
      expect(solo.to(from).at(-1)).toMatchObject({ kind: 'pre-vote-reply', granted: primary === null })
      expect(solo.raft.primary).toBe(primary)
    },
  )

  test('a follower lets a primary that has stepped down campaign first, and still fails over at once if that primary later dies', () => {
    const solo = new Solo({ config: three })
    solo.receive('n2', heartbeat(1))
    solo.receive('n2', { kind: 'pre-vote', term: 2, lastIndex: 1, lastTerm: 1 })
    expect(solo.raft.ticksUntilDue).toBe(2)
    solo.receive('n2', heartbeat(2))
    solo.step(gone('n2'))
    expect(solo.kinds()).toEqual(['pre-vote', 'pre-vote'])
  })

  test('a report that a member other than the primary is gone changes nothing', () => {
    const solo = new Solo({ config: three })
    solo.receive('n2', heartbeat(1))
    for (const name of ['n3', 'n9']) expect(solo.step(gone(name)).messages).toEqual([])
    expect(solo.raft.primary).toBe('n2')
  })

  test('the primary’s lease is suspended if it depends on the acknowledgment of a voter that is reported gone', () => {
    const solo = new Solo({ config: three })
    solo.becomePrimary('n2')
    const reply = { kind: 'heartbeat-reply', term: 1, round: 1, lastIndex: 1 } as const
    solo.receive('n2', reply)
    const untilMs = solo.raft.leaseUntilMs
    expect(untilMs).toBeGreaterThan(solo.nowMs)
    solo.step(gone('n3'))
    expect(solo.raft.leaseUntilMs).toBe(untilMs)
    solo.step(gone('n2'))
    expect(solo.raft.leaseUntilMs).toBe(-Infinity)
    solo.receive('n3', reply)
    expect(solo.raft.leaseUntilMs).toBe(untilMs)
  })

  test('campaigns back off on a flapping link', () => {
    const solo = new Solo({ config: three })
    const waits: number[] = []
    for (let time = 0; time < 6; time += 1) {
      solo.receive('n2', heartbeat(1, time + 1))
      solo.step(gone('n2'))
      let ticks = 0
      while (!solo.kinds().includes('pre-vote')) {
        solo.tick()
        ticks += 1
      }
      waits.push(ticks)
    }
    expect(waits).toEqual([0, 4, 8, 16, 20, 20])
  })

  test('a learner does not start an election when the primary is reported gone', () => {
    const solo = new Solo({ config: parseConfig('n2', 'n1') })
    solo.receive('n2', heartbeat(1))
    expect(solo.step(gone('n2')).messages).toEqual([])
  })

  test('of two simultaneous pre-candidates, the lower id goes first', () => {
    const higher = new Solo({ config: parseConfig('n0 n1 n2') })
    higher.tick(10)
    higher.receive('n0', { kind: 'pre-vote', term: 1, lastIndex: 0, lastTerm: 0 })
    expect(higher.raft.role).toBe('follower')
    const lower = new Solo({ config: three })
    lower.tick(10)
    lower.receive('n2', { kind: 'pre-vote', term: 1, lastIndex: 0, lastTerm: 0 })
    expect(lower.raft.role).toBe('pre-candidate')
    expect(lower.to('n2')).toEqual([{ kind: 'pre-vote-reply', term: 1, granted: true }])
  })
})

test('an implausibly high term is ignored and not persisted, except by a member at term 0', () => {
  const far = 2 ** 53 - 1
  const kinds: RaftMessage[] = [heartbeat(far), vote(far, 9, 9, true), { kind: 'timeout-now', term: far }]
  const member = new Solo({ config: three, terms: [1] })
  for (const message of kinds) expect(member.receive('n2', message).hardState).toBeNull()
  expect(member.raft.term).toBe(1)
  expect(member.receive('n2', heartbeat(1 + termsAheadMax)).hardState?.term).toBe(1 + termsAheadMax)
  expect(new Solo({ config: three }).receive('n2', heartbeat(termsAheadMax * 2)).hardState).not.toBeNull()
})

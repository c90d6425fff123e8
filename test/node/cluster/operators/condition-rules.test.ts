/** The cluster's condition as people read it: one row for each situation. */
import { describe, expect, test } from 'vitest'
import { conditionOf } from '../../../../node/cluster/operators/condition-rules.ts'
import type { MemberState, Outlook, Voter } from '../../../../node/cluster/operators/condition-rules.ts'

const known = {
  self: 'n1',
  isMember: true,
  isRemoved: false,
  refusal: null,
  primary: null,
  eligible: [],
  fault: null,
  members: [],
  siblings: [],
  cutLinks: [],
}

/** `n1 -n2 -?`: n2 is dead, and one that was replaced. */
function nodes(names: string): Voter[] {
  const words = names.split(' ').filter(Boolean)
  return words.map((word) => ({
    node: word === '-?' ? null : word.replace('-', ''),
    alive: !word.startsWith('-'),
  }))
}

function say(voters: string, more: Partial<Outlook> = {}): string {
  const { state, sentence, troubles } = conditionOf({ ...known, voters: nodes(voters), ...more })
  return `${state === 'waiting' ? troubles[0]?.kind : state}: ${sentence}`
}

describe('while orders wait', () => {
  test.each([
    ['n1 -n2 -n3', 'no-majority: Orders are waiting: 1 of 3 voters is alive. Start n2 or n3.'],
    ['n1 -n2', 'no-majority: Orders are waiting: 1 of 2 voters is alive. Start n2.'],
    ['-n3 -n10 -n2', 'no-majority: Orders are waiting: 0 of 3 voters are alive. Start 2 of n2, n3 and n10.'],
    ['n1 n2 -n3 -n4 -n5', 'no-majority: Orders are waiting: 2 of 5 voters are alive. Start n3, n4 or n5.'],
    ['n1 -? -n3', 'no-majority: Orders are waiting: 1 of 3 voters is alive. Start n3.'],
    ['n1 -?', 'no-majority: Orders are waiting: 1 of 2 voters is alive.'],
    ['-n1 -n2', 'no-majority: Orders are waiting: 0 of 2 voters are alive. Start n1 and n2.'],
    ['n1 n2 -n3', 'electing: Orders are waiting: 2 of 3 voters are alive and elect a primary.'],
  ])('voters %s', (voters, said) => {
    expect(say(voters)).toBe(said)
  })

  test('a node without a cluster knows of no voter; one that has heard of none names those that may vote', () => {
    expect(say('', { isMember: false })).toBe('not-a-member: Orders are waiting: n1 is in no cluster.')
    expect(say('', { isMember: false, isRemoved: true })).toContain('n1 was removed from the cluster.')
    expect(say('', { eligible: nodes('-n2 -n3 -n4') })).toContain(
      '0 of 3 voters are alive. Start 2 of n2, n3 and n4.',
    )
  })

  test('what keeps this node from leading is named when the others are no majority without it', () => {
    const fault = 'the disk is full'
    expect(say('n1 n2', { fault })).toBe('faulty-voter: Orders are waiting: the disk is full at n1.')
    expect(say('n1 n2 n3', { fault })).toContain('electing')
    expect(say('n2 n3 -n4', { fault })).toContain('electing')
  })

  test('an operator learns what to do when disks are lost, unless the shop goes on without this node', () => {
    const voters = nodes('n1 -n2 -n3')
    expect(conditionOf({ ...known, voters }).remedy).toContain('souk recover')
    const refused = conditionOf({ ...known, voters, refusal: 'no member accepts this node' })
    expect(refused).toMatchObject({ state: 'waiting', remedy: null })
  })
})

const fine = {
  absence: null,
  trouble: null,
  thinCarts: 0,
  oldestThinMs: 0,
  isOverloaded: false,
}

/** Three voters and n4, with n1 as the primary. */
function with4(troubled: { readonly [node: string]: Partial<MemberState> }): Outlook {
  const members = ['n1', 'n2', 'n3', 'n4'].map((node) => ({ ...fine, node, ...troubled[node] }))
  const voters = members.slice(0, 3).map(({ node, absence }) => ({ node, alive: absence === null }))
  return { ...known, primary: 'n1', voters, eligible: voters, members }
}

describe('while orders go on', () => {
  const full = { trouble: 'disk-full' }
  test.each([
    [{}, 'All is well.'],
    [{ n2: { absence: 'dead' } }, 'n2 is dead. Orders go on, but will wait if another voter dies.'],
    [{ n4: { absence: 'dead' } }, 'n4 is dead. Orders go on.'],
    [{ n4: { absence: 'silent' } }, 'n4 is silent. Orders go on.'],
    [{ n4: { absence: 'stopped', ...full } }, 'n4 is stopped. Orders go on.'],
    [
      { n2: { absence: 'dead' }, n4: { absence: 'dead' } },
      'n2 and n4 are dead. Orders go on, but will wait if another voter dies.',
    ],
    [{ n3: full }, 'The disk of n3 is full.'],
    [{ n2: full, n3: full }, 'The disks of n2 and n3 are full.'],
    [{ n2: { trouble: 'halted' } }, 'n2 applies nothing more from the log.'],
    [{ n3: { trouble: 'behind' } }, 'The catalog of n3 is behind.'],
    [{ n3: { trouble: 'starting' } }, 'All is well.'],
    [{ n3: { trouble: 'unknown to this version' } }, 'All is well.'],
    [{ n1: { thinCarts: 7, oldestThinMs: 61_000 } }, 'Some carts of n1 are on too few disks.'],
    [{ n1: { thinCarts: 7, oldestThinMs: 5_000 } }, 'All is well.'],
    [{ n2: { isOverloaded: true } }, 'n2 is overloaded.'],
  ] satisfies [Parameters<typeof with4>[0], string][])('%j', (troubled, said) => {
    expect(conditionOf(with4(troubled)).sentence).toBe(said)
  })

  test('a node that joined has no vote yet, so the next one must not be stopped', () => {
    const outlook = with4({})
    const voters = outlook.voters.slice(0, 2)
    expect(conditionOf({ ...outlook, voters }).sentence).toBe('Orders are on 2 of 3 disks.')
    const replaced = [...voters, { node: null, alive: false }]
    expect(conditionOf({ ...outlook, voters: replaced }).state).toBe('troubled')
  })

  test('the worst comes first, and the rest is told, too', () => {
    const { state, troubles } = conditionOf(with4({ n2: full, n4: { absence: 'dead' } }))
    expect([state, troubles.map(({ kind, nodes: about }) => `${kind} ${about.join()}`)]).toEqual([
      'troubled',
      ['dead n4', 'disk-full n2'],
    ])
  })
})

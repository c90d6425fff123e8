/** The state machine of the cluster and member commands. */

import { describe, expect, test } from 'vitest'
import type { MemberRecord } from '#node/core/cluster/member.ts'
import { application } from '#server/modules.ts'
import { TestStateMachine, createStateMachine, memberJoin, memoryStores } from '#test/fixtures/stores.ts'
import type { MemberId } from '#util/ids.ts'

const id = (text: string): MemberId => text as MemberId

function join(shop: TestStateMachine, name: string, memberId = `id${name}`, more = {}) {
  return shop.run({ kind: 'member.declare', member: { ...memberJoin(name, memberId), ...more } })
}

/** Marks the member as replaceable. */
function allow(shop: TestStateMachine, memberId: string): void {
  shop.run({ kind: 'member.update', id: id(memberId), replaceable: true })
}

const names = (shop: TestStateMachine): string[] =>
  shop.shop.members.all().map((member) => `${member.node}=${member.id}`)

describe('members', () => {
  test('a cluster is created only once', () => {
    const shop = new TestStateMachine(memoryStores().shop)
    expect(join(shop, 'n9').result).toMatchObject({ ok: false, code: 'conflict' })
    shop.begin()
    expect(shop.shop.currency.code()).toBe('USD')
    expect(shop.shop.members.all()).toEqual([{ ...memberJoin('n1'), draining: false, joinedIndex: 2 }])
    const again = shop.run({
      kind: 'cluster.create',
      currency: 'EUR',
      currencyDigits: 2,
      member: memberJoin('n2'),
    })
    expect(again.result.ok).toBe(false)
    expect(again.membersChanged).toBeUndefined()
    expect(shop.shop.currency.code()).toBe('USD')
  })

  test('a join sets the member list’s version to the join’s log index, and repeating the join changes nothing', () => {
    const shop = createStateMachine()
    const first = join(shop, 'n2')
    expect(first.membersChanged).toBe(true)
    expect(shop.shop.members.version()).toEqual(shop.index)
    const version = shop.index
    const again = join(shop, 'n2')
    expect(again.result).toEqual(first.result)
    expect(again.membersChanged).toBeUndefined()
    expect(shop.shop.members.version()).toEqual(version)
  })

  test('rejoining with a new address keeps the operator’s settings', () => {
    const shop = createStateMachine()
    join(shop, 'n2')
    shop.run({ kind: 'member.update', id: id('idn2'), eligible: false, capacity: 5, draining: true })
    const moved = join(shop, 'n2', 'idn2', { p2p: 'elsewhere:1' })
    expect(moved.membersChanged).toBe(true)
    const expected: Partial<MemberRecord> = {
      p2p: 'elsewhere:1',
      eligible: false,
      capacity: 5,
      draining: true,
      joinedIndex: 2,
    }
    expect(shop.shop.members.all()[1]).toMatchObject(expected)
  })

  test('a node cannot join under another member’s name unless an operator has marked that member as replaceable', () => {
    const shop = createStateMachine()
    join(shop, 'n2')
    join(shop, 'n3')
    for (const nonMember of ['fresh', 'idn3'])
      expect(join(shop, 'n2', nonMember).result).toMatchObject({ ok: false, code: 'conflict' })
    allow(shop, 'idn2')
    shop.run({ kind: 'member.update', id: id('idn2'), replaceable: false })
    expect(join(shop, 'n2', 'fresh').result).toMatchObject({ ok: false, code: 'conflict' })
    expect(names(shop)).toEqual(['n1=idn1', 'n2=idn2', 'n3=idn3'])
  })

  test('a wiped node that rejoins under its old name inherits its eligibility to vote, and its old id is banned', () => {
    const shop = createStateMachine()
    join(shop, 'n2')
    shop.run({ kind: 'member.update', id: id('idn2'), eligible: false })
    allow(shop, 'idn2')
    join(shop, 'n2', 'fresh')
    expect(names(shop)).toEqual(['n1=idn1', 'n2=fresh'])
    expect(shop.shop.members.all()[1]?.eligible).toBe(false)
    expect(shop.shop.members.removed()).toEqual(['idn2'])
    expect(join(shop, 'n2', 'idn2').result).toMatchObject({ ok: false, code: 'forbidden' })
    expect(join(shop, 'other', 'idn2').result).toMatchObject({ ok: false, code: 'forbidden' })
    expect(names(shop)).toEqual(['n1=idn1', 'n2=fresh'])
  })

  test('removal is permanent; the last member and the last eligible member cannot be removed', () => {
    const shop = createStateMachine()
    const remove = (memberId: string) => shop.run({ kind: 'member.remove', id: id(memberId) }).result
    expect(remove('idn1')).toMatchObject({ ok: false, code: 'conflict' })
    join(shop, 'n2')
    expect(remove('nobody')).toMatchObject({ ok: false, code: 'not-found' })
    shop.run({ kind: 'member.update', id: id('idn2'), eligible: false })
    expect(remove('idn1')).toMatchObject({ ok: false, code: 'conflict' })
    const last = shop.run({ kind: 'member.update', id: id('idn1'), eligible: false })
    expect(last.result).toMatchObject({ ok: false, code: 'conflict' })
    expect(remove('idn2')).toEqual({ ok: true, value: { id: 'idn2' } })
    expect(names(shop)).toEqual(['n1=idn1'])
    expect(shop.shop.members.version()).toEqual(shop.index)
    expect(join(shop, 'n2').result).toMatchObject({ ok: false, code: 'forbidden' })
  })

  test('making a member ineligible to vote needs confirmation only if just one eligible member would remain', () => {
    const shop = createStateMachine()
    const retire = (memberId: string, confirmed = false) =>
      shop.run({ kind: 'member.retire', id: id(memberId), confirmed }).result
    const eligible = () => shop.shop.members.all().flatMap((member) => (member.eligible ? member.node : []))
    for (const name of ['n2', 'n3']) join(shop, name)
    expect(retire('idn3')).toMatchObject({ ok: true, value: { member: { node: 'n3', eligible: false } } })
    expect(retire('idn2')).toEqual({
      ok: false,
      code: 'needs-confirmation',
      message: 'committed data would be on one disk, that of n1',
      data: { confirm: 'one-disk' },
    })
    expect(retire('idn3').ok).toBe(true)
    expect(retire('nobody')).toEqual(expect.objectContaining({ code: 'not-found' }))
    expect(eligible()).toEqual(['n1', 'n2'])
    expect(retire('idn2', true).ok).toBe(true)
    expect(eligible()).toEqual(['n1'])
    expect(retire('idn1', true)).toMatchObject({ ok: false, code: 'conflict' })
  })

  test('a member that declares a new zone and address keeps the operator’s settings, and users are placed by its new zone', () => {
    const shop = createStateMachine()
    const declare = (more: object) =>
      shop.run({ kind: 'member.declare', member: { ...memberJoin('n2'), ...more } })
    const zones = () => shop.shop.members.placements().map(({ members }) => members.map(({ zone }) => zone))
    declare({ zone: 'north' })
    shop.run({ kind: 'member.update', id: id('idn2'), eligible: false, capacity: 5, draining: true })
    const { result } = declare({ zone: 'south', p2p: 'elsewhere:1' })
    const decided = { eligible: false, capacity: 5, draining: true }
    expect(result).toMatchObject({ value: { member: { ...decided, zone: 'south', p2p: 'elsewhere:1' } } })
    expect(zones().slice(0, 3)).toEqual(['south', 'north', 'north'].map((zone) => [undefined, zone]))
    expect(declare({ zone: 'south', p2p: 'elsewhere:1' }).membersChanged).toBeUndefined()
    declare({})
    expect(zones()[0]).toEqual([undefined, undefined])
  })

  test('an update changes only the given fields', () => {
    const shop = createStateMachine()
    const update = shop.run({ kind: 'member.update', id: id('idn1'), url: 'http://new:1', capacity: 2 })
    expect(update.membersChanged).toBe(true)
    expect(shop.shop.members.all()[0]).toMatchObject({ url: 'http://new:1', capacity: 2, eligible: true })
    expect(shop.run({ kind: 'member.update', id: id('idn1'), capacity: 2 }).membersChanged).toBeUndefined()
    expect(shop.run({ kind: 'member.update', id: id('nobody') }).result).toMatchObject({ code: 'not-found' })
  })
})

test('a member’s weight, which overload has lowered, survives its restart and is reset when the operator sets its capacity', () => {
  const shop = createStateMachine()
  join(shop, 'n2')
  const shareOf = () => shop.shop.members.all()[1]?.weight
  const weigh = (weight: number, memberId = 'idn2') =>
    shop.run({ kind: 'member.weigh', id: id(memberId), weight })
  expect(weigh(0.5).membersChanged).toBe(true)
  expect(shareOf()).toBe(0.5)
  expect(weigh(0.5).membersChanged).toBeUndefined()
  expect(shop.shop.members.all()[1]?.capacity).toBe(1)
  join(shop, 'n2', 'idn2', { p2p: 'elsewhere:1' })
  expect(shareOf()).toBe(0.5)
  shop.run({ kind: 'member.update', id: id('idn2'), draining: true })
  expect(shareOf()).toBe(0.5)
  shop.run({ kind: 'member.update', id: id('idn2'), capacity: 1 })
  expect(shareOf()).toBeUndefined()
  weigh(0.25)
  allow(shop, 'idn2')
  join(shop, 'n2', 'fresh')
  expect(shareOf()).toBeUndefined()
  expect(weigh(0.25, 'fresh').membersChanged).toBe(true)
  expect(weigh(1, 'fresh').membersChanged).toBe(true)
  expect(shop.shop.members.all()[1]).not.toHaveProperty('weight')
  expect(weigh(0.5, 'nobody').result).toMatchObject({ ok: false, code: 'not-found' })
})

describe('feature levels', () => {
  const { featureLevel } = application.commands
  const next = { level: featureLevel + 1, release: '2.0.0' }
  const finalize = { kind: 'upgrade.finalize', level: next.level } as const

  /** Returns a cluster of n1 and n2, of which `upgraded` run the next release. */
  function createUpgraded(...upgraded: string[]) {
    const voter = createStateMachine()
    join(voter, 'n2', 'idn2')
    for (const member of upgraded) voter.run({ kind: 'member.update', id: id(member), ...next })
    return voter
  }

  test('the cluster’s feature level rises only when an upgrade is finalized, which requires every member to have the new level', () => {
    const voter = createUpgraded('idn1')
    expect(voter.run(finalize).result).toMatchObject({
      message: 'n2 runs Souk 1.0.0; upgrade or remove it first',
    })
    voter.run({ kind: 'member.update', id: id('idn2'), ...next })
    expect(voter.shop.clusterLevel()?.level).toBe(featureLevel)
    expect(voter.run(finalize).membersChanged).toBe(true)
    const finalized = { ...next, index: voter.index }
    expect(voter.run(finalize).result.ok).toBe(true)
    expect(voter.shop.clusterLevel()).toMatchObject(finalized)
  })

  test.for([
    ['gets another release', { kind: 'member.update', id: id('idn2'), release: '2.0.1' }],
    ['joins', { kind: 'member.declare', member: { ...memberJoin('n3'), ...next } }],
  ] as const)(
    'the waiting period before an upgrade is finalized starts again when a member %s',
    ([, change]) => {
      const voter = createUpgraded('idn1', 'idn2')
      const { upgradedAtMs } = voter.shop.clusterLevel()!
      voter.run({ kind: 'member.update', id: id('idn1'), draining: true })
      expect(voter.shop.clusterLevel()?.upgradedAtMs).toBe(upgradedAtMs)
      voter.run(change)
      expect(voter.run({ ...finalize, upgradedAtMs }).result).toMatchObject({ code: 'conflict' })
    },
  )

  test('the waiting period before an upgrade is finalized starts when the last member with the old release is removed', () => {
    const voter = createUpgraded('idn1')
    voter.run({ kind: 'member.remove', id: id('idn2') })
    expect(voter.shop.clusterLevel()?.upgradedAtMs).toBe(voter.shop.clusterTimeMs())
  })

  test('a node can join only if its release has at least the cluster’s feature level', () => {
    const voter = createUpgraded('idn1', 'idn2')
    expect(join(voter, 'n3', 'idn3', { level: next.level + 1 }).result.ok).toBe(true)
    expect(join(voter, 'n3', 'idn3').result.ok).toBe(true)
    voter.run({ kind: 'member.remove', id: id('idn3') })
    voter.run(finalize)
    expect(join(voter, 'n4', 'idn4').result).toMatchObject({
      message: expect.stringContaining('install 2.0.0'),
    })
    expect(join(voter, 'n4', 'idn4', next).result.ok).toBe(true)
  })
})

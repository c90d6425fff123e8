/** Nodes without data begin one cluster, whatever crashes, is cut off, wiped or late (node/cluster/joining/formation-rules.ts). */
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { MemberId } from '../../../../node/kit/ids.ts'
import { Formation } from '../../../../node/cluster/joining/formation-rules.ts'
import type { Answer, Proposal } from '../../../../node/cluster/joining/formation-rules.ts'
import { cases } from '../../../harness/settings.ts'

const id = (text: string): MemberId => text as MemberId
const addresses = ['a:1', 'b:1', 'c:1']

function formation(self: string, answers: { readonly [address: string]: Answer }, more = {}): Formation {
  const made = new Formation({ self: id(self), expect: 3, eligible: true, currency: 'USD', ...more })
  made.see(new Map(Object.entries(answers)))
  return made
}

const empty = (text: string): Answer => ({ kind: 'empty', id: id(text) })
const self: Answer = { kind: 'self' }
const silent: Answer = { kind: 'silent' }
const all = { 'a:1': self, 'b:1': empty('b'), 'c:1': empty('c') }

describe('a node without data', () => {
  test('asks to begin when it has met everybody', () => {
    expect(formation('a', all).next()).toMatchObject({ kind: 'ask', others: ['b', 'c'] })
    // Its own address need not be in the list.
    const others = { 'b:1': empty('b'), 'c:1': empty('c') }
    expect(formation('a', others).next()).toMatchObject({ kind: 'ask' })
  })

  test('joins whoever has data, also when everybody else has none', () => {
    const met = { ...all, 'c:1': { kind: 'member', id: id('c') } } as const
    expect(formation('a', met).next()).toEqual({ kind: 'join', through: ['c'] })
    expect(formation('a', { 'a:1': self, 'b:1': silent, 'c:1': met['c:1'] }).next().kind).toBe('join')
  })

  test.each([
    ['one address that does not answer', { ...all, 'c:1': silent }, {}, 'no answer from c:1'],
    ['the same with enough others', { ...all, 'd:1': silent }, {}, 'no answer from d:1'],
    ['fewer than it expects', all, { expect: 4 }, '4 nodes without data: 3 met'],
    [
      'two addresses of one node',
      { 'b:1': empty('b'), 'b:2': empty('b') },
      {},
      '3 nodes without data: 2 met',
    ],
    ['no --expect', all, { expect: null }, 'waits for a member'],
    ['no right to vote', all, { eligible: false }, 'an eligible node'],
  ])('waits and says why: %s', (_what, answers, more, reason) => {
    const step = formation('a', answers, more).next()
    expect(step).toMatchObject({ kind: 'wait', reason: expect.stringContaining(reason) })
  })

  test('begins alone only when it is told to, and nobody else is named', () => {
    expect(formation('a', {}, { expect: 1 }).next()).toMatchObject({ kind: 'ask', others: [] })
    expect(formation('a', { 'b:1': silent }, { expect: 1 }).next().kind).toBe('wait')
  })

  test('agrees with one that met the same nodes and would begin the same shop', () => {
    const proposal = { nodes: ['a', 'b', 'c'].map(id), currency: 'USD' }
    const asked = (answers: { readonly [address: string]: Answer }): string | null =>
      formation('a', answers).refusal(id('b'), proposal)
    expect(asked(all)).toBeNull()
    expect(asked({ ...all, 'c:1': silent })).toContain('has not met everybody')
    expect(asked({ ...all, 'd:1': empty('d') })).toContain('the same --join')
    const euros = formation('a', all).refusal(id('b'), { ...proposal, currency: 'EUR' })
    expect(euros).toContain('--currency is EUR here and USD at another node')
  })
})

// ---------------------------------------------------------------- many of them

/** A question on its way, and then its answer. */
type Message = {
  readonly from: Machine
  readonly to: Machine
  /** The process that it was sent to: a later one does not hear it. */
  readonly life: Formation
  readonly attempt: object
  readonly proposal: Proposal
  answer?: string | null
}

/** One host: a disk (an identity, perhaps a cluster) and a process. */
class Machine {
  readonly address: string
  cluster: string | null = null
  disks = 1
  life: Formation | null = null
  agreed = new Set<Machine>()

  constructor(address: string) {
    this.address = address
  }

  /** An emptied disk has an identity of its own, which may be the lowest now. */
  get id(): MemberId {
    return id(`${(this.disks * 7 + this.address.charCodeAt(0) * 3) % 10}${this.address}${this.disks}`)
  }

  start(): void {
    this.life = new Formation({ self: this.id, expect: 3, eligible: true, currency: 'USD' })
    if (this.cluster !== null) this.life.end()
  }
}

/** Draws what happens next from `choices`, in any order that a network, a scheduler and an operator could bring about. */
class World {
  readonly machines = addresses.map((address) => new Machine(address))
  readonly answers = new Map<Machine, Map<string, Answer>>()
  readonly #cuts = new Set<string>()
  #messages: Message[] = []
  begun = 0

  constructor() {
    for (const machine of this.machines) this.#restart(machine)
  }

  get clusters(): Set<string> {
    return new Set(this.machines.flatMap(({ cluster }) => (cluster === null ? [] : [cluster])))
  }

  #restart(machine: Machine): void {
    machine.start()
    this.answers.set(machine, new Map(addresses.map((address) => [address, silent])))
  }

  #isCut(one: Machine, other: Machine): boolean {
    return (
      this.#cuts.has(`${one.address} ${other.address}`) || this.#cuts.has(`${other.address} ${one.address}`)
    )
  }

  #dial(from: Machine, to: Machine): void {
    if (from.life === null) return
    const isThere = to.life !== null && !this.#isCut(from, to)
    const there: Answer = to.cluster === null ? { kind: 'empty', id: to.id } : { kind: 'member', id: to.id }
    const answer = from === to ? self : isThere ? there : silent
    const known = this.answers.get(from) as Map<string, Answer>
    known.set(to.address, answer)
    from.life.see(known)
  }

  #proceed(from: Machine): void {
    if (from.life === null || from.cluster !== null) return
    const step = from.life.next()
    if (step.kind === 'join') return this.#join(from, step.through[0] as MemberId)
    const attempt = step.kind === 'ask' ? from.life.attempt() : null
    if (step.kind !== 'ask' || attempt === null) return
    from.agreed = new Set()
    for (const to of this.machines.filter((machine) => step.others.includes(machine.id))) {
      const { life } = to
      if (life !== null) this.#messages.push({ from, to, life, attempt, proposal: step.proposal })
    }
  }

  #join(from: Machine, through: MemberId): void {
    const member = this.machines.find((machine) => machine.id === through)
    if (member === undefined || member.life === null || this.#isCut(from, member)) return
    if (member.cluster === null) return
    from.cluster = member.cluster
    from.life?.end()
  }

  /** Any message arrives next, however long ago it was sent, or is lost. */
  #deliver(position: number, isLost: boolean): void {
    const [message] = this.#messages.splice(position % Math.max(1, this.#messages.length), 1)
    if (message === undefined) return
    const { from, to, life, attempt, proposal, answer } = message
    if (isLost || this.#isCut(from, to)) return from.life?.abandon(attempt)
    if (answer === undefined) {
      if (to.life !== life) return from.life?.abandon(attempt)
      this.#messages.push({ ...message, answer: life.refusal(from.id, proposal) })
      return
    }
    if (answer !== null) return from.life?.abandon(attempt)
    if (from.life?.isCurrent(attempt) !== true) return
    from.agreed.add(to)
    if (from.agreed.size < proposal.nodes.length - 1) return
    this.begun += 1
    from.cluster = `cluster ${this.begun}`
    from.life.end()
  }

  happen(what: number, one: number, other: number): void {
    const machine = this.machines[one % 3] as Machine
    const second = this.machines[other % 3] as Machine
    if (what < 5) this.#dial(machine, second)
    else if (what < 35) for (const to of this.machines) this.#dial(machine, to)
    else if (what < 55) this.#proceed(machine)
    else if (what < 85) this.#deliver(other, what === 84)
    else if (what < 87) machine.life = null
    else if (what < 92) {
      if (machine.life === null) this.#restart(machine)
    } else if (what < 93) {
      machine.cluster = null
      machine.disks += 1
      this.#restart(machine)
    } else if (what < 95) this.#cuts.add(`${machine.address} ${second.address}`)
    else this.#cuts.clear()
  }

  /** All are up and in touch: now they must come to an end. */
  settle(): void {
    this.#cuts.clear()
    this.#messages = []
    for (const machine of this.machines) this.#restart(machine)
    for (let round = 0; round < 4; round += 1) {
      for (const from of this.machines) for (const to of this.machines) this.#dial(from, to)
      for (const machine of this.machines) this.#proceed(machine)
      while (this.#messages.length > 0) this.#deliver(0, false)
    }
  }
}

describe('several of them', () => {
  test('begin one cluster and never two, in any order of events', () => {
    const runs = cases(2_000)
    let begun = 0
    const event = fc.tuple(fc.nat(99), fc.nat(2), fc.nat(8))
    fc.assert(
      fc.property(fc.array(event, { minLength: 50, maxLength: 300, size: 'max' }), (events) => {
        const world = new World()
        for (const [what, one, other] of events) {
          world.happen(what, one, other)
          if (world.clusters.size > 1) throw new Error(`two clusters: ${[...world.clusters].join()}`)
        }
        begun += world.begun
        world.settle()
        expect(world.clusters.size).toBe(1)
        expect(world.machines.every(({ cluster }) => cluster !== null)).toBe(true)
      }),
      { numRuns: runs },
    )
    // Clusters begin while things go wrong, not only afterwards.
    expect(begun).toBeGreaterThan(runs / 4)
  })
})

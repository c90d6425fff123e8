/** Empty nodes bootstrap exactly one cluster, despite crashes, partitions, wiped disks and delays. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Bootstrap, type DialResult } from '#node/core/cluster/joining/bootstrap.ts'
import { cases } from '#test/harness/settings.ts'
import type { MemberId } from '#util/ids.ts'

const id = (text: string): MemberId => text as MemberId
const addresses = ['a:1', 'b:1', 'c:1']

function createBootstrap(
  self: string,
  dialResults: { readonly [address: string]: DialResult },
  more = {},
): Bootstrap {
  const made = new Bootstrap({ self: id(self), expect: 3, eligible: true, ...more })
  made.observe(new Map(Object.entries(dialResults)))
  return made
}

const empty = (text: string): DialResult => ({ kind: 'empty', id: id(text) })
const self: DialResult = { kind: 'self' }
const silent: DialResult = { kind: 'silent' }
const pending: DialResult = { kind: 'pending' }
const all = { 'a:1': self, 'b:1': empty('b'), 'c:1': empty('c') }

describe('a node without data', () => {
  test('asks the other nodes for consent to create a cluster once it has met all expected nodes', () => {
    expect(createBootstrap('a', all).next()).toMatchObject({ kind: 'ask', others: ['b', 'c'] })
    // The node's own address need not be in `--join`.
    const others = { 'b:1': empty('b'), 'c:1': empty('c') }
    expect(createBootstrap('a', others).next()).toMatchObject({ kind: 'ask' })
  })

  test('joins a node that has data, even if all others are empty', () => {
    const met = { ...all, 'c:1': { kind: 'member', id: id('c') } } as const
    expect(createBootstrap('a', met).next()).toEqual({ kind: 'join', through: ['c'] })
    expect(createBootstrap('a', { 'a:1': self, 'b:1': silent, 'c:1': met['c:1'] }).next().kind).toBe('join')
  })

  test.each([
    ['one address that does not respond', { ...all, 'c:1': silent }, {}, 'no response from c:1'],
    ['the same with enough others', { ...all, 'd:1': silent }, {}, 'no response from d:1'],
    ['an address that it is still dialing', { ...all, 'd:1': pending }, {}, '3 met; connecting to d:1'],
    ['fewer than it expects', all, { expect: 4 }, '4 nodes without data: 3 met'],
    [
      'two addresses of one node',
      { 'b:1': empty('b'), 'b:2': empty('b') },
      {},
      '3 nodes without data: 2 met',
    ],
    ['no --expect', all, { expect: null }, 'waiting for a cluster member'],
    ['no right to vote', all, { eligible: false }, 'an eligible node'],
  ])('does not create a cluster, and reports why it is waiting: %s', (_what, dialResults, more, reason) => {
    const step = createBootstrap('a', dialResults, more).next()
    expect(step).toMatchObject({ kind: 'wait', reason: expect.stringContaining(reason) })
  })

  test('bootstraps alone only if it expects one node and --join names no other', () => {
    expect(createBootstrap('a', {}, { expect: 1 }).next()).toMatchObject({ kind: 'ask', others: [] })
    expect(createBootstrap('a', { 'b:1': silent }, { expect: 1 }).next().kind).toBe('wait')
  })

  test('consents to a peer creating the cluster only if both have met the same nodes and no module objects', () => {
    const proposal = ['a', 'b', 'c'].map(id)
    const findRefusal = (dialResults: { readonly [address: string]: DialResult }): string | null =>
      createBootstrap('a', dialResults).refusal(id('b'), proposal)
    expect(findRefusal(all)).toBeNull()
    expect(findRefusal({ ...all, 'c:1': silent })).toContain('has not reached all nodes')
    expect(findRefusal({ ...all, 'd:1': pending })).toContain('has not reached all nodes')
    expect(findRefusal({ ...all, 'd:1': empty('d') })).toContain('the same --join')
    expect(createBootstrap('a', all).refusal(id('b'), proposal, 'other flags')).toBe('other flags')
  })
})

/** A consent request or its response, in flight. */
type Message = {
  readonly from: Machine
  readonly to: Machine
  /** The target process. A restarted process does not receive the message. */
  readonly life: Bootstrap
  readonly attempt: object
  readonly proposal: readonly MemberId[]
  response?: string | null
}

/** One host: a disk with an identity and perhaps a cluster id, and a process. */
class Machine {
  readonly address: string
  cluster: string | null = null
  disks = 1
  life: Bootstrap | null = null
  agreed = new Set<Machine>()

  constructor(address: string) {
    this.address = address
  }

  /** A wiped disk gets a new identity, which may now be the lowest. */
  get id(): MemberId {
    return id(`${(this.disks * 7 + this.address.charCodeAt(0) * 3) % 10}${this.address}${this.disks}`)
  }

  start(): void {
    this.life = new Bootstrap({ self: this.id, expect: 3, eligible: true })
    if (this.cluster !== null) this.life.end()
  }
}

/** Simulates any interleaving of network, scheduler and operator actions, drawn from `choices`. */
class Simulation {
  readonly machines = addresses.map((address) => new Machine(address))
  readonly dialResults = new Map<Machine, Map<string, DialResult>>()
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
    this.dialResults.set(machine, new Map(addresses.map((address) => [address, silent])))
  }

  #isCut(one: Machine, other: Machine): boolean {
    return (
      this.#cuts.has(`${one.address} ${other.address}`) || this.#cuts.has(`${other.address} ${one.address}`)
    )
  }

  #dial(from: Machine, to: Machine): void {
    if (from.life === null) return
    const isThere = to.life !== null && !this.#isCut(from, to)
    const there: DialResult =
      to.cluster === null ? { kind: 'empty', id: to.id } : { kind: 'member', id: to.id }
    const response = from === to ? self : isThere ? there : silent
    const known = this.dialResults.get(from) as Map<string, DialResult>
    known.set(to.address, response)
    from.life.observe(known)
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
      if (life !== null) this.#messages.push({ from, to, life, attempt, proposal: step.nodes })
    }
  }

  #join(from: Machine, through: MemberId): void {
    const member = this.machines.find((machine) => machine.id === through)
    if (member === undefined || member.life === null || this.#isCut(from, member)) return
    if (member.cluster === null) return
    from.cluster = member.cluster
    from.life?.end()
  }

  /** Delivers or drops any pending message, regardless of its age. */
  #deliver(position: number, isLost: boolean): void {
    const [message] = this.#messages.splice(position % Math.max(1, this.#messages.length), 1)
    if (message === undefined) return
    const { from, to, life, attempt, proposal, response } = message
    if (isLost || this.#isCut(from, to)) return from.life?.abandon(attempt)
    if (response === undefined) {
      if (to.life !== life) return from.life?.abandon(attempt)
      this.#messages.push({ ...message, response: life.refusal(from.id, proposal) })
      return
    }
    if (response !== null) return from.life?.abandon(attempt)
    if (from.life?.isCurrent(attempt) !== true) return
    from.agreed.add(to)
    if (from.agreed.size < proposal.length - 1) return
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

  /** Starts all nodes and heals the network. The bootstrap must now finish. */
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

describe('several nodes without data', () => {
  test('create exactly one cluster under any interleaving', async () => {
    const runs = cases(2_000)
    let begun = 0
    const event = fc.tuple(fc.nat(99), fc.nat(2), fc.nat(8))
    await fc.assert(
      fc.property(fc.array(event, { minLength: 50, maxLength: 300, size: 'max' }), (events) => {
        const simulation = new Simulation()
        for (const [what, one, other] of events) {
          simulation.happen(what, one, other)
          if (simulation.clusters.size > 1)
            throw new Error(`two clusters: ${[...simulation.clusters].join()}`)
        }
        begun += simulation.begun
        simulation.settle()
        expect(simulation.clusters.size).toBe(1)
        expect(simulation.machines.every(({ cluster }) => cluster !== null)).toBe(true)
      }),
      { numRuns: runs },
    )
    // Check coverage: clusters are also created during the faults, not only afterward.
    expect(begun).toBeGreaterThan(runs / 4)
  })
})

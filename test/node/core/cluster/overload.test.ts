/** Lowering and restoring the weight of an overloaded member. */

import { describe, expect, test } from 'vitest'
import {
  OverloadDetector,
  effectiveCapacity,
  type WeightChange,
} from '#node/core/cluster/capacity/overload.ts'
import { serverSet } from '#node/core/homes/placement.ts'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import { minuteMs } from '#util/durations.ts'
import type { MemberId, UserId } from '#util/ids.ts'

const id = (text: string): MemberId => text as MemberId
const secondMs = 1_000

/** Samples members once a second, with loads given as functions of time, and applies the weight changes. */
class LoadSimulation {
  readonly watch = new OverloadDetector()
  readonly shares = new Map<MemberId, number>()
  readonly changes: (WeightChange & { atMs: number })[] = []
  readonly dead = new Set<string>()
  #nowMs = 0

  run(durationMs: number, loads: { readonly [name: string]: (atMs: number) => number }): this {
    const endMs = this.#nowMs + durationMs
    for (; this.#nowMs < endMs; this.#nowMs += secondMs) {
      const members = Object.entries(loads).map(([name, load]) => ({
        id: id(name),
        alive: !this.dead.has(name),
        loadPercent: load(this.#nowMs),
        weight: this.shares.get(id(name)) ?? 1,
      }))
      const change = this.watch.sample(members, this.#nowMs)
      if (change === null) continue
      this.shares.set(change.id, change.weight)
      this.changes.push({ ...change, atMs: this.#nowMs })
      this.watch.reset()
    }
    return this
  }
}

const always = (percent: number) => () => percent
const weight = (watching: LoadSimulation, name: string): number => watching.shares.get(id(name)) ?? 1

describe('a member under sustained overload', () => {
  test('loses 0.25 of its weight every two minutes down to 0.25, and regains a step after every ten minutes of low load', () => {
    const watching = new LoadSimulation()
    const others = { n2: always(30), n3: always(40) }
    watching.run(20 * minuteMs, { n1: always(98), ...others })
    expect(watching.changes.map((change) => change.weight)).toEqual([0.75, 0.5, 0.25])
    expect(watching.changes.every((change) => change.id === 'n1')).toBe(true)
    expect(watching.changes[0]?.atMs).toBeGreaterThanOrEqual(2 * minuteMs)
    watching.run(9 * minuteMs, { n1: always(20), ...others })
    expect(weight(watching, 'n1')).toBe(0.25)
    watching.run(40 * minuteMs, { n1: always(20), ...others })
    expect(watching.changes.map((change) => change.weight)).toEqual([0.75, 0.5, 0.25, 0.5, 0.75, 1])
  })

  test('keeps its weight if all members are busy, if it is the only member, or if the load is intermittent', () => {
    const watching = new LoadSimulation()
    watching.run(10 * minuteMs, { n1: always(99), n2: always(80), n3: always(85) })
    watching.run(10 * minuteMs, { n1: always(99) })
    const inTurns = (atMs: number): number => (atMs % minuteMs < minuteMs / 2 ? 100 : 10)
    watching.run(20 * minuteMs, { n1: inTurns, n2: always(20), n3: always(20) })
    expect(watching.changes).toEqual([])
  })

  test('dead members neither count as spare capacity nor as overloaded', () => {
    const watching = new LoadSimulation()
    watching.dead.add('n2')
    watching.run(10 * minuteMs, { n1: always(99), n2: always(0) })
    watching.dead.clear()
    watching.dead.add('n1')
    watching.run(10 * minuteMs, { n1: always(99), n2: always(0) })
    expect(watching.changes).toEqual([])
  })

  test('weights change one at a time, longest overloaded member first', () => {
    const watching = new LoadSimulation()
    watching.run(30 * secondMs, { n1: always(20), n2: always(99), n3: always(20), n4: always(20) })
    watching.run(5 * minuteMs, { n1: always(99), n2: always(99), n3: always(20), n4: always(20) })
    expect(watching.changes.map((change) => change.id)).toEqual(['n2', 'n1'])
  })
})

test('halving a member’s weight moves the same users as halving its capacity, and only users that it stored', () => {
  const members = ['n1', 'n2', 'n3', 'n4', 'n5'].map((name) => ({ id: id(name), capacity: 2 }))
  const spared = members.map((member) => (member.id === 'n1' ? { ...member, weight: 0.5 } : member))
  const smaller = members.map((member) => (member.id === 'n1' ? { ...member, capacity: 1 } : member))
  expect(spared.map(effectiveCapacity)).toEqual([1, 2, 2, 2, 2])
  for (let number = 0; number < 500; number += 1) {
    const user = `user${number}` as UserId
    const sets = [members, spared, smaller].map((list) => serverSet(user, list, 3))
    expect(sets[1]).toEqual(sets[2])
    const hadIt = (sets[0] as MemberId[]).includes(id('n1'))
    expect(hadIt || String(sets[1]) === String(sets[0])).toBe(true)
  }
})

test('the primary commits an overloaded member’s lower weight, and every node uses it to place users', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const busy = cluster.hosts.find((host) => host !== cluster.primary)
  if (busy === undefined) throw new Error('there are three')
  busy.loadPercent = 97
  const inUse = () =>
    cluster.hosts.map(
      (host) => host.running.api.cluster.view().members.find(({ node }) => node === busy.name)?.capacityInUse,
    )
  await cluster.runFor(2 * minuteMs - 1_000)
  expect(inUse()).toEqual([1, 1, 1])
  await cluster.waitFor('it is spared', () => inUse().every((capacity) => capacity === 0.75))
  await cluster.run(changeCatalog(busy))
})

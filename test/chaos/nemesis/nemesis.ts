/**
 * Injects seeded faults, normally on one node at a time so that a quorum and two members of each server set
 * survive. The exceptions hit home server and primary together, two nodes, or all. Primary transfers and
 * clock jumps run concurrently.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { AbilityName } from '#test/chaos/harness/abilities.ts'
import { until } from '#test/chaos/harness/cluster.ts'
import { networkFaults } from './network-faults.ts'
import { lightOperatorFaults, operatorFaults } from './operator-faults.ts'
import { powerFaults } from './power-faults.ts'
import { lightProcessFaults, processFaults } from './process-faults.ts'
import type { Fault, Scene } from './scene.ts'
import { slowFaults } from './slow-faults.ts'
import { killBeforeReplication } from './unreplicated-orders.ts'

/** The pause between faults, usually too short for the cluster to settle. */
const quietMs = [
  [0, 200],
  [200, 900],
] as const
const lightQuietMs = [[1_500, 5_000]] as const
/** How many times each kind of fault is scheduled regardless of its weight. */
const roundsOfAll = 1

const heavyFaults = [
  ...processFaults,
  ...powerFaults,
  ...networkFaults,
  ...operatorFaults,
  killBeforeReplication,
]
const lightFaults = [...lightProcessFaults, ...lightOperatorFaults]
const allFaults = [...heavyFaults, ...lightFaults, ...slowFaults]
export const faultKinds = new Set(allFaults.map(({ kind }) => kind))

/** The faults of the short run, in their order. Few of them restart a node, which takes the most time. */
export const shortRunKinds = [
  'kill the primary',
  'pause',
  'full partition',
  'full disk',
  'kill before replication',
  'one-way partition',
  'hand-over',
  'kill the primary',
]
/** The pause after each fault of the short run, in which the shop sells with all its nodes. */
const recoveryMs = 1_000

/** Returns whether one of these kinds of faults needs the ability. */
export function needsAbility(kinds: readonly string[], name: AbilityName): boolean {
  return allFaults.some(({ kind, needs }) => needs === name && kinds.includes(kind))
}

export class Nemesis {
  readonly #scene: Scene
  readonly #heavy: readonly Fault[]
  readonly #light: readonly Fault[]
  readonly #slow: readonly Fault[]

  constructor(scene: Scene, only: readonly string[] | null) {
    this.#scene = scene
    const { abilities } = scene.cluster
    const isPossible = ({ kind, needs }: Fault): boolean =>
      (needs === undefined || abilities[needs].available) && (only === null || only.includes(kind))
    this.#heavy = heavyFaults.filter(isPossible)
    this.#light = lightFaults.filter(isPossible)
    this.#slow = slowFaults.filter(isPossible)
  }

  /** Injects faults until the run is over. Everything has healed when it resolves. */
  async run(): Promise<void> {
    await Promise.all([this.#injectHeavyFaults(), this.#injectLightFaults()])
  }

  /** Injects each fault of a slow host once. They take too long to be drawn at random. */
  async runSlowFaults(): Promise<void> {
    await this.runInOrder(this.#slow.map(({ kind }) => kind))
  }

  /** Injects one fault of each of these kinds in turn, except those that this machine does not support. */
  async runInOrder(kinds: readonly string[]): Promise<void> {
    const scene = this.#scene
    for (const kind of kinds) {
      const fault = [...this.#heavy, ...this.#light, ...this.#slow].find((one) => one.kind === kind)
      if (fault === undefined || scene.isOver()) continue
      await until(`"${kind}" is injected`, async () =>
        (await fault.perform(scene)) ? null : 'it found no target',
      )
      await scene.cluster.whole()
      await sleep(recoveryMs)
    }
  }

  async #injectHeavyFaults(): Promise<void> {
    const { isOver, random } = this.#scene
    let due: Fault[] = Array.from({ length: roundsOfAll }, () => random.shuffle(this.#heavy)).flat()
    while (!isOver() && this.#heavy.length > 0) {
      await this.#scene.sleepInAnyRange(quietMs)
      if (isOver()) return
      // Alternates at random between kinds that have not occurred yet and a weighted draw.
      const isDue = due.length > 0 && random.chance(0.5)
      const fault = isDue ? (due[0] as Fault) : this.#pick(this.#heavy)
      if (isDue) due = due.slice(1)
      await fault.perform(this.#scene)
    }
  }

  async #injectLightFaults(): Promise<void> {
    const { isOver } = this.#scene
    const wait = async (minMs: number): Promise<void> => {
      const deadlineMs = performance.now() + minMs
      while (!isOver() && performance.now() < deadlineMs) await sleep(100)
    }
    while (!isOver() && this.#light.length > 0) {
      const [minMs, maxMs] = this.#scene.random.pick(lightQuietMs)
      await wait(this.#scene.random.between(minMs, maxMs))
      if (!isOver()) await this.#pick(this.#light).perform(this.#scene)
    }
  }

  #pick(faults: readonly Fault[]): Fault {
    const total = faults.reduce((sum, { weight }) => sum + weight, 0)
    let draw = this.#scene.random.next() * total
    for (const fault of faults) {
      draw -= fault.weight
      if (draw < 0) return fault
    }
    return faults[0] as Fault
  }
}

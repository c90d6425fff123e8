/**
 * The context of fault injection: the cluster, a random stream, and helpers that pick targets and record
 * faults.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { AbilityName } from '#test/chaos/harness/abilities.ts'
import type { ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import type { Buyers } from '#test/chaos/workload/buyers.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'

/** A kind of fault. `perform` resolves once it has healed, with false if it was not possible. */
export type Fault = {
  readonly kind: string
  readonly weight: number
  readonly needs?: AbilityName
  readonly perform: (scene: Scene) => Promise<boolean>
}

export class Scene {
  readonly cluster: ChaosCluster
  readonly random: SeededRandom
  /** Returns the shoppers' last known home servers. */
  readonly #homes: () => readonly string[]
  readonly isOver: () => boolean
  readonly buyers: Buyers
  readonly #print: (text: string) => void
  #faults = 0

  constructor(options: {
    cluster: ChaosCluster
    random: SeededRandom
    homes: () => readonly string[]
    isOver: () => boolean
    buyers: Buyers
    print: (text: string) => void
  }) {
    this.cluster = options.cluster
    this.random = options.random
    this.#homes = options.homes
    this.isOver = options.isOver
    this.buyers = options.buyers
    this.#print = options.print
  }

  /** Runs `work` as one fault on the given nodes, prints it, and records its start and end. */
  async fault(
    kind: string,
    nodes: readonly Host[],
    work: () => Promise<void>,
    detail?: string,
  ): Promise<boolean> {
    const { recorder } = this.cluster
    this.#faults += 1
    const line = {
      type: 'fault',
      fault: this.#faults,
      kind,
      nodes: nodes.map(({ name }) => name),
      ...(detail === undefined ? {} : { detail }),
    } as const
    recorder.add({ ...line, phase: 'begin', atMs: recorder.nowMs() })
    const targets = nodes.length === 0 ? '' : `: ${line.nodes.join(', ')}`
    this.#print(`  ${kind}${targets}${detail === undefined ? '' : ` (${detail})`}`)
    await work()
    recorder.add({ ...line, phase: 'end', atMs: recorder.nowMs() })
    return true
  }

  /**
   * Sleeps for a time from one of several ranges, because short and long outages find different bugs. Shorter
   * once the run is over.
   */
  async sleepInAnyRange(times: readonly (readonly [minMs: number, maxMs: number])[]): Promise<void> {
    const [minMs, maxMs] = this.random.pick(times)
    await sleep(this.random.between(minMs, maxMs))
  }

  pickHost(is: (host: Host) => boolean = () => true): Host | null {
    const candidates = this.cluster.live.filter(is)
    return candidates.length === 0 ? null : this.random.pick(candidates)
  }

  async primary(): Promise<Host | null> {
    const name = await this.cluster.primary()
    return this.cluster.live.find((host) => host.name === name) ?? null
  }

  home(): Host | null {
    const homes = this.#homes()
    if (homes.length === 0) return null
    const name = this.random.pick(homes)
    return this.cluster.live.find((host) => host.name === name) ?? null
  }

  /** Picks a host, biased toward the primary and home servers. */
  async pickTarget(is: (host: Host) => boolean = () => true): Promise<Host | null> {
    const draw = this.random.below(3)
    const host = draw === 0 ? this.pickHost(is) : draw === 1 ? await this.primary() : this.home()
    return host !== null && is(host) ? host : this.pickHost(is)
  }

  others(hosts: readonly Host[]): Host[] {
    return this.cluster.hosts.filter((host) => !hosts.includes(host))
  }
}

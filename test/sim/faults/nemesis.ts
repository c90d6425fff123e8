import type { Tally } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { healthyNetwork } from '#test/sim/machines/network.ts'
import { networkFaults } from './network-faults.ts'
import { Operators } from './operators.ts'
import { processFaults } from './process-faults.ts'
import type { Action, Scene } from './scene.ts'
import { secretFaults } from './secret-faults.ts'
import { slowHostFaults } from './slow-hosts.ts'

/** The pause between faults, short enough that they sometimes overlap. */
const quietMinMs = 200
const quietMaxMs = 3_000

/** Injects random faults and operator actions until the run heals. */
export class Nemesis {
  readonly #scene: Scene
  readonly operators: Operators
  readonly tally: Tally
  readonly #actions: Action[]
  faults = 0

  constructor(scene: Scene, tally: Tally) {
    this.#scene = scene
    this.operators = new Operators(scene)
    this.tally = tally
    const all = [
      ...processFaults(scene),
      ...networkFaults(scene),
      ...slowHostFaults(scene),
      ...secretFaults(scene),
      ...this.operators.actions(),
    ]
    // Swarm testing: each seed weights the faults differently, and disables some.
    const mixed = all.map((action) => ({
      ...action,
      weight: action.weight * scene.random.pick([0, 0.5, 1, 1, 3]),
    }))
    this.#actions = mixed.every(({ weight }) => weight === 0) ? all : mixed
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    const { cluster, random } = this.#scene
    while (shouldContinue()) {
      await cluster.sleep(random.between(quietMinMs, quietMaxMs))
      if (!shouldContinue()) return
      if (cluster.nowMs < this.#scene.quietUntilMs) continue
      const { name, perform } = this.#pick()
      if (!perform()) continue
      this.faults += 1
      this.tally[name] = (this.tally[name] ?? 0) + 1
    }
  }

  /** Ends all faults and starts every node. `dead`, if given, is killed and stays down. */
  heal(dead: Host | null = null): void {
    const { cluster } = this.#scene
    this.#scene.isOver = true
    dead?.kill()
    for (const repair of this.#scene.repairs.splice(0)) repair()
    cluster.network.heal()
    cluster.network.nodeConfig = { ...healthyNetwork }
    for (const host of cluster.inService) {
      host.setClock(0)
      cluster.network.resume(host.id)
      host.incarnation?.disk.clearFaults()
      host.incarnation?.disk.fill([])
      if (host.incarnation !== null) host.incarnation.disk.pace = 'varying'
      if (host !== dead) host.start()
    }
  }

  /** The names of all faults. */
  get names(): string[] {
    return this.#actions.map(({ name }) => name)
  }

  #pick(): Action {
    const total = this.#actions.reduce((sum, { weight }) => sum + weight, 0)
    let draw = this.#scene.random.next() * total
    for (const action of this.#actions) {
      draw -= action.weight
      if (draw < 0) return action
    }
    return this.#actions[0] as Action
  }
}

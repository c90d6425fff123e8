import { Intruder } from './intruder.ts'
import type { Action, Scene } from './scene.ts'

const attackIntervalMs = 400
const attacksMax = 15
/** The delay between updating two nodes. */
const stepMinMs = 100
const stepMaxMs = 600

/** Returns the faults that involve the cluster secret: a rolling rotation, and an intruder who holds it. */
export function secretFaults(scene: Scene): Action[] {
  const rotation = new Rotation(scene)
  let intruders = 0
  return [
    { name: 'rotate the secret', weight: 1, perform: () => rotation.begin() },
    { name: 'an intruder has the secret', weight: 1, perform: () => intrude(scene, (intruders += 1)) },
  ]
}

function intrude(scene: Scene, number: number): boolean {
  const { cluster } = scene
  if (cluster.incarnations().every(({ incarnation }) => incarnation.stores.log.identity().clusterId === null))
    return false
  scene.note('starts an intruder that has the secret')
  const intruder = new Intruder(cluster, number)
  void intruder.connect()
  let left = 1 + scene.random.below(attacksMax)
  const attack = (): void => {
    left -= 1
    if (left < 0 || scene.isOver) return intruder.disconnect()
    intruder.attack()
    cluster.scheduler.after(attackIntervalMs, attack)
  }
  cluster.scheduler.after(attackIntervalMs, attack)
  return true
}

/** Rotates the secret in two rolling passes: adds the new key on every node, then removes the old one. */
class Rotation {
  readonly #scene: Scene
  #number = 1
  #isRunning = false

  constructor(scene: Scene) {
    this.#scene = scene
  }

  begin(): boolean {
    if (this.#isRunning) return false
    this.#isRunning = true
    this.#number += 1
    const { cluster, random } = this.#scene
    const next = `key ${this.#number}`
    const before = cluster.keys
    this.#scene.note(`rotates the secret to ${next}`)
    this.#rollOut(random.chance(0.5) ? [next, ...before] : [...before, next], () =>
      this.#rollOut([next], () => {
        this.#isRunning = false
        this.#scene.note(`has rotated the secret to ${next}`)
        cluster.count('secrets rotated')
      }),
    )
    return true
  }

  /** Sets the keys on one host at a time. Includes removed hosts, which may still have carts to hand off. */
  #rollOut(keys: readonly string[], done: () => void): void {
    const { cluster, random } = this.#scene
    cluster.keys = keys
    const step = (): void => {
      // A paused process cannot reload its secret file until it resumes.
      const host = random.shuffle(cluster.hosts).find((other) => other.keys !== keys && !other.isPaused)
      if (host !== undefined) {
        this.#scene.note(`gives ${host.name} the keys ${keys.join(' and ')}`)
        host.changeKeys(keys)
      } else if (cluster.hosts.every((other) => other.keys === keys)) return done()
      this.#scene.later(stepMinMs, stepMaxMs, step)
    }
    step()
  }
}

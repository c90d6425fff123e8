/** Faults around the cluster secret: it changes one node at a time, and somebody who is not a member has it. */
import { Intruder } from './intruder.ts'
import type { Action, Scene } from './scene.ts'

const wordIntervalMs = 400
const wordsMax = 15
/** Between two nodes. */
const stepMinMs = 100
const stepMaxMs = 600

export function secretFaults(scene: Scene): Action[] {
  const rotation = new Rotation(scene)
  let intruders = 0
  return [
    { name: 'rotate the secret', weight: 1, perform: () => rotation.begin() },
    { name: 'a stranger has the secret', weight: 1, perform: () => intrude(scene, (intruders += 1)) },
  ]
}

function intrude(scene: Scene, number: number): boolean {
  const { cluster } = scene
  if (cluster.lives().every(({ life }) => life.stores.log.identity().clusterId === null)) return false
  scene.note('lets a stranger in who has the secret')
  const intruder = new Intruder(cluster, number)
  void intruder.come()
  let left = 1 + scene.random.below(wordsMax)
  const speak = (): void => {
    left -= 1
    if (left < 0 || scene.isOver) return intruder.leave()
    intruder.speak()
    cluster.scheduler.after(wordIntervalMs, speak)
  }
  cluster.scheduler.after(wordIntervalMs, speak)
  return true
}

/** The new key is added to each node's file, one after the other; then the old key is removed so. Each reads its file at once. */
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
    this.#everywhere(random.chance(0.5) ? [next, ...before] : [...before, next], () =>
      this.#everywhere([next], () => {
        this.#isRunning = false
        this.#scene.note(`has rotated the secret to ${next}`)
        cluster.count('secrets rotated')
      }),
    )
    return true
  }

  /** Also at machines that are out of service and still run: they have something to hand over. */
  #everywhere(keys: readonly string[], done: () => void): void {
    const { cluster, random } = this.#scene
    cluster.keys = keys
    const step = (): void => {
      // A paused process reads its file when it goes on.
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

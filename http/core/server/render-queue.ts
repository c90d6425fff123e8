/**
 * Queues the rendering of public pages behind all other work on the event loop, and runs it in short time
 * slices. Placing an order takes many event loop ticks, and any rendering in those ticks would delay it.
 */

import { setImmediate } from 'node:timers/promises'
import { clamp } from 'es-toolkit/math'

/**
 * The most queued requests. It is well below `requestsInFlightMax`, so that a crawler that fills the queue
 * can't cause orders to be rejected.
 */
export const waitingMax = 512
/** A request that has waited longer than this is rejected when its turn comes. */
export const waitMsMax = 10_000
/**
 * How many event loop ticks are left to other work between two rendering slices. An idle tick takes only
 * microseconds.
 */
export const yieldTicks = 8
/**
 * The next rendering slice starts early, before `yieldTicks` have passed, once other work has taken this
 * long.
 */
const yieldMsMax = 5
/**
 * The length of a rendering slice, as a fraction of the time that other work took before it. Rendering thus
 * gets a share of the time even on a busy node.
 */
const sliceShare = 0.5
/** The minimum and maximum length of a rendering slice. The last request of a slice may run past its end. */
const sliceMs = { min: 1, max: 50 }

/**
 * The outcome of waiting in the queue: the request may be rendered now, it is rejected, or its client has
 * disconnected.
 */
export type Admission = 'admitted' | 'overloaded' | 'abandoned'

type Waiter = {
  readonly sinceMs: number
  readonly hasLeft: () => boolean
  readonly resolve: (admission: Admission) => void
}

/** Resolves when no other microtask is left. Call it from a microtask. */
function drainMicrotasks(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve))
}

/** Admits requests in time slices, round robin by client, and yields to the event loop between slices. */
export class RenderQueue {
  readonly #nowMs: () => number
  /** The waiting requests of each client, oldest first. The first client is next. No list is empty. */
  readonly #byClient = new Map<string, Waiter[]>()
  #size = 0
  #isRunning = false

  /** @param nowMs A monotonic clock, in milliseconds. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** The number of waiting requests. */
  get size(): number {
    return this.#size
  }

  /**
   * Queues a request, or returns null if it may be rendered at once. A full queue rejects the newest request
   * of the client that has the most. After admission, all the caller's work until it next waits for I/O
   * counts toward the time slice.
   */
  enter(client: string, hasLeft: () => boolean): Promise<Admission> | null {
    if (!this.#isRunning) {
      void this.#run()
      return null
    }
    const { promise, resolve } = Promise.withResolvers<Admission>()
    const own = this.#byClient.getOrInsert(client, [])
    own.push({ sinceMs: this.#nowMs(), hasLeft, resolve })
    this.#size += 1
    if (this.#size > waitingMax) this.#shed([client, own])
    return promise
  }

  #shed(newcomer: [string, Waiter[]]): void {
    const [client, waiters] = this.#byClient
      .entries()
      .reduce((most, entry) => (entry[1].length > most[1].length ? entry : most), newcomer)
    const waiter = waiters.pop()!
    this.#size -= 1
    if (waiters.length === 0) this.#byClient.delete(client)
    waiter.resolve(waiter.hasLeft() ? 'abandoned' : 'overloaded')
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    for (let othersMs = await this.#yield(); this.#size > 0; othersMs = await this.#yield()) {
      const endMs = this.#nowMs() + clamp(sliceShare * othersMs, sliceMs.min, sliceMs.max)
      do {
        this.#admitNext()
        await drainMicrotasks()
      } while (this.#size > 0 && this.#nowMs() < endMs)
    }
    this.#isRunning = false
  }

  /** Lets other work run. Returns how long that took. */
  async #yield(): Promise<number> {
    const beganMs = this.#nowMs()
    let ticks = 0
    do await setImmediate()
    while ((ticks += 1) < yieldTicks && this.#nowMs() - beganMs < yieldMsMax)
    return this.#nowMs() - beganMs
  }

  #admitNext(): void {
    const [client, waiters] = this.#byClient.entries().next().value!
    const { sinceMs, hasLeft, resolve } = waiters.shift()!
    this.#size -= 1
    this.#byClient.delete(client)
    if (waiters.length > 0) this.#byClient.set(client, waiters)
    if (hasLeft()) resolve('abandoned')
    else resolve(this.#nowMs() - sinceMs > waitMsMax ? 'overloaded' : 'admitted')
  }
}

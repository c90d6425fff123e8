/**
 * Schedules the rendering that any visitor can ask for behind all other work of the event loop. An order
 * takes many ticks, and waits in each for whatever is rendered in it.
 */

import { setImmediate } from 'node:timers/promises'

/** The most waiting requests. It is well below `requestsInFlightMax`, so crawlers get no order shed. */
export const waitingMax = 512
/** A request that has waited longer than this is rejected when it is next. */
export const waitMsMax = 10_000
/** Between two slices, other work gets this many ticks. One that has nothing to do takes microseconds. */
export const yieldTicks = 8
/** Once other work has taken this long, the next slice waits for no further tick. */
const yieldMsMax = 5
/** The length of a slice, relative to the other work before it. A busy node thus still shows its catalog. */
const sliceShare = 0.5
/** The limits of a slice. Its last request may overrun. */
const sliceMs = { min: 1, max: 50 }

/** What becomes of a request: it may be rendered now, it is shed, or its client has left. */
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

  /** `nowMs` is monotonic. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** The number of waiting requests. */
  get size(): number {
    return this.#size
  }

  /**
   * Queues a request, or returns null if it may be rendered at once. A full queue sheds the newest request of
   * the client that has the most. All that the caller does before it next waits for I/O counts to the slice.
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
      const endMs = this.#nowMs() + Math.min(Math.max(sliceShare * othersMs, sliceMs.min), sliceMs.max)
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

/** Spreads expensive synchronous work over event loop ticks, so that heartbeats and other requests run in between. */

import { SoukError } from '../../../node/util/errors.ts'

/** How long jobs may run in one event loop tick; the last job may overrun. Far below the Raft election timeout. */
const sliceMs = 50
/** The most queued jobs. More are rejected as `overloaded`. If each takes 50 ms, a full queue takes 13 seconds. */
const waitingMax = 256

/** Runs jobs immediately until this tick's time slice is used up, and queues the rest for later ticks (FIFO). */
export class TimeSlicer {
  readonly #nowMs: () => number
  readonly #waiting: (() => void)[] = []
  /** The time that jobs have used in this event loop tick, or null if none has run yet. */
  #spentMs: number | null = null

  /** `nowMs` is monotonic. */
  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs
  }

  /** Whether a new job has to wait. */
  get isFull(): boolean {
    return (this.#spentMs ?? 0) >= sliceMs
  }

  /** Runs a job now, whether or not the slice is full, and counts its time. */
  runNow<T>(job: () => T): T {
    if (this.#spentMs === null) setImmediate(() => this.#nextTick())
    this.#spentMs ??= 0
    const beganMs = this.#nowMs()
    try {
      return job()
    } finally {
      this.#spentMs += this.#nowMs() - beganMs
    }
  }

  /**
   * Runs a job now, or in a later tick if the slice is full.
   *
   * @throws `overloaded` if too many jobs are waiting.
   */
  run<T>(job: () => T | Promise<T>): T | Promise<T> {
    if (!this.isFull) return this.runNow(job)
    if (this.#waiting.length >= waitingMax) throw new SoukError('overloaded', 'too many searches are waiting')
    return new Promise<T>((resolve) => {
      this.#waiting.push(() => resolve(Promise.try(() => this.runNow(job))))
    })
  }

  #nextTick(): void {
    this.#spentMs = null
    while (!this.isFull && this.#waiting.length > 0) this.#waiting.shift()?.()
  }
}

import type { Clock } from '../../util/clock.ts'

const intervalMs = 60_000
/** Bounds memory against peers that invent causes. The oldest cause is evicted first. */
const causesMax = 1_000

/** Throttles log lines that a peer can trigger at will, to one per minute and cause. */
export class LogThrottle {
  readonly #clock: Clock
  readonly #lastMs = new Map<string, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns whether a line about `cause` may be logged now, and if so starts a new interval. */
  allows(cause: string): boolean {
    const nowMs = this.#clock.monotonicMs()
    const lastMs = this.#lastMs.get(cause)
    if (lastMs !== undefined && nowMs - lastMs < intervalMs) return false
    this.#lastMs.delete(cause)
    this.#lastMs.set(cause, nowMs)
    if (this.#lastMs.size > causesMax) {
      const [oldest] = this.#lastMs.keys()
      this.#lastMs.delete(oldest as string)
    }
    return true
  }
}

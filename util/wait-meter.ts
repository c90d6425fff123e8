import type { Clock } from './clock.ts'

/** Measures the duration of one kind of wait, such as the fsyncs of a file. The waits must not overlap. */
export class WaitMeter {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #beganMs: number | null = null
  #endedMs = -Infinity
  #lastMs = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  begin(): void {
    this.#beganMs = this.#clock.monotonicMs()
  }

  /** Ends the wait, and returns its duration in milliseconds. */
  end(): number {
    this.#lastMs = this.currentMs
    this.#endedMs = this.#clock.monotonicMs()
    this.#beganMs = null
    return this.#lastMs
  }

  get isWaiting(): boolean {
    return this.#beganMs !== null
  }

  /** How long the current wait has lasted, or 0. */
  get currentMs(): number {
    return this.#beganMs === null ? 0 : this.#clock.monotonicMs() - this.#beganMs
  }

  /** The duration of the last wait, or of the current one if that is already longer. */
  get latestMs(): number {
    return Math.max(this.#lastMs, this.currentMs)
  }

  /** The time since the last wait ended: 0 during a wait, and Infinity before the first. */
  get idleMs(): number {
    return this.isWaiting ? 0 : this.#clock.monotonicMs() - this.#endedMs
  }
}

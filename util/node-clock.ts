import type { CancelTimer, Clock } from './clock.ts'

/**
 * A clock for one run of a node. Stopping it cancels all timers, so components need no shutdown of their own.
 */
export class NodeClock implements Clock {
  readonly #clock: Clock
  readonly #timers = new Set<CancelTimer>()
  isStopped = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  stop(): void {
    this.isStopped = true
    for (const cancel of this.#timers) cancel()
    this.#timers.clear()
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs()
  }

  wallMs(): number {
    return this.#clock.wallMs()
  }

  timer(delayMs: number, callback: () => void): CancelTimer {
    if (this.isStopped) return () => undefined
    const cancelOuter = this.#clock.timer(delayMs, () => {
      this.#timers.delete(cancel)
      callback()
    })
    const cancel = (): void => {
      this.#timers.delete(cancel)
      cancelOuter()
    }
    this.#timers.add(cancel)
    return cancel
  }

  defer(callback: () => void): void {
    this.#clock.defer(() => {
      if (!this.isStopped) callback()
    })
  }
}

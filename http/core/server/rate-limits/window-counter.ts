import { monotonicNowMs } from '#http/core/limits.ts'
import { SoukError } from '#util/errors.ts'

/** The most keys that are counted, at about 100 bytes each. Beyond it, the oldest counter is evicted. */
const keysMax = 100_000

type Window = { count: number; readonly endsAtMs: number }

/** A fixed-window counter per key. A key's window starts with its first increment. */
export class WindowCounter {
  readonly #windowMs: number
  readonly #nowMs: () => number
  /** The current window of each key, in insertion order, which is also the order of expiry. */
  readonly #windows = new Map<string, Window>()

  /** @param nowMs A monotonic clock, in milliseconds. */
  constructor(windowMs: number, nowMs = monotonicNowMs) {
    this.#windowMs = windowMs
    this.#nowMs = nowMs
  }

  count(key: string): number {
    return this.#findWindow(key)?.count ?? 0
  }

  /**
   * Checks the limit without counting.
   * @throws `too-many-requests` if the key has reached `max` in its window.
   */
  requireBelow(key: string, max: number): void {
    const window = this.#findWindow(key)
    if (window === undefined || window.count < max) return
    const retryAfterSeconds = Math.max(1, Math.ceil((window.endsAtMs - this.#nowMs()) / 1_000))
    throw new SoukError('too-many-requests', 'too many attempts; please wait', {}, { retryAfterSeconds })
  }

  increment(key: string): void {
    const running = this.#findWindow(key)
    if (running !== undefined) {
      running.count += 1
      return
    }
    this.#windows.delete(key)
    this.#windows.set(key, { count: 1, endsAtMs: this.#nowMs() + this.#windowMs })
    this.#evict()
  }

  decrement(key: string): void {
    const running = this.#findWindow(key)
    if (running !== undefined && running.count > 0) running.count -= 1
  }

  reset(key: string): void {
    this.#windows.delete(key)
  }

  #findWindow(key: string): Window | undefined {
    const window = this.#windows.get(key)
    return window !== undefined && window.endsAtMs > this.#nowMs() ? window : undefined
  }

  #evict(): void {
    for (const [key, { endsAtMs }] of this.#windows) {
      if (this.#windows.size <= keysMax && endsAtMs > this.#nowMs()) return
      this.#windows.delete(key)
    }
  }
}

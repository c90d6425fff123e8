/**
 * Tracks the maximum over a sliding time window, so that an outlier is forgotten unless it is observed again.
 */
export class RecentMax {
  readonly #windowMs: number
  readonly #nowMs: () => number
  #sinceMs: number
  #currentMax = 0
  #previousMax = 0

  /** An observed value counts for at least one window and at most two. */
  constructor(windowMs: number, nowMs: () => number) {
    this.#windowMs = windowMs
    this.#nowMs = nowMs
    this.#sinceMs = nowMs()
  }

  observe(value: number): void {
    this.#rotate()
    this.#currentMax = Math.max(this.#currentMax, value)
  }

  get value(): number {
    this.#rotate()
    return Math.max(this.#currentMax, this.#previousMax)
  }

  #rotate(): void {
    const windows = Math.floor((this.#nowMs() - this.#sinceMs) / this.#windowMs)
    if (windows <= 0) return
    this.#previousMax = windows === 1 ? this.#currentMax : 0
    this.#currentMax = 0
    this.#sinceMs += windows * this.#windowMs
  }
}

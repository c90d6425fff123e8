import type { Clock } from './clock.ts'

/** How long a replica may lag before it counts as behind. Under steady writes, every replica lags briefly. */
const toleratedMs = 2_000

/** Detects a replica that stays behind, ignoring brief lag. It watches a position, such as a log index. */
export class LagTracker {
  readonly #clock: Clock
  #awaited: { readonly position: number; readonly sinceMs: number } | null = null
  #hasCaughtUp = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Compares the replica's position (`own`) with the newest known position. A replica that is not at the
   * newest position counts as behind in two cases: it has not caught up once since startup, or it has still
   * not reached the position that was the newest over two seconds ago.
   */
  measure(own: number, newest: number): { pending: number; isBehind: boolean } {
    const nowMs = this.#clock.monotonicMs()
    if (own >= Math.min(newest, this.#awaited?.position ?? newest)) {
      this.#hasCaughtUp ||= newest > 0
      this.#awaited = null
    }
    if (own >= newest) return { pending: 0, isBehind: false }
    this.#awaited ??= { position: newest, sinceMs: nowMs }
    const isBehind = !this.#hasCaughtUp || nowMs - this.#awaited.sinceMs > toleratedMs
    return { pending: newest - own, isBehind }
  }
}

import type { Clock } from './clock.ts'

/** Under steady writes, every replica lacks the newest one for a moment. */
const toleratedMs = 2_000

/** Tells a replica that is behind from one that follows a growing position, such as a log index, closely. */
export class Lag {
  readonly #clock: Clock
  #awaited: { readonly position: number; readonly sinceMs: number } | null = null
  #hasCaughtUp = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Compares the replica's position with the newest known one. It is behind if it has not caught up since the node started, or has
   * not reached in two seconds what was the newest position at an earlier call.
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

import type { Message } from '#util/message.ts'
import { backoffMs } from '#util/timing.ts'

/** Maximum concurrent downloads from one host. */
export const downloadsPerHostMax = 2
/** After this many temporary failures in a row, a host gets one request at a time, with backoff. */
const failuresTolerated = 3
/**
 * After this many consecutive temporary failures, which take about an hour, all of a host's pending images
 * are marked as failed.
 */
export const hostFailuresMax = 24
const hostBackoff = { minMs: 1_000, maxMs: 300_000 }

/**
 * A circuit breaker for one host. During the host's outage, it limits the copier to a few requests, no matter
 * how many images are pending there.
 */
export class HostBreaker {
  #running = 0
  #failures = 0
  #reason: Message = ''
  #backoffUntilMs = 0
  #retryAfterUntilMs = 0

  /** The reason of the last failure if the host has failed for too long, otherwise null. */
  get finalFailure(): Message | null {
    return this.#failures >= hostFailuresMax ? this.#reason : null
  }

  canStart(nowMs: number): boolean {
    const runningMax = this.#failures < failuresTolerated ? downloadsPerHostMax : 1
    return this.#running < runningMax && nowMs >= Math.max(this.#backoffUntilMs, this.#retryAfterUntilMs)
  }

  /** Counts a download toward the host's concurrency limit until it settles. */
  track<T>(download: Promise<T>): Promise<T> {
    this.#running += 1
    return download.finally(() => (this.#running -= 1))
  }

  /**
   * Clears the failure count and the backoff. A delay that the host requested with `Retry-After` still
   * applies.
   */
  reset(): void {
    this.#failures = 0
    this.#backoffUntilMs = 0
  }

  recordFailure(failure: { reason: Message; retryAfterMs: number }, nowMs: number, jitter: number): void {
    this.#failures += 1
    this.#reason = failure.reason
    this.#retryAfterUntilMs = Math.max(this.#retryAfterUntilMs, nowMs + failure.retryAfterMs)
    const excess = this.#failures - failuresTolerated
    if (excess > 0) this.#backoffUntilMs = nowMs + backoffMs(excess, jitter, hostBackoff)
  }
}

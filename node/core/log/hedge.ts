import type { Clock } from '#util/clock.ts'
import { isSoukError, type SoukError } from '#util/errors.ts'

/** The response of the first attempt that succeeded, or undefined if a wait has ended without one. */
type Response = { readonly value: unknown } | undefined

/**
 * Returns whether a failed query may be retried at another voter. An invalid query may not, because every
 * voter would reject it.
 */
export function isRetryable(error: unknown): error is SoukError {
  return isSoukError(error) && error.code !== 'invalid-request'
}

/**
 * Tracks concurrent attempts to run one query, and uses the first successful response (hedged requests; Dean
 * and Barroso, "The Tail at Scale"). Every method that waits resolves early with that response, or rejects if
 * any attempt fails with an error that is not retryable.
 */
export class Hedge {
  readonly #clock: Clock
  readonly #first = Promise.withResolvers<Response>()
  #lastError: SoukError | null = null
  #local: { readonly ended: Promise<undefined>; readonly isHandling: () => boolean } | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Why the latest attempt failed, or null if none has. */
  get lastError(): SoukError | null {
    return this.#lastError
  }

  /** Whether an attempt that runs on this node is still in progress. */
  get hasLocal(): boolean {
    return this.#local !== null
  }

  /** Adds an attempt at another node, and waits until it has failed or is overdue. */
  addRemote(response: Promise<unknown>, overdueMs: number): Promise<Response> {
    return this.#waitAtMost(this.#track(response), overdueMs)
  }

  /** Like `addRemote`, for an attempt at this node, which calls `onReady` when its handler begins. */
  addLocal(send: (onReady: () => void) => Promise<unknown>, overdueMs: number): Promise<Response> {
    let isHandling = false
    const ended = this.#track(send(() => (isHandling = true))).finally(() => (this.#local = null))
    this.#local = { ended, isHandling: () => isHandling }
    return this.#waitAtMost(ended, overdueMs)
  }

  /**
   * Waits for `delay` before the next attempt. If this node is already running the query's handler when the
   * delay ends, also waits for that handler, because no new attempt would be faster.
   */
  pause(delay: Promise<void>): Promise<Response> {
    const ended = delay.then(() => (this.#local?.isHandling() ? this.#local.ended : undefined))
    return Promise.race([this.#first.promise, ended])
  }

  /** Records the outcome of an attempt. Never rejects. */
  async #track(response: Promise<unknown>): Promise<undefined> {
    try {
      this.#first.resolve({ value: await response })
    } catch (error) {
      if (isRetryable(error)) this.#lastError = error
      else this.#first.reject(error)
    }
  }

  #waitAtMost(ended: Promise<undefined>, delayMs: number): Promise<Response> {
    const overdue = Promise.withResolvers<undefined>()
    const cancel = this.#clock.timer(delayMs, () => overdue.resolve(undefined))
    return Promise.race([this.#first.promise, ended, overdue.promise]).finally(cancel)
  }
}

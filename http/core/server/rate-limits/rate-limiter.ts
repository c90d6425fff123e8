import { monotonicNowMs, createThrottledLog } from '#http/core/limits.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import { fastRequestMs, type Budget, type Budgets, type TimeBudget } from './budgets.ts'
import { TokenBuckets } from './token-buckets.ts'

/**
 * The client that a request is charged to: its IP address, and the shopper's id if there is a session. For a
 * link that works without a session, the order's id takes the shopper's place.
 */
export type Client = { readonly address: string; readonly user?: UserId | OrderId | undefined }

/**
 * The most time charged for one request. A longer time means a process stall, which the client did not cause.
 */
const measuredMsMax = 200
/** Reading, serializing and compressing this many characters of a response takes about a millisecond. */
const charactersPerMs = 40_000

type Buckets = { readonly [name in keyof Budgets[Budget]]?: TokenBuckets | undefined }

/**
 * Enforces this node's rate limits. A request needs a token in the buckets of both its IP address and its
 * shopper.
 */
export class RateLimiter {
  readonly #buckets: ReadonlyMap<string, Buckets>
  readonly #log: ThrottledLog
  readonly #nowMs: () => number

  /** @param nowMs A monotonic clock, in milliseconds. */
  constructor(budgets: Partial<Budgets>, logger: Logger, nowMs = monotonicNowMs) {
    this.#buckets = new Map(
      Object.entries(budgets).map(([name, { address, slowRequests, shopper }]) => [
        name,
        {
          address: address && new TokenBuckets(address, nowMs),
          slowRequests: slowRequests && new TokenBuckets(slowRequests, nowMs),
          shopper: shopper && new TokenBuckets(shopper, nowMs),
        },
      ]),
    )
    this.#log = createThrottledLog(logger, nowMs)
    this.#nowMs = nowMs
  }

  /** Returns the time until the client may use the budget again, or 0 if it may now. */
  waitMs(budget: Budget, { address, user }: Client): number {
    const buckets = this.#buckets.get(budget)
    const shopperMs = user === undefined ? 0 : (buckets?.shopper?.waitMs(user) ?? 0)
    const slowMs = buckets?.slowRequests?.waitMs(address) ?? 0
    return Math.max(buckets?.address?.waitMs(address) ?? 0, slowMs, shopperMs)
  }

  /** @throws `too-many-requests`, with the time to wait, if the client has used up the budget. */
  require(budget: Budget, client: Client): void {
    const waitMs = this.waitMs(budget, client)
    if (waitMs === 0) return
    this.#log.log(
      'warn',
      { budget, address: client.address },
      'rate-limited a client (429 too-many-requests)',
    )
    const retryAfterSeconds = Math.ceil(waitMs / 1_000)
    const detail = `the rate limit "${budget}" is exceeded; please wait`
    throw new SoukError('too-many-requests', detail, {}, { retryAfterSeconds })
  }

  /** Charges the client, even if that overdraws the budget. */
  charge(budget: Budget, { address, user }: Client, amount: number): void {
    const buckets = this.#buckets.get(budget)
    buckets?.address?.charge(address, amount)
    if (user !== undefined) buckets?.shopper?.charge(user, amount)
  }

  /** Runs `work`, and charges the time until it returns or throws. */
  measure<T>(budget: TimeBudget, client: Client, work: () => T): T {
    const beganMs = this.#nowMs()
    try {
      return work()
    } finally {
      const tookMs = Math.min(this.#nowMs() - beganMs, measuredMsMax)
      this.charge(budget, client, tookMs)
      // Charge the time beyond `fastRequestMs` to the limit for slow requests. For a faster request the
      // amount is negative, so it is a refund. That makes up for requests that were slow only because the
      // operating system paused the process.
      this.#buckets.get(budget)?.slowRequests?.charge(client.address, tookMs - fastRequestMs)
    }
  }

  /** Charges the estimated time for a response of `length` characters. */
  chargeResponse(budget: TimeBudget, client: Client, length: number): void {
    const ms = length / charactersPerMs
    this.charge(budget, client, ms)
    if (ms > fastRequestMs)
      this.#buckets.get(budget)?.slowRequests?.charge(client.address, ms - fastRequestMs)
  }

  /** Refills a shopper's bucket. */
  reset(budget: Budget, user: UserId): void {
    this.#buckets.get(budget)?.shopper?.reset(user)
  }
}

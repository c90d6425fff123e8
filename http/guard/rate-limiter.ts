/** Keeps each client within its budgets, for each node by itself. */
import type { Logger } from '../../node/kit/clock.ts'
import { Fault } from '../../node/kit/faults.ts'
import type { UserId } from '../../node/kit/ids.ts'
import { fastRequestMs } from './budgets.ts'
import type { Budget, Budgets, TimeBudget } from './budgets.ts'
import { RareLog } from './rare-log.ts'
import { TokenBuckets } from './token-buckets.ts'

/** Who pays for a request: its IP address as `Clients.addressOf` returns it, and the shopper if there is a session. */
export type Client = { readonly address: string; readonly user?: UserId | undefined }

/** No request computes for longer. A longer time was a stall of the process, which is not the client's fault. */
const measuredMsMax = 200
/** Reading, serializing and compressing so many characters of a response takes about a millisecond. */
const charactersPerMs = 40_000

type Buckets = { readonly [name in keyof Budgets[Budget]]?: TokenBuckets | undefined }

/** Has a token bucket for each rate of each budget, per IP address or shopper. A client needs a token in all of them. */
export class RateLimiter {
  readonly #buckets: ReadonlyMap<string, Buckets>
  readonly #log: RareLog
  readonly #nowMs: () => number

  /** `nowMs` is monotonic. */
  constructor(budgets: Partial<Budgets>, logger: Logger, nowMs: () => number = () => performance.now()) {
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
    this.#log = new RareLog(logger, 'a client has used up a budget (429 too-many-requests)', nowMs)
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
    this.#log.note({ budget, address: client.address })
    const retryAfterSeconds = Math.ceil(waitMs / 1_000)
    throw new Fault(
      'too-many-requests',
      `the budget "${budget}" is used up; please wait`,
      {},
      { retryAfterSeconds },
    )
  }

  /** Charges the client, also for more than is left. */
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
      // Faster requests give tokens back. On a busy machine, they make up for those that the scheduler interrupted.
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

  /** Gives a shopper the whole budget again. */
  reset(budget: Budget, user: UserId): void {
    this.#buckets.get(budget)?.shopper?.reset(user)
  }
}

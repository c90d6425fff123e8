import { hash } from 'node:crypto'
import { hourMs } from '#util/durations.ts'
import { normalizeEmail } from '#util/email.ts'
import { hasErrorCode, type ErrorCode } from '#util/errors.ts'
import type { IpLimits } from './ip-limits.ts'
import { WindowCounter } from './window-counter.ts'

/** The window in which failed logins are counted. */
const loginWindowMs = 300_000
/** The limit of failed logins per account and IP address in `loginWindowMs`. */
export const loginFailuresMax = 20
/** An account counts as under attack once it has this many failed logins across all IP addresses. */
export const attackedAccountFailuresMin = 100
/**
 * The limit of failed logins per IP address for an account under attack. It is above 0, so the owner can log
 * in.
 */
export const attackedAccountLoginFailuresMax = 3

/** Hashes the email, so that the counters hold no personal data. */
function hashAccount(text: string): string {
  return hash('sha256', normalizeEmail(text), 'base64url')
}

/**
 * Limits password guesses, order lookups, password resets, withdrawals, registrations and new guests on this
 * node.
 */
export class AttemptLimiter {
  readonly #limits: IpLimits
  /**
   * Failed logins per pair of account and IP address. `#accounts` and `#addresses` count them by each alone.
   */
  readonly #attempts = new WindowCounter(loginWindowMs)
  readonly #accounts = new WindowCounter(loginWindowMs)
  readonly #addresses = new WindowCounter(loginWindowMs)
  readonly #hourly = {
    orderNumbersPerHour: new WindowCounter(hourMs),
    passwordLinksPerHour: new WindowCounter(hourMs),
    withdrawalsPerHour: new WindowCounter(hourMs),
    subscriptionsPerHour: new WindowCounter(hourMs),
    registrationsPerHour: new WindowCounter(hourMs),
    guestsPerHour: new WindowCounter(hourMs),
  }

  constructor(limits: IpLimits) {
    this.#limits = limits
  }

  /**
   * Runs a password check, and counts a failure if it throws `failureCode`. Limits apply per IP address, so
   * an attacker cannot lock the owner out. While an account is under a distributed attack, each address gets
   * only a few attempts.
   *
   * @throws `too-many-requests` at a limit.
   */
  async withPassword<T>(
    account: string,
    address: string,
    failureCode: ErrorCode,
    run: () => Promise<T>,
  ): Promise<T> {
    const owner = hashAccount(account)
    const attempt = `${owner} ${address}`
    const isAttacked = this.#accounts.count(owner) >= attackedAccountFailuresMin
    this.#attempts.requireBelow(attempt, isAttacked ? attackedAccountLoginFailuresMax : loginFailuresMax)
    this.#addresses.requireBelow(address, this.#limits.loginFailures)
    const counts = [
      [this.#attempts, attempt],
      [this.#accounts, owner],
      [this.#addresses, address],
    ] as const
    const value = await countFailure(counts, failureCode, run)
    this.#attempts.reset(attempt)
    return value
  }

  /**
   * Runs an order lookup, and counts a failure if it throws `not-found`.
   * @throws `too-many-requests` at the limit.
   */
  async withOrderNumber<T>(address: string, run: () => Promise<T>): Promise<T> {
    this.#hourly.orderNumbersPerHour.requireBelow(address, this.#limits.orderNumbersPerHour)
    return await countFailure([[this.#hourly.orderNumbersPerHour, address]], 'not-found', run)
  }

  /**
   * Counts a request against an hourly limit of its IP address.
   * @throws `too-many-requests` at the limit.
   */
  count(limit: keyof IpLimits & `${string}PerHour`, address: string): void {
    this.#hourly[limit].requireBelow(address, this.#limits[limit])
    this.#hourly[limit].increment(address)
  }
}

/**
 * Runs an attempt, and counts it if it throws `failureCode`. The counters are incremented beforehand and
 * decremented on any other outcome, so that concurrent attempts cannot exceed the limit.
 */
async function countFailure<T>(
  counts: readonly (readonly [WindowCounter, key: string])[],
  failureCode: ErrorCode,
  run: () => Promise<T>,
): Promise<T> {
  let hasFailed = false
  for (const [counter, key] of counts) counter.increment(key)
  try {
    return await run()
  } catch (error) {
    hasFailed = hasErrorCode(error, failureCode)
    throw error
  } finally {
    if (!hasFailed) for (const [counter, key] of counts) counter.decrement(key)
  }
}

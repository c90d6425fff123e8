import { createHash } from 'node:crypto'
import { isSoukError } from '../../node/util/errors.ts'
import type { ErrorCode } from '../../node/util/errors.ts'
import { normalizeEmail } from '../../node/util/ids.ts'
import type { IpLimits } from './ip-limits.ts'
import { WindowCounter } from './window-counter.ts'
import {
  attackedAccountFailuresMin,
  attackedAccountLoginFailuresMax,
  loginFailuresMax,
  loginWindowMs,
} from '../common/limits.ts'

const hourMs = 3_600_000

/** Hashes the e-mail, so that the counters hold no personal data. */
function hashAccount(text: string): string {
  return createHash('sha256').update(normalizeEmail(text)).digest('base64url')
}

/** Limits password guesses, order lookups, password resets, registrations and new guests on this node. */
export class AttemptLimiter {
  readonly #limits: IpLimits
  /** Failed logins per account and IP address. The next two count them per account, and per IP address. */
  readonly #attempts = new WindowCounter(loginWindowMs)
  readonly #accounts = new WindowCounter(loginWindowMs)
  readonly #addresses = new WindowCounter(loginWindowMs)
  /** Failed order lookups per IP address. */
  readonly #orderNumbers = new WindowCounter(hourMs)
  /** Password reset requests per IP address. */
  readonly #passwordLinks = new WindowCounter(hourMs)
  readonly #registrations = new WindowCounter(hourMs)
  readonly #guests = new WindowCounter(hourMs)

  constructor(limits: IpLimits) {
    this.#limits = limits
  }

  /**
   * Runs a password check, and counts a failure if it throws `failureCode`. Limits apply per IP address, so an attacker
   * cannot lock the owner out. While an account is under a distributed attack, each address gets only a few attempts.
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
    // Count the attempt as failed until it succeeds, or concurrent attempts would bypass the limit.
    for (const [counter, key] of counts) counter.increment(key)
    try {
      const value = await run()
      for (const [counter, key] of counts) counter.decrement(key)
      this.#attempts.reset(attempt)
      return value
    } catch (error) {
      if (!isSoukError(error) || error.code !== failureCode)
        for (const [counter, key] of counts) counter.decrement(key)
      throw error
    }
  }

  /** Runs an order lookup, and counts a failure if it throws `not-found`. @throws `too-many-requests` at the limit. */
  async withOrderNumber<T>(address: string, run: () => Promise<T>): Promise<T> {
    this.#orderNumbers.requireBelow(address, this.#limits.orderNumbersPerHour)
    // Count the lookup as failed until it succeeds, or concurrent lookups would bypass the limit.
    this.#orderNumbers.increment(address)
    try {
      const value = await run()
      this.#orderNumbers.decrement(address)
      return value
    } catch (error) {
      if (!isSoukError(error) || error.code !== 'not-found') this.#orderNumbers.decrement(address)
      throw error
    }
  }

  /** Counts a registration. @throws `too-many-requests` at the hourly limit. */
  beforeRegistration(address: string): void {
    this.#registrations.requireBelow(address, this.#limits.registrationsPerHour)
    this.#registrations.increment(address)
  }

  /** Counts a password reset request. @throws `too-many-requests` at the hourly limit. */
  beforePasswordLink(address: string): void {
    this.#passwordLinks.requireBelow(address, this.#limits.passwordLinksPerHour)
    this.#passwordLinks.increment(address)
  }

  /** Counts a new guest. @throws `too-many-requests` at the hourly limit. */
  beforeGuest(address: string): void {
    this.#guests.requireBelow(address, this.#limits.guestsPerHour)
    this.#guests.increment(address)
  }
}

/** Decides when to order a certificate. The numbers follow https://letsencrypt.org/docs/rate-limits/. */

import { hourMs } from '#util/durations.ts'
import { exponentialDelayMs } from '#util/timing.ts'
import type { Attempt, Reach, StoredCertificate } from './state.ts'

/**
 * How many failed validations per hour are allowed before the next attempt must wait, by the reason for that
 * attempt. Let's Encrypt allows five. Plain retries stop at three. That saves one attempt for when more of
 * the domain's addresses respond (`improved`), and one for when all respond or the operator asks for a retry
 * (`fixed`).
 */
export const validationsPerHour = { retry: 3, improved: 4, fixed: 5 } as const
const backoff = { minMs: 5_000, maxMs: hourMs }
/**
 * Let's Encrypt suspends a domain after about 1,000 consecutive failures, so a lasting failure is retried
 * less often.
 */
const lastingFailure = { attempts: 100, delayMs: 6 * hourMs }
/**
 * The delay between attempts to get the first certificate while some of the domain's addresses don't respond,
 * for example because not all hosts have joined yet.
 */
const incompleteDelayMs = hourMs / 4
const retryAfterMsMax = 24 * hourMs
/**
 * The shortest lifetime of a public CA's certificate. For a private CA's shorter-lived certificates, the
 * retry delays shrink in proportion.
 */
const publicLifetimeMsMin = 96 * hourMs
/**
 * How far the calendar times of two members may differ. A stored time that is further in the future was
 * recorded under a wrong clock, and is ignored.
 */
const skewMsMax = 60_000
/**
 * The minimum age of a certificate before it is renewed early at the CA's request, indexed by the number of
 * consecutive early renewals so far. Even a CA that wants every new certificate replaced gets only five
 * orders in a week, which is its rate limit.
 */
const earlyRenewalAgesMs = [0, hourMs, 6 * hourMs, 36 * hourMs]
/** The delays between requests for renewal information. Let's Encrypt asks for at least two a day. */
const infoDelay = { minMs: 60_000, defaultMs: 6 * hourMs, maxMs: 12 * hourMs }

function remainingMs(sinceMs: number, delayMs: number, nowMs: number): number {
  return delayMs === 0 || sinceMs > nowMs + skewMsMax ? 0 : Math.max(0, sinceMs + delayMs - nowMs)
}

/**
 * Returns when a certificate is due for renewal: immediately if an operator asked for that, else in the CA's
 * suggested window, or else after two thirds of its lifetime. Even with a late window, a sixth of the
 * lifetime is left for retries.
 */
export function getRenewalMs(certificate: StoredCertificate, nowMs: number): number {
  const { notBeforeMs, notAfterMs, obtainedAtMs, withdrawnAtMs, window, earlyRenewals = 0 } = certificate
  if (withdrawnAtMs !== undefined) return Math.min(withdrawnAtMs, nowMs)
  const thirdMs = (notAfterMs - notBeforeMs) / 3
  const wantedMs = Math.min(window?.chosenMs ?? notAfterMs - thirdMs, notAfterMs - thirdMs / 2)
  // Renew no certificate before it has reached a minimum age. Otherwise, with clocks that are far ahead,
  // every new certificate would be due immediately.
  const ageMsMin = Math.min(thirdMs, (window && earlyRenewalAgesMs[earlyRenewals]) ?? Infinity)
  return Math.max(wantedMs, obtainedAtMs > nowMs + skewMsMax ? 0 : obtainedAtMs + ageMsMin)
}

/** Returns whether the CA wants a certificate replaced before it has served for a third of its lifetime. */
export function isWantedEarly({ notBeforeMs, notAfterMs, obtainedAtMs, window }: StoredCertificate): boolean {
  return window !== undefined && window.chosenMs < obtainedAtMs + (notAfterMs - notBeforeMs) / 3
}

/**
 * Returns how long to wait before asking for renewal information again (RFC 9773, section 4.3). `failures`
 * counts the temporary failures in a row.
 */
export function getInfoDelayMs(retryAfterMs: number, failures: number): number {
  const { minMs, defaultMs, maxMs } = infoDelay
  if (retryAfterMs > 0) return Math.min(maxMs, Math.max(minMs, retryAfterMs))
  return failures === 0 ? defaultMs : exponentialDelayMs(failures, { minMs, maxMs: defaultMs })
}

type Situation = {
  readonly nowMs: number
  readonly reach: Reach
  /** The lifetime of the certificate to renew, or null if there is none. */
  readonly lifetimeMs: number | null
  /** Whether an operator has asked for a retry. */
  readonly isRequested: boolean
}

/** Returns how long to wait after an attempt that failed or was interrupted, or 0 to try again now. */
export function getRetryDelayMs(last: Attempt, { nowMs, reach, lifetimeMs, isRequested }: Situation): number {
  const isFixed = isRequested || (reach.isComplete && !last.reach.isComplete)
  const cause = isFixed ? 'fixed' : reach.count > last.reach.count ? 'improved' : 'retry'
  const scale = Math.min(1, (lifetimeMs ?? Infinity) / publicLifetimeMsMin)
  const isAwaitingHosts = lifetimeMs === null && !reach.isComplete && last.failedValidationsAtMs.length > 0
  const backoffMs = Math.max(
    exponentialDelayMs(last.number, backoff),
    isAwaitingHosts ? incompleteDelayMs : 0,
    last.number >= lastingFailure.attempts ? lastingFailure.delayMs : 0,
  )
  return Math.max(
    remainingMs(last.atMs, cause === 'retry' ? backoffMs * scale : 0, nowMs),
    remainingMs(last.atMs, Math.min(last.retryAfterMs, retryAfterMsMax), nowMs),
    remainingMs(last.failedValidationsAtMs.at(-validationsPerHour[cause]) ?? 0, hourMs * scale, nowMs),
  )
}

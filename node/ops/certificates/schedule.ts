/** Decides when to order a certificate. The numbers follow https://letsencrypt.org/docs/rate-limits/. */

import { hourMs } from '../../util/durations.ts'
import { exponentialDelayMs } from '../../util/timing.ts'
import type { Attempt, Entry, Reach } from './state.ts'

/**
 * Let's Encrypt allows five failed validations per hour. Retries leave two for the moment when the cause is
 * fixed.
 */
export const validationsPerHour = { retry: 3, improved: 4, fixed: 5 } as const
const backoff = { minMs: 5_000, maxMs: hourMs }
/**
 * Let's Encrypt suspends a domain after about 1,000 consecutive failures, so a lasting failure is retried
 * less often.
 */
const lastingFailure = { attempts: 100, delayMs: 6 * hourMs }
/**
 * The delay between attempts at the first certificate while some addresses don't answer, as before all hosts
 * have joined.
 */
const incompleteDelayMs = hourMs / 4
const retryAfterMsMax = 24 * hourMs
/**
 * Only private CAs issue certificates with a shorter lifetime. For those, the delays shrink in proportion.
 */
const publicLifetimeMsMin = 96 * hourMs
/**
 * How far the calendars of two members may differ. A time further ahead was recorded under a wrong clock, and
 * delays nothing.
 */
const skewMsMax = 60_000

function remainingMs(sinceMs: number, delayMs: number, nowMs: number): number {
  return delayMs === 0 || sinceMs > nowMs + skewMsMax ? 0 : Math.max(0, sinceMs + delayMs - nowMs)
}

/** Returns when a certificate is due for renewal: after two thirds of its lifetime, or on request. */
export function getRenewalMs(certificate: NonNullable<Entry['certificate']>, nowMs: number): number {
  const { notBeforeMs, notAfterMs, obtainedAtMs, withdrawnAtMs } = certificate
  if (withdrawnAtMs !== undefined) return Math.min(withdrawnAtMs, nowMs)
  const thirdMs = (notAfterMs - notBeforeMs) / 3
  // With clocks that are far ahead, every new certificate would otherwise be due at once.
  const earliestMs = obtainedAtMs > nowMs + skewMsMax ? 0 : obtainedAtMs + thirdMs
  return Math.max(notAfterMs - thirdMs, earliestMs)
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

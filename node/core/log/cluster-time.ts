/**
 * Cluster time is the replicated clock that measures durations. It never jumps with the wall clock: a wrong
 * wall clock can only make it run up to 10% faster or slower.
 */

import { dayMs } from '#util/durations.ts'

/**
 * The most that one update advances cluster time, in case the monotonic clock jumps, as on a restored virtual
 * machine.
 */
export const stepMaxMs = 10 * 60_000
/**
 * The earliest time (in 2024) at which a new cluster's time can start. The limit is needed because a machine
 * without a clock battery boots in 1970.
 */
const earliestMs = 20_000 * dayMs
/**
 * Cluster time runs at 0.9 to 1.1 times real speed to approach the wall clock, so expiries are within 10%.
 */
const rateMin = 0.9
const rateMax = 1.1
/**
 * To catch up with the primary, the cluster time of another member runs at most this many times as fast as
 * real time.
 */
const followRateMax = 2
/**
 * If the wall clock steps back by at most this much, displayed timestamps hold still instead of going back.
 */
const correctionMaxMs = 60_000
/** The stored cluster time advances in steps of at least this size, to avoid a write for every command. */
const rowStepMs = 1_000

/** Returns the initial cluster time of a new cluster. */
export function initialClusterTimeMs(wallMs: number): number {
  return Math.max(wallMs, earliestMs)
}

/**
 * Returns the primary's new cluster time after `elapsedMs` have passed. The time advances by 90% to 110% of
 * `elapsedMs`, whichever brings it closest to `wallMs`.
 */
export function advanceClusterTimeMs(timeMs: number, wallMs: number, elapsedMs: number): number {
  const stepMs = Math.min(Math.max(elapsedMs, 0), stepMaxMs)
  return Math.min(Math.max(wallMs, timeMs + stepMs * rateMin), timeMs + stepMs * rateMax)
}

/** Returns a member's cluster time after an announcement. It advances by at most twice the elapsed time. */
export function followClusterTimeMs(timeMs: number, announcedMs: number, elapsedMs: number): number {
  return Math.max(timeMs, Math.min(announcedMs, timeMs + Math.max(elapsedMs, 0) * followRateMax))
}

/** Returns the cluster time to persist after applying an entry stamped with `stampMs`. */
export function applyClusterTimeMs(rowMs: number, stampMs: number): number {
  return stampMs >= rowMs + rowStepMs ? stampMs : rowMs
}

/**
 * Returns a wall clock timestamp for display. It stays monotonic across small clock corrections and follows
 * large ones.
 */
export function nextTimestampMs(lastMs: number, wallMs: number): number {
  return wallMs < lastMs && lastMs - wallMs <= correctionMaxMs ? lastMs : wallMs
}

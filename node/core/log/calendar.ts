/**
 * The calendar is the clock for every date that a person sees, such as a payment deadline. It is cluster time
 * (the replicated clock, which stops while the cluster is down) plus an offset, which grows by the downtime.
 * The calendar follows the members' wall clocks. If they make an implausible jump, the calendar is marked as
 * "doubted" until they return or an operator confirms them.
 */

import { z } from 'zod'
import { dayMs } from '#util/durations.ts'

/**
 * The calendar's state. `isDoubted` is true while the members' wall clocks have made an implausible jump,
 * which an operator must confirm or correct.
 */
export const calendarSchema = z.object({
  offsetMs: z.int(),
  isDoubted: z.boolean(),
  /**
   * Set if the implausible jump of the wall clocks was first seen right after the cluster had been down, when
   * a larger jump is allowed. The flag stays set as long as `isDoubted` does, so that later checks apply the
   * same limit, even after a restart.
   */
  isAfterDowntime: z.literal(true).optional(),
  /**
   * The part of `offsetMs` that is unconfirmed: an implausible jump forward that the calendar has followed
   * anyway, because that much time may really have passed.
   */
  doubtedMs: z.int().optional(),
})
/** The calendar's state. */
export type Calendar = z.infer<typeof calendarSchema>
/** The calendar of a new or restored cluster. */
export const initialCalendar: Calendar = { offsetMs: 0, isDoubted: false }

/**
 * Two clocks count as agreeing if they differ by at most this much. Cluster time makes up for such a
 * difference gradually, by running slightly faster or slower.
 */
export const clockToleranceMs = 60_000
/**
 * The largest jump of the wall clocks that a running cluster accepts without an operator. One day allows for
 * a machine that was suspended overnight.
 */
const jumpMaxMs = dayMs
/**
 * The largest jump forward that is accepted without an operator when the cluster starts, where it counts as
 * downtime.
 */
const downtimeMaxMs = 30 * dayMs
/**
 * For this long after the cluster starts, a jump of the wall clocks counts as downtime. A machine without a
 * clock battery shows the right time only once NTP has responded.
 */
const startupMs = 5 * 60_000

/** What the primary knows when it checks the calendar. */
export type ClockReadings = {
  readonly clusterTimeMs: number
  /** The wall clocks of the primary and of the live members. */
  readonly wallsMs: readonly number[]
  /** Whether `wallsMs` has enough clocks to outvote one wrong clock, as far as the cluster's size allows. */
  readonly isQuorum: boolean
  /**
   * How long the cluster has had a primary: since this node started, or since the last long period without a
   * primary.
   */
  readonly uptimeMs: number
  /** Whether an operator says that the clocks are right. */
  readonly isConfirmed: boolean
}

/**
 * Returns the median of the wall clocks. For an even number of clocks, it takes the middle value that is
 * nearer to `calendarMs`, so that half of the clocks alone can't move the calendar.
 */
function findMedianMs(wallsMs: readonly number[], calendarMs: number): number {
  const sorted = wallsMs.toSorted((one, other) => one - other)
  const low = sorted[(sorted.length - 1) >> 1]!
  const high = sorted[sorted.length >> 1]!
  return Math.abs(low - calendarMs) <= Math.abs(high - calendarMs) ? low : high
}

/**
 * Compares the calendar with the members' wall clocks. Returns the calendar's next state, and the timestamp
 * for a command that runs now.
 */
export function checkCalendar(calendar: Calendar, readings: ClockReadings): [Calendar, timestampMs: number] {
  const { isDoubted, isAfterDowntime, doubtedMs: earlierJumpMs = 0 } = calendar
  const offsetMs = calendar.offsetMs - earlierJumpMs
  const trustedMs = readings.clusterTimeMs + offsetMs
  const medianMs = findMedianMs(readings.wallsMs, trustedMs)
  const jumpMs = Math.round(medianMs - trustedMs)
  if (Math.abs(jumpMs) <= clockToleranceMs) return [{ offsetMs, isDoubted: false }, medianMs]
  const isStarting = isDoubted ? isAfterDowntime === true : readings.uptimeMs < startupMs
  // Accept a jump backward of up to one day plus `offsetMs`, the total downtime that the calendar has added
  // so far. A clock that was too far ahead at startup is mistaken for downtime. The larger limit lets the
  // calendar go back when that clock is corrected.
  const jumpMinMs = -jumpMaxMs - Math.max(0, offsetMs)
  const isPlausible = jumpMs >= jumpMinMs && jumpMs <= (isStarting ? downtimeMaxMs : jumpMaxMs)
  if (readings.isConfirmed || (isPlausible && readings.isQuorum))
    return [{ offsetMs: offsetMs + jumpMs, isDoubted: false }, medianMs]
  const doubted: Calendar = { offsetMs, isDoubted: true, ...(isStarting && { isAfterDowntime: true }) }
  // Follow an unconfirmed jump forward if that much time may really have passed. Otherwise new deadlines
  // would be computed from the old date, and would expire the moment that an operator confirms the jump.
  const mayHavePassed = jumpMs > 0 && (isStarting || jumpMs <= downtimeMaxMs)
  if (!mayHavePassed) return [doubted, trustedMs]
  const doubtedMs = Math.abs(jumpMs - earlierJumpMs) <= clockToleranceMs ? earlierJumpMs : jumpMs
  return [{ ...doubted, offsetMs: offsetMs + doubtedMs, doubtedMs }, medianMs]
}

/**
 * Returns the calendar's time without any jump forward that an operator has yet to confirm. Use it for
 * actions that can't be undone, such as deleting expired data.
 */
export function getTrustedMs(source: { calendarMs(): number; calendar(): Calendar }): number {
  return source.calendarMs() - (source.calendar().doubtedMs ?? 0)
}

/** Returns whether two states of the calendar are the same. */
export function isSameCalendar(one: Calendar, other: Calendar): boolean {
  return (
    one.offsetMs === other.offsetMs &&
    one.doubtedMs === other.doubtedMs &&
    one.isDoubted === other.isDoubted &&
    one.isAfterDowntime === other.isAfterDowntime
  )
}

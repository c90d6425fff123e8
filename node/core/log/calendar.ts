/**
 * The calendar: the clock of every date that a person sees, such as a payment deadline. It is cluster time
 * plus an offset, which grows by the time that the cluster was down. It follows the wall clocks, unless they
 * make an implausible jump.
 */

import { z } from 'zod'
import { dayMs } from '#util/durations.ts'

/**
 * The calendar's state. While it `isDoubted`, the wall clocks disagree with it, and an operator must decide.
 */
export const calendarSchema = z.object({
  offsetMs: z.int(),
  isDoubted: z.boolean(),
  /**
   * Set if the doubt began with downtime. It lasts as long, so that neither waiting nor a restart changes the
   * verdict.
   */
  isAfterDowntime: z.literal(true).optional(),
  /**
   * The part of `offsetMs` that is doubted: a jump forward that the calendar has followed, because the time
   * may have passed.
   */
  doubtedMs: z.int().optional(),
})
/** The calendar's state. */
export type Calendar = z.infer<typeof calendarSchema>
/** The calendar of a new or restored cluster. */
export const initialCalendar: Calendar = { offsetMs: 0, isDoubted: false }

/** Clocks that differ by at most this much agree. Cluster time slews the difference away. */
export const clockToleranceMs = 60_000
/** The largest jump that is believed of a running machine, which may have been suspended overnight. */
const jumpMaxMs = dayMs
/** The longest downtime that is believed without an operator. */
const downtimeMaxMs = 30 * dayMs
/**
 * How long after a start a jump counts as downtime. A machine without a clock battery needs NTP to answer
 * first.
 */
const startupMs = 5 * 60_000

/** What the primary knows when it checks the calendar. */
export type ClockReadings = {
  readonly clusterTimeMs: number
  /** The wall clocks of the primary and of the live members. */
  readonly wallsMs: readonly number[]
  /** Whether they are enough to outvote one wrong clock, as far as the cluster's size allows. */
  readonly isQuorum: boolean
  /** How long this node has known a primary since it started, or since a long time without one. */
  readonly uptimeMs: number
  /** Whether an operator says that the clocks are right. */
  readonly isConfirmed: boolean
}

/**
 * Returns the median. Of two, it is the one nearer to `calendarMs`, so that half of the clocks can't move the
 * calendar.
 */
function findMedianMs(wallsMs: readonly number[], calendarMs: number): number {
  const sorted = wallsMs.toSorted((one, other) => one - other)
  const low = sorted[(sorted.length - 1) >> 1]!
  const high = sorted[sorted.length >> 1]!
  return Math.abs(low - calendarMs) <= Math.abs(high - calendarMs) ? low : high
}

/** Returns the next state of the calendar, and the time with which to date a command now. */
export function checkCalendar(calendar: Calendar, readings: ClockReadings): [Calendar, timestampMs: number] {
  const { isDoubted, isAfterDowntime, doubtedMs: earlierJumpMs = 0 } = calendar
  const offsetMs = calendar.offsetMs - earlierJumpMs
  const trustedMs = readings.clusterTimeMs + offsetMs
  const medianMs = findMedianMs(readings.wallsMs, trustedMs)
  const jumpMs = Math.round(medianMs - trustedMs)
  if (Math.abs(jumpMs) <= clockToleranceMs) return [{ offsetMs, isDoubted: false }, medianMs]
  const isStarting = isDoubted ? isAfterDowntime === true : readings.uptimeMs < startupMs
  // A clock that was wrong at a start may take its jump back.
  const jumpMinMs = -jumpMaxMs - Math.max(0, offsetMs)
  const isPlausible = jumpMs >= jumpMinMs && jumpMs <= (isStarting ? downtimeMaxMs : jumpMaxMs)
  if (readings.isConfirmed || (isPlausible && readings.isQuorum))
    return [{ offsetMs: offsetMs + jumpMs, isDoubted: false }, medianMs]
  const doubted: Calendar = { offsetMs, isDoubted: true, ...(isStarting && { isAfterDowntime: true }) }
  // If the time may really have passed, a deadline from the old date would end as soon as that is confirmed.
  const mayHavePassed = jumpMs > 0 && (isStarting || jumpMs <= downtimeMaxMs)
  if (!mayHavePassed) return [doubted, trustedMs]
  const doubtedMs = Math.abs(jumpMs - earlierJumpMs) <= clockToleranceMs ? earlierJumpMs : jumpMs
  return [{ ...doubted, offsetMs: offsetMs + doubtedMs, doubtedMs }, medianMs]
}

/**
 * Returns the calendar's time without a doubted jump. Whatever can't be undone, such as a deletion, goes by
 * it.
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

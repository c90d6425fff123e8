/** Finds the day on which an invoice is due. That needs the rules of time zones, so only reads may use this file. */

import { dayMs } from '#util/durations.ts'
import { Temporal } from '#util/temporal.ts'
import type { InvoiceDue } from './invoice-due.ts'

/** Returns the start of the due day. */
export function toDueTime({ from, days, timeZone }: InvoiceDue): Temporal.ZonedDateTime {
  return Temporal.Instant.from(from).toZonedDateTimeISO(timeZone).add({ days }).startOfDay()
}

/** Returns whether the due day has ended. */
export function hasPassed(due: InvoiceDue, nowMs: number): boolean {
  // The time zone's rules are slow, and matter only near the due day. No zone has ever shifted by more than a day.
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
  const sinceMs = nowMs - Date.parse(due.from) - due.days * dayMs
  if (Math.abs(sinceMs) > 2 * dayMs) return sinceMs > 0
  return toDueTime(due).add({ days: 1 }).startOfDay().epochMilliseconds <= nowMs
}

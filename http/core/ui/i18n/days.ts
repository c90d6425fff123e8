/**
 * Converts between instants and the calendar of a time zone. Days are `YYYY-MM-DD`, and instants RFC 3339.
 */

import { Temporal } from '#util/temporal.ts'

/** Returns the day on which an instant falls. */
export function toDay(iso: string, timeZone: string): string {
  return Temporal.Instant.from(iso).toZonedDateTimeISO(timeZone).toPlainDate().toString()
}

/** Returns the last instant of a period, given its exclusive end `endsAt`. */
export function toLastInstant(endsAt: string): string {
  return new Date(Date.parse(endsAt) - 1).toISOString()
}

/** Returns the last day of a period, given its exclusive end `endsAt`. */
export function toLastDay(endsAt: string, timeZone: string): string {
  return toDay(toLastInstant(endsAt), timeZone)
}

/**
 * Returns the instant at which `day` begins in `timeZone`. With `daysLater`, that many days are added to
 * `day` first.
 */
export function toStartOfDay(day: string, timeZone: string, daysLater = 0): string {
  const { epochMilliseconds } = Temporal.PlainDate.from(day)
    .add({ days: daysLater })
    .toZonedDateTime(timeZone)
  return new Date(epochMilliseconds).toISOString()
}

/**
 * Returns an instant with the local time and offset of a time zone, such as `2026-12-24T19:00:00.000+01:00`.
 */
export function toLocalTimestamp(iso: string, timeZone: string): string {
  if (timeZone === 'UTC') return iso
  return Temporal.Instant.from(iso).toString({ timeZone, smallestUnit: 'millisecond' })
}

/**
 * Converts a timestamp to the UTC format in which the shop stores times. A day without a time is converted to
 * its start in `timeZone`.
 */
function toStoredInstant(dayOrTime: string, timeZone: string): string {
  return dayOrTime.includes('T') ? new Date(dayOrTime).toISOString() : toStartOfDay(dayOrTime, timeZone)
}

type Period = { readonly from?: string | undefined; readonly to?: string | undefined }

/** Converts the bounds of a period, which are days or timestamps, to stored instants. */
export function resolvePeriod({ from, to }: Period, timeZone: string): { from?: string; to?: string } {
  return {
    ...(from !== undefined && { from: toStoredInstant(from, timeZone) }),
    ...(to !== undefined && { to: toStoredInstant(to, timeZone) }),
  }
}

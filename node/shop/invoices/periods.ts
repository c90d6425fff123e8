/**
 * Divides time into periods, so that no period crosses the end of a month in any time zone. Sums that are
 * stored per period can later be added up to months in any zone. This needs no time zone data, so the state
 * machine may use it.
 */

import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import { hourMs, minuteMs } from '#util/durations.ts'
import { addMonths } from './month.ts'

/** The largest offset of any time zone from UTC. */
const offsetMsMax = 14 * hourMs
/** Every time zone's offset is a multiple of this. */
const quarterHourMs = 15 * minuteMs

/**
 * Returns the instant that identifies the period containing `at`. Within 14 hours of the turn of a month
 * (UTC), each quarter of an hour is a period, identified by its start. The rest of the month is one period,
 * identified by the 15th.
 */
export function toPeriod(at: string): string {
  const ms = parseInstant(at)
  const month = formatInstant(ms - offsetMsMax).slice(0, 7)
  const isInside = formatInstant(ms + offsetMsMax).startsWith(month)
  return isInside ? `${month}-15T00:00:00.000Z` : formatInstant(ms - (ms % quarterHourMs))
}

/** Returns the instants between which a month (`YYYY-MM`) lies in every time zone. `to` is exclusive. */
export function getWidestRange(month: string): { from: string; to: string } {
  return {
    from: formatInstant(parseInstant(month) - offsetMsMax),
    to: formatInstant(parseInstant(addMonths(month, 1)) + offsetMsMax),
  }
}

/**
 * Divides time into periods that each lie in one month in every time zone. It needs no time zone data, so a
 * state machine may use it.
 */

import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import { hourMs, minuteMs } from '#util/durations.ts'
import { addMonths } from './month.ts'

/** No time zone is further from UTC. */
const offsetMsMax = 14 * hourMs
/** Every time zone's offset is a multiple of this. */
const quarterHourMs = 15 * minuteMs

/**
 * Returns an instant that stands for the period of `at`: its quarter of an hour near a month's end, and else
 * the month's middle.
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

/** Converts between a discount's instants and its first and last day in the shop's time zone. */

import { Temporal } from '../../../../node/util/temporal.ts'
import { toDay } from '../../../core/ui/i18n/days.ts'

/** Returns the last day of a discount that is valid until just before `endsAt`. */
export function toLastDay(endsAt: string, timeZone: string): string {
  return toDay(new Date(Date.parse(endsAt) - 1).toISOString(), timeZone)
}

/** Returns the instant at which the day begins that is `daysLater` after `day`. */
export function toStartOfDay(day: string, timeZone: string, daysLater = 0): string {
  const { epochMilliseconds } = Temporal.PlainDate.from(day)
    .add({ days: daysLater })
    .toZonedDateTime(timeZone)
  return new Date(epochMilliseconds).toISOString()
}

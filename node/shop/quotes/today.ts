/** The day in the shop's time zone, which decides whether a variant is a pre-order. */

import type { Core } from '#node/core/core.ts'
import { Temporal } from '#util/temporal.ts'
import type { QuoteRows } from './pricing-table.ts'

type Context = Pick<Core<QuoteRows>, 'shop' | 'clusterTime'>

const quarterHourMs = 900_000
/** The latest result of `readToday`. In every time zone, a day begins at a full quarter of an hour. */
let known = { key: '', day: '' }

/** Returns today as `YYYY-MM-DD`. No command may call this, because runtimes differ in their time zone rules. */
export function readToday({ shop, clusterTime }: Context): string {
  const startMs = Math.floor(clusterTime.calendarMs() / quarterHourMs) * quarterHourMs
  const { timeZone } = shop.pricing.checkoutSettings
  const key = `${startMs} ${timeZone}`
  if (key !== known.key) {
    const start = Temporal.Instant.fromEpochMilliseconds(startMs).toZonedDateTimeISO(timeZone)
    known = { key, day: start.toPlainDate().toString() }
  }
  return known.day
}

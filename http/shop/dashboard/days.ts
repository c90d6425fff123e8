/** Aggregates hourly sales into calendar days in the shop's time zone. */

import type { SalesSummary, SummaryQuery } from '#node/shop/orders/reads/summary-schemas.ts'
import { Temporal } from '#util/temporal.ts'

/** One day's order counts and revenue (`total`, in minor units). `day` is `YYYY-MM-DD`. */
export type DailySales = {
  readonly day: string
  readonly placed: number
  readonly total: number
}

/** Returns the starts of the last `count` days, oldest first. */
function listDayStarts(nowMs: number, count: number, timeZone: string): Temporal.ZonedDateTime[] {
  const today = Temporal.Instant.fromEpochMilliseconds(Math.floor(nowMs))
    .toZonedDateTimeISO(timeZone)
    .toPlainDate()
  return Array.from({ length: count }, (_, index) =>
    today.subtract({ days: count - 1 - index }).toZonedDateTime(timeZone),
  )
}

/**
 * Returns the query for the sales of the last `count` days. Where a day begins within a UTC hour, as in India
 * or Nepal, the query splits that hour.
 */
export function toSummaryQuery(nowMs: number, count: number, timeZone: string): SummaryQuery {
  const minutes = listDayStarts(nowMs, count, timeZone).map((start) =>
    start.toInstant().toString().slice(0, 16),
  )
  return { from: minutes[0]!.slice(0, 13), splits: minutes.filter((minute) => !minute.endsWith(':00')) }
}

/** Returns the sales of the last `count` days, oldest first, including days without orders. */
export function groupByDay(
  hours: SalesSummary['hours'],
  nowMs: number,
  count: number,
  timeZone: string,
): DailySales[] {
  const starts = listDayStarts(nowMs, count, timeZone)
  const startsMs = starts.map((start) => start.epochMilliseconds)
  const byDay = Map.groupBy(hours, ({ hour }) => {
    const fromMs = Date.parse(hour.includes(':') ? `${hour}Z` : `${hour}:00Z`)
    return startsMs.findLastIndex((startMs) => startMs <= fromMs)
  })
  return starts.map((start, index) => ({
    day: start.toPlainDate().toString(),
    ...sumSales(byDay.get(index) ?? []),
  }))
}

/** Adds up order counts and revenue. */
export function sumSales(parts: readonly Omit<DailySales, 'day'>[]): Omit<DailySales, 'day'> {
  const sum = { placed: 0, total: 0 }
  for (const { placed, total } of parts) {
    sum.placed += placed
    sum.total += total
  }
  return sum
}

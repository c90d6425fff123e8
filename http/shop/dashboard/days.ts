/** Aggregates hourly sales into calendar days in the shop's time zone. */

import type { OrderSummary } from '#node/shop/orders/reads/summary-schemas.ts'
import { Temporal } from '#util/temporal.ts'

/** One day's order counts and revenue (`total`, in minor units). `day` is `YYYY-MM-DD`. */
export type DailySales = {
  readonly day: string
  readonly placed: number
  readonly refused: number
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

/** Returns the UTC hour (`YYYY-MM-DDTHH`) in which the last `count` days begin. */
export function firstHour(nowMs: number, count: number, timeZone: string): string {
  return listDayStarts(nowMs, count, timeZone)[0]!.toInstant().toString().slice(0, 13)
}

/**
 * Returns the sales of the last `count` days, oldest first, including days without orders. Where midnight
 * falls within a UTC hour, as in India or Nepal, that hour counts for the day in which its middle lies.
 */
export function groupByDay(
  hours: OrderSummary['hours'],
  nowMs: number,
  count: number,
  timeZone: string,
): DailySales[] {
  const starts = listDayStarts(nowMs, count, timeZone)
  const startsMs = starts.map(({ epochMilliseconds }) => epochMilliseconds)
  const byDay = Map.groupBy(hours, ({ hour }) => {
    const middleMs = Date.parse(`${hour}:30:00Z`)
    return startsMs.findLastIndex((startMs) => startMs <= middleMs)
  })
  return starts.map((start, index) => ({
    day: start.toPlainDate().toString(),
    ...sumSales(byDay.get(index) ?? []),
  }))
}

/** Adds up order counts and revenue. */
export function sumSales(parts: readonly Omit<DailySales, 'day'>[]): Omit<DailySales, 'day'> {
  const sum = { placed: 0, refused: 0, total: 0 }
  for (const { placed, refused, total } of parts) {
    sum.placed += placed
    sum.refused += refused
    sum.total += total
  }
  return sum
}

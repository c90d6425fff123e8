/** Aggregates hourly sales into calendar days in this node's time zone. */

import type { OrderSummary } from '../../../node/shop/orders/order.ts'

/** One day's order counts and revenue (`total`, in minor units). `at` is local midnight. */
export type DailySales = {
  readonly at: Date
  readonly placed: number
  readonly refused: number
  readonly total: number
}

function startOfDay(nowMs: number, daysAgo: number): Date {
  const now = new Date(nowMs)
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() - daysAgo)
}

/** Returns the UTC hour (`YYYY-MM-DDTHH`) in which the last `days` days begin. */
export function firstHour(nowMs: number, days: number): string {
  return startOfDay(nowMs, days - 1)
    .toISOString()
    .slice(0, 13)
}

/** Returns the sales of the last `count` days, oldest first, including days without orders. */
export function groupByDay(hours: OrderSummary['hours'], nowMs: number, count: number): DailySales[] {
  const starts = Array.from({ length: count }, (_, index) => startOfDay(nowMs, count - 1 - index))
  return starts.map((at, index) => {
    const endMs = starts[index + 1]?.getTime() ?? Infinity
    const own = hours.filter(({ hour }) => {
      const hourMs = Date.parse(`${hour}:00:00Z`)
      return hourMs >= at.getTime() && hourMs < endMs
    })
    return { at, ...sumSales(own) }
  })
}

/** Adds up order counts and revenue. */
export function sumSales(parts: readonly Omit<DailySales, 'at'>[]): Omit<DailySales, 'at'> {
  const sum = { placed: 0, refused: 0, total: 0 }
  for (const { placed, refused, total } of parts) {
    sum.placed += placed
    sum.refused += refused
    sum.total += total
  }
  return sum
}

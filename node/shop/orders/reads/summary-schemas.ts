import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** A query for the sales since the hour `from`, such as `2026-12-24T08`. */
export const summaryQuerySchema = z.object({
  from: text().max(40),
  /**
   * The minutes at which to split their hours, such as `2026-12-24T18:30`, where a day begins in India. The
   * rest of each such hour gets an entry of its own, with the minute as its `hour`.
   */
  splits: z.array(text().max(40)).max(100).optional(),
})
/** A query for the sales summary. */
export type SummaryQuery = z.infer<typeof summaryQuerySchema>

/**
 * Sales per UTC hour of `createdAt`, such as `2026-12-24T08`, without cancelled and refunded orders, and less
 * credits.
 */
const orderHourSchema = z.object({ hour: text(), placed: z.int(), refused: z.int(), total: z.int() })
/** The sales summary on the admin dashboard. */
export const salesSummarySchema = z.object({
  /**
   * The numbers of orders in the lists `to-ship`, `awaiting-payment`, `on-hold`, `unresolved` and
   * `refund-due`.
   */
  toShip: z.int(),
  /** The pickups in the list `to-ship`, which `toShip` doesn't count. */
  toPrepare: z.int(),
  onHold: z.int(),
  unresolved: z.int(),
  awaitingPayment: z.int(),
  refundDue: z.int(),
  /** The number of orders in the list `awaiting-return`. */
  awaitingReturn: z.int(),
  /** The number of orders in the list `undeliverable`. A voter of an earlier release omits it. */
  undeliverable: z.int().optional(),
  /** The number of orders in the list `overdue`. Absent if there are none. */
  overdue: z.int().optional(),
  hours: z.array(orderHourSchema),
})
/** Sales per hour, and counts of the orders that need attention. */
export type SalesSummary = z.infer<typeof salesSummarySchema>

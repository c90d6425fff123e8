import { z } from 'zod'
import { orderIdSchema, text } from '#util/id-schemas.ts'

const sumSchema = z.object({ orders: z.int(), amount: z.int() })
const owedSchema = z.object({
  /** What customers owe for orders that have not shipped, and for those that have. */
  unpaid: sumSchema,
  shippedUnpaid: sumSchema,
  /** What customers owe for orders that are canceled or refunded, such as after a chargeback. */
  cancelledUnpaid: sumSchema,
  refundsDue: sumSchema,
})
/**
 * What was owed at an instant, and the orders that lack documents. Amounts are in the shop's currency, at each
 * order's book rate.
 */
export const balancesSchema = owedSchema.extend({
  /** The unconverted sums, if a balance is open in a further currency. `currency` is null for the shop's own. */
  currencies: z.array(owedSchema.extend({ currency: text().nullable() })).optional(),
  /**
   * The period's paid or shipped orders that have no invoice: their number, their sum, and the first ten.
   * Free orders are left out, because they need no invoice.
   */
  uninvoiced: sumSchema.extend({ first: z.array(z.object({ id: orderIdSchema, number: text() })) }),
  /** The number of orders whose documents wait, because the servers' clocks have jumped. */
  awaitingTrustedDate: z.int(),
  /**
   * The number of orders whose documents were not issued after a restore, because they may already have been
   * issued in the data that the restore lost.
   */
  withheldAfterRestore: z.int(),
})
/** What was owed at an instant, in minor units, and the orders that lack documents. */
export type Balances = z.infer<typeof balancesSchema>

const kindSchema = owedSchema.keyof()
/** The field of `Balances` in which an order's open balance is summed. */
export type BalanceKind = z.infer<typeof kindSchema>

/** The period whose orders are checked for invoices, and the instant of the balances. */
export const periodSchema = z.object({ from: text().max(40), to: text().max(40), before: text().max(40) })
/**
 * Three instants (RFC 3339, UTC, milliseconds). `from` (inclusive) and `to` (exclusive) select, by
 * `createdAt`, the orders that are checked for invoices. The balances include everything that was recorded
 * before `before`.
 */
export type BalancePeriod = z.infer<typeof periodSchema>

/** A request for the open balances of single orders. `after` is the `next` of the previous page. */
export const balancePageQuerySchema = z.object({ before: text().max(40), after: z.int().min(0) })
/** A request for the open balances of single orders. */
export type BalancePageQuery = z.infer<typeof balancePageQuerySchema>

export const balancePageSchema = z.object({
  items: z.array(
    z.object({
      number: text(),
      createdAt: text(),
      kind: kindSchema,
      balance: z.int(),
      /** Set for an order in a further currency, with its balance in the shop's own. */
      currency: text().optional(),
      bookBalance: z.int().optional(),
    }),
  ),
  next: z.int().nullable(),
})
/**
 * A page of orders with an open balance, oldest first. Above 0 the customer owes, and below 0 the shop does.
 */
export type BalancePage = z.infer<typeof balancePageSchema>

import { z } from 'zod'
import { orderIdSchema, text } from '../../util/id-schemas.ts'

const sumSchema = z.object({ orders: z.int(), amount: z.int() })
/** Schema of what is owed now, and of the orders that lack documents. */
export const balancesSchema = z.object({
  /** What customers owe for orders that have not shipped, and for those that have. */
  unpaid: sumSchema,
  shippedUnpaid: sumSchema,
  refundsDue: sumSchema,
  /** The paid or shipped orders of the period that have no invoice, their totals, and the first of them. Free ones need none. */
  uninvoiced: sumSchema.extend({ first: z.array(z.object({ id: orderIdSchema, number: text() })) }),
  /** The numbers of orders whose documents wait for a trusted date, and whose documents were withheld after a restore. */
  held: z.int(),
  withheld: z.int(),
})
/** What is owed now, in minor units, and the orders that lack documents. */
export type Balances = z.infer<typeof balancesSchema>

/** Schema of the period whose orders are checked for invoices. */
export const periodSchema = z.object({ from: text().max(40), to: text().max(40) })
/** Bounds on `createdAt` (RFC 3339, UTC, milliseconds): `from` is inclusive, `to` exclusive. */
export type BalancePeriod = z.infer<typeof periodSchema>

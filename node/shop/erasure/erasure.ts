import { z } from 'zod'
import { businessSchema } from '#node/shop/orders/unfinished-business.ts'
import { orderIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import type { UserId } from '#util/ids.ts'

/**
 * Maximum orders erased by one command. An open order is only marked for later erasure, which rewrites its
 * row, so the log entry contains its personal data: up to 120 kB per order.
 */
export const ordersPerCommandMax = 25
/** Most invoices from which one command deletes the buyer's name and address. */
export const buyersPerCommandMax = 500
/** Maximum previous email addresses that one command erases. */
export const previousEmailsPerCommandMax = 500
/** Maximum open orders listed in an `ErasureReport`. */
export const openOrdersListedMax = 100

/** Identifies the email changes in which accounts gave up a certain address. */
export const emailChangesSchema = z
  .array(z.object({ account: userIdSchema, number: z.int() }))
  .max(previousEmailsPerCommandMax)

/** An order that contains personal data of the person being erased. */
export const foundOrderSchema = z.object({
  id: orderIdSchema,
  number: text().nullable(),
  isClosed: z.boolean(),
  /** The order's unfinished business. A primary of an earlier release omits it. */
  waitsFor: z.array(businessSchema).optional(),
  /** Set if the customer still owes money for the order. */
  isUnpaid: z.literal(true).optional(),
  /** The number of its invoices and credit notes, and when the last was issued. Absent if it has none. */
  invoices: z.object({ count: z.int(), issuedAt: text() }).optional(),
})

/** The data that the shop stores about a person, which an erasure removes. */
export type ErasureReport = {
  /** The account with the email address, if any. */
  account: UserId | null
  /**
   * The accounts that previously used this email address. They are not erased, because they may belong to
   * somebody else.
   */
  formerAccounts: UserId[]
  /** The number of orders that are erased immediately. */
  closedOrders: number
  /** The number of orders that are erased once they are closed. */
  openOrders: number
  /** The oldest orders with unfinished business, at most `openOrdersListedMax`. */
  pending: Pick<z.infer<typeof foundOrderSchema>, 'id' | 'number' | 'waitsFor'>[]
  /**
   * The oldest orders that are erased immediately although the customer still owes money for them, at most
   * `openOrdersListedMax`.
   */
  unpaid: ErasureReport['pending']
  /** For each module that declares `personalData`, by its name: the number of rows with the email address. */
  rowsByModule: Partial<Record<string, number>>
  /** The number of personal records, which include the queued emails of extensions. */
  records: number
  /** The number of invoices and credit notes of these orders. */
  invoices: number
  /**
   * The last day on which one of those invoices must retain the buyer's name and address. Null if they are
   * erased together with the orders.
   */
  invoicesRetainedUntil: string | null
}

/**
 * The schemas of customers and notes. A customer is an email address that has an order or an account, or the
 * contact of orders without one. Customers are computed from those records,
 * and only the staff's notes are stored separately.
 */

import { z } from 'zod'
import { contactSchema } from '#crdt/order-details.ts'
import { accountRecordSchema } from '#node/shop/accounts/account.ts'
import {
  createSearchPageSchema,
  orderIdSchema,
  requestLocaleSchema,
  text,
  userIdSchema,
} from '#util/id-schemas.ts'
import { addressSchema } from '#util/postal-address.ts'

/** Longest note, in characters. */
export const noteLengthMax = 2_000
/** A customer's sums and addresses come from at most this many of the latest orders. */
export const examinedOrdersMax = 1_000

/**
 * The id of an order or an account. Either id also identifies a customer: the customer of that
 * order or account.
 */
export const subjectSchema = text().regex(/^[oa][0-9a-f]{32}$/)

/**
 * A note written by staff. It is attached to an order or an account (`subject`), and is deleted when the
 * personal data of that order or account is erased.
 */
export const noteSchema = z.object({
  /** The log index of the command that created the note. An imported note has a negative id instead. */
  id: z.int(),
  subject: subjectSchema,
  /** True for a note about the customer, and false for a note about the order itself. */
  isAboutCustomer: z.boolean(),
  text: text().min(1).max(noteLengthMax),
  by: text().max(100),
  /** The id of the person or API key that wrote it. An imported or older note has none. */
  authorId: text().max(100).optional(),
  at: text(),
})
/** A note that only staff see. */
export type Note = z.infer<typeof noteSchema>

/** A customer. Amounts are in minor units of the shop's currency, at each order's book rate. */
const customerSchema = z.object({
  /**
   * The id of the customer's oldest paid or shipped order. Without such an order, it is the account's id, or
   * else the oldest order's id.
   */
  id: subjectSchema,
  /** Empty if the customer has none. */
  email: text(),
  name: text().nullable(),
  account: z
    .object({ id: userIdSchema, createdAt: text(), isEmailVerified: z.boolean(), hasPassword: z.boolean() })
    .nullable(),
  orderCount: z.int(),
  /** The totals of the orders, less what was canceled or credited. */
  spent: z.int(),
  /** The part of `spent` that the customer has paid. */
  paid: z.int(),
  /**
   * `amountDue` is what the customer owes, and `refundDue` is what the shop owes the customer. Both can be
   * positive, because an overpayment of one order is not offset against another order.
   */
  amountDue: z.int(),
  refundDue: z.int(),
  /** False if the customer has more than `examinedOrdersMax` orders. */
  isComplete: z.boolean(),
  lastOrder: z.object({ id: text(), at: text() }).nullable(),
  /** The contact details that prefill a new order for this customer. Omitted in a list of customers. */
  contact: contactSchema.optional(),
  /** The language of the order that has `contact`, or else of the account. Omitted for the shop's own. */
  locale: requestLocaleSchema,
  /** The orders of a customer without an email address, newest first. Omitted in a list of customers. */
  orderIds: z.array(orderIdSchema).optional(),
  /**
   * The postal addresses of the customer's orders, newest first, followed by those saved in the account. A
   * list of customers includes only the first address.
   */
  addresses: z.array(addressSchema),
  /** The staff's notes about the customer, newest first. Empty in a list of customers. */
  notes: z.array(noteSchema),
})
/** A customer with the sums of their orders. */
export type Customer = z.infer<typeof customerSchema>

/**
 * A query either for one customer by `id`, or for a page of customers. With `q`, it returns only customers
 * who have an order contact or an account that contains all words of `q`.
 */
export const customerQuerySchema = z.object({
  id: subjectSchema.optional(),
  q: text().max(200).optional(),
  limit: z.int().min(1).max(200),
  cursor: text().max(200).optional(),
})
/** A query for customers. */
export type CustomerQuery = z.infer<typeof customerQuerySchema>

/** A page of customers. A long search may return a short page that still has a `next`. */
export const customerPageSchema = createSearchPageSchema(customerSchema)
/**
 * A page of customers. Customers with orders come first, sorted by their latest order, followed by accounts
 * without orders.
 */
export type CustomerPage = z.infer<typeof customerPageSchema>

/** The maximum number of customers in one import command. Applying that many takes about 10 ms. */
export const customersPerCommandMax = 50

/** A customer read from an import file, together with the id for the account that will be created. */
export const importedCustomerSchema = accountRecordSchema
  .pick({ id: true, email: true, name: true })
  .extend({ address: addressSchema.optional(), note: noteSchema.shape.text.optional() })
/** A customer read from an import file. */
export type ImportedCustomer = Omit<z.infer<typeof importedCustomerSchema>, 'id'>

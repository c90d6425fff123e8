/** A customer is an e-mail address that has an order or an account. Nothing is stored about one but notes. */

import { z } from 'zod'
import { contactSchema } from '#crdt/order-details.ts'
import { accountRecordSchema } from '#node/shop/accounts/account.ts'
import { createSearchPageSchema, text, userIdSchema } from '#util/id-schemas.ts'
import { addressSchema } from '#util/postal-address.ts'

/** Longest note, in characters. */
export const noteLengthMax = 2_000
/** A customer's sums and addresses come from at most this many of the latest orders. */
export const examinedOrdersMax = 1_000

/** The id of an order or an account. Either one names the customer with its e-mail address. */
export const subjectSchema = text().regex(/^[oa][0-9a-f]{32}$/)

/** A note by staff. It is deleted with the personal data of its `subject`. */
export const noteSchema = z.object({
  /** The log index of its creation. An imported note has a negative one. */
  id: z.int(),
  subject: subjectSchema,
  /** False for a note on the order itself. */
  isAboutCustomer: z.boolean(),
  text: text().min(1).max(noteLengthMax),
  by: text().max(100),
  /** The id of the person or API key that wrote it. An imported or older note has none. */
  authorId: text().max(100).optional(),
  at: text(),
})
/** A note that only staff see. */
export type Note = z.infer<typeof noteSchema>

/** A customer. Amounts are in minor units. */
const customerSchema = z.object({
  /** The id of the oldest order that is paid or shipped, or else of the account or the oldest order. */
  id: subjectSchema,
  email: text(),
  name: text().nullable(),
  account: z
    .object({ id: userIdSchema, createdAt: text(), isEmailVerified: z.boolean(), hasPassword: z.boolean() })
    .nullable(),
  orderCount: z.int(),
  /** The totals of the orders, less what was canceled or credited. */
  spent: z.int(),
  /** The part of `spent` for which money has arrived. */
  paid: z.int(),
  /** What the customer owes, and what the shop owes. One order's money never settles another. */
  amountDue: z.int(),
  refundDue: z.int(),
  /** False if the customer has more than `examinedOrdersMax` orders. */
  isComplete: z.boolean(),
  lastOrder: z.object({ id: text(), at: text() }).nullable(),
  /** What a new order for the customer starts with. A list has none. */
  contact: contactSchema.optional(),
  /** Those of the latest orders first, and then the account's. A list has only the first. */
  addresses: z.array(addressSchema),
  /** Newest first. A list has none. */
  notes: z.array(noteSchema),
})
/** An e-mail address with the sums of its orders. */
export type Customer = z.infer<typeof customerSchema>

/** A query for one customer by `id`, or for a page of those of whom a contact has the words of `q`. */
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
/** Customers by their latest order, and then the accounts that have none. */
export type CustomerPage = z.infer<typeof customerPageSchema>

/** The most customers of one command. Applying them takes about 10 ms. */
export const customersPerCommandMax = 50

/** A customer in a file, with the id for its account. */
export const importedCustomerSchema = accountRecordSchema
  .pick({ id: true, email: true, name: true })
  .extend({ address: addressSchema.optional(), note: noteSchema.shape.text.optional() })
/** A customer in a file. */
export type ImportedCustomer = Omit<z.infer<typeof importedCustomerSchema>, 'id'>

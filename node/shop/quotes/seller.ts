import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** The days in which an invoice is due, unless the seller has set another term. */
export const paymentTermDaysDefault = 14
/** The longest payment term. */
export const paymentTermDaysMax = 365

/** The seller as invoices name it. Its country is the shop's. */
export const sellerSchema = z.object({
  name: text().min(1).max(200),
  /** The street and number, with line breaks. Without `city`, it is the whole address. */
  address: text().max(1_000),
  postalCode: text().max(20).optional(),
  city: text().max(100).optional(),
  region: text().max(100).optional(),
  /** With its country's prefix and without spaces, such as `DE123456789`. */
  vatId: text().max(30).optional(),
  /** The national tax number, such as a Steuernummer or an EIN. */
  taxId: text().max(100),
  email: text().max(254).optional(),
  phone: text().max(40).optional(),
  /** Text for the foot of each invoice, such as a register entry. */
  note: text().max(2_000),
  /** The days from an invoice to its due date, if its order has no payment deadline. */
  paymentTermDays: z.int().min(0).max(paymentTermDaysMax).optional(),
})
/** The seller as invoices name it. */
export type Seller = z.infer<typeof sellerSchema>

import { z } from 'zod'
import { boundedText, nonEmptyText, nonNegativeInt } from '#util/id-schemas.ts'

/** The days in which an invoice is due, unless the seller has set another term. */
export const paymentTermDaysDefault = 14
/** The longest payment term. */
export const paymentTermDaysMax = 365

/** The seller as invoices name it. Its country is the shop's. */
export const sellerSchema = z.object({
  name: nonEmptyText(200),
  /** The street and number, with line breaks. Without `city`, it is the whole address. */
  address: boundedText(1_000),
  postalCode: boundedText(20).optional(),
  city: boundedText(100).optional(),
  region: boundedText(100).optional(),
  /** With its country's prefix and without spaces, such as `DE123456789`. */
  vatId: boundedText(30).optional(),
  /** The national tax number, such as a Steuernummer or an EIN. */
  taxId: boundedText(100),
  email: boundedText(254).optional(),
  phone: boundedText(40).optional(),
  /** Text for the foot of each invoice, such as a register entry. */
  note: boundedText(2_000),
  /** The days from an invoice to its due date, if its order has no payment deadline. */
  paymentTermDays: nonNegativeInt.max(paymentTermDaysMax).optional(),
})
/** The seller as invoices name it. */
export type Seller = z.infer<typeof sellerSchema>

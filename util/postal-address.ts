import { z } from 'zod'
import { text } from './id-schemas.ts'

/** Longest `address` field, in characters. */
const addressLengthMax = 1_000
export const addressSchema = z.object({
  name: text().max(200).optional(),
  /** Street and number, or the whole address if the client sends no other field. */
  address: text().max(addressLengthMax).optional(),
  postalCode: text().max(20).optional(),
  city: text().max(200).optional(),
  region: text().max(200).optional(),
  /** ISO 3166-1 alpha-2 code. */
  country: text()
    .regex(/^[A-Z]{2}$/, 'two capital letters')
    .optional(),
  phone: text().max(40).optional(),
})
/** A shipping address with its recipient. */
export type Address = z.infer<typeof addressSchema>

/** The address to which an invoice is made out. */
export const billingAddressSchema = addressSchema.omit({ phone: true }).extend({
  company: text().max(200).optional(),
  /** With its country's prefix and without spaces, such as `ATU12345678`. */
  vatId: text().max(30).optional(),
})

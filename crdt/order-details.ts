import { z } from 'zod'
import { text } from '../node/util/id-schemas.ts'
import { addressSchema } from '../node/util/postal-address.ts'

/** Schema of an order's contact: a shipping address and an e-mail. */
export const contactSchema = addressSchema.extend({ email: text().max(254).optional() })
/** The recipient, shipping address and e-mail of an order. */
export type Contact = z.infer<typeof contactSchema>

/** Longest order note, in characters. */
export const noteLengthMax = 2_000

/**
 * Schema of what the shopper enters at checkout. The HTTP API, the RPCs, the log and the cart document all derive their
 * fields from it, and treat them as personal data. Every field but `contact` must be an optional text.
 */
export const orderDetailsSchema = z.object({
  contact: contactSchema.optional(),
  note: text().max(noteLengthMax).optional(),
})
/** What the shopper enters at checkout. */
export type OrderDetails = z.infer<typeof orderDetailsSchema>
/** The fields of `OrderDetails`, in the canonical order of the cart document. */
export const orderDetailFields = orderDetailsSchema.keyof().options

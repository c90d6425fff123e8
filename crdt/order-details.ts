import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { metadataSchema } from '#util/metadata.ts'
import { addressSchema, billingAddressSchema, type Address } from '#util/postal-address.ts'

/**
 * The contact details of an order. The top-level address fields are the shipping address, which determines
 * shipping rates and tax. An order without shipping is taxed by its `billingAddress`, if it has one.
 */
export const contactSchema = addressSchema.extend({
  email: text().max(254).optional(),
  /** The company of the buyer, who may differ from the recipient. */
  company: billingAddressSchema.shape.company,
  vatId: billingAddressSchema.shape.vatId,
  /** The buyer's name and address, if the buyer is not the recipient. */
  billingAddress: addressSchema.omit({ phone: true }).optional(),
})
/** The recipient, the buyer and the email of an order. */
export type Contact = z.infer<typeof contactSchema>

/** The fields of a contact and of its billing address, in canonical order. */
export const contactFields = contactSchema.keyof().options

/** Returns whether two contacts are equal. */
export function isSameContact(one: Contact, other: Contact): boolean {
  return JSON.stringify(one, contactFields) === JSON.stringify(other, contactFields)
}

/** Returns the shipping address of a contact, without the email address and the billing details. */
export function pickAddress(contact: Contact): Address {
  const { email: _email, company: _company, vatId: _vatId, billingAddress: _billing, ...address } = contact
  return address
}

/** Longest order note, in characters. */
export const noteLengthMax = 2_000

/**
 * What the shopper enters at checkout. The HTTP API, the RPCs, the log and the cart document all derive their
 * fields from it, and treat them as personal data. It is frozen with those formats; see "Adding a field to
 * orders" in CONTRIBUTING.md.
 */
export const orderDetailsSchema = z.object({
  contact: contactSchema.optional(),
  note: text().max(noteLengthMax).optional(),
  metadata: metadataSchema.optional(),
})
/** What the shopper enters at checkout. */
export type OrderDetails = z.infer<typeof orderDetailsSchema>
/** The fields of `OrderDetails`, in the canonical order of the cart document. */
export const orderDetailFields = orderDetailsSchema.keyof().options

/**
 * The metadata of each line of an order, in the order of the lines. Metadata counts as personal data, so it
 * is stored apart from the lines.
 */
export const lineMetadataSchema = z.array(metadataSchema.nullable())
/** The metadata of an order's lines, by index. */
export type LineMetadata = z.infer<typeof lineMetadataSchema>

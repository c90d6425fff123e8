import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** Longest note of an exemption, in characters. */
export const exemptionNoteLengthMax = 300

/**
 * Why no tax is charged at a destination. `export`: the goods leave the shop's tax area. `small-business`:
 * the shop is below the threshold for charging tax. `not-registered`: the shop need not collect tax there.
 * `other`: see `note`.
 */
export const exemptionSchema = z.object({
  reason: z.enum(['export', 'small-business', 'not-registered', 'other']),
  /**
   * The merchant's words for invoices, such as the section of the law. Without them, the reason's own text is
   * printed.
   */
  note: text().max(exemptionNoteLengthMax),
})
/** Why no tax is charged at a destination. */
export type Exemption = z.infer<typeof exemptionSchema>

/**
 * The kinds of tax-free sales to a company in another member state of the EU (Directive 2006/112).
 * `intra-community`: a supply of goods (article 138). `reverse-charge`: a service, on which the buyer owes
 * the tax (articles 44 and 196).
 */
export const euSaleSchema = z.enum(['intra-community', 'reverse-charge'])
/** A kind of tax-free sale to a company in another member state. */
export type EuSale = z.infer<typeof euSaleSchema>

/** Longest proof of an exemption, in characters. */
export const exemptionProofLengthMax = 500

/** Why an order has no tax: because of its destination, or because an extension or staff exempt its buyer. */
export const orderExemptionSchema = exemptionSchema.extend({
  /**
   * Set for a sale to a company in another member state. `reason` is then `other`, because a released message
   * may gain fields but no choices. Use `getReason` to read the two fields as one.
   */
  euSale: euSaleSchema.optional(),
  /** Set for the sale of gift cards, whose tax is due when they are spent. `reason` is then `other`. */
  isVoucher: z.literal(true).optional(),
  /** How the buyer's right to the exemption was checked, such as the answer of VIES. Only staff see it. */
  proof: text().max(exemptionProofLengthMax).optional(),
})
/** Why an order has no tax. */
export type OrderExemption = z.infer<typeof orderExemptionSchema>

/** All reasons for no tax, as documents, reports and the API name them. */
export const reasonSchema = z.enum([
  ...exemptionSchema.shape.reason.options,
  ...euSaleSchema.options,
  'voucher',
])

/** Returns the reason of an exemption, as documents, reports and the API name it. */
export function getReason({ reason, euSale, isVoucher }: OrderExemption): z.infer<typeof reasonSchema> {
  return isVoucher ? 'voucher' : (euSale ?? reason)
}

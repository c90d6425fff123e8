/** The tax exemption of a buyer, as a quote hook or staff give it. */

import { z } from '@hono/zod-openapi'
import { euSaleSchema, orderExemptionSchema, type OrderExemption } from '#node/shop/quotes/exemption.ts'

const { note, proof } = orderExemptionSchema.shape

/** The schema of `taxExemption`, in the result of a quote hook and in a staff order. */
export const buyerExemptionSchema = z
  .strictObject({
    reason: euSaleSchema.optional().describe('For goods or services to a company in the EU'),
    note: note.min(1).optional().describe('Invoices print it. Required without `reason`'),
    proof: proof.describe('How the buyer was checked, such as the answer of VIES. Only staff see it'),
  })
  .refine((given) => (given.reason ?? given.note) !== undefined, 'needs a reason or a note')

/** Converts a `taxExemption` to the form in which an order stores it. */
export function toOrderExemption({
  reason: euSale,
  ...texts
}: z.output<typeof buyerExemptionSchema>): OrderExemption {
  return { reason: 'other', euSale, note: texts.note ?? '', proof: texts.proof }
}

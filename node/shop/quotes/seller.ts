import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'

/** Schema of the seller as invoices name it. */
export const sellerSchema = z.object({
  name: text().min(1).max(200),
  /** The postal address, with line breaks. */
  address: text().max(1_000),
  taxId: text().max(100),
  /** Text for the foot of each invoice, such as a register entry or the reason why no tax is charged. */
  note: text().max(2_000),
})
/** The seller as invoices name it. */
export type Seller = z.infer<typeof sellerSchema>

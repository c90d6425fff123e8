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

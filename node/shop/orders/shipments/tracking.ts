/** The carrier and the tracking numbers of a shipment. */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** The most tracking numbers of one shipment. */
export const trackingNumbersMax = 20
/**
 * The maximum length of a tracking link, and of a tracking number, because staff may enter a link as the
 * number.
 */
export const trackingLengthMax = 500
/** A shipment's tracking. `carrier` is free text; the pages recognize some names. */
export const trackingSchema = z.object({
  carrier: text().max(100).optional(),
  tracking: text().max(trackingLengthMax).optional(),
  /** The link that staff have given for `tracking`. */
  url: text().max(trackingLengthMax).optional(),
  /** The tracking numbers of further boxes in the same shipment. */
  additionalTracking: z
    .array(text().max(trackingLengthMax))
    .max(trackingNumbersMax - 1)
    .optional(),
})
/** The carrier and tracking numbers of a shipment. */
export type Tracking = z.infer<typeof trackingSchema>

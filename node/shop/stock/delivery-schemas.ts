/** A delivery or a move, and what has become of its rows. */

import { z } from 'zod'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { text, variantIdSchema } from '#util/id-schemas.ts'
import { stockReferenceLengthMax, stockUnitsSchema } from './stock.ts'
import { storeIdSchema } from './stores.ts'

/** The most variants in one delivery, which is one log entry. */
export const deliveryRowsMax = variantsMax

const deliveryRowSchema = z.object({ variant: variantIdSchema, quantity: stockUnitsSchema })
/** The delivered units of one variant. */
export type DeliveryRow = z.infer<typeof deliveryRowSchema>

/** The schema of a {@link Delivery}. */
export const deliverySchema = z.object({
  /** Such as the number of the delivery note. */
  reference: text().min(1).max(stockReferenceLengthMax),
  /** The store that gets the units. */
  store: storeIdSchema.optional(),
  /** Set for a move: the stock that gives the units. */
  source: z.object({ store: storeIdSchema.optional() }).optional(),
  rows: z.array(deliveryRowSchema).min(1).max(deliveryRowsMax),
  today: z.iso.date(),
})
/** Units that arrive in one stock. `today` is the shop's day. */
export type Delivery = z.infer<typeof deliverySchema>

/**
 * What has become of a row of a delivery. Only `received` has changed anything:
 * - `repeated`: the delivery was received before.
 * - `preorder`: the stock, or the source of a move, already includes the expected units, so they have to be
 *   counted instead.
 * - `untracked`, `unknown`: the variant is not tracked, or not in the catalog.
 */
export const deliveryOutcomeSchema = z.enum(['received', 'repeated', 'preorder', 'untracked', 'unknown'])

/** The schema of a {@link DeliveryResult}. */
export const deliveryResultSchema = z.object({
  /** The day on which the same delivery was received before, if it was. */
  receivedOn: z.iso.date().optional(),
  /** For each of the delivery's rows, its outcome, and the quantity of the receiving stock afterward. */
  rows: z.array(z.object({ outcome: deliveryOutcomeSchema, quantity: z.int().nullable() })),
})
/** What a delivery has done. */
export type DeliveryResult = z.infer<typeof deliveryResultSchema>

/** A count, and what has become of its rows. */

import { z } from 'zod'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { text, variantIdSchema } from '#util/id-schemas.ts'
import { stockReferenceLengthMax, stockUnitsSchema } from './stock.ts'
import { storeIdSchema } from './stores.ts'

const countRowSchema = z.object({
  variant: variantIdSchema,
  /** The units that were counted. */
  onHand: stockUnitsSchema,
  /** Precondition: the units on hand that the count's author saw, or `*` for any. */
  expectedOnHand: z.union([z.int(), z.literal('*')]),
})
/** The counted units of one variant. */
export type CountRow = z.infer<typeof countRowSchema>

/** The schema of a {@link Count}. */
export const countSchema = z.object({
  store: storeIdSchema.optional(),
  /**
   * Names the count in the history. A row that has changed a quantity under this reference doesn't apply
   * again.
   */
  reference: text().min(1).max(stockReferenceLengthMax).optional(),
  rows: z.array(countRowSchema).min(1).max(variantsMax),
  today: z.iso.date(),
})
/** A count of some variants in one stock. `today` is the shop's day. */
export type Count = z.infer<typeof countSchema>

/**
 * What has become of a row of a count. Only `changed` has changed anything:
 * - `unchanged`: the shop had the counted units on hand.
 * - `repeated`: the row was applied before, under the same reference.
 * - `conflict`: the units on hand are not the expected ones, so the variant has to be counted again.
 * - `preorder`: a count of 0 is skipped, because the units have yet to arrive.
 * - `untracked`, `unknown`: the variant is not tracked, or not in the catalog.
 */
export const countOutcomeSchema = z.enum([
  'changed',
  'unchanged',
  'repeated',
  'conflict',
  'preorder',
  'untracked',
  'unknown',
])

/** The schema of a {@link CountedRow}. */
export const countedRowSchema = z.object({
  outcome: countOutcomeSchema,
  /** The quantity after the count, or null if the variant is untracked or unknown. */
  quantity: z.int().nullable(),
  committed: z.int(),
  /** What the count has added to the quantity. */
  delta: z.int(),
})
/** The result of one row of a count. */
export type CountedRow = z.infer<typeof countedRowSchema>

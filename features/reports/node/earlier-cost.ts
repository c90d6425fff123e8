/**
 * An **earlier cost** is a cost that a variant had until it was changed, removed or deleted with the variant.
 * It applies to the orders that were placed before then, and after the variant's previous earlier cost.
 */

import { z } from 'zod'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { text, variantIdSchema } from '#util/id-schemas.ts'

/** The most earlier costs on a page of their list, and in one correction. */
export const earlierCostsPerPageMax = 1_000

export const earlierCostSchema = z.object({
  id: z.int(),
  variant: variantIdSchema,
  /** The catalog version that replaced the cost, and when it did. */
  untilVersion: z.int(),
  until: text(),
  /** In minor units. */
  cost: z.int(),
  /** The variant's next earlier cost. Null if the variant's current cost followed. */
  nextCost: z.int().nullable(),
})
/** A cost that applies to a variant's earlier orders. */
export type EarlierCost = z.infer<typeof earlierCostSchema>

export const earlierCostQuerySchema = z.object({
  /** If set, only the costs of these variants are listed. */
  variants: z.array(variantIdSchema).max(variantsMax).optional(),
  beforeId: z.int().min(0).optional(),
  limit: z.int().min(1).max(earlierCostsPerPageMax),
})
/** A query for a page of earlier costs. */
export type EarlierCostQuery = z.infer<typeof earlierCostQuerySchema>

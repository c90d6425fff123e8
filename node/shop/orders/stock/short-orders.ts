/** The open orders for which a stock has too few units. */

import { z } from 'zod'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { storeIdSchema } from '#node/shop/stock/stores.ts'
import { orderIdSchema, text, variantIdSchema } from '#util/id-schemas.ts'

/** The most orders that are named for one variant. */
export const shortOrdersMax = 20

/** The schema of a {@link ShortOrdersQuery}. */
export const shortOrdersQuerySchema = z.object({
  store: storeIdSchema.optional(),
  variants: z.array(z.object({ variant: variantIdSchema, committed: z.int() })).max(variantsMax),
})
/** Some variants of one stock. The search ends when it has found their `committed` units. */
export type ShortOrdersQuery = z.infer<typeof shortOrdersQuerySchema>

/** The schema of a {@link ShortOrder}. */
export const shortOrderSchema = z.object({ id: orderIdSchema, number: text(), units: z.int() })
/** An open order, with the units of one variant that it has yet to ship. */
export type ShortOrder = z.infer<typeof shortOrderSchema>

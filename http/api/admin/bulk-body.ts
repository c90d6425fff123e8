import { z } from '@hono/zod-openapi'
import { productStatusSchema } from '../../../node/shop/catalog/product.ts'
import { priceAmountMax } from '../../../node/util/money.ts'
import { filterName, filterText, handleField } from '../../common/request-schemas.ts'

/** At most two decimals, because prices are computed in basis points. */
const percent = z
  .number()
  .min(-100)
  .max(1_000)
  .refine((value) => Math.abs(value * 100 - Math.round(value * 100)) < 1e-6, 'at most two decimal places')
const signedAmount = z.int().min(-priceAmountMax).max(priceAmountMax)

/** The request body of a bulk change: which products (handles or a filter), and the status or price change. */
export const bulkBody = z
  .strictObject({
    handles: z.array(handleField).min(1).max(10_000).optional(),
    filter: z
      .strictObject({
        q: filterText,
        category: filterName,
        tag: filterName,
        vendor: filterName,
        minPrice: z.int().min(0).max(priceAmountMax).optional(),
        maxPrice: z.int().min(0).max(priceAmountMax).optional(),
        status: productStatusSchema.optional(),
      })
      .optional()
      .describe('The filters of the product list; `{}` matches all products'),
    change: z.discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('status'), status: productStatusSchema }),
      z.strictObject({
        kind: z.literal('price-percent'),
        percent: percent.describe('Applied to every variant’s price, rounded half up to a minor unit'),
      }),
      z.strictObject({
        kind: z.literal('price-add'),
        amount: signedAmount.describe('Minor units'),
      }),
      z.strictObject({ kind: z.literal('price-set'), amount: z.int().min(0).max(priceAmountMax) }),
    ]),
    catalogVersion: z
      .int()
      .min(0)
      .optional()
      .describe(
        'The catalog version that you reviewed. Products changed since then are skipped. Required for price changes, except in a dry run',
      ),
  })
  .refine(
    ({ handles, filter }) => (handles === undefined) !== (filter === undefined),
    'either handles or filter',
  )
  .openapi('BulkChange')
/** A validated bulk change request. */
export type BulkBody = z.output<typeof bulkBody>

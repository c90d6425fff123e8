import { z } from '@hono/zod-openapi'
import { moneyResponse } from '../../common/response-schemas.ts'

/** Response schema of the corrected query that was searched when the original had no match. */
export const nearestSchema = z
  .object({
    q: z.string().openapi({ description: 'The words that were searched instead' }),
    fits: z
      .enum(['all', 'some'])
      .openapi({ description: '`some`: no product has all of these words either' }),
  })
  .openapi('Nearest', { description: 'With `nearest=true` only; null when products have all words of `q`' })

/** Response schema of the search suggestions. */
export const suggestionsSchema = z
  .object({
    products: z.array(
      z.object({
        handle: z.string(),
        title: z.string(),
        image: z.string().nullable(),
        price: moneyResponse.openapi({ description: 'Of the cheapest variant' }),
        hasOtherPrices: z.boolean(),
      }),
    ),
    categories: z.array(z.object({ name: z.string(), count: z.int() })),
    total: z.int().openapi({ description: 'Products that `GET /api/products?nearest=true` finds' }),
    nearest: nearestSchema.nullable(),
  })
  .openapi('Suggestions')

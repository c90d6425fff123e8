/** The response documents for searches and search boxes. */
import { z } from '@hono/zod-openapi'
import { moneyDocument } from '../kit/documents.ts'

export const nearestDocument = z
  .object({
    q: z.string().openapi({ description: 'The words that were searched instead' }),
    fits: z
      .enum(['all', 'some'])
      .openapi({ description: '`some`: no product has all of these words either' }),
  })
  .openapi('Nearest', { description: 'With `nearest=true` only; null when products have all words of `q`' })

export const suggestionsDocument = z
  .object({
    products: z.array(
      z.object({
        handle: z.string(),
        title: z.string(),
        image: z.string().nullable(),
        price: moneyDocument.openapi({ description: 'Of the cheapest variant' }),
        hasOtherPrices: z.boolean(),
      }),
    ),
    categories: z.array(z.object({ name: z.string(), count: z.int() })),
    total: z.int().openapi({ description: 'Products that `GET /api/products?nearest=true` finds' }),
    nearest: nearestDocument.nullable(),
  })
  .openapi('Suggestions')

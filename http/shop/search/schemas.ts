import { z } from '@hono/zod-openapi'
import { queryTextLengthMax } from '../../core/limits.ts'
import { moneyResponse } from '../../core/routes/money.ts'
import { responseObject } from '../../core/routes/response-schemas.ts'
import { pricePerUnitField, facetSchema, nearestSchema } from '../catalog/response-schemas.ts'

/** The query for search suggestions. */
export const suggestionsQuery = z.object({
  q: z.string().max(queryTextLengthMax).describe('The text typed so far'),
})

/** The response schema of search suggestions. */
export const suggestionsSchema = responseObject('Suggestions', {
  products: z.array(
    z.object({
      handle: z.string(),
      title: z.string(),
      variant: z.string().optional().describe('The id of the variant that `q` names, if any'),
      image: z.string().nullable(),
      price: moneyResponse.describe('The price of the cheapest variant'),
      pricePerUnit: pricePerUnitField,
      hasOtherPrices: z.boolean(),
      available: z.boolean().describe('False if every variant is sold out'),
    }),
  ),
  categories: facetSchema,
  total: z.int().describe('The total of `GET /api/products?nearest=true`'),
  nearest: nearestSchema.nullable(),
})

import { z } from '@hono/zod-openapi'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms,
} from '../../../node/shop/search/synonyms.ts'
import { productSizeBytesMax } from '../../core/limits.ts'
import { anybody } from '../../core/routes/endpoint.ts'
import { moneyResponse } from '../../core/routes/money.ts'
import { responseObject } from '../../core/routes/response-schemas.ts'
import { settingEndpoints } from '../../core/routes/setting-endpoints.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { pricePerUnitField, facetSchema, nearestSchema } from '../catalog/response-schemas.ts'
import { suggestionsQuery, suggest } from './actions.ts'

const groupsField = z
  .array(z.array(z.string().trim().min(1).max(synonymLengthMax)).min(2).max(synonymsPerGroupMax))
  .max(synonymGroupsMax)
  .openapi({ description: 'Groups of equivalent search terms', example: [['sofa', 'couch', 'settee']] })

/** The endpoints that read and replace the search synonyms. */
export const synonymRoutes = settingEndpoints('/api/admin/synonyms', synonyms, {
  get: { permission: 'catalog:read', summary: 'List the search synonyms' },
  put: {
    permission: 'catalog:write',
    summary: 'Replace all search synonyms',
    bodySizeBytesMax: productSizeBytesMax,
  },
  name: 'Synonyms',
  fields: { groups: groupsField },
  fromJson: ({ groups }) => groups,
  toJson: (groups) => ({ groups }),
})

/** The response schema of search suggestions. */
const suggestionsSchema = responseObject('Suggestions', {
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

/** The public endpoint for search suggestions. */
export const suggestionsRoute = anybody.get('/api/suggestions', {
  summary: 'Suggest products and categories for a partial query',
  cost: costs.search,
  search: 'nearest',
  cacheControl: 'no-cache',
  query: suggestionsQuery,
  responses: { 200: suggestionsSchema },
  handler: ({ shop, query }) => suggest(shop.node, query.q),
})

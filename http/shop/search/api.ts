import { z } from '@hono/zod-openapi'
import type { SharedContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { moneyResponse, serializeMoney } from '#http/core/routes/money.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { sharedEndpoint } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import type { ListedProduct } from '#http/shop/catalog/actions.ts'
import { findCheapestVariant, hasOtherPrices } from '#http/shop/catalog/prices.ts'
import { pricePerUnitField, facetSchema, nearestSchema } from '#http/shop/catalog/response-schemas.ts'
import { toOfferedProduct } from '#http/shop/catalog/shown-prices.ts'
import { serializePricePerUnit } from '#http/shop/catalog/unit-price.ts'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms,
} from '#node/shop/search/synonyms.ts'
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
    bodySizeBytesMax: largeJsonSizeBytesMax,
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
      price: moneyResponse.describe('The price of the cheapest variant that matches'),
      pricePerUnit: pricePerUnitField,
      hasOtherPrices: z.boolean(),
      available: z.boolean().describe('False if every variant that matches is sold out'),
    }),
  ),
  categories: facetSchema,
  total: z.int().describe('The total of `GET /api/products?nearest=true`'),
  nearest: nearestSchema.nullable(),
})

function serializeSuggestion(shop: SharedContext, { product: stored, variant, image }: ListedProduct) {
  const product = toOfferedProduct(shop, stored)
  const { price, unitPriceMeasurement } = findCheapestVariant(product)
  return {
    handle: product.handle,
    title: product.title,
    variant,
    image,
    price: serializeMoney(price.amount, getCurrency(shop)),
    pricePerUnit: serializePricePerUnit(price.amount, unitPriceMeasurement, getCurrency(shop)),
    hasOtherPrices: hasOtherPrices(product),
    available: product.variants.some(({ id }) => !shop.node.stock.isSoldOut(id)),
  }
}

/** The public endpoint for search suggestions. */
export const suggestionsRoute = sharedEndpoint('/api/suggestions', {
  summary: 'Suggest products and categories for a partial query',
  cost: costs.search,
  search: 'nearest',
  query: suggestionsQuery,
  response: suggestionsSchema,
  handler: ({ shop, query }) => {
    const found = suggest(shop.node, query.q)
    return { ...found, products: found.products.map((one) => serializeSuggestion(shop, one)) }
  },
})

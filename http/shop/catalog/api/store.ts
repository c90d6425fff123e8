/** The public catalog API. For speed, responses concatenate the stored product JSON instead of parsing it. */

import { anybody, JsonResult } from '../../../core/routes/endpoint.ts'
import { responseObject } from '../../../core/routes/response-schemas.ts'
import { revalidate } from '../../../core/routes/responses.ts'
import { suggest } from '../../search/actions.ts'
import { suggestionsQuery, suggestionsSchema } from '../../search/schemas.ts'
import { activeProduct } from '../actions.ts'
import { productResponse, facetSchema, productListResponse } from '../response-schemas.ts'
import { productsQuery } from '../schemas.ts'
import { serializeProductList, toProductResponse } from '../serializers.ts'

const categoriesResponse = responseObject('Categories', { items: facetSchema })

/** The public endpoints for products, categories and search suggestions. */
export const catalogRoutes = [
  anybody.get('/api/products', {
    summary: 'List, search and filter active products',
    query: productsQuery,
    responses: { 200: productListResponse },
    handler: ({ shop, query }) =>
      shop.responses.jsonText(serializeProductList(shop.node, query, 'active'), 200, {
        ...revalidate,
      }),
  }),
  anybody.get('/api/products/{handle}', {
    summary: 'Get an active product',
    responses: { 200: productResponse, 304: 'Not modified since the ETag in If-None-Match' },
    handler: ({ shop, context }) => toProductResponse(shop, context, activeProduct(shop, context)),
  }),
  anybody.get('/api/suggestions', {
    summary: 'Suggest products and categories for a partial query',
    query: suggestionsQuery,
    responses: { 200: suggestionsSchema },
    handler: ({ shop, query }) => new JsonResult(suggest(shop.node, query.q), revalidate),
  }),
  anybody.get('/api/categories', {
    summary: 'List the categories of active products, with their counts',
    responses: { 200: categoriesResponse },
    handler: ({ shop }) => new JsonResult({ items: shop.node.search.categories() }, revalidate),
  }),
]

/** The public catalog API. For speed, responses concatenate the stored product JSON instead of parsing it. */

import { parseHandle } from '../../../node/util/ids.ts'
import { anybody } from '../../core/routes/endpoint.ts'
import { checkQuery } from '../../core/routes/input.ts'
import { responseObject } from '../../core/routes/response-schemas.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { requireActiveProduct } from './actions.ts'
import { productResponse, facetSchema, productListResponse } from './response-schemas.ts'
import { productsQuery, pathHandle } from './schemas.ts'
import { serializeProductList, toProductResponse, serializeProduct } from './serializers.ts'

/** The response cache bypasses the router, which would reject unknown parameters. */
const cachedQuery = productsQuery.strict()
const categoriesResponse = responseObject('Categories', { items: facetSchema })

/** The public endpoints for products and categories. */
export const catalogRoutes = [
  anybody.get('/api/products', {
    summary: 'List, search and filter active products',
    cost: costs.search,
    search: 'either',
    cacheControl: 'no-cache',
    query: productsQuery,
    responses: { 200: productListResponse },
    cached: ({ node }, _parameter, query) => {
      if (node.search.preparingLists(query['q']) !== null) return null
      return { text: serializeProductList(node, checkQuery(query, cachedQuery)) }
    },
    handler: ({ shop, query }) => shop.responses.jsonText(serializeProductList(shop.node, query)),
  }),
  anybody.get('/api/products/{handle}', {
    summary: 'Get an active product',
    cost: costs.local,
    cacheControl: 'no-cache',
    responses: { 200: productResponse, 304: 'Not modified since the ETag in If-None-Match' },
    cached: (shop, handle) => serializeProduct(shop.node, requireActiveProduct(shop, parseHandle(handle))),
    handler: ({ shop, context }) =>
      toProductResponse(shop, context, requireActiveProduct(shop, pathHandle(context))),
  }),
  anybody.get('/api/categories', {
    summary: 'List the categories of active products, with their counts',
    cost: costs.search,
    cacheControl: 'no-cache',
    responses: { 200: categoriesResponse },
    handler: ({ shop }) => ({ items: shop.node.search.categories() }),
  }),
]

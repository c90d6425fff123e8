/** The public catalog API. For speed, responses concatenate the stored product JSON instead of parsing it. */

import { parseHandle } from '../../../node/util/ids.ts'
import { anybody } from '../../core/routes/endpoint.ts'
import { checkQuery } from '../../core/routes/input.ts'
import { responseObject } from '../../core/routes/response-schemas.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { activeProduct } from './actions.ts'
import { productResponse, facetSchema, productListResponse } from './response-schemas.ts'
import { productsQuery } from './schemas.ts'
import {
  serializeProductList,
  toProductResponse,
  serializeProduct,
  getSoldOutTest,
  formatProductEtag,
} from './serializers.ts'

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
      const isKnown = Object.keys(query).every((name) => Object.hasOwn(productsQuery.shape, name))
      if (!isKnown || node.search.preparingLists(query['q']) !== null) return null
      return { text: serializeProductList(node, checkQuery(query, productsQuery), 'active') }
    },
    handler: ({ shop, query }) => shop.responses.jsonText(serializeProductList(shop.node, query, 'active')),
  }),
  anybody.get('/api/products/{handle}', {
    summary: 'Get an active product',
    cost: costs.local,
    cacheControl: 'no-cache',
    responses: { 200: productResponse, 304: 'Not modified since the ETag in If-None-Match' },
    cached: ({ node }, handle) => {
      const product = node.catalog.product(parseHandle(handle))
      if (product?.status !== 'active') return null
      const text = serializeProduct(JSON.stringify(product), node.catalog.currency(), getSoldOutTest(node))
      return { text, etag: formatProductEtag(node, product) }
    },
    handler: ({ shop, context }) => toProductResponse(shop, context, activeProduct(shop, context)),
  }),
  anybody.get('/api/categories', {
    summary: 'List the categories of active products, with their counts',
    cost: costs.search,
    cacheControl: 'no-cache',
    responses: { 200: categoriesResponse },
    handler: ({ shop }) => ({ items: shop.node.search.categories() }),
  }),
]

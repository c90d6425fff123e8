/** The public catalog API. */

import { createItemsSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { JsonText, sharedEndpoint } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { listRelatedProducts, requirePathProduct } from './actions.ts'
import { productResponse, facetSchema, productListResponse } from './response-schemas.ts'
import { productsQuery } from './schemas.ts'
import { serializeProductList, serializeProduct, toApiProduct } from './serializers.ts'

const categoriesResponse = responseObject('Categories', { items: facetSchema })

/** The public endpoints for products and categories. */
export const catalogRoutes = [
  sharedEndpoint('/api/products', {
    summary: 'List, search and filter active products',
    cost: costs.search,
    search: 'either',
    query: productsQuery,
    response: productListResponse,
    handler: ({ shop, query }) => new JsonText(serializeProductList(shop, query)),
  }),
  sharedEndpoint('/api/products/{handle}', {
    summary: 'Get an active product',
    cost: costs.local,
    response: productResponse,
    handler: ({ shop, params }) => serializeProduct(shop, requirePathProduct(shop, params)),
  }),
  sharedEndpoint('/api/products/{handle}/related', {
    summary: 'List up to four available products that are similar to a product, the most similar first',
    cost: costs.search,
    response: createItemsSchema(productResponse),
    handler: ({ shop, params }) => ({
      items: listRelatedProducts(shop, requirePathProduct(shop, params)).map((one) =>
        toApiProduct(shop, one, 'shoppers'),
      ),
    }),
  }),
  sharedEndpoint('/api/categories', {
    summary: 'List the categories of active products, with their counts',
    cost: costs.search,
    response: categoriesResponse,
    handler: ({ shop }) => ({ items: shop.node.search.categories() }),
  }),
]

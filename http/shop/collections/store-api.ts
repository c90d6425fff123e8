import { createItemsSchema, pickFields } from '#http/core/routes/response-schemas.ts'
import { JsonText, sharedEndpoint } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { toScopedQuery } from '#http/shop/catalog/actions.ts'
import { productListResponse } from '#http/shop/catalog/response-schemas.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import { serializeProductList } from '#http/shop/catalog/serializers.ts'
import { collectionSchema, type CollectionSummary } from '#node/shop/collections/collection.ts'

const collectionResponse = collectionSchema
  .pick({ handle: true, title: true, description: true, image: true, sort: true, inMenu: true })
  .required()
  .openapi('Collection')

const serializeCollection = (collection: CollectionSummary) => pickFields(collectionResponse, collection)

/** The public endpoints for collections. */
export const collectionRoutes = [
  sharedEndpoint('/api/collections', {
    summary: 'List the published collections, in menu order',
    cost: costs.local,
    responses: { 200: createItemsSchema(collectionResponse) },
    handler: ({ shop }) => ({ items: shop.node.collections.published.map(serializeCollection) }),
  }),
  sharedEndpoint('/api/collections/{handle}', {
    summary: 'Get a published collection',
    cost: costs.local,
    responses: { 200: collectionResponse },
    handler: ({ shop, params }) =>
      serializeCollection(shop.node.collections.requirePublished(params['handle'])),
  }),
  sharedEndpoint('/api/collections/{handle}/products', {
    summary:
      'List, search and filter the active products of a collection. The default order is the collection’s',
    cost: costs.search,
    search: 'either',
    query: productsQuery,
    responses: { 200: productListResponse },
    handler: ({ shop, params, query }) => {
      const wanted = toScopedQuery(shop.node.collections.requirePublished(params['handle']), query)
      return new JsonText(serializeProductList(shop, query, wanted))
    },
  }),
]

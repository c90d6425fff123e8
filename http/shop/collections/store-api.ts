import { pageQuery } from '#http/core/routes/request-schemas.ts'
import { createListSchema, pickFields } from '#http/core/routes/response-schemas.ts'
import { JsonText, sharedEndpoint } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { toScopedQuery } from '#http/shop/catalog/actions.ts'
import { productListResponse } from '#http/shop/catalog/response-schemas.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import { measureSent, serializeProductList } from '#http/shop/catalog/serializers.ts'
import { collectionSchema, type CollectionSummary } from '#node/shop/collections/collection.ts'
import { takePage } from '#util/batches.ts'
import { invalidField } from '#util/field-errors.ts'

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
    query: pageQuery.pick({ cursor: true }),
    response: createListSchema(collectionResponse),
    handler: ({ shop, query: { cursor } }) => {
      const all = shop.node.collections.published
      const first = cursor === undefined ? 0 : all.findIndex(({ handle }) => handle === cursor)
      if (first < 0)
        throw invalidField('cursor', 'the cursor does not belong to this list; start again without it')
      const items = takePage(all.slice(first).map(serializeCollection), (item) =>
        measureSent(shop, JSON.stringify(item), '/api/collections'),
      )
      return { items, next: all[first + items.length]?.handle ?? null }
    },
  }),
  sharedEndpoint('/api/collections/{handle}', {
    summary: 'Get a published collection',
    cost: costs.local,
    response: collectionResponse,
    handler: ({ shop, params }) =>
      serializeCollection(shop.node.collections.requirePublished(params['handle'])),
  }),
  sharedEndpoint('/api/collections/{handle}/products', {
    summary:
      'List, search and filter the active products of a collection. The default order is the collection’s',
    cost: costs.search,
    search: 'either',
    query: productsQuery,
    response: productListResponse,
    handler: ({ shop, params, query }) => {
      const wanted = toScopedQuery(shop.node.collections.requirePublished(params['handle']), query)
      return new JsonText(serializeProductList(shop, query, wanted))
    },
  }),
]

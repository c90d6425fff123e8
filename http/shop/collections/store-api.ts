import { z } from '@hono/zod-openapi'
import { bodySchemas, collectionSchema, type Collection } from '../../../node/shop/collections/collection.ts'
import { anybody } from '../../core/routes/endpoint.ts'
import { pickFields } from '../../core/routes/response-schemas.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { productListResponse } from '../catalog/response-schemas.ts'
import { productsQuery } from '../catalog/schemas.ts'
import { serializeProductList } from '../catalog/serializers.ts'
import { toScopedQuery } from './actions.ts'

const collectionResponse = collectionSchema
  .pick({ handle: true, title: true, description: true, image: true, sort: true, inMenu: true })
  .required()
  .openapi('Collection')

/** Response schema of the home page. */
export const homeResponse = bodySchemas.home.required().openapi('HomePage')

const serializeCollection = (collection: Collection) => pickFields(collectionResponse, collection)

/** The public endpoints for collections and the home page. */
export const collectionRoutes = [
  anybody.get('/api/collections', {
    summary: 'List the published collections, in menu order',
    cost: costs.local,
    cacheControl: 'no-cache',
    responses: { 200: z.object({ items: z.array(collectionResponse) }) },
    handler: ({ shop }) => ({ items: shop.node.collections.published.map(serializeCollection) }),
  }),
  anybody.get('/api/collections/{handle}', {
    summary: 'Get a published collection',
    cost: costs.local,
    cacheControl: 'no-cache',
    responses: { 200: collectionResponse },
    handler: ({ shop, context }) =>
      serializeCollection(shop.node.collections.requirePublished(context.req.param('handle'))),
  }),
  anybody.get('/api/collections/{handle}/products', {
    summary:
      'List, search and filter the active products of a collection. The default order is the collection’s',
    cost: costs.search,
    search: 'either',
    cacheControl: 'no-cache',
    query: productsQuery,
    responses: { 200: productListResponse },
    handler: ({ shop, context, query }) => {
      const wanted = toScopedQuery(shop.node.collections.requirePublished(context.req.param('handle')), query)
      return shop.responses.jsonText(serializeProductList(shop.node, query, wanted))
    },
  }),
  anybody.get('/api/home', {
    summary: 'Get the home page: its welcome, and the handles of its published collections',
    cost: costs.local,
    cacheControl: 'no-cache',
    responses: { 200: homeResponse },
    handler: ({ shop }) => {
      const { home, featured } = shop.node.collections
      return { ...home, collections: featured.map(({ handle }) => handle) }
    },
  }),
]

import { z } from '@hono/zod-openapi'
import { bodySchemas, collectionSchema, type Collection } from '../../../node/shop/collections/collection.ts'
import { anybody, JsonResult } from '../../core/routes/endpoint.ts'
import { revalidate } from '../../core/routes/responses.ts'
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

function serializeCollection({ handle, title, description, image, sort, inMenu }: Collection): object {
  return { handle, title, description, image, sort, inMenu }
}

/** The public endpoints for collections and the home page. */
export const collectionRoutes = [
  anybody.get('/api/collections', {
    summary: 'List the published collections, in menu order',
    responses: { 200: z.object({ items: z.array(collectionResponse) }) },
    handler: ({ shop }) =>
      new JsonResult({ items: shop.node.collections.published.map(serializeCollection) }, revalidate),
  }),
  anybody.get('/api/collections/{handle}', {
    summary: 'Get a published collection',
    responses: { 200: collectionResponse },
    handler: ({ shop, context }) => {
      const collection = shop.node.collections.requirePublished(context.req.param('handle'))
      return new JsonResult(serializeCollection(collection), revalidate)
    },
  }),
  anybody.get('/api/collections/{handle}/products', {
    summary:
      'List, search and filter the active products of a collection. The default order is the collection’s',
    query: productsQuery,
    responses: { 200: productListResponse },
    handler: ({ shop, context, query }) => {
      const wanted = toScopedQuery(shop.node.collections.requirePublished(context.req.param('handle')), query)
      return shop.responses.jsonText(serializeProductList(shop.node, query, 'active', wanted), 200, {
        ...revalidate,
      })
    },
  }),
  anybody.get('/api/home', {
    summary: 'Get the home page: its welcome, and the handles of its published collections',
    responses: { 200: homeResponse },
    handler: ({ shop: { node } }) => {
      const { home } = node.collections
      const handles = home.collections.filter((handle) => node.collections.find(handle)?.published === true)
      return new JsonResult({ ...home, collections: handles }, revalidate)
    },
  }),
]

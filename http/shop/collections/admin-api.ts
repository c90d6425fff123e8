import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import {
  bodySchemas,
  collectionHandleSchema,
  collectionSchema,
  collectionSorts,
  collectionsMax,
  type Collection,
  type HomePage,
  getRevision,
  requireRevision,
} from '../../../node/shop/collections/collection.ts'
import { SoukError } from '../../../node/util/errors.ts'
import type { AppContext } from '../../core/context.ts'
import { administrator } from '../../core/routes/endpoint.ts'
import { check, requireSameAsPath } from '../../core/routes/input.ts'
import { ifMatchHeader, readIfMatch, replaceSpec, toEtagHeader } from '../../core/routes/versions.ts'
import { homeResponse } from './store-api.ts'

const listPath = '/api/admin/collections'
const bodySizeBytesMax = 512 * 1024
const positionField = z.int().min(1).max(collectionsMax)

const collectionBody = bodySchemas.collection.extend({
  handle: z.string().optional(),
  sort: z.enum(collectionSorts).optional().describe('Default: `title` with a filter, otherwise `manual`'),
  position: positionField.optional().describe('The place in the menu, from 1. Default: as before, or last'),
})
const collectionResponse = collectionSchema
  .required()
  .extend({ position: positionField })
  .openapi('AdminCollection')

function serializeCollection({ node }: AppContext, collection: Collection): object {
  const index = node.collections.all.findIndex(({ handle }) => handle === collection.handle)
  // The local replica may not have a new collection yet.
  return { ...collection, position: (index < 0 ? node.collections.all.length : index) + 1 }
}

function toResponse(shop: AppContext, collection: Collection): Response {
  return shop.responses.json(
    serializeCollection(shop, collection),
    200,
    toEtagHeader(getRevision(collection)),
  )
}

function toHomeResponse({ responses }: AppContext, home: HomePage): Response {
  return responses.json(home, 200, toEtagHeader(getRevision(home)))
}

async function put(
  shop: AppContext,
  context: Context,
  body: z.output<typeof collectionBody>,
): Promise<Response> {
  const path = z.object({ handle: collectionHandleSchema })
  const { handle } = check(path, { handle: context.req.param('handle') }, 'path')
  requireSameAsPath('handle', handle, body.handle)
  const next = collectionSchema.parse({
    ...body,
    handle,
    sort: body.sort ?? (body.filter === null ? 'manual' : 'title'),
  })
  const change = (current: Collection | null): Collection => {
    if (current === null && context.req.header('if-match') !== undefined)
      throw new SoukError('precondition-failed', 'there is no such collection')
    requireRevision(current, next, readIfMatch(context))
    return next
  }
  return toResponse(shop, await shop.node.collections.put(handle, change, body.position))
}

/** The endpoints that read and change collections and the home page. */
export const adminCollectionRoutes = [
  administrator('catalog:read').get(listPath, {
    summary: 'List all collections, in menu order',
    responses: { 200: z.object({ items: z.array(collectionResponse) }) },
    handler: ({ shop }) => ({
      items: shop.node.collections.all.map((one) => serializeCollection(shop, one)),
    }),
  }),
  administrator('catalog:read').get(`${listPath}/{handle}`, {
    summary: 'Get a collection',
    responses: { 200: collectionResponse },
    handler: ({ shop, context }) =>
      toResponse(shop, shop.node.collections.require(context.req.param('handle'))),
  }),
  administrator('catalog:write').put(`${listPath}/{handle}`, {
    ...replaceSpec,
    summary: 'Create or replace a collection: a saved filter, or chosen products in order',
    body: collectionBody,
    bodySizeBytesMax,
    responses: { 200: collectionResponse },
    handler: async ({ shop, context, body }) => await put(shop, context, body),
  }),
  administrator('catalog:write').delete(`${listPath}/{handle}`, {
    summary: 'Delete a collection, and take it off the home page. Its products stay',
    headers: ifMatchHeader,
    responses: { 204: 'Deleted' },
    problems: ['not-found', ...replaceSpec.problems],
    handler: ({ shop, context }) =>
      shop.node.collections.delete(context.req.param('handle') ?? '', readIfMatch(context)),
  }),
  administrator('catalog:read').get('/api/admin/home', {
    summary: 'Get the home page: its welcome and its collections',
    responses: { 200: homeResponse },
    handler: ({ shop }) => toHomeResponse(shop, shop.node.collections.home),
  }),
  administrator('catalog:write').put('/api/admin/home', {
    ...replaceSpec,
    summary: 'Replace the home page. An empty object restores the default',
    body: bodySchemas.home,
    responses: { 200: homeResponse },
    handler: async ({ shop, context, body }) =>
      toHomeResponse(shop, await shop.node.collections.putHome(body, readIfMatch(context))),
  }),
]

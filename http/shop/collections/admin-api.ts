import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { administrator, JsonResult, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { check, pathParameter, requireSameAsPath } from '#http/core/routes/input.ts'
import { createItemsSchema } from '#http/core/routes/response-schemas.ts'
import { ifMatchHeader, readIfMatch, replaceSpec, toEtagHeader } from '#http/core/routes/versions.ts'
import {
  bodySchemas,
  collectionHandleSchema,
  collectionSchema,
  collectionSorts,
  collectionsMax,
  type Collection,
  collectionRecords,
} from '#node/shop/collections/collection.ts'
import { getRevision, requireRevision } from '#node/shop/records/revisions.ts'
import { SoukError } from '#util/errors.ts'

const listPath = '/api/admin/collections'
const bodySizeBytesMax = 512 * 1024
const positionField = z.int().min(1).max(collectionsMax)

const collectionBody = bodySchemas.collection.extend({
  handle: z
    .string()
    .optional()
    .describe('Another handle than that in the path leaves a redirect at the old URL'),
  sort: z.enum(collectionSorts).optional().describe('Default: `title` with a filter, otherwise `manual`'),
  position: positionField.optional().describe('The place in the menu, from 1. Default: as before, or last'),
})
const collectionResponse = collectionSchema
  .required()
  .extend({ position: positionField })
  .openapi('AdminCollection')

function toResult(shop: AppContext, collection: Collection): JsonResult {
  const { records, collections } = shop.node
  // If this node's replica doesn't have the new collection yet, report the last position.
  const position = records.findPosition(collectionRecords, collection.handle) ?? collections.all.length + 1
  return new JsonResult({ ...collection, position }, toEtagHeader(getRevision(collection)))
}

async function put({ shop, context, body }: AdminRequest<typeof collectionBody>) {
  const path = z.object({ handle: collectionHandleSchema })
  const { handle } = check(path, { handle: context.req.param('handle') }, 'path')
  const wanted = check(path, { handle: body.handle ?? handle }, 'body')
  const { sort = body.filter === null ? 'manual' : 'title' } = body
  const next = collectionSchema.parse({ ...body, ...wanted, sort })
  const change = (current: Collection | null): Collection => {
    if (current === null) requireSameAsPath('handle', handle, body.handle)
    if (current === null && context.req.header('if-match') !== undefined)
      throw new SoukError('precondition-failed', 'there is no such collection')
    requireRevision(current, next, readIfMatch(context))
    return next
  }
  return toResult(shop, await shop.node.collections.put(handle, change, body.position))
}

/** The endpoints that read and change collections. */
export const adminCollectionRoutes = [
  administrator('catalog:read').get(listPath, {
    summary: 'List all collections, in menu order',
    response: createItemsSchema(collectionResponse),
    handler: async ({ shop }) => {
      const { value } = await shop.node.records.readAll(collectionRecords)
      const items = value.map((collection, index) => ({ ...collection, position: index + 1 }))
      return shop.responses.jsonList({ items }, 'items')
    },
  }),
  administrator('catalog:read').get(`${listPath}/{handle}`, {
    summary: 'Get a collection',
    response: collectionResponse,
    handler: ({ shop, context }) =>
      toResult(shop, shop.node.collections.require(context.req.param('handle'))),
  }),
  administrator('catalog:write').put(`${listPath}/{handle}`, {
    ...replaceSpec,
    summary: 'Create or replace a collection: a saved filter, or chosen products in order',
    body: collectionBody,
    bodySizeBytesMax,
    response: collectionResponse,
    handler: put,
  }),
  administrator('catalog:write').delete(`${listPath}/{handle}`, {
    summary: 'Delete a collection, and take it off the home page. Its products stay',
    headers: ifMatchHeader,
    response: 'Deleted',
    problems: ['not-found', ...replaceSpec.problems],
    handler: ({ shop, context }) =>
      shop.node.collections.delete(pathParameter(context, 'handle'), readIfMatch(context)),
  }),
]

import { z } from '@hono/zod-openapi'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { computeCommandId, idempotencyKey, requireSameAsPath, toOwnEtag } from '#http/core/routes/input.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { changeHeaders, pageQuery } from '#http/core/routes/request-schemas.ts'
import { createListSchema } from '#http/core/routes/response-schemas.ts'
import type { ProductChange } from '#node/shop/catalog/product.ts'
import { hasErrorCode, SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { parseHandle, type Handle } from '#util/ids.ts'
import { commitProductChange, readHistory, toProductQuery, requireProduct, toHandles } from './actions.ts'
import { toProductFields, toProductPatch } from './product-input.ts'
import { productResponse, productListResponse, catalogHistoryResponse } from './response-schemas.ts'
import {
  catalogWriteProblems,
  pathHandle,
  adminProductsQuery,
  productBody,
  productPatchBody,
  historyQuery,
} from './schemas.ts'
import { serializeProductList, toAudience, toProductResponse } from './serializers.ts'

/**
 * Returns the catalog version in a product's ETag, or null for any other tag. It ignores the ETag's optional
 * suffix, which reflects the variants' availability, so that a variant selling out doesn't make a conditional
 * write fail.
 */
function parseEtag(tag: string): number | null {
  const digits = /^"(\d{1,15})(?:-[0-9a-f]{12})?"$/.exec(toOwnEtag(tag))?.[1]
  return digits === undefined ? null : Number(digits)
}

/**
 * Converts If-Match and If-None-Match (RFC 9110, 13.1.1 and 13.1.2) to a change's precondition. A change can
 * require only one version. So if If-Match lists several ETags, this picks the one that matches the product's
 * current version on this node, or else the first. An unrecognized ETag becomes version 0, which never
 * matches.
 */
function parsePrecondition({ shop, context }: AdminRequest, handle: Handle): Pick<ProductChange, 'ifMatch'> {
  const ifMatch = context.req.header('if-match')?.trim()
  const ifNoneMatch = context.req.header('if-none-match')?.trim()
  if (ifNoneMatch !== undefined && (ifNoneMatch !== '*' || ifMatch !== undefined))
    throw invalidField('If-None-Match', 'a write accepts only *, and not together with If-Match')
  if (ifMatch === undefined) return ifNoneMatch === undefined ? {} : { ifMatch: 'none' }
  if (ifMatch === '*') return { ifMatch }
  const tags = ifMatch.split(',').map((tag) => tag.trim())
  if (!tags.every((tag) => /^(W\/)?"[^"]*"$/.test(tag))) throw invalidField('If-Match', 'not an entity tag')
  const versions = tags.map(parseEtag)
  const local = shop.node.catalog.product(handle)?.catalogVersion
  return { ifMatch: versions.find((version) => version !== null && version === local) ?? versions[0] ?? 0 }
}

async function commit({ shop, context, staff }: AdminRequest, change: ProductChange) {
  const key = idempotencyKey(context)
  const id = key === undefined ? undefined : computeCommandId('product', [key, context.req.method, change])
  return await commitProductChange(shop, change, staff.name, id)
}

/**
 * Commits a change, and responds with the product as that change left it, even if the product has been
 * changed again since.
 */
async function write(request: AdminRequest, change: ProductChange): Promise<Response> {
  const { version } = await commit(request, change)
  const { catalog } = request.shop.node
  const product = catalog.productAt(change.handle, version) ?? catalog.product(change.handle)
  if (product === null || catalog.version() < version)
    throw new SoukError(
      'outcome-unknown',
      `change saved in catalog version ${version}, but this node cannot return the product`,
    )
  return toProductResponse(request, product)
}

function productNotFound(cause?: unknown): SoukError {
  return new SoukError('not-found', 'there is no such product', {}, { cause })
}

const changeEndpoint = {
  headers: changeHeaders.extend({
    'If-Match': z.string().optional(),
    'If-None-Match': z.literal('*').optional(),
  }),
  bodySizeBytesMax: largeJsonSizeBytesMax,
  cacheControl: 'no-cache',
  response: productResponse,
  problems: catalogWriteProblems,
} as const

/** The admin endpoints that list, read and change products of any status, and list their changes. */
export const productRoutes = [
  administrator('catalog:read').get('/api/admin/products', {
    summary: 'List products of any status',
    search: 'either',
    query: adminProductsQuery,
    response: productListResponse,
    handler: ({ shop, query, staff }) =>
      shop.responses.jsonText(
        serializeProductList(shop, query, toProductQuery(query, query.status), toAudience(staff)),
      ),
  }),
  administrator('catalog:read').get('/api/admin/products/{handle}', {
    summary: 'Get a product of any status',
    cacheControl: 'no-cache',
    response: productResponse,
    otherResponses: { 304: 'Not modified' },
    handler: (request) =>
      toProductResponse(request, requireProduct(request.shop, pathHandle(request.context))),
  }),
  administrator('catalog:write').put('/api/admin/products/{handle}', {
    ...changeEndpoint,
    summary: 'Create or replace a product',
    body: productBody,
    handler: async (request) => {
      const handle = parseHandle(request.context.req.param('handle'))
      requireSameAsPath('handle', handle, request.body.handle)
      const fields = toProductFields(request.body, request.shop.node.catalog.currency())
      return await write(request, { op: 'replace', handle, fields, ...parsePrecondition(request, handle) })
    },
  }),
  administrator('catalog:write').patch('/api/admin/products/{handle}', {
    ...changeEndpoint,
    summary:
      'Update a product (JSON Merge Patch, RFC 7396). Another `handle` leaves a redirect at the old URL',
    body: productPatchBody,
    bodyTypes: ['application/merge-patch+json', 'application/json'],
    handler: async (request) => {
      const handle = pathHandle(request.context)
      const given = parsePrecondition(request, handle)
      const fields = toProductPatch(request.body, request.shop.node.catalog.currency())
      const change: ProductChange = {
        op: 'merge',
        ...toHandles(handle, request.body.handle),
        fields,
        ifMatch: '*',
        ...given,
      }
      return await write(request, change).catch((error: unknown) => {
        // Respond with 404 if the precondition that failed was our own default, `ifMatch: '*'`, and not the
        // client's. That default fails only if the product does not exist.
        const isMissing = given.ifMatch === undefined && hasErrorCode(error, 'precondition-failed')
        throw isMissing ? productNotFound(error) : error
      })
    },
  }),
  administrator('catalog:write').delete('/api/admin/products/{handle}', {
    ...changeEndpoint,
    summary: 'Delete a product',
    response: 'Deleted',
    handler: async (request) => {
      const handle = pathHandle(request.context)
      const { outcome } = await commit(request, {
        op: 'delete',
        handle,
        ...parsePrecondition(request, handle),
      })
      if (outcome === 'absent') throw productNotFound()
    },
  }),
  administrator('catalog:read').get('/api/admin/history', {
    summary: 'List catalog changes, newest first. The last 200,000 are retained',
    query: historyQuery,
    response: createListSchema(catalogHistoryResponse),
    problems: ['no-primary'],
    handler: (request) => readHistory(request, omitUndefined(request.query)),
  }),
  administrator('catalog:read').get('/api/admin/products/{handle}/history', {
    summary: 'List the changes of a product, even a deleted one, newest first',
    query: pageQuery,
    response: createListSchema(catalogHistoryResponse),
    problems: lookupProblems,
    handler: (request) =>
      readHistory(request, { ...omitUndefined(request.query), handle: pathHandle(request.context) }),
  }),
]

/** Products of every status, and their changes. */
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { ProductChange, ProductOutcome } from '../../../node/catalog/product.ts'
import { Fault, isFault } from '../../../node/kit/faults.ts'
import type { CommandId, Handle } from '../../../node/kit/ids.ts'
import { parseHandle } from '../../../node/kit/ids.ts'
import { listText, productAnswer, productList, versionOf } from '../../catalog/routes.ts'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import { productDocument } from '../../kit/documents.ts'
import { commandIdOf, idempotencyKey, invalidField, pathHandle, requireSameAsPath } from '../../kit/input.ts'
import { productSizeBytesMax } from '../../kit/limits.ts'
import { adminProductsQuery, changeHeaders, productBody, productPatchBody } from '../../kit/schemas.ts'
import type { Staff } from '../../guard/staff.ts'
import type { Shop } from '../../shop.ts'
import { fieldsOf, mergeOf } from './documents.ts'

/** An entity tag is the catalog version that last changed the product. */
function versionOfTag(tag: string): number | null {
  const digits = /^"(\d{1,15})"$/.exec(tag)?.[1]
  return digits === undefined ? null : Number(digits)
}

/**
 * RFC 9110, sections 13.1.1 and 13.1.2. The log compares one version, so of a list the one that this node has counts. A
 * weak or foreign tag stands for version 0, which no product has.
 */
function preconditionOf({ shop, context }: Asked, handle: Handle): Pick<ProductChange, 'ifMatch'> {
  const ifMatch = context.req.header('if-match')?.trim()
  const ifNoneMatch = context.req.header('if-none-match')?.trim()
  if (ifNoneMatch !== undefined && (ifNoneMatch !== '*' || ifMatch !== undefined))
    throw invalidField('If-None-Match', 'a change takes only *, and not together with If-Match')
  if (ifMatch === undefined) return ifNoneMatch === undefined ? {} : { ifMatch: 'none' }
  if (ifMatch === '*') return { ifMatch }
  const tags = ifMatch.split(',').map((tag) => tag.trim())
  if (!tags.every((tag) => /^(W\/)?"[^"]*"$/.test(tag))) throw invalidField('If-Match', 'not an entity tag')
  const versions = tags.map(versionOfTag)
  const text = shop.replica.catalog.productJson(handle)
  const here = text === null ? null : Number(versionOf(text))
  return { ifMatch: versions.find((version) => version !== null && version === here) ?? versions[0] ?? 0 }
}

/** `version` is that of the catalog afterwards. */
type Changed = ProductOutcome & { readonly version: number }

/** Throws the fault of a rejected change. Changes with one id are made once. */
export async function runChange(
  shop: Shop,
  change: ProductChange,
  by: string,
  id?: CommandId,
): Promise<Changed> {
  const { outcomes, version } = await shop.replica.catalog.change([change], by, id)
  const outcome = outcomes[0]
  if (outcome === undefined) throw new Error('a change has no outcome')
  if (outcome.outcome !== 'rejected') return { ...outcome, version }
  throw new Fault(outcome.code ?? 'invalid-request', outcome.reason ?? 'the change was rejected')
}

type Asked = { readonly shop: Shop; readonly context: Context }

async function run(
  { shop, context, staff }: Asked & { readonly staff: Staff },
  change: ProductChange,
): Promise<Changed> {
  const key = idempotencyKey(context)
  const id = key === undefined ? undefined : commandIdOf('product', [key, context.req.method, change])
  return await runChange(shop, change, staff.name, id)
}

/** The product as this change left it, even if somebody has changed it since. */
function changedProduct({ shop, context }: Asked, handle: Handle, { version }: Changed): Response {
  const { catalog } = shop.replica
  const text = catalog.productAt(handle, version) ?? catalog.productJson(handle)
  if (text === null || catalog.version() < version)
    throw new Fault('outcome-unknown', `changed in version ${version}, which this node can not show`)
  return productAnswer(shop, context, text)
}

function missing(cause?: unknown): Fault {
  return new Fault('not-found', 'there is no such product', {}, { cause })
}

const changing = {
  headers: changeHeaders.extend({
    'If-Match': z.string().optional(),
    'If-None-Match': z.literal('*').optional(),
  }),
  bodySizeBytesMax: productSizeBytesMax,
  answers: { 200: productDocument },
  problems: [
    'not-found',
    'precondition-failed',
    'conflict',
    'no-primary',
    'outcome-unknown',
    'overloaded',
    'disk-full',
  ],
} as const

export const productRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/products', {
    summary: 'Products of every status',
    query: adminProductsQuery,
    answers: { 200: productList },
    handler: ({ shop, query }) => shop.answers.jsonText(listText(shop.replica.catalog, query, query.status)),
  }),
  administrator.get('/api/admin/products/{handle}', {
    summary: 'One product of any status',
    answers: { 200: productDocument, 304: 'Not changed' },
    problems: ['not-found'],
    handler: ({ shop, context }) => {
      const text = shop.replica.catalog.productJson(pathHandle(context))
      if (text === null) throw missing()
      return productAnswer(shop, context, text)
    },
  }),
  administrator.put('/api/admin/products/{handle}', {
    ...changing,
    summary: 'Creates or replaces a product',
    body: productBody,
    handler: async (asked) => {
      const handle = parseHandle(asked.context.req.param('handle'))
      requireSameAsPath('handle', handle, asked.body.handle)
      const fields = fieldsOf(asked.body, asked.shop.replica.catalog.currency())
      const changed = await run(asked, { op: 'replace', handle, fields, ...preconditionOf(asked, handle) })
      return changedProduct(asked, handle, changed)
    },
  }),
  administrator.patch('/api/admin/products/{handle}', {
    ...changing,
    summary: 'Changes a product (JSON Merge Patch, RFC 7396)',
    body: productPatchBody,
    bodyTypes: ['application/merge-patch+json', 'application/json'],
    handler: async (asked) => {
      const handle = pathHandle(asked.context)
      requireSameAsPath('handle', handle, asked.body.handle)
      const given = preconditionOf(asked, handle)
      const fields = mergeOf(asked.body, asked.shop.replica.catalog.currency())
      const change = { op: 'merge', handle, fields, ifMatch: '*', ...given } as const
      const changed = await run(asked, change).catch((error: unknown) => {
        // Without a condition of its own, a patch only asks for a product that exists.
        const isMissing =
          given.ifMatch === undefined && isFault(error) && error.code === 'precondition-failed'
        throw isMissing ? missing(error) : error
      })
      return changedProduct(asked, handle, changed)
    },
  }),
  administrator.delete('/api/admin/products/{handle}', {
    ...changing,
    summary: 'Deletes a product',
    answers: { 204: 'Deleted' },
    handler: async (asked) => {
      const handle = pathHandle(asked.context)
      const { outcome } = await run(asked, { op: 'delete', handle, ...preconditionOf(asked, handle) })
      if (outcome === 'absent') throw missing()
      return asked.shop.answers.empty(204)
    },
  }),
]

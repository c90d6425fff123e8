/**
 * Generates the admin API (list, get, put and delete) for one kind of record. A record is a replicated JSON
 * document that staff edit, such as a collection or a content page. Its revision is its ETag.
 */

import { z } from '@hono/zod-openapi'
import type { Permission } from '#http/core/auth/roles.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import type { RecordKind, Stored } from '#node/api.ts'
import { takePage } from '#util/batches.ts'
import { SoukError, notFound, requireFound } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { administrator, JsonResult } from './endpoint.ts'
import { check, readHeader, requireSameAsPath } from './input.ts'
import { pageQuery, requestObject } from './request-schemas.ts'
import { createListSchema, responseObject } from './response-schemas.ts'
import { ifMatchHeader, readIfMatch, replaceSpec, toEtagHeader } from './versions.ts'

type Options = {
  /** The name of a record's schema in the OpenAPI document, such as `SizeGuide`. */
  readonly name: string
  readonly read: Permission
  readonly write: Permission
  /** The schemas of a request's fields, if they are stricter than those of the stored record. */
  readonly fields?: z.ZodRawShape
  /** False if the feature has its own `GET` for the list. */
  readonly hasList?: false
}

function toResult({ value, revision }: Stored<unknown>): JsonResult {
  return new JsonResult(value, toEtagHeader(revision))
}

function getId({ idField }: { readonly idField: string }, record: unknown): string {
  return (record as Record<string, string>)[idField]!
}

function listEndpoint<Value>(path: string, kind: RecordKind<Value>, read: Permission, response: z.ZodType) {
  return administrator(read).get(path, {
    summary: `List the ${kind.plural}, in order`,
    query: pageQuery,
    response: createListSchema(response),
    handler: ({ shop: { node }, query: { cursor, limit } }) => {
      const all = node.records.list(kind)
      const first = cursor === undefined ? 0 : all.findIndex((one) => getId(kind, one) === cursor) + 1
      if (cursor !== undefined && first === 0)
        throw invalidField('cursor', 'the cursor does not belong to this list; start again without it')
      const ids = all.slice(first, first + limit).map((one) => getId(kind, one))
      const items = takePage(ids.values().map((id) => node.records.find(kind, id)?.value))
      const next = first + items.length < all.length ? ids[items.length - 1] : null
      return { items: items.filter((item) => item !== undefined), next }
    },
  })
}

/** Returns `GET PATH`, which lists a page of records, and `GET`, `PUT` and `DELETE` for `PATH/{ID}`. */
export function recordEndpoints<Value>(path: string, kind: RecordKind<Value>, options: Options) {
  const { name, read, write, fields = kind.shape, hasList = true } = options
  const { idField } = kind
  const noun = kind.noun.replaceAll('-', ' ')
  const itemPath = `${path}/{${idField}}`
  const idSchema = fields[idField] as z.ZodType<string>
  const response = responseObject(name, kind.shape)
  const missing = `there is no such ${noun}`
  return [
    ...(hasList ? [listEndpoint(path, kind, read, response)] : []),
    administrator(read).get(itemPath, {
      summary: `Get one ${noun}`,
      response,
      handler: ({ shop, context }) => {
        return toResult(requireFound(shop.node.records.find(kind, context.req.param(idField)), missing))
      },
    }),
    administrator(write).put(itemPath, {
      ...replaceSpec,
      summary: `Create or replace one ${noun}. Another \`${idField}\` in the body renames it`,
      body: requestObject(`${name}Input`, { ...fields, [idField]: idSchema.optional() }),
      bodySizeBytesMax: largeJsonSizeBytesMax,
      response,
      handler: async ({ shop: { node }, context, body }) => {
        const inPath = check(z.object({ [idField]: idSchema }), context.req.param(), 'path')
        const previousId = getId(kind, inPath)
        const value = { ...inPath, ...body } as Value
        const written = await node.records.write((batch) => {
          const isAbsent = batch.get(kind, previousId) === undefined
          // This PUT creates a record only if neither the id in the path nor the id in the body exists. If
          // only the body's id exists, the request may be the retry of a rename that has already succeeded,
          // so it must not fail here.
          if (isAbsent && batch.get(kind, getId(kind, value)) === undefined) {
            requireSameAsPath(idField, previousId, getId(kind, value))
            if (readHeader(context, 'if-match') !== undefined)
              throw new SoukError('precondition-failed', missing)
          }
          return batch.put(kind, value, { previousId, revision: readIfMatch(context) })
        })
        return toResult(written)
      },
    }),
    administrator(write).delete(itemPath, {
      summary: `Delete one ${noun}`,
      headers: ifMatchHeader,
      response: 'Deleted',
      problems: ['not-found', ...replaceSpec.problems],
      handler: async ({ shop, context }) => {
        await shop.node.records.write((batch) => {
          if (!batch.delete(kind, context.req.param(idField) ?? '', readIfMatch(context)))
            throw notFound(missing)
        })
      },
    }),
  ]
}

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { Endpoint } from '../endpoint.ts'
import { administrator } from '../endpoint.ts'
import { importResponse, importJobResponse, createListSchema } from '../../common/response-schemas.ts'
import { bodyChunks, idempotencyKey, requireBody, requireType } from '../../common/input.ts'
import { importSizeBytesMax } from '../../common/limits.ts'
import { changeHeaders, exportQuery, importQuery } from '../../common/request-schemas.ts'
import { exportCatalog } from '../../import-export/catalog-export.ts'
import { receiveImport } from '../../import-export/import.ts'
import { eventStreamResponse, streamEndpoint } from '../streams.ts'

const importTypes = ['text/csv', 'application/jsonl'] as const

/** Returns whether the request has `Prefer: respond-async` (RFC 7240, section 4.1). */
function wantsAsync(context: Context): boolean {
  const settings = (context.req.header('prefer') ?? '').toLowerCase().split(',')
  return settings.some((preference) => preference.trim().split(';')[0]?.trim() === 'respond-async')
}

/** The endpoints for catalog import, import progress and catalog export. */
export const importRoutes: readonly Endpoint[] = [
  administrator('catalog:write').post('/api/admin/import', {
    summary:
      'Imports products: Shopify CSV, or one JSON product a line. A repeat with the same Idempotency-Key goes on where the first stopped',
    query: importQuery,
    headers: changeHeaders.extend({
      Prefer: z.string().optional().openapi({
        description:
          '`respond-async`: 202 as soon as the file is here, with the import’s address in Location',
      }),
    }),
    body: z.string(),
    bodyTypes: importTypes,
    isUpload: true,
    responses: { 200: importResponse, 202: importJobResponse },
    problems: ['no-primary', 'outcome-unknown', 'overloaded', 'disk-full'],
    handler: async ({ shop, context, staff, query }) => {
      await requireBody(context)
      const type = requireType(context, importTypes)
      const key = idempotencyKey(context)
      const options = { type, key, dryRun: query.dryRun === true, by: staff.name }
      const { id, ended } = await shop.imports.start(() =>
        receiveImport(shop, bodyChunks(context, importSizeBytesMax), options),
      )
      if (!wantsAsync(context)) return shop.responses.json(await ended)
      const headers = { Location: `/api/admin/imports/${id}`, 'Preference-Applied': 'respond-async' }
      return shop.responses.json(await shop.imports.get(id), 202, headers)
    },
  }),
  administrator('catalog:read').get('/api/admin/imports', {
    summary: 'Imports that run or ran lately, the newest first, without single lines and differences',
    responses: { 200: createListSchema(importJobResponse) },
    handler: async ({ shop }) => shop.responses.json({ items: await shop.imports.newestFirst(), next: null }),
  }),
  administrator('catalog:read').get('/api/admin/imports/{id}', {
    summary: 'How far an import is; its answer or problem once it is over',
    responses: { 200: importJobResponse },
    problems: ['not-found'],
    handler: async ({ shop, context }) =>
      shop.responses.json(await shop.imports.get(context.req.param('id') ?? '')),
  }),
  administrator('catalog:read').get('/api/admin/imports/{id}/events', {
    ...streamEndpoint,
    summary: 'Server-sent events of an import: progress. The first is the import as it is',
    problems: ['not-found', 'overloaded'],
    handler: async ({ shop, context }) => {
      const { imports } = shop
      const { id } = await imports.get(context.req.param('id') ?? '')
      return await eventStreamResponse(shop, context, {
        kind: 'administrator',
        subject: `import ${id}`,
        isGood: () => true,
        subscribe: (channel) =>
          imports.subscribe(id, (job) => channel.publish('progress', JSON.stringify(job))),
        snapshot: async () => [{ event: 'progress', data: JSON.stringify(await imports.get(id)) }],
      })
    },
  }),
  administrator('catalog:read').get('/api/admin/export', {
    summary: 'The whole catalog, streamed',
    query: exportQuery,
    responses: { 200: { 'text/csv': z.string(), 'application/jsonl': z.string() } },
    handler: ({ shop, context, query }) => exportCatalog(shop, context, query.format),
  }),
]

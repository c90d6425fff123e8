import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { workbookType } from '#http/core/csv/choices.ts'
import { importSizeBytesMax } from '#http/core/csv/limits.ts'
import { administrator, textResponse } from '#http/core/routes/endpoint.ts'
import {
  idempotencyKey,
  pathParameter,
  requireBody,
  requireType,
  streamUpload,
} from '#http/core/routes/input.ts'
import { changeHeaders } from '#http/core/routes/request-schemas.ts'
import { createListSchema } from '#http/core/routes/response-schemas.ts'
import { eventStreamResponse, streamEndpoint } from '#http/core/routes/streams.ts'
import { catalogExportQuery, exportCatalog } from './catalog-export.ts'
import { receiveImport } from './import.ts'
import { getImportJobs } from './jobs.ts'
import {
  formatJob,
  formatReport,
  importQuery,
  importResponse,
  importJobResponse,
  type ImportJob,
} from './schemas.ts'

const importTypes = ['text/csv', workbookType, 'application/jsonl'] as const

/** Returns whether the request has `Prefer: respond-async` (RFC 7240, section 4.1). */
function wantsAsync(context: Context): boolean {
  return /(^|,)\s*respond-async\s*([;,]|$)/i.test(context.req.header('prefer') ?? '')
}

/** The endpoints for catalog import, import progress and catalog export. */
export const importRoutes = [
  administrator('catalog:write').post('/api/admin/import', {
    summary:
      'Import products, stock, customers, redirects or subscribers from CSV or .xlsx, as of Shopify or ' +
      'WooCommerce, or products from JSON Lines. A retry with the same Idempotency-Key resumes the import',
    uploadSizeBytesMax: importSizeBytesMax,
    query: importQuery,
    headers: changeHeaders.extend({
      Prefer: z
        .string()
        .optional()
        .describe('`respond-async`: respond with 202 and Location after the upload'),
    }),
    body: z.string(),
    bodyTypes: importTypes,
    response: importResponse,
    otherResponses: { 202: importJobResponse },
    problems: ['no-primary', 'outcome-unknown', 'overloaded', 'disk-full'],
    handler: async ({ shop, context, staff, query }) => {
      await requireBody(context)
      const type: ImportJob['type'] =
        requireType(context, importTypes) === 'application/jsonl' ? 'application/jsonl' : 'text/csv'
      const options = { ...query, type, key: idempotencyKey(context), by: staff.name, role: staff.role }
      const jobs = getImportJobs(shop)
      const { id, ended } = await jobs.start(() => receiveImport(shop, streamUpload(context), options))
      if (!wantsAsync(context)) return formatReport(await ended)
      const headers = { Location: `/api/admin/imports/${id}`, 'Preference-Applied': 'respond-async' }
      return shop.responses.json(formatJob(await jobs.get(id), staff), 202, headers)
    },
  }),
  administrator('catalog:write').post('/api/admin/imports/{id}/confirm', {
    summary:
      'Import what a dry run with `retain` showed, and skip whatever has changed since. ' +
      'A retry returns the same import',
    status: 202,
    response: importJobResponse,
    problems: ['not-found', 'outcome-unknown', 'overloaded'],
    handler: async ({ shop, context, staff }) => {
      const jobs = getImportJobs(shop)
      const id = await jobs.importPreviewed(pathParameter(context, 'id'), staff)
      const headers = { Location: `/api/admin/imports/${id}` }
      return shop.responses.json(formatJob(await jobs.get(id), staff), 202, headers)
    },
  }),
  administrator('catalog:read').get('/api/admin/imports', {
    summary: 'List recent imports, newest first, without the lists in their results',
    response: createListSchema(importJobResponse),
    handler: async ({ shop, staff }) => ({
      items: (await getImportJobs(shop).newestFirst()).map((job) => formatJob(job, staff)),
      next: null,
    }),
  }),
  administrator('catalog:read').get('/api/admin/imports/{id}', {
    summary: 'Get an import’s progress, and its result or problem once it has finished',
    response: importJobResponse,
    handler: async ({ shop, context, staff }) =>
      formatJob(await getImportJobs(shop).get(pathParameter(context, 'id')), staff),
  }),
  administrator('catalog:read').get('/api/admin/imports/{id}/events', {
    ...streamEndpoint,
    summary: 'Stream an import’s `progress` events, starting with its current state',
    problems: ['not-found', 'overloaded'],
    handler: async ({ shop, context, staff }) => {
      const imports = getImportJobs(shop)
      const { id } = await imports.get(pathParameter(context, 'id'))
      return await eventStreamResponse(shop, context, {
        kind: 'administrator',
        // Streams with the same subject share their events, and what a job shows depends on the role.
        subject: `import ${id} ${staff.role}`,
        isAuthorized: () => true,
        subscribe: (channel) =>
          imports.subscribe(id, (job) => channel.publish('progress', JSON.stringify(formatJob(job, staff)))),
        snapshot: async () => [
          { event: 'progress', data: JSON.stringify(formatJob(await imports.get(id), staff)) },
        ],
      })
    },
  }),
  administrator('catalog:read').get('/api/admin/export', {
    summary: 'Export the catalog, or the products that match a filter',
    query: catalogExportQuery,
    problems: ['conflict'],
    response: textResponse('text/csv', 'application/jsonl', workbookType),
    handler: (request) => exportCatalog(request, request.query),
  }),
]

import { formatReport } from '#features/imports/schemas.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { changeHeaders, dryRunQuery } from '#http/core/routes/request-schemas.ts'
import { bulkResponse, bulkBody, applyBulkChange } from './actions.ts'

/** The endpoint that changes many products. */
export const bulkRoutes = [
  administrator('catalog:write').post('/api/admin/products/bulk', {
    summary: 'Change or delete many products. With `dryRun=true`, preview the changes',
    query: dryRunQuery,
    headers: changeHeaders,
    body: bulkBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: bulkResponse,
    problems: ['no-primary', 'outcome-unknown', 'overloaded', 'disk-full'],
    handler: async ({ shop, context, staff, query, body }) => {
      const options = { dryRun: query.dryRun === true, key: idempotencyKey(context), by: staff.name }
      return formatReport(await applyBulkChange(shop, body, options))
    },
  }),
]

import { z } from '@hono/zod-openapi'
import { administrator } from '#http/core/routes/endpoint.ts'
import { encode } from '#http/core/routes/money.ts'
import { exportSales, loadSales } from './actions.ts'
import { salesExportQuery, salesQuery, salesResponse } from './schemas.ts'

const path = '/api/admin/reports/sales'
const problems = ['no-primary', 'overloaded', 'conflict'] as const

/** The endpoints of the sales report and its CSV file. */
export const reportRoutes = [
  administrator('finances:read').get(path, {
    summary: 'Get the sales of a period by product, variant, vendor, category or discount',
    query: salesQuery,
    responses: { 200: salesResponse },
    problems,
    handler: async ({ shop, query }) =>
      encode(salesResponse, await loadSales(shop, query), shop.node.catalog.currency()),
  }),
  administrator('finances:read').get(`${path}/export`, {
    summary: 'Export all rows of a sales report as CSV',
    query: salesExportQuery,
    responses: { 200: { 'text/csv': z.string() } },
    problems,
    handler: (request) => exportSales(request, request.query),
  }),
]

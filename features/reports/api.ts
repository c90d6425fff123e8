import { administrator, textResponse } from '#http/core/routes/endpoint.ts'
import { encode } from '#http/core/routes/money.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { exportSales, loadSales } from './actions.ts'
import { listEarlierCosts } from './earlier-costs.ts'
import { reportsModule } from './node/module.ts'
import {
  earlierCostsBody,
  earlierCostsQuery,
  earlierCostsResponse,
  salesExportQuery,
  salesQuery,
  salesResponse,
} from './schemas.ts'

const path = '/api/admin/reports/sales'
const costsPath = '/api/admin/earlier-costs'
const problems = ['no-primary', 'overloaded', 'conflict'] as const

/** The endpoints of the sales report, its CSV file, and the earlier costs that it uses. */
export const reportRoutes = [
  administrator('finances:read').get(path, {
    summary: 'Get the sales of a period by product, variant, vendor, category or discount',
    query: salesQuery,
    response: salesResponse,
    problems,
    handler: async ({ shop, query }) =>
      encode(salesResponse, await loadSales(shop, query), shop.node.catalog.currency()),
  }),
  administrator('finances:read').get(`${path}/export`, {
    summary: 'Export all rows of a sales report as CSV',
    query: salesExportQuery,
    response: textResponse('text/csv'),
    problems,
    handler: (request) => exportSales(request, request.query),
  }),
  administrator('costs:read').get(costsPath, {
    summary: 'List the costs that were changed or removed, and still apply to earlier orders, newest first',
    query: earlierCostsQuery,
    response: earlierCostsResponse,
    problems,
    handler: async ({ shop, query }) =>
      encode(earlierCostsResponse, await listEarlierCosts(shop, query), shop.node.catalog.currency()),
  }),
  administrator('catalog:write').patch(costsPath, {
    summary: 'Correct earlier costs, which changes the margin of past periods',
    body: earlierCostsBody,
    response: 'Corrected',
    problems: ['not-found', 'conflict', ...writeProblems],
    handler: async ({ shop, body }) => {
      await shop.node.servicesOf(reportsModule).correctEarlierCosts(body.items)
    },
  }),
]

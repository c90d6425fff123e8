import { omitUndefined } from '../../../../node/util/id-schemas.ts'
import { administrator } from '../../../core/routes/endpoint.ts'
import { pageQuery } from '../../../core/routes/request-schemas.ts'
import { createListSchema } from '../../../core/routes/response-schemas.ts'
import { catalogHistoryResponse } from '../response-schemas.ts'
import { pathHandle, historyQuery } from '../schemas.ts'

const responses = { 200: createListSchema(catalogHistoryResponse) }

/** The endpoints that list the changes of the catalog or of one product. */
export const historyRoutes = [
  administrator('catalog:read').get('/api/admin/history', {
    summary: 'List catalog changes, newest first. The last 200,000 are retained',
    query: historyQuery,
    responses,
    problems: ['no-primary'],
    handler: ({ shop, query }) => shop.node.catalog.history(omitUndefined(query)),
  }),
  administrator('catalog:read').get('/api/admin/products/{handle}/history', {
    summary: 'List the changes of a product, even a deleted one, newest first',
    query: pageQuery,
    responses,
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context, query }) => {
      const wanted = { ...omitUndefined(query), handle: pathHandle(context) }
      return await shop.node.catalog.history(wanted)
    },
  }),
]

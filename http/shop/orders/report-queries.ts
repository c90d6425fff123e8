/** The queries of the exports of orders and invoices. */

import { z } from '@hono/zod-openapi'
import { exportQuery, orderFilterQuery } from '../../core/routes/request-schemas.ts'

/** The format of an export of orders or invoices. */
export const reportQuery = exportQuery.extend({
  decimalMark: z
    .enum(['point', 'comma'])
    .default('point')
    .describe('For CSV. With `comma`, semicolons separate the cells'),
})

/** The query of the order export. */
export const orderExportQuery = orderFilterQuery.extend(reportQuery.shape)

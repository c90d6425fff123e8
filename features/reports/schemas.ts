import { z } from '@hono/zod-openapi'
import { moneyBody, moneyResponse } from '#http/core/routes/money.ts'
import { createLimitSchema, requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { reportQuery } from '#http/shop/orders/schemas.ts'
import { earlierCostsPerPageMax } from './node/earlier-cost.ts'
import { createReportShape, groupingSchema, sortSchema } from './node/report.ts'

const dayMessage = 'must be a day of the years 2000 to 2999, such as 2027-01-31'
const dayField = z.iso.date({ error: dayMessage, abort: true }).startsWith('2', dayMessage).optional()

const cursorField = z
  .string()
  .regex(/^\d{1,9}$/, 'not a cursor of this list')
  .optional()

const choiceQuery = z.object({
  from: dayField.describe('The first day, in the shop’s time zone. By default, 30 days before `to`'),
  to: dayField.describe('The day after the last one. By default, tomorrow'),
  by: groupingSchema.default('product'),
  sort: sortSchema.default('netSales'),
  direction: z.enum(['asc', 'desc']).default('desc'),
  unsold: z
    .enum(['true', 'false'])
    .default('true')
    .describe('Whether to list the rows whose figures are all zero'),
})
/** The choice of a report's period, rows and sorting. */
export type Choice = z.output<typeof choiceQuery>

/** The query of a page of a report. */
export const salesQuery = choiceQuery.extend({
  limit: createLimitSchema(1_000, 50),
  cursor: cursorField,
})
/** The query of a report's CSV file. */
export const salesExportQuery = choiceQuery.extend({ decimalMark: reportQuery.shape.decimalMark })

/** The response schema of a page of a report. */
export const salesResponse = responseObject('SalesReport', {
  from: z.string(),
  to: z.string(),
  ...createReportShape(moneyResponse),
  series: z
    .array(z.object({ from: z.string(), netSales: moneyResponse }))
    .describe('By day, or by calendar month if the period has more than 92 days'),
  next: z.string().nullable(),
})

/** The query of a page of earlier costs. */
export const earlierCostsQuery = z.object({
  handle: z.string().min(1).max(255).optional().describe('Lists only the costs of this product’s variants'),
  limit: createLimitSchema(earlierCostsPerPageMax, 100),
  cursor: cursorField,
})

/** The response schema of a page of earlier costs. */
export const earlierCostsResponse = createListSchema(
  responseObject('EarlierCost', {
    id: z.int(),
    variant: z.string(),
    sku: z.string().nullable(),
    title: z.string(),
    until: z.string().describe('When the cost was replaced. It applies to the orders before then'),
    cost: moneyResponse,
  }),
)

/** The request that corrects earlier costs. */
export const earlierCostsBody = requestObject('EarlierCostCorrections', {
  items: z
    .array(z.strictObject({ id: z.int(), cost: moneyBody }))
    .min(1)
    .max(earlierCostsPerPageMax),
})

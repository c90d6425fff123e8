/** The request and the result of a sales report. */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** What the rows of a report are. */
export const groupingSchema = z.enum(['product', 'variant', 'vendor', 'category', 'discount'])
/** What the rows of a report are. */
export type Grouping = z.infer<typeof groupingSchema>

const salesColumns = ['units', 'returned', 'netSales', 'margin', 'daysOfStock'] as const
const discountColumns = ['orders', 'discount', 'netSales'] as const
/** A column that has numbers. */
export type Column = (typeof salesColumns | typeof discountColumns)[number]
/** The columns by which a report can be sorted. */
export const sortSchema = z.enum(['title', ...salesColumns, ...discountColumns])

/** Returns the columns that follow a row's title. */
export function listColumns(by: Grouping): readonly Column[] {
  return by === 'discount' ? discountColumns : salesColumns
}

export const requestSchema = z.object({
  /**
   * Ascending instants (RFC 3339, UTC, milliseconds). The period lasts from the first to the last, and each
   * two neighbors enclose one entry of the result's `series`.
   */
  bounds: z.array(text().max(40)).min(2).max(200),
  /** The number of days in the period. */
  days: z.int(),
  /** If set, the result has the totals from this instant until the period begins. */
  previousFrom: text().max(40).optional(),
  by: groupingSchema,
  sort: sortSchema,
  isAscending: z.boolean(),
  /** Leaves out the rows whose figures are all zero. An older voter ignores it, and lists them. */
  omitsUnsold: z.boolean().optional(),
  offset: z.int().min(0),
  limit: z.int().min(1),
})
/** A request for a page of a sales report. */
export type SalesRequest = z.infer<typeof requestSchema>

/** Returns the fields of a report, with `money` as the schema of an amount. The API has the same fields. */
export function createReportShape(money: z.ZodType<number>) {
  const figures = z.object({
    orders: z.int().describe('Without exchanges'),
    units: z.int().describe('The units that were sold or given as gifts, less those that a credit names'),
    returned: z.int().describe('Shipped units that came back'),
    netSales: money.describe('After discounts and credits, without tax'),
    margin: z
      .union([money, z.null()])
      .describe(
        'The net sales less the cost of the units that left and were not restocked, for the sales with a cost',
      ),
    variantsWithoutCost: z.int().describe('The sold variants that `margin` leaves out'),
  })
  const totals = figures.extend({
    adjustments: money.describe(
      'The part of `netSales` that is in no row: shipping, goodwill, fees, rounding',
    ),
    marginAdjustments: money
      .optional()
      .describe('The part of `margin` that is in no row: refunds of plain amounts, such as goodwill'),
    grossSales: money.describe('`netSales` with tax'),
  })
  const row = figures.partial().extend({
    id: text()
      .nullable()
      .describe(
        'A handle, a variant’s id, a name or a code. Null for the vendor or category of deleted variants',
      ),
    title: text(),
    sku: text().nullable().optional(),
    handle: text().optional().describe('The product, unless the variant was deleted'),
    daysOfStock: z.number().nullable().optional().describe('Null without sales or tracked stock'),
    discount: money.optional().describe('What the discount took off when its orders were placed'),
    ordersWithoutAmount: z
      .int()
      .optional()
      .describe(
        'The orders that `discount` leaves out, because they don’t store what their free shipping took off',
      ),
    isDeleted: z.boolean().optional().describe('Whether the discount no longer exists'),
  })
  return {
    totals,
    previous: totals.optional().describe('The totals of as many days before the period'),
    items: z.array(row),
    total: z.int().describe('The number of rows on all pages'),
  }
}

export const resultSchema = z.object({ ...createReportShape(z.number()), series: z.array(z.number()) })
/** A page of a sales report. Amounts are in minor units. `series` has the net sales between the `bounds`. */
export type SalesResult = z.infer<typeof resultSchema>
/** A row of a sales report. */
export type Row = SalesResult['items'][number]
/** The totals of a period. */
export type PeriodTotals = SalesResult['totals']

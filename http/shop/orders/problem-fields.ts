import { z } from '@hono/zod-openapi'
import { moneyResponse } from '#http/core/routes/money.ts'
import { variantFields } from '#http/shop/catalog/response-schemas.ts'
import { unpaidLimitSchema } from '#node/shop/orders/order.ts'
import { lowQuantityMax } from '#node/shop/stock/stock.ts'
import { orderResponse } from './schemas.ts'

/**
 * The extra fields that error responses about orders may have. Each description starts with the error code
 * that has the field.
 */
export const orderProblemFields = {
  order: z
    .union([z.string(), orderResponse])
    .optional()
    .describe('already-sold: the id of the order with these items; conflict: the order'),
  max: z
    .int()
    .optional()
    .describe(
      'conflict: the limit of the field in `errors`, in units or minor units; ' +
        'unpaid-limit: the value of `limit`',
    ),
  shortages: z
    .array(
      z.object({
        ...variantFields,
        requested: z.int(),
        available: z.int().nullable().describe(`Null if more than ${lowQuantityMax} are left`),
      }),
    )
    .optional()
    .describe('out-of-stock: the variants of which too little was left'),
  limit: z
    .enum(unpaidLimitSchema.shape.limit.options)
    .optional()
    .describe('unpaid-limit: the limit that the order would exceed'),
  old: moneyResponse.optional().describe('total-changed: the total that the shopper agreed to'),
  new: moneyResponse.optional().describe('total-changed: the current total'),
}

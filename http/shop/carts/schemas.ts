import { z } from '@hono/zod-openapi'
import { moneyResponse } from '#http/core/routes/money.ts'
import { metadataResponse, nodeResponse, responseObject } from '#http/core/routes/response-schemas.ts'
import { pricePerUnitField, unitFields, variantFields } from '#http/shop/catalog/response-schemas.ts'
import { giftsField, totalsFields, missingForFreeShippingField } from '#http/shop/quotes/schemas.ts'

const quantities = z.array(z.object(unitFields))
/** The response schema of a shopping cart. */
export const cartResponse = responseObject('Cart', {
  user: z.string(),
  items: z.array(
    z.object({
      id: z.string().describe('Names the item in a path. Without `metadata`, it is the id of its variant'),
      ...variantFields,
      metadata: metadataResponse,
      handle: z.string(),
      title: z.string(),
      image: z.string().nullable(),
      quantity: z.int(),
      unitPrice: moneyResponse,
      pricePerUnit: pricePerUnitField,
      lineTotal: moneyResponse,
      forSale: z.boolean(),
      available: z.boolean().describe('For sale, and not sold out. The totals count no other item'),
      pickupOnly: z
        .literal(true)
        .optional()
        .describe('Only stores have it, so the order must name the pickup of one'),
      backorder: z
        .enum(['all', 'part'])
        .optional()
        .describe(
          'How much of the quantity is not in stock. The cart then ships later, and has no `deliveryDays`',
        ),
      releaseDate: z.iso
        .date()
        .optional()
        .describe('Set for a pre-order. The cart then has no `deliveryDays`'),
      previousPrice: moneyResponse
        .optional()
        .describe('The previous unit price, after an order was refused for a price change'),
    }),
  ),
  gifts: giftsField,
  ...totalsFields,
  total: moneyResponse.describe(
    'An estimate: with the first shipping method and the tax at the shop’s location',
  ),
  missingForFreeShipping: missingForFreeShippingField,
  hash: z.string().describe('Identifies these items, prices and this total, for `POST /api/orders`'),
  complete: z.boolean(),
  ordering: z.array(z.object({ order: z.string(), items: quantities })),
  merged: quantities,
  home: nodeResponse,
  catalogVersion: z.int(),
})

/** The response schema of the price changes for which an order or a cart change was refused. */
export const priceChangesResponse = z.array(
  z.object({ ...variantFields, old: moneyResponse.nullable(), new: moneyResponse.nullable() }),
)

/**
 * The extra fields that error responses about carts may have. Each description starts with the error codes
 * that have the field.
 */
export const cartProblemFields = {
  changes: priceChangesResponse.optional().describe('price-changed, not-for-sale'),
  variants: z
    .array(z.string())
    .optional()
    .describe('conflict: the ids of the variants that have an ambiguous SKU'),
  lines: z
    .array(z.string())
    .optional()
    .describe('conflict: the ids of the variant’s items, which have metadata'),
  cart: cartResponse.optional().describe('cart-changed: the current cart'),
}

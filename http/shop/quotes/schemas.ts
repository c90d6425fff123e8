/** The schemas of a shopper's choices at checkout, and of the reasons why a cart can't be ordered. */

import { z } from '@hono/zod-openapi'
import { moneyResponse, optionalMoneyResponse } from '#http/core/routes/money.ts'
import { timeField, responseObject } from '#http/core/routes/response-schemas.ts'
import {
  appliedPromotionSchema,
  discountCodeLengthMax,
  discountRefusalSchema,
  normalizeCode,
} from '#node/shop/discounts/discount.ts'
import { reasonSchema } from '#node/shop/quotes/exemption.ts'
import { shippingMethodLengthMax } from '#node/shop/quotes/shipping.ts'

/** The response schema of the taxes of a quote, a credit or an invoice. */
export const taxesResponse = z
  .array(
    z.object({
      rate: z.string().describe('A percentage'),
      net: moneyResponse,
      tax: moneyResponse,
      parts: z
        .array(z.object({ name: z.string(), rate: z.string(), tax: moneyResponse }))
        .optional()
        .describe('The named taxes, such as GST and PST, that add up to `rate` and `tax`'),
    }),
  )
  .describe('The net amount and the tax at each rate')
/** The response schema of a shipping method with its price. */
export const shippingOptionResponse = responseObject('ShippingOption', {
  name: z.string(),
  price: moneyResponse,
  deliveryDays: z.object({ min: z.int(), max: z.int() }).nullable(),
  pickup: z
    .object({
      instructions: z.string(),
      store: z.string().optional().describe('The store from whose stock the goods come'),
    })
    .optional()
    .describe('Set if the customer collects the order'),
  code: z
    .string()
    .optional()
    .describe('Set if an extension has offered it: its id of the service or pickup point'),
  isPickupPoint: z.boolean().optional().describe('True if the parcel goes to the pickup point in `name`'),
})
/** The response schema of the reason why an order or a document has no tax. */
export const exemptionResponse = z
  .object({ reason: reasonSchema, note: z.string() })
  .optional()
  .describe('Why no tax is charged')

/** The response fields of the totals of a cart or an order. */
export const totalsFields = {
  pricesIncludeTax: z.boolean().describe('Whether `subtotal`, `discount` and shipping include tax'),
  subtotal: moneyResponse.describe('The sum of the lines'),
  discount: moneyResponse.describe('What the code, the promotions and staff take off the lines'),
  discountCode: z.string().nullable(),
  isDiscountAutomatic: z
    .literal(true)
    .optional()
    .describe('Set in an older order whose `discountCode` is an automatic discount'),
  promotions: z
    .array(
      z.object({
        code: z.string(),
        title: z.string(),
        type: appliedPromotionSchema.shape.type,
        amount: moneyResponse.describe('Its part of `discount`. It is 0 for free shipping and for a gift'),
      }),
    )
    .optional()
    .describe('Absent if there are none'),
  shipping: z.union([shippingOptionResponse, z.null()]),
  shippingSurcharges: z
    .array(z.object({ shippingClass: z.string(), name: z.string(), amount: moneyResponse }))
    .optional()
    .describe('The parts of the shipping price that are due to shipping classes'),
  taxes: taxesResponse,
  tax: moneyResponse,
  exemption: exemptionResponse,
  isHomeTaxDeducted: z
    .literal(true)
    .optional()
    .describe('The lines cost less than in the catalog, because the tax of the shop’s location came off'),
  total: moneyResponse.describe('With discount, shipping and tax'),
}

/** The response field with the gifts of a cart. */
export const giftsField = z
  .array(
    z.object({
      variant: z.string(),
      sku: z.string().nullable(),
      title: z.string(),
      image: z.string().nullable(),
      promotion: z.string().describe('The title of its promotion'),
    }),
  )
  .describe('The free units that an order would get while they are in stock. They are not among the items')

/** The response field that says how far a cart is from free shipping. */
export const missingForFreeShippingField = optionalMoneyResponse.describe(
  'By how much the subtotal must grow for free shipping. Null if it is free already, or will not be',
)

/** The request fields that a quote and an order share, besides the contact. */
export const choiceFields = {
  shippingMethod: z
    .string()
    .min(1)
    .max(shippingMethodLengthMax)
    .optional()
    .describe(
      'The `name` of a shipping option. Defaults to the first, but never to a store’s pickup, and a shipping class never makes a pickup the default',
    ),
  discountCode: z
    .string()
    .overwrite(normalizeCode)
    .min(1)
    .max(discountCodeLengthMax)
    .optional()
    .describe('Case and spaces are ignored'),
}

/** The response schema of the reason why a discount code does not apply. */
export const discountRefusalResponse = responseObject('DiscountRefusal', {
  reason: z.enum(discountRefusalSchema.shape.reason.options),
  subtotalMin: moneyResponse.optional().describe('below-minimum: the smallest subtotal for the code'),
  startsAt: timeField.optional().describe('not-started: when the code becomes valid'),
})

/** The response schema of the reason why a cart can't be shipped as requested. */
export const shippingRefusalResponse = responseObject('ShippingRefusal', {
  reason: z
    .enum(['country-not-served', 'no-rate', 'method-unavailable', 'declined'])
    .describe(
      'No rate has the country; none covers this address, weight and value; the chosen method does not; ' +
        'or an extension refuses the order',
    ),
  message: z.string().optional().describe('The reason, for the shopper. Set with declined, and with `items`'),
  items: z
    .array(z.object({ variant: z.string(), sku: z.string().nullable(), title: z.string() }))
    .optional()
    .describe('The items that can’t go to this address, or not by the chosen method, or not together'),
})

/** The extra fields of the error responses `discount-invalid` and `not-shippable`. */
export const quoteProblemFields = {
  ...discountRefusalResponse.shape,
  reason: z
    .enum([...discountRefusalResponse.shape.reason.options, ...shippingRefusalResponse.shape.reason.options])
    .optional()
    .describe('discount-invalid, not-shippable'),
  message: shippingRefusalResponse.shape.message,
  items: shippingRefusalResponse.shape.items,
  shippingOptions: z
    .array(shippingOptionResponse)
    .optional()
    .describe('not-shippable: the methods that apply'),
}

import { z } from 'zod'
import { query } from '#node/core/module.ts'
import { cartViewSchema } from '#node/shop/carts/cart.ts'
import { discountRefusalSchema } from '#node/shop/discounts/discount.ts'
import { text } from '#util/id-schemas.ts'
import { addressSchema, billingAddressSchema } from '#util/postal-address.ts'
import { blockageSchema } from './method-filters.ts'
import { offerSchema } from './offer.ts'
import { quoteSchema, unusedCodeReasonSchema } from './quote.ts'
import { shippingOptionSchema } from './shipping.ts'

/** Prices a cart by the rules of the voter that responds. */
export const quoteQuery = query('cart-quote', {
  level: 1,
  request: z.object({
    cart: cartViewSchema,
    destination: billingAddressSchema
      .pick({ country: true, region: true, postalCode: true, city: true, vatId: true })
      .extend({ billingAddress: addressSchema.optional() })
      .optional(),
    shippingMethod: text().optional(),
    discountCode: text().optional(),
    offer: offerSchema.optional(),
  }),
  response: z.object({
    quote: quoteSchema,
    shippingOptions: z.array(shippingOptionSchema).readonly(),
    shippingProblem: z.enum(['no-rate', 'other-method']).nullable(),
    blockage: blockageSchema.optional(),
    missingForFreeShipping: z.number().nullable(),
    unusedCodeReason: unusedCodeReasonSchema.optional(),
    hash: text(),
    discountRefusal: discountRefusalSchema.nullable(),
    unpayableTotal: z.number().exactOptional(),
  }),
})

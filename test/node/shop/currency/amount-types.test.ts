/** The compiler checks the `@ts-expect-error` lines. The assertions show the wrong results that it prevents. */

import { expect, expectTypeOf, test } from 'vitest'
import type { IntentLine } from '#crdt/types.ts'
import type { toShownProduct } from '#http/shop/catalog/shown-prices.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { priceFee, priceVariant } from '#node/shop/currency/prices.ts'
import { convertDiscount } from '#node/shop/discounts/discount.ts'
import type { OrderLine } from '#node/shop/orders/order.ts'
import type { QuoteLine } from '#node/shop/quotes/quote.ts'
import { convertShippingRate } from '#node/shop/quotes/shipping.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'

const currency = { ...zloty, digits: 2, ownDigits: 2 }

test('nothing can be converted twice', () => {
  const price = priceVariant({ price: 1_000, isGiftCard: false }, { currency })
  // @ts-expect-error The price is converted already.
  expect(priceVariant({ price, isGiftCard: false }, { currency })).toBe(19_799)
  // @ts-expect-error The fee is converted already.
  expect(priceFee(priceFee(1_000, { currency }), { currency })).toBe(19_799)
  const rate = convertShippingRate(shippingRate('Post', 1_000), currency)
  // @ts-expect-error The rate is converted already.
  expect(convertShippingRate(rate, currency).price).toBe(19_799)
  const code = convertDiscount({ value: { type: 'amount', amount: 2_500 }, subtotalMin: null }, currency)
  // @ts-expect-error The code is converted already.
  expect(convertDiscount(code, currency).value).toMatchObject({ amount: 48_400 })
  expectTypeOf<ReturnType<typeof toShownProduct>>().not.toExtend<Parameters<typeof toShownProduct>[1]>()
})

test('a price of the catalog is no price of an order, and the other way round', () => {
  const variant: Pick<VariantInfo, 'price'> = { price: 1_000 }
  // @ts-expect-error The catalog's price has to be converted.
  const line: Pick<OrderLine, 'unitPrice'> = { unitPrice: variant.price }
  // @ts-expect-error An order's price is in its currency already.
  expect(priceVariant({ price: line.unitPrice, isGiftCard: false }, { currency })).toBe(4_499)
  expectTypeOf<Variant['price']['amount']>().not.toExtend<IntentLine['unitPrice']>()
  expectTypeOf<Variant['price']['amount']>().not.toExtend<QuoteLine['unitPrice']>()
  expectTypeOf<NonNullable<OrderLine['catalogPrice']>>().not.toExtend<OrderLine['unitPrice']>()
})

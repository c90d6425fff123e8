/** How `quote` chooses shipping and tax rates, and the properties of its totals. */

import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { QuoteChoices, QuoteLine } from '#node/shop/quotes/quote.ts'
import { shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { code, line, price } from './pricing.ts'

describe('shipping', () => {
  const shippingRates = [
    shippingRate('Parcel', 500, { weightGramsMax: 2_000, freeFrom: 10_000 }),
    shippingRate('Express', 1_500, { subtotalBelow: 50_000 }),
    shippingRate('Parcel', 900, { weightGramsOver: 2_000, weightGramsMax: 5_000 }),
    shippingRate('Abroad', 2_000, { countries: ['DE', 'FR'], subtotalMin: 2_000 }),
  ]
  const list = (lines: QuoteLine[], choices?: QuoteChoices): string =>
    price({ shippingRates }, lines, choices)
      .shippingOptions.map((option) => `${option.name} ${option.price}`)
      .join(', ')

  test.for([
    ['US', 1_000, 2_000, 'Parcel 500, Express 1500'],
    ['US', 1_000, 2_001, 'Parcel 900, Express 1500'],
    ['US', 1_000, 5_001, 'Express 1500'],
    ['US', 9_999, null, 'Parcel 500, Express 1500'],
    ['US', 10_000, null, 'Parcel 0, Express 1500'],
    ['US', 50_000, null, 'Parcel 0'],
    ['US', 50_000, 5_001, ''],
    ['FR', 2_000, null, 'Abroad 2000'],
    ['FR', 1_999, null, ''],
    ['JP', 2_000, null, ''],
  ] as const)(
    'an order to %s with a subtotal of %i and a weight of %s g gets these shipping options: %s',
    ([country, subtotal, weightGrams, expected]) => {
      expect(list([line(subtotal, { weightGrams })], { destination: { country } })).toBe(expected)
    },
  )

  test('shipping rates use the weight of the shipped lines only, and the value of all lines after the discount', () => {
    const download = line(9_000, { requiresShipping: false, weightGrams: 9_000 })
    expect(list([line(100, { weightGrams: 700, quantity: 3 })])).toContain('Parcel 900')
    expect(list([line(1_000), download])).toContain('Parcel 0')
    expect(list([line(1_000), download], { discount: code({ type: 'amount', amount: 1 }) })).toContain(
      'Parcel 500',
    )
  })

  test('the first shipping method applies unless another is chosen, and the quote says why an order can’t be shipped', () => {
    const choose = (choices: QuoteChoices, lines = [line(1_000)]) => {
      const result = price({ shippingRates }, lines, choices)
      return [result.quote.total, result.shippingProblem]
    }
    expect(choose({})).toEqual([1_500, null])
    expect(choose({ shippingMethod: 'Express' })).toEqual([2_500, null])
    expect(choose({ shippingMethod: 'Abroad' })).toEqual([1_500, 'other-method'])
    expect(choose({ destination: { country: 'JP' } })).toEqual([1_000, 'no-rate'])
    expect(choose({ destination: { country: 'JP' } }, [line(1_000, { requiresShipping: false })])).toEqual([
      1_000,
      null,
    ])
  })

  test('the quote says how much is missing for free shipping, whether by a threshold or by a free tier', () => {
    const missing = (lines: QuoteLine[], choices?: QuoteChoices, rates = shippingRates) =>
      price({ shippingRates: rates }, lines, choices).missingForFreeShipping
    expect(missing([line(9_999)])).toBe(1)
    expect(missing([line(10_000)])).toBeNull()
    expect(missing([line(1_000, { weightGrams: 3_000 })])).toBeNull()
    expect(missing([line(5_000)], { destination: { country: 'DE' } })).toBeNull()
    expect(missing([line(5_000)], { discount: code({ type: 'percent', percent: '20' }) })).toBe(7_500)
    expect(missing([line(5_000)], { discount: code({ type: 'percent', percent: '100' }) })).toBeNull()
    expect(missing([line(5_000)], { discount: code({ type: 'amount', amount: 6_000 }) })).toBe(11_000)
    const tiers = [
      shippingRate('Post', 400, { subtotalBelow: 3_000 }),
      shippingRate('Post', 0, { subtotalMin: 3_000 }),
    ]
    expect(missing([line(1_000)], {}, tiers)).toBe(2_000)
  })
})

describe('tax', () => {
  const taxRates = [
    taxRate('US', '8.875', { region: 'NY', postalPrefix: '100' }),
    taxRate('US', '7', { region: 'NY', postalPrefix: '1' }),
    taxRate('US', '4', { region: 'NY' }),
    taxRate('US', '0', { region: 'NY', taxClass: 'food' }),
    taxRate('DE', '19', { shipping: 'goods' }),
    taxRate('DE', '7', { taxClass: 'food' }),
    taxRate('GB', '20', { shipping: 'taxed' }),
    taxRate('GB', '5', { postalPrefix: 'BT1' }),
  ]
  const lines = [line(1_000), line(1_000, { taxClass: 'food' }), line(1_000, { taxable: false })]

  test.for([
    [{ country: 'US', region: 'NY', postalCode: '10001-1234' }, '8.875 0 0'],
    [{ country: 'US', region: 'NY', postalCode: '12207' }, '7 0 0'],
    [{ country: 'US', region: 'NY' }, '4 0 0'],
    [{ country: 'US', region: 'OR', postalCode: '10001' }, '0 0 0'],
    [{ country: 'US' }, '0 0 0'],
    [{ country: 'DE', region: 'BY' }, '19 7 0'],
    [{ country: 'GB', postalCode: 'SW1A 1AA' }, '20 20 0'],
    [{ country: 'GB', postalCode: 'bt 1 1aa' }, '5 5 0'],
    [{ country: 'JP' }, '0 0 0'],
    [{ postalCode: '10001' }, '4 0 0'],
  ] as const)('at the destination %j, the lines have the tax rates %s', ([destination, expected]) => {
    for (const rates of [taxRates, taxRates.toReversed()]) {
      const result = price({ taxRates: rates, region: 'NY' }, lines, { destination })
      expect(result.quote.lines.map(({ rate }) => rate).join(' ')).toBe(expected)
    }
  })

  test.for([
    ['US', { 0: 600 }],
    ['GB', { 20: 600 }],
    ['DE', { 19: 200, 7: 200, 0: 200 }],
  ] as const)(
    'the tax on shipping to %s follows the shipping rule of the standard rate there',
    ([country, expected]) => {
      const shippingRates = [shippingRate('Post', 600, { countries: [country] })]
      const { shipping } = price({ taxRates, shippingRates }, lines, {
        destination: { country, region: 'NY' },
      }).quote
      expect(Object.fromEntries(shipping.map(({ rate, amount }) => [rate, amount]))).toEqual(expected)
    },
  )
})

describe('for any cart', () => {
  const amount = fc.oneof(fc.nat(300), fc.nat(10_000_000))
  const percent = fc.constantFrom('0', '5.5', '7', '8.875', '19', '100')
  const cart = fc.array(
    fc
      .record({
        unitPrice: amount,
        quantity: fc.integer({ min: 1, max: 999 }),
        taxable: fc.boolean(),
        taxClass: fc.constantFrom(null, 'food'),
      })
      .map((fields) => line(0, fields)),
    { minLength: 1, maxLength: 8 },
  )
  const settings = fc
    .tuple(fc.boolean(), percent, percent, fc.constantFrom('taxed', 'untaxed', 'goods'), amount, amount)
    .map(([pricesIncludeTax, standard, reduced, shipping, postage, freeFrom]) => ({
      pricesIncludeTax,
      taxRates: [taxRate('US', standard, { shipping }), taxRate('US', reduced, { taxClass: 'food' })],
      shippingRates: [shippingRate('Post', postage, { freeFrom })],
    }))
  const discount = fc.oneof(
    fc.constantFrom(undefined, code({ type: 'free-shipping' })),
    percent.map((value) => code({ type: 'percent', percent: value })),
    amount.map((value) => code({ type: 'amount', amount: value })),
  )

  test('the parts of a quote sum to its total, and each tax is within half a cent of its exact value', async () => {
    await fc.assert(
      fc.property(settings, cart, discount, (shop, lines, applied) => {
        const result = price(shop, lines, { discount: applied }).quote
        const postage = result.shippingMethod?.price ?? 0
        const tax = sum(result.taxes.map((taxLine) => taxLine.tax))
        expect(result.total).toBe(
          result.subtotal - result.discount + postage + (shop.pricesIncludeTax ? 0 : tax),
        )
        expect(sum(result.lines.map((one) => one.discount))).toBe(result.discount)
        expect(sum(result.shipping.map((one) => one.amount))).toBe(postage)
        expect(result.lines.filter((one) => one.discount < 0 || one.discount > one.amount)).toEqual([])
        for (const { rate, net, tax: charged } of result.taxes) {
          const exact = shop.pricesIncludeTax
            ? ((net + charged) * Number(rate)) / (100 + Number(rate))
            : (net * Number(rate)) / 100
          expect(Number.isInteger(net) && net >= 0).toBe(true)
          expect(Math.abs(charged - exact)).toBeLessThan(0.501)
        }
      }),
    )
  })

  test('the order of the lines does not change the totals if they have one tax rate', async () => {
    await fc.assert(
      fc.property(settings, cart, discount, (shop, mixed, applied) => {
        const lines = mixed.map((one) => ({ ...one, taxable: true, taxClass: null }))
        const total = (some: QuoteLine[]): number => price(shop, some, { discount: applied }).quote.total
        expect(total(lines.toReversed())).toBe(total(lines))
      }),
    )
  })

  test('adding the amount that the quote reports as missing makes shipping free', async () => {
    await fc.assert(
      fc.property(settings, amount, discount, (shop, subtotal, applied) => {
        const missing = price(shop, [line(subtotal)], { discount: applied }).missingForFreeShipping
        if (missing === null) return
        expect(missing).toBeGreaterThan(0)
        expect(
          price(shop, [line(subtotal + missing)], { discount: applied }).quote.shippingMethod?.price,
        ).toBe(0)
      }),
    )
  })

  test('a shop without rates charges the sum of the lines', async () => {
    await fc.assert(
      fc.property(cart, (lines) => {
        const total = sum(lines.map(({ unitPrice, quantity }) => unitPrice * quantity))
        expect(price({}, lines)).toMatchObject({
          quote: { total },
          shippingOptions: [],
          shippingProblem: null,
        })
      }),
    )
  })
})

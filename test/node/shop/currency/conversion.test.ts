/** The arithmetic of conversions. */

import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { nameCardVariant } from '#node/shop/catalog/card-names.ts'
import { rateSchema, toBookAmount, toIdentity, type SellingCurrency } from '#node/shop/currency/conversion.ts'
import {
  findHighestPrice,
  findLowestPrice,
  priceVariant,
  toThreshold,
  toAmountOff,
} from '#node/shop/currency/prices.ts'
import { forints, francs, zloty } from '#test/fixtures/currencies.ts'
import { priceAmountMax } from '#util/money.ts'

const pln = { ...zloty, digits: 2, ownDigits: 2 }
const chf = { ...francs, digits: 2, ownDigits: 2 }
const huf = { ...forints, digits: 0, ownDigits: 2 }
/** Euros, in a shop in yen. */
const eur = { code: 'EUR', rate: '0.0062', step: 1, less: 0, bookRate: '0.006', digits: 2, ownDigits: 0 }

const convertPrice = (price: number, currency: SellingCurrency) =>
  priceVariant({ price, isGiftCard: false }, { currency })
const convertThreshold = (amount: number, currency: SellingCurrency) => toThreshold(amount, { currency })

test.for([
  [1_000, pln, 4_499],
  [1_200, pln, 5_299],
  [1_195, pln, 5_299],
  [15_000, pln, 66_099],
  [1_290, pln, 5_699],
  [0, pln, 0],
  [15_000, chf, 14_790],
  [15_000, huf, 60_090],
  [1_200, huf, 4_890],
  [10_000, eur, 6_200],
  // In binary fractions, 100 × 1.1 is slightly above 110.
  [100, { ...pln, rate: '1.1', step: 1, less: 0 }, 110],
] as const)('a price of %i becomes, by %o, %i', ([amount, currency, converted]) => {
  expect(convertPrice(amount, currency)).toBe(converted)
})

test.for([
  [10_000, pln, 44_000],
  [3_000, chf, 2_900],
  [1_299, huf, 5_196],
  [5_000, eur, 3_100],
] as const)('a threshold of %i becomes, by %o, %i', ([amount, currency, converted]) => {
  expect(convertThreshold(amount, currency)).toBe(converted)
})

test.for([
  [58_372, pln, 13_735],
  [60_090, huf, 15_408],
  [6_200, eur, 10_333],
  [1, { ...pln, bookRate: '2' }, 1],
  [-1, { ...pln, bookRate: '2' }, -1],
] as const)('%i is booked, by %o, as %i', ([amount, currency, booked]) => {
  expect(toBookAmount(amount, currency)).toBe(booked)
})

const gbp = { ...chf, code: 'GBP', rate: '0.85' }

test.for([
  [100, gbp, 85],
  [200, gbp, 170],
  [500, gbp, 425],
  [100, chf, 98],
  [500, chf, 490],
  [1_299, huf, 5_196],
  [1, { ...gbp, rate: '0.3' }, 1],
  [150, { ...gbp, code: 'KWD', rate: '0.331', digits: 3 }, 500],
] as const)('%i off becomes, by %o, %i off', ([amount, currency, converted]) => {
  expect(toAmountOff(amount, { currency })).toBe(converted)
})

test('a gift card has a round amount, but is never free', () => {
  const prices = [5_000, 100].map((price) => priceVariant({ price, isGiftCard: true }, { currency: gbp }))
  expect(prices).toEqual([4_200, 85])
})

test.for([
  ['€50', '42.00 GBP'],
  ['Birthday / 50,00 Euro', 'Birthday / 42.00 GBP'],
  ['18th birthday / €50', '18th birthday / 42.00 GBP'],
  ['Large', 'Large'],
] as const)('a card of €50 with the name “%s” is sold in pounds as “%s”', ([name, sold]) => {
  expect(nameCardVariant(name, 5_000, { currency: gbp })).toBe(sold)
  expect(nameCardVariant(name, 5_000, { currency: undefined })).toBe(name)
})

test('the shop’s own currency changes no amount', () => {
  const own = toIdentity({ code: 'EUR', digits: 2 })
  for (const convert of [convertPrice, convertThreshold, toBookAmount])
    expect(convert(1_234, own)).toBe(1_234)
})

test.for(['0', '0.0', '-1', '4.40', '1e3', '4,4', '.5', '0.000000001', ''])('“%s” is not a rate', (rate) => {
  expect(rateSchema.safeParse(rate).success).toBe(false)
})

const digits = fc.constantFrom(0, 2, 3)
const currencies = fc
  .record({
    thousandths: fc.integer({ min: 1, max: 999_999 }),
    step: fc.integer({ min: 1, max: 1_000 }),
    less: fc.nat(),
    digits,
    ownDigits: digits,
  })
  .map(({ thousandths, ...rest }): SellingCurrency & { thousandths: number } => {
    return { ...pln, ...rest, thousandths, rate: String(thousandths / 1_000), less: rest.less % rest.step }
  })
const prices = fc.integer({ min: 1, max: priceAmountMax })

test('a price is the smallest amount with the ending that is at least the exact product', async () => {
  const property = fc.property(currencies, prices, (currency, price) => {
    const converted = convertPrice(price, currency)
    const exact = BigInt(price) * BigInt(currency.thousandths) * 10n ** BigInt(currency.digits)
    const isEnough = (amount: number) => BigInt(amount) * 1_000n * 10n ** BigInt(currency.ownDigits) >= exact
    expect((converted + currency.less) % currency.step).toBe(0)
    expect(isEnough(converted)).toBe(true)
    expect(isEnough(converted - currency.step)).toBe(false)
  })
  await fc.assert(property)
})

test('items that reach a minimum in the shop’s currency reach it in every currency', async () => {
  const property = fc.property(currencies, fc.array(prices, { maxLength: 5 }), (currency, items) => {
    const converted = sum(items.map((price) => convertPrice(price, currency)))
    expect(converted).toBeGreaterThanOrEqual(convertThreshold(sum(items), currency))
  })
  await fc.assert(property)
})

test('a filter’s bounds are converted back to exactly the prices that are shown within them', async () => {
  const property = fc.property(currencies, fc.nat(100_000), (currency, bound) => {
    const [lowest, highest] = [
      findLowestPrice(bound + 1, { currency }),
      findHighestPrice(bound, { currency }),
    ]
    expect(convertPrice(highest, currency)).toBeLessThanOrEqual(bound)
    expect(convertPrice(lowest, currency)).toBeGreaterThan(bound)
    expect(lowest).toBe(highest + 1)
  })
  await fc.assert(property)
})

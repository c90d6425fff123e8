/** Properties of promotions that hold for generated carts. Amounts are in cents. */

import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { sumValue } from '#node/shop/carts/pricing.ts'
import type { AppliedDiscount, Discount } from '#node/shop/discounts/discount.ts'
import { createScope } from '#node/shop/discounts/scope.ts'
import { listQuotes } from '#node/shop/quotes/best-quote.ts'
import { listPromotions } from '#node/shop/quotes/promotions.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { SockShop, sockPrices } from '#test/fixtures/sock-shop.ts'
import { variantId } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'

type Line = ReturnType<typeof toLine>
type Terms = Pick<Discount, 'value'> & Partial<Discount>

const products = ['thin', 'sock', 'wool', 'mug', 'book', 'jacket']
const shops = [true, false].map((pricesIncludeTax) => {
  const shop = new SockShop([], { pricesIncludeTax })
  for (const name of products) shop.collect(name, { products: [name] })
  return shop
})
const socks = ['thin', 'sock', 'sockL', 'sockXL', 'wool']

function toLine(name: string, quantity: number) {
  return { variant: variantId(name), quantity, unitPrice: sockPrices[name as keyof typeof sockPrices] }
}

/** Prices a cart in a shop that has exactly these promotions. */
function price(
  lines: readonly Line[],
  terms: readonly Terms[],
  code?: AppliedDiscount['value'],
  isNet = false,
): Quote {
  const rows = shops[Number(isNet)]!.voter.shop
  const stored = terms.map((one, id) => ({ ...rows.discounts.get('TEN')!, id, code: `P${id}`, ...one }))
  const discounts = { listOffered: () => stored } as unknown as typeof rows.discounts
  const promotions = listPromotions({ discounts }, createScope(rows, lines), '2027')
  const basket = { lines, promotions, countStock: () => Infinity, readToday: () => '2027-01-01' }
  const discount = code && { id: -1, code: 'CODE', value: code }
  return listQuotes(rows, basket, { discount }).next().value!.quote
}

const getGoods = ({ subtotal, discount }: Quote): number => subtotal - discount

const line = fc
  .tuple(fc.constantFrom(...Object.keys(sockPrices)), fc.integer({ min: 1, max: 7 }))
  .map(([name, quantity]) => toLine(name, quantity))
const cart = fc.array(line, { minLength: 1, maxLength: 6 })
const multiBuy = fc
  .tuple(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 3 }))
  .map(([pay, free]) => ({ type: 'multi-buy', buy: pay + free, pay }) as const)
const percent = fc
  .integer({ min: 1, max: 100 })
  .map((one) => ({ type: 'percent', percent: `${one}` }) as const)
const amount = fc.integer({ min: 1, max: 20_000 }).map((one) => ({ type: 'amount', amount: one }) as const)
const value = fc.oneof(
  multiBuy,
  percent,
  amount,
  fc.constant({ type: 'free-shipping' } as const),
  fc.constant({ type: 'gift', variant: variantId('book') } as const),
)
const promotion: fc.Arbitrary<Terms> = fc.record(
  {
    value,
    quantityMin: fc.integer({ min: 1, max: 8 }),
    subtotalMin: fc.integer({ min: 0, max: 20_000 }),
    collections: fc.subarray(products, { minLength: 1 }),
  },
  { requiredKeys: ['value'] },
)
const campaign = fc.array(promotion, { maxLength: 4 })
const options = { numRuns: cases(1_000, 100) }

test('a multi-buy counts each unit as bought or as free, and repeats for each complete group', async () => {
  const check = fc.property(cart, multiBuy, (lines, terms) => {
    const units = lines.flatMap(({ unitPrice, quantity }) => Array<number>(quantity).fill(unitPrice))
    units.sort((one, other) => other - one)
    let saving = 0
    for (let start = 0; start + terms.buy <= units.length; start += terms.buy)
      saving += sum(units.slice(start + terms.pay, start + terms.buy))
    expect(price(lines, [{ value: terms }]).discount).toBe(saving)
  })
  await fc.assert(check, options)
})

test('a line gets one promotion or the code, and the promotions’ amounts sum to the lines’ reductions', async () => {
  const check = fc.property(cart, campaign, fc.oneof(percent, amount), (lines, terms, code) => {
    const quote = price(lines, terms, code)
    for (const one of quote.lines) {
      expect(one.discount).toBeLessThanOrEqual(one.amount)
      expect(one.reduction ?? one.discount).toBe(one.discount)
    }
    const amounts = (quote.promotions ?? []).map((one) => one.amount)
    expect(sum(amounts)).toBe(sum(quote.lines.map(({ reduction = 0 }) => reduction)))
  })
  await fc.assert(check, options)
})

test('neither the sequence of the lines nor splitting them changes the total', async () => {
  const check = fc.property(cart, campaign, fc.option(percent, { nil: undefined }), (lines, terms, code) => {
    const single = lines.flatMap((one) =>
      Array.from({ length: one.quantity }, () => ({ ...one, quantity: 1 })),
    )
    const totals = [lines, lines.toReversed(), single].map((one) => price(one, terms, code).total)
    expect(new Set(totals).size).toBe(1)
  })
  await fc.assert(check, options)
})

test('a condition is tested on the cart before any discount', async () => {
  const check = fc.property(cart, campaign, fc.oneof(percent, amount), (lines, terms, code) => {
    const conditions = { subtotalMin: sumValue(lines), quantityMin: sum(lines.map((one) => one.quantity)) }
    const gift = { code: 'GIFT', value: { type: 'gift', variant: variantId('mug') }, ...conditions } as const
    expect(price(lines, [...terms, gift], code).promotions!.map((one) => one.code)).toContain('GIFT')
  })
  await fc.assert(check, options)
})

test('a larger code never saves less, unless it takes the order below the threshold for free shipping', async () => {
  const check = fc.property(cart, campaign, amount, fc.nat(5_000), (lines, terms, code, more) => {
    const larger = { ...code, amount: code.amount + more }
    fc.pre(sumValue(lines) < 10_000 || sumValue(lines) - larger.amount >= 10_000)
    expect(price(lines, terms, larger).total).toBeLessThanOrEqual(price(lines, terms, code).total)
  })
  await fc.assert(check, options)
})

test('adding an item raises the cost of the goods by at most its price', async () => {
  const check = fc.property(cart, campaign, line, (lines, terms, added) => {
    const rise = getGoods(price([...lines, { ...added, quantity: 1 }], terms)) - getGoods(price(lines, terms))
    expect(rise).toBeLessThanOrEqual(added.unitPrice)
  })
  await fc.assert(check, options)
})

test('a promotion of any kind ignores the items that it does not cover', async () => {
  const check = fc.property(cart, value, (lines, terms) => {
    const quote = price(lines, [{ value: terms, collections: ['socks'] }])
    const others = lines.filter(({ variant }) => !socks.includes(variant))
    expect(others.map((one) => quote.lines[lines.indexOf(one)]!.discount)).toEqual(others.map(() => 0))
    expect(price(others, [{ value: terms, collections: ['socks'] }]).promotions).toBeUndefined()
  })
  await fc.assert(check, options)
})

test('100% off leaves nothing to pay for the goods, at any tax rates, and with net or gross prices', async () => {
  const check = fc.property(cart, fc.boolean(), (lines, isNet) => {
    const terms = [
      { value: { type: 'percent', percent: '100' } },
      { value: { type: 'free-shipping' } },
    ] as const
    expect(price(lines, terms, undefined, isNet).total).toBe(0)
  })
  await fc.assert(check, options)
})

test('promotions never raise a total', async () => {
  const check = fc.property(cart, campaign, fc.option(amount, { nil: undefined }), (lines, terms, code) => {
    expect(price(lines, terms, code).total).toBeLessThanOrEqual(price(lines, [], code).total)
  })
  await fc.assert(check, options)
})

test('a cart costs at most what it would with any one of its promotions alone, with or without a code', async () => {
  const many = fc.array(promotion, { minLength: 2, maxLength: 12, size: 'max' })
  const entered = fc.option(fc.oneof(percent, amount), { nil: undefined, freq: 2 })
  const check = fc.property(cart, many, entered, fc.boolean(), (lines, terms, code, isNet) => {
    const alone = terms.map((one) => price(lines, [one], code, isNet).total)
    expect(price(lines, terms, code, isNet).total).toBeLessThanOrEqual(Math.min(...alone))
  })
  await fc.assert(check, options)
})

test('among up to six promotions, one more never raises a total', async () => {
  const check = fc.property(cart, fc.array(promotion, { maxLength: 5 }), promotion, (lines, terms, added) => {
    expect(price(lines, [...terms, added]).total).toBeLessThanOrEqual(price(lines, terms).total)
  })
  await fc.assert(check, options)
})

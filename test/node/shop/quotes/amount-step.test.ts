/** In a currency such as KWD, every amount that the shop computes is one that a provider can move. */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { SockShop } from '#test/fixtures/sock-shop.ts'
import { variant } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { getAmountStep } from '#util/currencies.ts'

/** Returns a shop in KWD whose jacket costs `price`, without shipping. */
function openShop(price: number, settings: ConstructorParameters<typeof SockShop>[1] = {}): SockShop {
  const shop = new SockShop([], { shippingRates: [], ...settings })
  shop.editProduct('jacket', { variants: [variant('jacket', price)] })
  shop.voter.shop.transaction(({ currency }) => currency.set({ code: 'KWD', digits: 3 }))
  return shop
}

test.for([
  ['KWD', 3, 10],
  ['IQD', 3, 1],
  ['HUF', 2, 100],
  ['HUF', 0, 1],
  ['EUR', 2, 1],
] as const)('%s with %i digits is rounded to multiples of %i', ([code, digits, step]) => {
  expect(getAmountStep({ code, digits })).toBe(step)
})

test('15% off two items of 4.250 is rounded to 1.280', () => {
  const shop = openShop(4_250)
  shop.promote('TWO', { value: { type: 'percent', percent: '15' }, quantityMin: 2 })
  expect(shop.checkOut({ jacket: 2 })).toMatchObject({ total: 7_220, quote: { discount: 1_280 } })
})

test('the items of “3 for 2” are credited at amounts that end in 0, and sum to the total', () => {
  const shop = openShop(4_250)
  shop.promote('THREE', { value: { type: 'multi-buy', buy: 3, pay: 2 } })
  const { id } = shop.checkOut({ jacket: 3 })
  expect([1, 2, 3].map(() => shop.credit(id, 0))).toEqual([2_830, 2_840, 2_830])
})

test('a price that ends in 5 stays as it is, and 100% off makes it free', () => {
  const shop = openShop(4_255)
  expect(shop.checkOut({ jacket: 1 }).total).toBe(4_255)
  shop.promote('ALL', { value: { type: 'percent', percent: '100' }, quantityMin: 2 })
  expect(shop.checkOut({ jacket: 1, thin: 1 }).quote?.lines).toMatchObject([
    { discount: 4_255 },
    { discount: 500 },
  ])
})

test('totals, edits, exchanges and credits end in 0 with any tax, code and promotion', async () => {
  const sale = fc.record({
    price: fc.integer({ min: 100, max: 999 }).map((tens) => tens * 10),
    pricesIncludeTax: fc.boolean(),
    percent: fc.constantFrom('7.5', '15', '33'),
    discountCode: fc.constantFrom('WELCOME10', 'TEN'),
    quantity: fc.integer({ min: 3, max: 7 }),
  })
  const property = fc.property(sale, ({ price, pricesIncludeTax, percent, discountCode, quantity }) => {
    const shop = openShop(price, { pricesIncludeTax })
    shop.promote('SOCKS', { value: { type: 'percent', percent }, quantityMin: 2, collections: ['socks'] })
    const { id, total } = shop.checkOut({ jacket: quantity, thin: 3, book: 1 }, { discountCode })
    shop.edit(id, { jacket: quantity + 1, thin: 2, book: 2 })
    const edited = shop.get(id).total
    const credits = [shop.credit(id, 0), shop.credit(id, 1)]
    shop.change(id, 'shipped', { to: 'credited', lines: [{ line: 0, quantity: 1 }], fee: 130 })
    const withFee = publishHistory(shop.get(id)).at(-1)!.credit!.total
    const exchange = shop.exchange(id, { mug: 1 })
    const amounts = [total, edited, ...credits, withFee, shop.get(exchange).total, shop.get(id).total]
    expect(amounts.filter((amount) => amount <= 0 || amount % 10 !== 0)).toEqual([])
  })
  await fc.assert(property, { numRuns: cases(200, 10) })
})

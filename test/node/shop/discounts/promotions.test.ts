/** Which promotions an order gets at the checkout, in the state machine. Amounts are in cents. */

import { describe, expect, test, vi } from 'vitest'
import { automaticDiscountsMax, findDiscountErrors } from '#node/shop/discounts/discount.ts'
import { createScope } from '#node/shop/discounts/scope.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listPromotions } from '#node/shop/quotes/promotions.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { buyerContact, exportingSettings } from '#test/fixtures/invoices.ts'
import { promotions, SockShop } from '#test/fixtures/sock-shop.ts'
import { remove, replace, variant, variantId } from '#test/fixtures/stores.ts'
import { dayMs } from '#util/durations.ts'

const discountCode = 'WELCOME10'
const percent = (text: string) => ({ type: 'percent', percent: text }) as const
const off = (amount: number) => ({ type: 'amount', amount }) as const

/** Returns an order's total, what each promotion took off, and its code. */
function summarize({ total, quote }: OrderRecord) {
  const amounts = Object.fromEntries((quote?.promotions ?? []).map(({ code, amount }) => [code, amount]))
  return { total, ...amounts, ...(quote?.discountCode && { code: quote.discountCode.code }) }
}

describe('a cart without a code', () => {
  test.for([
    ['3 socks', { sock: 3 }, { total: 2_690, SOCKS: 1_000 }],
    ['2 socks', { sock: 2 }, { total: 2_690 }],
    ['4 socks', { sock: 4 }, { total: 3_690, SOCKS: 1_000 }],
    ['6 socks', { sock: 6 }, { total: 4_690, SOCKS: 2_000 }],
    ['3 wool socks and a thin sock', { wool: 3, thin: 1 }, { total: 5_190, SOCKS: 2_000 }],
    ['3 socks and 2 mugs', { sock: 3, mug: 2 }, { total: 4_850, SOCKS: 1_000, FIVE: 240 }],
    ['3 mugs and 2 books', { mug: 3, book: 2 }, { total: 7_530, FIVE: 760 }],
    ['5 books, which still ship free', { book: 5 }, { total: 9_000, FIVE: 1_000 }],
  ] as const)('gets the promotions for %s', ([, items, expected]) => {
    expect(summarize(new SockShop(['SOCKS', 'FIVE']).checkOut(items))).toEqual(expected)
  })

  test('is taxed on the prices after its promotions', () => {
    const shop = new SockShop(['SOCKS', 'FIVE'])
    const taxes = (items: Record<string, number>) => shop.checkOut(items).quote!.taxes.map(({ tax }) => tax)
    expect([taxes({ sock: 3 }), taxes({ mug: 3, book: 2 })]).toEqual([[429], [570, 259]])
  })

  test('spreads a saving over the promotion’s lines by their value', () => {
    const { quote } = new SockShop(['SOCKS']).checkOut({ wool: 1, sock: 1, thin: 1, mug: 1 })
    expect(quote!.lines.map(({ reduction }) => reduction)).toEqual([286, 143, 71, undefined])
  })

  test('gives lines to the promotion that is first by code if two save the same share', () => {
    const shop = new SockShop(['FIVE'])
    shop.promote('EVEN', { value: off(600) })
    expect(summarize(shop.checkOut({ mug: 5 }))).toEqual({ total: 6_090, EVEN: 600 })
  })

  test('keeps the greater saving if a cheap item qualifies it for a promotion with a greater share', () => {
    const shop = new SockShop([])
    shop.collect('outdoor', { products: ['jacket', 'thin'] })
    shop.editProduct('mug', { variants: [variant('mug', 15_000)] })
    shop.promote('ALL', { value: promotions.SOCKS.value })
    shop.promote('FORTY', { value: percent('40'), quantityMin: 2, collections: ['outdoor'] })
    expect(summarize(shop.checkOut({ mug: 2, jacket: 1 }))).toEqual({ total: 30_000, ALL: 15_000 })
    expect(summarize(shop.checkOut({ mug: 2, jacket: 1, thin: 1 }))).toEqual({ total: 30_500, ALL: 15_000 })
  })

  test('gets the promotion that saves more with tax, if prices are without tax', () => {
    const shop = new SockShop([], { pricesIncludeTax: false })
    shop.collect('reading', { products: ['book', 'thin'] })
    shop.promote('BOOKS', { value: { type: 'multi-buy', buy: 2, pay: 1 }, collections: ['reading'] })
    shop.promote('SOCKS', { value: off(490), collections: ['socks'] })
    expect(summarize(shop.checkOut({ book: 1, thin: 1 }))).toMatchObject({ SOCKS: 490 })
  })

  test('gets free shipping beside a promotion on its lines', () => {
    const shop = new SockShop(['SOCKS', 'SHIP'])
    expect(summarize(shop.checkOut({ sock: 3 }))).toEqual({ total: 2_000, SOCKS: 1_000, SHIP: 0 })
  })

  test('does not get the promotion of free shipping if it ships free anyway', () => {
    expect(summarize(new SockShop(['SHIP']).checkOut({ jacket: 1 }))).toEqual({ total: 15_000 })
  })

  describe('that is exported without the shop’s tax', () => {
    const taxRates = exportingSettings.taxRates.map((one) => ({
      ...one,
      deductsHomeTax: one.country === 'CH',
    }))
    const swiss = { ...buyerContact, country: 'CH' }

    test('saves from the prices that it is charged', () => {
      const order = new SockShop(['SOCKS'], { taxRates }).checkOut({ sock: 3 }, {}, swiss)
      expect(summarize(order)).toEqual({ total: 2 * 840 + 690, SOCKS: 840 })
    })

    test('gets the promotion that saves most at the prices that it is charged', () => {
      const shop = new SockShop(['SOCKS'], { taxRates })
      shop.promote('NINE', { value: off(900) })
      expect(summarize(shop.checkOut({ sock: 3 }))).toEqual({ total: 2_690, SOCKS: 1_000 })
      expect(summarize(shop.checkOut({ sock: 3 }, {}, swiss))).toEqual({ total: 2_310, NINE: 900 })
    })
  })

  test('keeps its promotions in a shop without tax and shipping rates', () => {
    const shop = new SockShop(['SOCKS'], { taxRates: [], shippingRates: [] })
    expect(summarize(shop.checkOut({ sock: 3 }))).toEqual({ total: 2_000, SOCKS: 1_000 })
  })
})

describe('a cart with a code', () => {
  test('gets the code on the lines that no promotion takes', () => {
    const order = new SockShop(['SOCKS', 'FIVE']).checkOut({ sock: 3, jacket: 1 }, { discountCode })
    expect(summarize(order)).toEqual({ total: 15_500, SOCKS: 1_000, code: discountCode })
  })

  test('gets the code instead of a weaker promotion, beside a stronger one', () => {
    const shop = new SockShop(['SOCKS'])
    shop.promote('WEAK', { value: percent('5'), quantityMin: 2 })
    const order = shop.checkOut({ sock: 3, mug: 1 }, { discountCode })
    expect(summarize(order)).toEqual({ total: 2_000 + 1_080 + 690, SOCKS: 1_000, code: discountCode })
  })

  test('does not use up a code that saves less than the promotion', () => {
    const shop = new SockShop(['SOCKS'])
    expect(summarize(shop.checkOut({ sock: 3 }, { discountCode }))).toEqual({ total: 2_690, SOCKS: 1_000 })
    expect(shop.uses(discountCode)).toBe(0)
  })

  test('gets only the code if that saves more', () => {
    const shop = new SockShop(['SOCKS'])
    shop.putDiscount('THIRTY', { value: off(3_000) })
    const order = shop.checkOut({ sock: 3, mug: 1 }, { discountCode: 'THIRTY' })
    expect(summarize(order)).toEqual({ total: 1_890, code: 'THIRTY' })
  })

  test('gets a promotion on the lines that a better code does not cover', () => {
    const shop = new SockShop(['FIVE'])
    shop.putDiscount('HALF', { value: percent('50'), collections: ['socks'] })
    const order = shop.checkOut({ sock: 3, mug: 2 }, { discountCode: 'HALF' })
    expect(summarize(order)).toEqual({ total: 1_500 + 2_160 + 690, FIVE: 240, code: 'HALF' })
  })

  test('gets the code on a line of a promotion that saves as much without that line', () => {
    const shop = new SockShop([])
    shop.collect('jackets', { products: ['jacket'] })
    shop.promote('ALL', { value: promotions.SOCKS.value })
    shop.promote('FIFTH', { value: percent('20'), quantityMin: 2, collections: ['socks'] })
    shop.putDiscount('JACKET', { value: percent('10'), collections: ['jackets'] })
    const items = { sock: 3, jacket: 1 }
    expect(summarize(shop.checkOut(items))).toEqual({ total: 17_000, ALL: 1_000 })
    const order = shop.checkOut(items, { discountCode: 'JACKET' })
    expect(summarize(order)).toEqual({ total: 15_500, ALL: 1_000, code: 'JACKET' })
  })

  test('is refused if the code names a promotion, whose conditions the code would bypass', () => {
    const order = new SockShop(['FIVE']).checkOut({ mug: 1 }, { discountCode: 'FIVE' })
    expect(order.discountRefusal).toEqual({ reason: 'automatic' })
  })

  test.for([
    ['has ended', { endsAt: '2000-01-01T00:00:00.000Z' }, 'expired'],
    ['is disabled', { isEnabled: false }, 'expired'],
    ['has not started', { startsAt: '2999-01-01T00:00:00.000Z' }, 'unknown'],
  ] as const)('is not told that a promotion which %s applies by itself', ([, fields, reason]) => {
    const shop = new SockShop([])
    shop.promote('SOCKS', { ...promotions.SOCKS, ...fields })
    expect(shop.checkOut({ sock: 3 }, { discountCode: 'SOCKS' }).discountRefusal).toEqual({ reason })
  })
})

describe('the total that the shopper saw', () => {
  test('stays if promotions start during the checkout, and the order keeps the older promotions', () => {
    const shop = new SockShop(['SHIP', 'SOCKS'])
    shop.promote('FIVE', promotions.FIVE)
    const order = shop.checkOut({ sock: 3, mug: 2 }, { total: 4_400 })
    expect(summarize(order)).toEqual({ total: 4_400, SOCKS: 1_000, SHIP: 0 })
  })

  test('stays if a promotion that was created first starts by the clock', () => {
    const shop = new SockShop([])
    shop.promote('SHIP', { ...promotions.SHIP, startsAt: '2026-01-02T00:00:00.000Z' })
    shop.promote('SOCKS', promotions.SOCKS)
    shop.voter.extraTimeMs += dayMs
    expect(summarize(shop.checkOut({ sock: 3 }, { total: 2_690 }))).toEqual({ total: 2_690, SOCKS: 1_000 })
    expect(shop.checkOut({ sock: 3 }).total).toBe(2_000)
  })

  test('is found among 25 promotions without pricing the cart for each', () => {
    const shop = new SockShop([])
    for (let count = 1; count <= automaticDiscountsMax; count += 1)
      shop.promote(`P${count}`, { value: off(100 * count) })
    using price = vi.spyOn(shop.voter.shop.pricing, 'quote')
    expect(summarize(shop.checkOut({ jacket: 1 }, { total: 14_700 }))).toEqual({ total: 14_700, P3: 300 })
    expect(price.mock.calls.length).toBeLessThanOrEqual(12)
  })

  test('is refused if its promotion has ended', () => {
    const shop = new SockShop([])
    shop.promote('SOCKS', { ...promotions.SOCKS, isEnabled: false })
    expect(shop.checkOut({ sock: 3 }, { total: 2_690 })).toMatchObject({
      reason: 'total-changed',
      newTotal: 3_690,
    })
  })
})

describe('a gift', () => {
  const setStock = (shop: SockShop, quantity: number, allowsOversell = false) =>
    shop.run({ kind: 'stock.update', changes: [{ variant: variantId('mug'), quantity, allowsOversell }] })

  test('is a line of its own at 0, once the cart meets the condition', () => {
    const shop = new SockShop(['GIFT'])
    const { id, total } = shop.checkOut({ jacket: 1, mug: 1 })
    expect(shop.describe(id)).toEqual(['1 × jacket at 15000', '1 × mug at 1200', 'gift mug'])
    expect([total, shop.stock('mug')]).toEqual([16_200, 8])
    expect(shop.checkOut({ sock: 1 }).lines).toHaveLength(1)
  })

  test.for([false, true])('goes to as many orders as it has stock (oversell: %s)', (allowsOversell) => {
    const shop = new SockShop(['GIFT'])
    setStock(shop, 2, allowsOversell)
    const orders = [1, 2, 3].map(() => shop.checkOut({ jacket: 1 }, { total: 15_000 }))
    expect(orders.map(({ lines }) => lines.length)).toEqual([2, 2, 1])
    expect([shop.stock('mug'), shop.uses('GIFT')]).toEqual([0, 2])
  })

  test('refuses each order that lists it once it has run out, and takes no stock for that order', () => {
    const shop = new SockShop(['GIFT'])
    setStock(shop, 2)
    const orders = [1, 2, 3].map(() => shop.checkOut({ jacket: 1, book: 1 }, { gifts: [variantId('mug')] }))
    expect(orders.map(({ status, reason }) => reason ?? status)).toEqual(['placed', 'placed', 'cart-changed'])
    expect(shop.stock('book')).toBe(8)
  })

  test('takes stock after the paid lines, and after other gifts', () => {
    const shop = new SockShop(['GIFT'])
    shop.promote('OTHER', promotions.GIFT)
    setStock(shop, 2)
    expect(shop.describe(shop.checkOut({ jacket: 1, mug: 1 }).id).slice(2)).toEqual(['gift mug'])
  })

  test('goes back into stock if its order is canceled, and is taken again if the order is reopened', () => {
    const shop = new SockShop(['GIFT'])
    const { id } = shop.checkOut({ jacket: 1 })
    shop.change(id, 'cancelled')
    expect([shop.stock('mug'), shop.uses('GIFT')]).toEqual([10, 0])
    shop.change(id, 'reopened')
    expect([shop.stock('mug'), shop.uses('GIFT')]).toEqual([9, 1])
  })

  test('may be a draft, but is left out once it is archived or deleted', () => {
    const shop = new SockShop(['GIFT'])
    const counts = (['draft', 'archived'] as const).map((status) => {
      shop.editProduct('mug', { status })
      return shop.checkOut({ jacket: 1 }).lines.length
    })
    shop.run({ kind: 'catalog.write', changes: [remove('mug')], by: 'test' })
    expect([...counts, shop.checkOut({ jacket: 1 }).lines.length]).toEqual([2, 1, 1])
  })

  test('needs an order that has a parcel', () => {
    const shop = new SockShop(['GIFT'])
    shop.editProduct('jacket', { variants: [{ id: variantId('jacket'), requiresShipping: false }] })
    expect(shop.checkOut({ jacket: 1 }).lines).toHaveLength(1)
  })

  test('counts toward no quantity, weight or limit on unpaid units', () => {
    const shippingRates = [shippingRate('Post', 690, { countries: ['DE'], weightGramsMax: 100 })]
    const shop = new SockShop(['GIFT', 'FIVE'], { shippingRates, unpaidUnitsMax: 1 })
    shop.editProduct('mug', { variants: [{ id: variantId('mug'), weightGrams: 500 }] })
    const order = shop.checkOut({ jacket: 3, book: 1 }, { client: 'client' })
    expect(summarize(order)).toEqual({ total: 47_690, GIFT: 0 })
  })
})

describe('saving a promotion', () => {
  test.for([{}, { subtotalMin: 0 }, { quantityMin: 1 }, { collections: ['socks'] }])(
    'refuses a percentage for everybody, with the conditions %o',
    (conditions) => {
      const shop = new SockShop(['FIVE'])
      for (const code of ['NEW', 'FIVE', discountCode])
        expect(() => shop.promote(code, { value: percent('20'), ...conditions })).toThrow('start a sale')
    },
  )

  test('accepts an edit of a percentage for everybody that an earlier release has stored', () => {
    const shop = new SockShop([])
    const { discounts } = shop.voter.shop
    discounts.put({ ...discounts.get(discountCode)!, code: 'OLD', isAutomatic: true }, shop.voter.index)
    shop.promote('OLD', { value: percent('20') })
    expect(summarize(shop.checkOut({ jacket: 1 }))).toEqual({ total: 12_000, OLD: 3_000 })
  })

  test('refuses an unknown gift, but not the stored gift after its variant was deleted', () => {
    const shop = new SockShop(['GIFT'])
    shop.run({ kind: 'catalog.write', changes: [remove('mug')], by: 'test' })
    expect(() => shop.promote('NEW', promotions.GIFT)).toThrow('no such variant')
    shop.promote('GIFT', { ...promotions.GIFT, isEnabled: false })
  })

  test.for([
    ['“2 for 3”', { isAutomatic: true, value: { type: 'multi-buy', buy: 2, pay: 3 } }, 'value.pay'],
    ['“2 for 2”', { isAutomatic: true, value: { type: 'multi-buy', buy: 2, pay: 2 } }, 'value.pay'],
    ['a code with a gift', { value: promotions.GIFT.value }, 'value.type'],
    ['a code with a minimum quantity', { quantityMin: 5 }, 'quantityMin'],
  ] as const)('refuses %s', ([, fields, path]) => {
    const stored = new SockShop([]).voter.shop.discounts.get(discountCode)!
    expect(findDiscountErrors({ ...stored, ...fields })).toMatchObject([{ path }])
  })

  test('refuses a limit on its uses', () => {
    for (const limit of [{ usesMax: 5 }, { isOncePerCustomer: true }])
      expect(() => new SockShop([]).promote('X', { value: off(1), ...limit })).toThrow('can’t limit its uses')
  })

  test('refuses more than 25 promotions', () => {
    const shop = new SockShop([])
    for (let count = 0; count < automaticDiscountsMax; count += 1)
      shop.promote(`A${count}`, { value: off(1) })
    expect(() => shop.promote('X', { value: off(1) })).toThrow('at most 25')
    shop.promote('A0', { value: off(2) })
  })
})

test('an order with 25 promotions of 50 collections reads each collection and product once, and is priced twice', () => {
  const shop = new SockShop([])
  const names = Array.from({ length: 60 }, (_, index) => `item-${index}`)
  const changes = names.map((name) => replace(name, { category: 'c49', variants: [variant(name, 100)] }))
  shop.run({ kind: 'catalog.write', changes, by: 'test' })
  const collections = Array.from({ length: 50 }, (_, index) => `c${index}`)
  const filter = { tags: [], vendors: [], minPrice: null, maxPrice: null }
  for (const name of collections) shop.collect(name, { filter: { ...filter, categories: [name] } })
  for (let count = 0; count < automaticDiscountsMax; count += 1)
    shop.promote(`P${count}`, { ...promotions.SOCKS, collections })
  const rows = shop.voter.shop
  const lines = names.map((name) => ({ variant: variantId(name), quantity: 1, unitPrice: 100 }))
  using readCollection = vi.spyOn(rows.records, 'getJson')
  using readValue = vi.spyOn(rows['connection'], 'oneValue')
  using price = vi.spyOn(rows.pricing, 'quote')
  expect(listPromotions(rows, createScope(rows, lines), '2027')).toHaveLength(automaticDiscountsMax)
  expect(readValue.mock.calls.filter(([sql]) => sql.includes('FROM products'))).toHaveLength(names.length)
  readCollection.mockClear()
  const order = shop.checkOut(Object.fromEntries(names.map((name) => [name, 1])))
  expect(summarize(order)).toEqual({ total: 4_690, P0: 2_000 })
  expect(readCollection.mock.calls.filter(([kind]) => kind === 'collections')).toHaveLength(50)
  expect(price).toHaveBeenCalledTimes(2)
})

test('the filter by discount lists the orders of a code or a promotion, without their exchanges', () => {
  const shop = new SockShop(['SOCKS'])
  const socks = shop.checkOut({ sock: 3 }).id
  const both = shop.checkOut({ sock: 3, jacket: 1 }, { discountCode }).id
  shop.checkOut({ mug: 1 })
  shop.exchange(shop.change(both, 'paid', 'shipped'), { sockL: 1 })
  const list = (discount: string) =>
    shop.voter.shop.orders.page({ discount, limit: 9 }).items.map(({ id }) => id)
  expect(['SOCKS', discountCode, 'SOCK'].map(list)).toEqual([[both, socks], [both], []])
})

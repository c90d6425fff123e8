/** An order lives in one currency. Amounts are in minor units of the order's currency. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { CurrencyShop, warsaw, zurich } from '#test/fixtures/currency-shop.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { sockPrices } from '#test/fixtures/sock-shop.ts'
import { variant } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'

describe('the checkout', () => {
  test('a jacket to Warsaw costs 717.98, and the order keeps its rule and its book rate', () => {
    const order = new CurrencyShop().buy({ jacket: 1 })
    expect(order).toMatchObject({
      currency: 'PLN',
      conversion: { rate: '4.4', step: 100, less: 1, bookRate: '4.25' },
      lines: [{ unitPrice: 66_099 }],
      total: 71_798,
      quote: { shippingMethod: { price: 5_699 }, taxes: [{ rate: '23', tax: 13_426 }] },
    })
    const { net, tax } = order.quote!.taxes[0]!
    expect([net, tax].map((amount) => toBookAmount(amount, order.conversion))).toEqual([13_735, 3_159])
  })

  test('an order in the shop’s own currency has no conversion', () => {
    expect(new CurrencyShop().checkOut({ jacket: 1 })).not.toHaveProperty('conversion')
  })

  test('Germany ships free from 440.00', () => {
    const shop = new CurrencyShop()
    const ship = (items: Record<string, number>) => shop.buy(items, 'PLN', buyerContact).quote!.shippingMethod
    expect(ship({ sock: 9, thin: 1 })).toMatchObject({ price: 3_099 })
    expect(ship({ sock: 10 })).toMatchObject({ price: 0 })
  })

  test('a code of 30.00 takes off 132.00', () => {
    expect(new CurrencyShop().buy({ jacket: 1 }, 'PLN', warsaw, { discountCode: 'THIRTY' })).toMatchObject({
      total: 58_598,
      quote: { discount: 13_200, taxes: [{ tax: 10_957 }] },
    })
  })

  test('a code names its minimum in the order’s currency', () => {
    const shop = new CurrencyShop()
    shop.putDiscount('BIG', { value: { type: 'percent', percent: '10' }, subtotalMin: 2_010 })
    expect(shop.buy({ sock: 1 }, 'PLN', warsaw, { discountCode: 'BIG' }).discountRefusal).toEqual({
      reason: 'below-minimum',
      subtotalMin: 8_800,
    })
  })

  test('a code that excludes reduced items tells them by their converted prices', () => {
    const shop = new CurrencyShop()
    shop.putDiscount('FULL', { value: { type: 'percent', percent: '10' }, excludesReduced: true })
    const compareAtPrice = variant('jacket', 15_000).price
    shop.editProduct('jacket', { variants: [{ ...variant('jacket', 12_000), compareAtPrice }] })
    const discounts = (currency: string) =>
      shop.buy({ jacket: 1, wool: 1 }, currency, warsaw, { discountCode: 'FULL' }).quote!.lines
    expect(discounts('PLN')).toMatchObject([{ discount: 0 }, { discount: 890 }])
    expect(discounts('CHF')).toMatchObject([{ discount: 0 }, { discount: 199 }])
  })

  test('a code for free shipping up to 12.90 covers the converted price of that shipping', () => {
    const shop = new CurrencyShop()
    shop.putDiscount('FREE', { value: { type: 'free-shipping', priceMax: 1_290 } })
    expect(shop.buy({ sock: 1 }, 'PLN', warsaw, { discountCode: 'FREE' }).total).toBe(4_499)
  })

  test('a gift needs the converted minimum', () => {
    const shop = new CurrencyShop(['GIFT'])
    expect(shop.describe(shop.buy({ sock: 9 }).id)).toEqual(['9 × sock at 4499'])
    expect(shop.describe(shop.buy({ sock: 10 }).id)).toEqual(['10 × sock at 4499', 'gift mug'])
  })

  test('an export deducts the tax from the converted price', () => {
    const order = new CurrencyShop().buy({ jacket: 1 }, 'CHF', zurich)
    expect(order).toMatchObject({ lines: [{ unitPrice: 12_429 }], total: 14_919 })
    expect(toBookAmount(order.total, order.conversion)).toBe(15_871)
  })

  test('forints have no decimals', () => {
    const { lines } = new CurrencyShop().buy({ jacket: 1, mug: 1 }, 'HUF')
    expect(lines).toMatchObject([{ unitPrice: 60_090 }, { unitPrice: 4_890 }])
  })

  test('a discount in dinars is rounded to what a card can pay', () => {
    const shop = new CurrencyShop()
    shop.putCurrency({ code: 'KWD', rate: '0.333', bookRate: '0.33', step: 10, less: 0 })
    expect(shop.buy({ sock: 1 }, 'KWD', warsaw, { discountCode: 'WELCOME10' }).quote).toMatchObject({
      subtotal: 3_330,
      discount: 330,
    })
  })

  test('a rate that changes during the checkout refuses the order', () => {
    const shop = new CurrencyShop()
    const request = shop.request({ jacket: 1 })
    shop.putCurrency({ code: 'PLN', rate: '4.5' })
    expect(shop.submit(request)).toMatchObject({
      reason: 'price-changed',
      changes: [{ old: 66_099, new: 67_599 }],
    })
  })

  test('a currency that is switched off during the checkout refuses the order', () => {
    const shop = new CurrencyShop()
    const request = shop.request({ jacket: 1 })
    shop.putCurrency({ code: 'PLN', isEnabled: false })
    expect(shop.submit(request)).toMatchObject({ status: 'refused', reason: 'cart-changed' })
  })
})

describe('later changes', () => {
  test('three socks of “3 for 2” come back for 29.99, 30.00 and 29.99', () => {
    const shop = new CurrencyShop(['SOCKS'])
    const { id, total } = shop.buy({ sock: 3 })
    expect(total).toBe(14_697)
    expect([1, 2, 3].map(() => shop.credit(id, 0))).toEqual([2_999, 3_000, 2_999])
  })

  test('an exchange uses the order’s rule, even if the currency is switched off', () => {
    const shop = new CurrencyShop()
    const first = shop.buy({ sock: 1 })
    shop.change(first.id, 'paid', 'shipped')
    shop.putCurrency({ code: 'PLN', rate: '4.5', bookRate: '4.4', isEnabled: false })
    const id = shop.exchange(first.id, { sockXL: 1 })
    expect(shop.balance(id)).toBe(800)
    expect(shop.get(id)).toMatchObject({ currency: 'PLN', conversion: first.conversion })
  })

  test('an edit converts today’s catalog and a new code by the order’s rule', () => {
    const shop = new CurrencyShop()
    const { id } = shop.buy({ sock: 1 })
    shop.putCurrency({ code: 'PLN', rate: '4.5' })
    shop.editProduct('jacket', { variants: [variant('jacket', 12_000)] })
    shop.edit(id, { sock: 1, jacket: 1 }, { discountCode: 'THIRTY' })
    expect(shop.describe(id)).toEqual(['1 × sock at 4499', '1 × jacket at 52899'])
    expect(shop.get(id).total).toBe(4_499 + 52_899 - 13_200 + 5_699)
  })

  test('staff create an order in a currency that is switched on', () => {
    const shop = new CurrencyShop()
    const create = (currency: string) => shop.create({ jacket: 1 }, { currency, contact: warsaw })
    expect(shop.get(create('PLN'))).toMatchObject({
      currency: 'PLN',
      total: 71_798,
      conversion: { rate: '4.4' },
    })
    shop.putCurrency({ code: 'PLN', isEnabled: false })
    for (const code of ['PLN', 'SEK']) expect(() => create(code)).toThrow('takes no orders in this currency')
  })

  test('the refunds of all items and of the shipping sum to the total, whatever the rates do', async () => {
    const items = fc.dictionary(fc.constantFrom(...Object.keys(sockPrices)), fc.integer({ min: 1, max: 3 }), {
      minKeys: 1,
    })
    const property = fc.property(
      items,
      fc.constantFrom('PLN', 'CHF', 'HUF'),
      fc.constantFrom(warsaw, zurich, buyerContact),
      fc.constantFrom(undefined, 'THIRTY', 'WELCOME10'),
      (bought, code, contact, discountCode) => {
        const shop = new CurrencyShop(['SOCKS', 'FIVE'])
        const { id, lines, total } = shop.buy(bought, code, contact, { discountCode })
        shop.change(id, 'paid', 'shipped')
        for (const [line, { quantity }] of lines.entries()) {
          shop.putCurrency({ code, rate: `${line + 1}.7`, bookRate: `${line + 1}.63` }, true)
          shop.change(id, { to: 'credited', lines: [{ line, quantity }] })
        }
        if (getCurrent(shop.get(id)).total > 0) shop.change(id, { to: 'credited', shipping: true })
        expect(getLedger(shop.get(id)).credited).toBe(total)
        expect(Object.values(shop.sumDocuments(id)).filter(Boolean)).toEqual([])
      },
    )
    await fc.assert(property, { numRuns: cases(200, 15) })
  })
})

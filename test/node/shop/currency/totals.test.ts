/** Orders in further currencies with their exact amounts, from the checkout to their last refund. */

import { sumBy } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { CurrencyShop, warsaw, zurich } from '#test/fixtures/currency-shop.ts'
import { buyerContact as cologne } from '#test/fixtures/invoices.ts'
import type { OrderId } from '#util/ids.ts'

function changeRates(shop: CurrencyShop, factor: number): void {
  for (const [code, rate] of Object.entries({ PLN: 4, CHF: 1, HUF: 400 })) {
    const changed = String((rate * factor) / 100)
    shop.putCurrency({ code, rate: changed, bookRate: changed }, true)
  }
}

/** Credits an order's units one by one, and then its shipping, each at another rate. */
function creditAll(shop: CurrencyShop, id: OrderId): void {
  const { lines, quote } = shop.get(id)
  for (const [line, { quantity }] of lines.entries())
    for (let unit = 0; unit < quantity; unit += 1) {
      changeRates(shop, 103 + line + unit)
      shop.change(id, { to: 'credited', lines: [{ line, quantity: 1 }] })
    }
  if (quote!.shippingMethod!.price > 0) shop.change(id, { to: 'credited', shipping: true })
}

/** Checks that the documents of some orders add up to zero in both currencies, at each tax rate. */
function expectNothingBooked(shop: CurrencyShop, ...ids: OrderId[]): void {
  const rows = ids
    .flatMap((id) => shop.listDocuments(id))
    .flatMap(({ kind, taxes, books }) => {
      const sign = kind === 'invoice' ? 1 : -1
      return Object.entries({ order: taxes, books: books!.taxes }).flatMap(([side, some]) =>
        some.map(({ rate, net, tax }) => ({ key: `${side} ${rate}`, net: sign * net, tax: sign * tax })),
      )
    })
  expect(rows.length).toBeGreaterThan(3)
  for (const [key, some] of Map.groupBy(rows, (row) => row.key))
    expect({ net: sumBy(some, ({ net }) => net), tax: sumBy(some, ({ tax }) => tax) }, key).toEqual({
      net: 0,
      tax: 0,
    })
}

test.each([
  // 264.95 − 26.50 + 56.99
  { promotion: 'FIVE', items: { mug: 5 }, total: 29_544, taxes: [5_524] },
  // 156.97 − 22.99 + 56.99
  { promotion: 'SOCKS', items: { thin: 1, sock: 1, wool: 1 }, total: 19_097, taxes: [3_571] },
  // 660.99 − 132.00 + 56.99, with a mug
  { promotion: 'GIFT', code: 'THIRTY', items: { jacket: 1 }, total: 58_598, taxes: [10_957] },
  // 449.90 − 44.99 is below the 440.00 of free shipping, which costs 30.99.
  { code: 'WELCOME10', items: { sock: 10 }, to: cologne, total: 43_590, taxes: [6_960] },
  // 60,090 + 8,090 − 6,818
  {
    currency: 'HUF',
    code: 'WELCOME10',
    items: { jacket: 1, book: 1 },
    to: cologne,
    total: 61_362,
    taxes: [476, 8_635],
  },
  // 60,090 − 12,000 + 5,190
  { currency: 'HUF', code: 'THIRTY', items: { jacket: 1 }, total: 53_280, taxes: [9_963] },
  // 2 × 19.90 / 1.19 − 3.34 + 24.90
  { currency: 'CHF', code: 'WELCOME10', items: { wool: 2 }, to: zurich, total: 5_500, taxes: [0] },
] as const)('$items with $promotion and $code cost $total, and leave nothing in the books', (given) => {
  const { promotion, code, currency = 'PLN', to = warsaw } = given
  const shop = new CurrencyShop(promotion ? [promotion] : [])
  const { id, total, quote } = shop.buy(given.items, currency, to, code && { discountCode: code })
  expect(total).toBe(given.total)
  expect(quote!.taxes.map(({ tax }) => tax).toSorted((a, b) => a - b)).toEqual(given.taxes)
  changeRates(shop, 109)
  shop.change(id, 'paid', 'shipped')
  creditAll(shop, id)
  expect(shop.balance(id)).toBe(-total)
  expectNothingBooked(shop, id)
})

test('a shop with net prices adds tax to the converted prices and shipping', () => {
  const shop = new CurrencyShop()
  shop.configure({ ...shop.voter.shop.pricing.settings().value, pricesIncludeTax: false })
  // (134.97 + 56.99) × 1.23
  const { id, total } = shop.buy({ sock: 3 })
  expect(total).toBe(23_611)
  creditAll(shop, shop.change(id, 'paid', 'shipped'))
  expectNothingBooked(shop, id)
})

test('an edit after a change of the rates keeps the prices and the code’s amount', () => {
  const shop = new CurrencyShop()
  const { id } = shop.buy({ jacket: 1, sock: 1 }, 'PLN', warsaw, { discountCode: 'THIRTY' })
  shop.change(id, 'paid')
  changeRates(shop, 117)
  shop.edit(id, { jacket: 1, mug: 2 }, { discountCode: 'THIRTY' })
  // 660.99 + 105.98 − 132.00 + 56.99, of which 630.97 were paid
  expect(getCurrent(shop.get(id)).total).toBe(69_196)
  expect(shop.balance(id)).toBe(6_099)
  changeRates(shop, 101)
  shop.change(id, 'cancelled')
  expectNothingBooked(shop, id)
})

test('a chain of exchanges costs the differences at the first order’s rate, less its code', () => {
  const shop = new CurrencyShop()
  const ids = [shop.buy({ sock: 1 }, 'PLN', warsaw, { discountCode: 'WELCOME10' }).id]
  // 40.49, then 47.69, then 80.09
  for (const [name, due] of Object.entries({ sockXL: 720, wool: 3_240 })) {
    shop.change(ids.at(-1)!, 'paid', 'shipped')
    changeRates(shop, 110 + ids.length)
    ids.push(shop.exchange(ids.at(-1)!, { [name]: 1 }))
    expect(shop.balance(ids.at(-1)!), name).toBe(due)
  }
  creditAll(shop, shop.change(ids.at(-1)!, 'paid', 'shipped'))
  shop.change(ids[0]!, { to: 'credited', shipping: true })
  expect(sumBy(ids, (id) => shop.balance(id))).toBe(-(8_009 + 5_699))
  expectNothingBooked(shop, ...ids)
})

/** A customer group's percentage in the orders, edits and exchanges of staff. Amounts are in cents. */

import { describe, expect, test } from 'vitest'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { listCurrentPromotions } from '#node/shop/quotes/quote.ts'
import { ClubShop } from '#test/fixtures/club-shop.ts'
import { zurich } from '#test/fixtures/currency-shop.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import type { Items } from '#test/fixtures/ledger-shop.ts'
import { variantId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

function buy(items: Items, terms = {}, shop = new ClubShop()) {
  return { shop, id: shop.change(shop.order(items, terms).id, 'paid') }
}

function listSavings(shop: ClubShop, id: OrderId): Record<string, number> {
  const promotions = listCurrentPromotions(getCurrent(shop.get(id)).quote)
  return Object.fromEntries(promotions.map(({ code, amount }) => [code, amount]))
}

describe('an exchange of a member’s sock', () => {
  test.for([
    ['a larger size', 'sockXL', 170, { CLUB: 180 }],
    ['a size of the same price', 'sockL', 0, { CLUB: 150 }],
    ['another product', 'wool', 850, { CLUB: 300 }],
    ['a book, which the group excepts', 'book', 1_150, {}],
  ] as const)('for %s costs the difference of the member’s prices', ([, item, due, savings]) => {
    const { shop, id } = buy({ sock: 1 })
    expect(shop.get(id).total).toBe(1_540)
    const exchange = shop.exchange(shop.change(id, 'shipped'), { [item]: 1 })
    expect([shop.balance(exchange), listSavings(shop, exchange), shop.get(exchange).group]).toEqual([
      due,
      savings,
      'club',
    ])
    expect(shop.uses('CLUB')).toBe(1)
  })

  test.for([
    // A sock costs 4,090 less 614, and XL 4,890 less 734.
    ['for a larger size, in forints', 'HUF', buyerContact, 'sockXL', 4_156 - 3_476],
    // Without tax, a sock costs 8.40 less 1.26, and a mug 10.08 less 1.51.
    ['for a mug, in an export', 'USD', zurich, 'mug', 857 - 714],
    ['for a larger size, in an export', 'USD', zurich, 'sockXL', 857 - 714],
  ] as const)('%s, costs the difference of the member’s prices', ([, currency, contact, item, due]) => {
    const shop = new ClubShop()
    const id = shop.change(shop.buy({ sock: 1 }, currency, contact).id, 'paid', 'shipped')
    expect(shop.balance(shop.exchange(id, { [item]: 1 }))).toBe(due)
  })

  test('for a larger size keeps the agreed percentage, although the group’s has changed', () => {
    const { shop, id } = buy({ sock: 1 })
    shop.promote('CLUB', { value: { type: 'percent', percent: '50' }, group: 'club' })
    expect(shop.balance(shop.exchange(shop.change(id, 'shipped'), { sockXL: 1 }))).toBe(170)
  })
})

describe('an edit of a member’s order', () => {
  test.for([
    ['adds a mug', { sock: 1, mug: 1 }, 1_020, 330],
    ['adds two more socks, which get no "3 for 2"', { sock: 3 }, 1_700, 450],
    ['adds a book', { sock: 1, book: 1 }, 2_000, 150],
    ['changes the size', { sockXL: 1 }, 170, 180],
  ] as const)('that %s costs the member’s price, and can be undone', ([, items, due, saving]) => {
    for (const isPacked of [false, true]) {
      const { shop, id } = buy({ sock: 1, thin: 2 }, {}, withoutSocks())
      // After a credit, an edit keeps the stored lines.
      if (isPacked) shop.credit(id, 1)
      const thin = isPacked ? 1 : 2
      const before = shop.balance(id)
      shop.edit(id, { ...items, thin })
      expect([shop.balance(id) - before, listSavings(shop, id)]).toEqual([due, { CLUB: saving + 75 * thin }])
      shop.edit(id, { sock: 1, thin })
      expect(shop.balance(id)).toBe(before)
    }
  })

  function withoutSocks(): ClubShop {
    const shop = new ClubShop()
    for (const code of ['SOCKS', 'FIVE']) shop.run({ kind: 'discount.delete', code })
    return shop
  }

  test('gives an added item today’s percentage of the order’s group, even if the customer has left that group', () => {
    const { shop, id } = buy({ book: 1 })
    shop.promote('CLUB', { value: { type: 'percent', percent: '20' }, group: 'club' })
    shop.promote('BULK', { value: { type: 'percent', percent: '50' }, group: 'club', subtotalMin: 1 })
    shop.list('trade')
    shop.edit(id, { book: 1, mug: 1 })
    expect([shop.balance(id), shop.uses('CLUB')]).toEqual([960, 1])
    shop.change(id, 'cancelled')
    expect(shop.uses('CLUB')).toBe(0)
  })

  test.for([
    ['WELCOME10', 'the group', 1_020],
    ['THIRTY', 'the group', 1_020],
    ['QUARTER', 'the code', 900],
  ] as const)('that has the code %s gives an added mug the saving of %s', ([discountCode, , due]) => {
    const { shop, id } = buy({ book: 2 }, { discountCode })
    shop.edit(id, { book: 2, mug: 1 })
    expect(shop.balance(id)).toBe(due)
  })

  test.for([
    [14_800, 12_750],
    [14_000, 12_600],
    [12_000, 10_800],
  ] as const)(
    'with WELCOME10 adds a jacket that is reduced to %i at the better of both prices, %i',
    ([price, due]) => {
      const { shop, id } = buy({ book: 2 }, { discountCode: 'WELCOME10' })
      shop.reduce('jacket', price)
      shop.edit(id, { book: 2, jacket: 1 })
      expect(shop.balance(id)).toBe(due)
    },
  )

  test('takes the percentage off the price at the order’s rate, although the currency has another by now', () => {
    const shop = new ClubShop()
    const id = shop.change(shop.buy({ jacket: 1 }).id, 'paid')
    shop.putCurrency({ code: 'PLN', rate: '4.6' })
    shop.edit(id, { jacket: 1, mug: 1 })
    expect(shop.balance(id)).toBe(5_299 - 795)
  })

  test('does not add the percentage to a sale, also if an export deducts the tax', () => {
    const shop = new ClubShop()
    shop.reduce('jacket', 14_000)
    const id = shop.change(shop.buy({ jacket: 1 }, 'USD', zurich).id, 'paid')
    shop.edit(id, { jacket: 2 })
    expect(shop.balance(id)).toBe(12_605 - 1_891)
  })
})

describe('an order by staff', () => {
  const lines = [
    { variant: variantId('jacket'), quantity: 1, unitPrice: 10_000 },
    { variant: variantId('mug'), quantity: 1 },
  ]

  test('gets a group’s percentage only if it names the group, and never on a typed price', () => {
    const shop = new ClubShop()
    const orders = [{ group: 'club' }, {}].map((draft) =>
      shop.get(shop.create({}, { lines, contact: buyerContact, ...draft })),
    )
    expect(orders.map(({ total, group }) => [total, group])).toEqual([
      [11_020, 'club'],
      [11_200, undefined],
    ])
    expect(shop.uses('CLUB')).toBe(1)
  })

  test('gives a further unit of a line with a typed price no percentage off that price', () => {
    const shop = new ClubShop()
    const id = shop.create({}, { lines, group: 'club' })
    shop.edit(id, { jacket: 2, mug: 1 })
    expect(shop.describe(id)).toEqual(['2 × jacket at 10000', '1 × mug at 1200'])
    expect(shop.get(id).total).toBe(21_020)
  })

  test('uses an amount off instead of the percentage if that saves more, and refuses a code that saves nothing', () => {
    const shop = new ClubShop()
    expect(shop.get(shop.create({ jacket: 1 }, { group: 'club', discountCode: 'THIRTY' })).total).toBe(12_000)
    expect(() => shop.create({ jacket: 1 }, { group: 'club', discountCode: 'WELCOME10' })).toThrow(
      'the code saves nothing',
    )
  })

  test('is refused for an unknown group', () => {
    expect(() => new ClubShop().create({ mug: 1 }, { group: 'gone' })).toThrow('no such customer group')
  })
})

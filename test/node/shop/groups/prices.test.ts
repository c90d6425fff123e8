/** What members pay at the checkout, and who is a member. Amounts are in cents. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { listDiscountRows } from '#features/reports/node/discounts.ts'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { sumTax } from '#node/shop/quotes/totals.ts'
import { ClubShop, member } from '#test/fixtures/club-shop.ts'
import { zurich } from '#test/fixtures/currency-shop.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { sockPrices } from '#test/fixtures/sock-shop.ts'
import { variantId } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { createAccountId, createGuestId } from '#util/ids.ts'

const guest = createGuestId(Date.UTC(2026, 0, 1), new Uint8Array(16))
const [stranger, successor] = [2, 3].map((byte) => createAccountId(new Uint8Array(16).fill(byte))) as [
  typeof member,
  typeof member,
]

function listSavings({ quote }: OrderRecord): Record<string, number> {
  return Object.fromEntries((quote!.promotions ?? []).map(({ code, amount }) => [code, amount]))
}

describe('a member of Club', () => {
  test.for([
    ['a jacket', { jacket: 1 }, undefined, 12_750, 2_036],
    ['a jacket and a book, with WELCOME10', { jacket: 1, book: 1 }, 'WELCOME10', 14_550, 2_154],
    ['a jacket with THIRTY', { jacket: 1 }, 'THIRTY', 12_000, 1_916],
    ['9 mugs, with the free shipping of their catalog’s prices', { mug: 9 }, undefined, 9_180, 1_466],
  ] as const)('orders %s', ([, items, discountCode, total, tax]) => {
    const order = new ClubShop().order(items, { discountCode })
    expect([order.group, order.total, sumTax(order.quote!.taxes)]).toEqual(['club', total, tax])
  })

  test('does not use a code that saves less than the group', () => {
    const shop = new ClubShop()
    expect(shop.order({ jacket: 1 }, { discountCode: 'WELCOME10' })).toMatchObject({
      total: 12_750,
      quote: { discountCode: null },
    })
    expect([shop.uses('WELCOME10'), shop.uses('CLUB')]).toEqual([0, 1])
  })

  test.for([
    [12_000, 12_000, {}],
    [14_000, 12_750, { CLUB: 1_250 }],
  ] as const)(
    'pays for a jacket that is reduced to %i the lower price, which is %i',
    ([price, total, savings]) => {
      const shop = new ClubShop()
      shop.reduce('jacket', price)
      const order = shop.order({ jacket: 1 })
      expect([order.total, listSavings(order)]).toEqual([total, savings])
    },
  )

  test('gets the code on a line on which the group saves nothing', () => {
    const shop = new ClubShop()
    shop.reduce('jacket', 12_000)
    expect(shop.order({ jacket: 1, mug: 1 }, { discountCode: 'WELCOME10' }).total).toBe(10_800 + 1_020)
  })

  test('gets "3 for 2" on the socks and the group’s price for the mug', () => {
    const shop = new ClubShop()
    const order = shop.order({ sock: 3, mug: 1 })
    expect([order.total, listSavings(order)]).toEqual([3_710, { SOCKS: 1_000, CLUB: 180 }])
    expect(shop.order({ sock: 3, mug: 1 }, {}, guest).total).toBe(3_890)
  })

  test('has a row in the report by discount, and gets back what was paid for a returned unit', () => {
    const shop = new ClubShop()
    const order = shop.order({ mug: 2 })
    expect(listDiscountRows(shop.voter.shop.orders.read, order, 0)).toMatchObject([
      { id: 'CLUB', discount: 360 },
    ])
    expect(shop.credit(shop.change(order.id, 'paid', 'shipped'), 0)).toBe(1_020)
  })

  test('has the saving of each unit rounded half up', () => {
    const shop = new ClubShop()
    shop.editProduct('mug', {
      variants: [{ id: variantId('mug'), price: { amount: 1_010, currency: 'USD' } }],
    })
    expect(listSavings(shop.order({ mug: 4 }))).toEqual({ CLUB: 4 * 152 })
  })

  test('gets the percentage off the converted price, without a price ending', () => {
    const { total, quote } = new ClubShop().buy({ jacket: 1 })
    expect([total, sumTax(quote!.taxes)]).toEqual([56_184 + 5_699, 11_572])
  })

  test('gets the percentage off the regular price without the tax that an export deducts', () => {
    const shop = new ClubShop()
    shop.reduce('jacket', 14_000)
    // 150.00 and 140.00 are 126.05 and 117.65 without tax, and 15% of 126.05 is 18.91.
    expect(shop.buy({ jacket: 2 }, 'USD', zurich).total).toBe(2 * (12_605 - 1_891) + 2_490)
  })

  test('gets the best of several promotions on each line, and the code on the rest', () => {
    const shop = new ClubShop()
    shop.promote('JACKETS', {
      value: { type: 'percent', percent: '25' },
      group: 'club',
      products: ['jacket'],
    })
    const order = shop.order({ sock: 3, mug: 2, jacket: 1, book: 1 }, { discountCode: 'WELCOME10' })
    expect(order.quote!.lines.map(({ discount }) => discount)).toEqual([1_000, 360, 3_750, 200])
    expect([order.total, sumTax(order.quote!.taxes)]).toEqual([17_090, 2_441 + 118])
  })

  test('gets the percentage last, after the conversion to francs and the deduction of an export’s tax', () => {
    const shop = new ClubShop()
    shop.reduce('jacket', 14_000)
    // The regular CHF 147.90 is 124.29 without tax, and 15% of that is 18.64. The book's 19.90 is 18.60.
    const { total, quote } = shop.buy({ jacket: 1, book: 1 }, 'CHF', zurich)
    expect([total, sumTax(quote!.taxes)]).toEqual([12_429 - 1_864 + 1_860 + 2_490, 0])
  })

  test('has the saving of each unit rounded to whole forints', () => {
    // A mug costs 4,890, of which 15% is 733.5. Shipping costs 2,790.
    const order = new ClubShop().buy({ mug: 3 }, 'HUF', buyerContact)
    expect([order.total, listSavings(order)]).toEqual([3 * (4_890 - 734) + 2_790, { CLUB: 3 * 734 }])
  })

  test('is refused with the new total if the membership ends during the checkout', () => {
    const shop = new ClubShop()
    shop.run({ kind: 'customer-group.remove-members', group: 'club', emailKeys: [buyerContact.email] })
    expect(shop.order({ jacket: 1 }, { total: 12_750 })).toMatchObject({
      reason: 'total-changed',
      newTotal: 15_000,
    })
  })

  test('can order at a guest’s total, as when the membership starts during the checkout', () => {
    const shop = new ClubShop()
    shop.promote('SOCKS', {
      value: { type: 'multi-buy', buy: 3, pay: 2 },
      collections: ['socks'],
      title: 'Newer',
    })
    expect(shop.order({ sock: 3, mug: 1 }, { total: 3_890 })).toMatchObject({
      status: 'placed',
      total: 3_890,
    })
  })
})

describe('the group’s price', () => {
  test('is not for a guest or another account that types a member’s address, or the promotion’s code', () => {
    const shop = new ClubShop()
    shop.register(stranger, 'other@example.org', true)
    for (const by of [guest, stranger]) {
      const order = shop.order({ jacket: 1 }, {}, by)
      expect([order.contact!.email, order.group, order.total]).toEqual([
        buyerContact.email,
        undefined,
        15_000,
      ])
      expect(shop.order({ jacket: 1 }, { discountCode: 'CLUB' }, by).discountRefusal).toEqual({
        reason: 'unknown',
      })
    }
  })

  test('is not for a stranger who has registered a listed address, but for its owner after a password reset', () => {
    const shop = new ClubShop()
    shop.list('club', 'ada@example.org')
    shop.register(stranger, 'Ada@example.org', false)
    expect(shop.order({ jacket: 1 }, {}, stranger).total).toBe(15_000)
    shop.run({
      kind: 'account.reset-password',
      user: stranger,
      since: 0,
      passwordHash: 'new',
      isLoggedIn: false,
      successor,
    })
    expect([successor, stranger].map((by) => shop.order({ jacket: 1 }, {}, by).total)).toEqual([
      12_750, 15_000,
    ])
  })

  test('stays with the listed address if the account changes its own, even to another listed one', () => {
    const shop = new ClubShop()
    shop.list('trade', 'dealer@example.org')
    shop.run({ kind: 'account.email', user: member, previousHash: 'hash', email: 'dealer@example.org' })
    expect(shop.order({ jacket: 1 }).total).toBe(15_000)
  })

  test('is that of the group to which the address was added last', () => {
    const shop = new ClubShop()
    shop.list('trade')
    expect(shop.order({ jacket: 1 })).toMatchObject({ group: 'trade', total: 10_500 })
  })
})

const products = ['thin', 'sock', 'wool', 'mug', 'book', 'jacket']
const percent = fc
  .integer({ min: 1, max: 60 })
  .map((one) => ({ type: 'percent', percent: `${one}` }) as const)
const amount = fc.integer({ min: 1, max: 8_000 }).map((one) => ({ type: 'amount', amount: one }) as const)
const multiBuy = fc
  .integer({ min: 1, max: 3 })
  .map((pay) => ({ type: 'multi-buy', buy: pay + 1, pay }) as const)
const terms: fc.Arbitrary<Pick<DiscountFields, 'value' | 'collections'>> = fc.record({
  value: fc.oneof(percent, percent, amount, multiBuy, fc.constant({ type: 'free-shipping' } as const)),
  collections: fc.subarray(products, { minLength: 1, maxLength: 3 }),
})
const cart = fc.dictionary(fc.constantFrom(...Object.keys(sockPrices)), fc.integer({ min: 1, max: 5 }), {
  minKeys: 3,
})

test('a member never pays more than a guest for the same cart, address and code, however many promotions apply', async () => {
  const campaign = fc.record({
    forAll: fc.array(terms, { maxLength: 23, size: 'max' }),
    forClub: fc.array(terms, { maxLength: 4, size: 'max' }),
    code: fc.oneof(percent, amount),
    pricesIncludeTax: fc.boolean(),
    jacketPrice: fc.integer({ min: 9_000, max: 15_000 }),
  })
  const purchase = fc.tuple(
    cart,
    fc.constantFrom(buyerContact, zurich),
    fc.constantFrom('USD', 'HUF'),
    fc.constantFrom(undefined, 'CODE'),
  )
  const check = fc.property(
    campaign,
    fc.array(purchase, { minLength: 6, maxLength: 6 }),
    (given, purchases) => {
      const shop = new ClubShop()
      shop.configure({
        ...shop.voter.shop.pricing.checkoutSettings,
        pricesIncludeTax: given.pricesIncludeTax,
      })
      shop.run({
        kind: 'stock.update',
        changes: ['mug', 'book'].map((id) => ({ variant: variantId(id), quantity: 999 })),
      })
      shop.reduce('jacket', given.jacketPrice)
      for (const name of products) shop.collect(name, { products: [name] })
      for (const [at, one] of given.forAll.entries()) shop.promote(`ALL${at}`, { ...one, quantityMin: 2 })
      for (const [at, one] of given.forClub.entries()) shop.promote(`CLUB${at}`, { ...one, group: 'club' })
      shop.putDiscount('CODE', { value: given.code })
      for (const [items, contact, currency, discountCode] of purchases) {
        const [own, usual] = [member, guest].map((user) =>
          shop.submit({ ...shop.request({ ...items }, currency, contact, { discountCode }), user }),
        )
        expect([own!.status, usual!.status]).toEqual(['placed', 'placed'])
        expect(own!.total).toBeLessThanOrEqual(usual!.total)
      }
    },
  )
  await fc.assert(check, { numRuns: cases(150, 15) })
})

/** The undo of an edit or an exchange restores all that was agreed. */

import { sum } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { LedgerShop, toLines, type Items } from '#test/fixtures/ledger-shop.ts'
import { variantId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

const printed = (Print: string) => ({ variant: variantId('S'), quantity: 1, metadata: { Print } })
const reduction = { to: 'refunded' as const, lines: [{ line: 0, quantity: 0, amount: 501 }] }

function listPrints(shop: LedgerShop, id: OrderId): string[] {
  const { lines } = getCurrent(shop.get(id))
  return lines.map(({ sku, metadata }) => `${sku} ${metadata?.['Print'] ?? '-'}`).sort()
}

test.for<Items>([{ mug: 1 }, { S: 1, mug: 1 }, { M: 1 }, { vase: 1 }])(
  'a price reduction by staff is restored when an order is edited to %j and then edited back',
  (items) => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ S: 2, mug: 1 }), 'paid', reduction)
    shop.edit(id, items)
    shop.edit(id, { S: 2, mug: 1 })
    expect(shop.balance(id)).toBe(0)
  },
)

test.for(['M', 'vase'])(
  'if an edit has moved a price reduction to %s, adding the original item again does not repeat the reduction',
  (name) => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ S: 1 }), 'paid', reduction)
    shop.edit(id, {}, { lines: [{ variant: variantId(name), quantity: 1, line: 0 }] })
    const before = shop.balance(id)
    shop.edit(id, { [name]: 1, S: 1 })
    expect(shop.balance(id) - before).toBe(4_000)
  },
)

test('a removed line gets its custom text back when the next edit adds it again, but a later new line gets no text', () => {
  const shop = new LedgerShop()
  const id = shop.create({}, { lines: [printed('ADA'), printed('BOB')] })
  shop.edit(id, {}, { lines: [{ variant: variantId('M'), quantity: 1, line: 1 }] })
  shop.edit(id, { M: 1, S: 1 })
  expect(listPrints(shop, id)).toEqual(['M BOB', 'S ADA'])
  shop.edit(id, { M: 1, XL: 1 })
  shop.edit(id, {}, { lines: toLines({ M: 1, XL: 1, S: 1 }) })
  expect(listPrints(shop, id)).toEqual(['M BOB', 'S -', 'XL ADA'])
})

test('after a discount code is removed, the remaining units cost exactly their full price, without a rounding cent', () => {
  for (const quantity of [3, 4, 5, 6, 7]) {
    const shop = new LedgerShop()
    const id = shop.create({ S: quantity }, { discountCode: 'TEN' })
    shop.change(id, { to: 'credited', lines: [{ line: 0, quantity: quantity - 2 }] })
    shop.edit(id, { S: 2 }, { discountCode: null })
    shop.edit(id, { S: 1, M: 1 })
    expect(getCurrent(shop.get(id)).total).toBe(8_490)
  }
})

test.for([
  'exchange refund',
  'refund exchange refund',
  'refund refund exchange refund',
  'exchange refund-there',
  'exchange cancel',
  'exchange exchange cancel',
  'refund exchange cancel exchange refund',
  'refund exchange refund-there',
  'exchange refund-there exchange refund',
  'exchange refund exchange refund-there',
])(
  'creating and undoing an exchange does not restore the discount that was forfeited with refunded items (earlier steps: %s)',
  (steps) => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ S: 5 }, { discountCode: 'TEN' }), 'paid', 'shipped')
    const ids = [id]
    for (const step of steps.split(' ')) {
      if (step === 'exchange') ids.push(shop.exchange(id, { mug: 3 }))
      else if (step === 'cancel') shop.change(ids.at(-1)!, 'cancelled')
      else
        shop.change(step === 'refund' ? id : ids.at(-1)!, {
          to: 'credited',
          lines: [{ line: 0, quantity: 1 }],
        })
    }
    const sumBalances = () => sum(ids.map((one) => shop.balance(one)))
    const before = sumBalances()
    shop.change(shop.exchange(id, { XL: 1 }), { to: 'cancelled', voidsReturn: true })
    expect(sumBalances()).toBe(before)
  },
)

test('if editing an exchange makes the original order’s credit pay for it, only the edited items are invoiced', () => {
  const shop = new LedgerShop()
  const id = shop.change(shop.create({ S: 1 }), 'paid', 'shipped')
  shop.change(id, { to: 'credited', amount: shop.get(id).total })
  const exchange = shop.exchange(id, { S: 1 })
  shop.edit(exchange, { S: 1, mug: 1 })
  expect(shop.listDocuments(exchange)).toMatchObject([{ kind: 'invoice', total: shop.get(exchange).total }])
})

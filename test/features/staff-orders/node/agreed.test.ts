/** An edit and an exchange keep what was agreed, and an even one costs nothing. */

import { describe, expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { countUnshipped } from '#node/shop/orders/shipments/fulfillment.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { LedgerShop, toLines } from '#test/fixtures/ledger-shop.ts'
import { orderId, remove, replace, variant, variantId } from '#test/fixtures/stores.ts'

const free = { shippingPrice: 0 }
const priced = (name: string, unitPrice: number, quantity = 1) => ({
  variant: variantId(name),
  quantity,
  unitPrice,
})

describe('editing an order', () => {
  test('removing a $100 item of which $30 were already refunded credits the other $70, at the item’s own tax rate', () => {
    const shop = new LedgerShop()
    const reduction: OrderChange = { to: 'refunded', lines: [{ line: 1, quantity: 0, amount: 3_000 }] }
    const id = shop.change(shop.create({ vase: 1, book: 1 }, free), 'paid', reduction)
    shop.edit(id, { vase: 1 })
    expect(shop.balance(id)).toBe(-7_000)
    expect(shop.sumDocuments(id)).toEqual({ 19: 10_000, 7: 0 })
    expect(shop.stock('book')).toBe(10)
    // Nothing was charged, so the invoice stays.
    expect(shop.listDocuments(id).map(({ total }) => total)).toEqual([20_000, 3_000, 7_000])
  })

  test('a price reduction by staff stays on its line when an edit changes the line’s price or adds a discount code', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ book: 1 }, free), {
      to: 'credited',
      lines: [{ line: 0, quantity: 0, amount: 3_000 }],
    })
    shop.edit(id, {}, { lines: [priced('book', 9_000)] })
    expect(shop.balance(id)).toBe(6_000)
    shop.edit(id, { book: 1 }, { discountCode: 'TEN' })
    expect(shop.balance(id)).toBe(5_000)
  })

  test('editing a quantity and changing it back costs nothing, even on a line with a discount or a partial refund', () => {
    const shop = new LedgerShop()
    const coded = shop.change(shop.create({ vase: 1 }, { discountCode: 'TEN' }), 'paid')
    const reduction: OrderChange = { to: 'refunded', lines: [{ line: 0, quantity: 0, amount: 3_000 }] }
    const reduced = shop.change(shop.create({ book: 1 }), 'paid', reduction)
    for (const units of [10, 10, 1]) shop.edit(coded, { vase: units })
    expect(publishHistory(shop.get(coded)).filter(({ status }) => status === 'edited')).toHaveLength(2)
    for (const units of [2, 1]) shop.edit(reduced, { book: units })
    expect(shop.balance(coded)).toBe(0)
    expect(shop.balance(reduced)).toBe(0)
    expect(shop.stock('vase')).toBe(9)
  })

  test('an edit can’t change the price of a shipped item, but a discount code that it adds covers that item too', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1, S: 1 }), 'paid', {
      to: 'shipped',
      lines: [{ line: 0, quantity: 1 }],
    })
    const lines = [priced('vase', 9_000), ...toLines({ S: 1 })]
    expect(() => shop.edit(id, {}, { lines })).toThrow('keep its price')
    shop.edit(id, { vase: 1, S: 1 }, { discountCode: 'QUARTER' })
    // The code covers all of the order’s items, including the vase that has shipped.
    expect(shop.balance(id)).toBe(-3_500)
  })

  test('existing lines keep their price and tax rate in an edit, even if their product was deleted or the tax rate has changed', () => {
    const shop = new LedgerShop()
    const id = shop.create({}, { lines: [...toLines({ mug: 1 }), priced('vase', 2_000)] })
    shop.run({ kind: 'catalog.write', changes: [remove('vase')], by: 'test' })
    const taxRates = [{ ...exportingSettings.taxRates[0]!, rate: '25' }]
    shop.configure({ pricesIncludeTax: false, taxRates, shippingRates: [] })
    shop.edit(id, { mug: 2, vase: 1 })
    expect(shop.get(id)).toMatchObject({ total: 4_870, quote: { taxes: [{ rate: '19' }] } })
    shop.edit(id, { mug: 2, vase: 1, S: 1 })
    expect(shop.get(id).total).toBe(4_870 + 5_000)
    expect(() => shop.edit(id, { mug: 2, vase: 2 })).toThrow('not in the catalog')
  })

  test.for([undefined, 'QUARTER', 'TEN'])(
    'changing the size of an unshipped item costs nothing after another item has shipped (discount code: %s)',
    (discountCode) => {
      const shop = new LedgerShop()
      const id = shop.create({ mug: 1, S: 1 }, { discountCode })
      shop.change(id, 'paid', { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
      expect(() => shop.edit(id, { M: 1 })).toThrow('1 × mug has shipped')
      shop.edit(id, { mug: 1, M: 1 })
      expect(shop.balance(id)).toBe(0)
      expect(countUnshipped(shop.get(id))).toEqual([0, 0, 1])
      expect(shop.stock('S')).toBe(10)
      expect(shop.stock('M')).toBe(9)
      shop.change(id, 'shipped', 'refunded')
      expect(shop.sumDocuments(id)).toEqual({ 19: 0 })
    },
  )

  test('a fixed-amount discount code still takes off its amount exactly once after an edit adds or replaces items', () => {
    const shop = new LedgerShop()
    const id = shop.create({ vase: 1 }, { ...free, discountCode: 'TEN' })
    shop.edit(id, { vase: 1, mug: 1 })
    expect(shop.get(id).total).toBe(10_190)
    shop.edit(id, { book: 1, mug: 1 })
    expect(shop.get(id).total).toBe(10_190)
  })

  test('editing an order that is being packed is refused unless staff confirm it with ignorePacking', () => {
    const shop = new LedgerShop()
    const id = shop.create({ S: 1 })
    shop.run({ kind: 'order.pack', orders: [id] })
    expect(() => shop.edit(id, { M: 1 })).toThrow('being packed')
    shop.edit(id, { M: 1 }, { ignorePacking: true })
    expect(countUnshipped(shop.get(id))).toEqual([0, 1])
  })
})

describe('exchanging items', () => {
  test.for([true, false])(
    'exchanging an item for another size costs nothing after a goodwill refund (prices include tax: %s)',
    (pricesIncludeTax) => {
      const shop = new LedgerShop({ pricesIncludeTax })
      for (let amount = 1_000; amount < 1_005; amount += 1) {
        const id = shop.change(shop.create({ S: 1 }), 'paid', 'shipped', { to: 'refunded', amount })
        expect(shop.balance(shop.exchange(id, { M: 1 }))).toBe(0)
        expect(shop.balance(id)).toBe(0)
      }
    },
  )

  test('exchanging an item for another size costs nothing, even if the returned size was deleted from the catalog', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ S: 1 }, { discountCode: 'QUARTER' }), 'paid', 'shipped')
    const changes = [replace('shirt', { variants: [variant('M', 4_000)] })]
    shop.run({ kind: 'catalog.write', changes, by: 'test' })
    expect(shop.balance(shop.exchange(id, { M: 1 }))).toBe(0)
    expect(shop.balance(id)).toBe(0)
  })

  test.for([
    ['M', [0, 0], 'paid'],
    ['XL', [0, 500], 'placed'],
    ['mug', [-2_810, 0], 'paid'],
  ] as const)(
    'exchanging a shirt for %s gives the same balances whether the original payment arrives before or after the exchange',
    ([item, balances, status]) => {
      for (const isPaidFirst of [true, false]) {
        const shop = new LedgerShop()
        const first = shop.change(shop.create({ S: 1 }), 'shipped')
        const pay = () => shop.change(first, { to: 'paid', amount: 4_490 })
        if (isPaidFirst) pay()
        const second = shop.exchange(first, { [item]: 1 })
        if (!isPaidFirst) pay()
        expect([first, second].map((id) => shop.balance(id))).toEqual(balances)
        expect(shop.get(second).status).toEqual(status)
      }
    },
  )

  test('a payment that is recorded on the exchange also settles what is due on the original order', () => {
    const shop = new LedgerShop()
    const first = shop.change(shop.create({ S: 1 }), 'shipped')
    const second = shop.change(shop.exchange(first, { XL: 1 }), { to: 'paid', amount: 4_990 })
    expect([first, second].map((id) => shop.balance(id))).toEqual([0, 0])
  })

  test('an exchange can’t be refunded if the original order was never paid', () => {
    const shop = new LedgerShop()
    const second = shop.exchange(shop.change(shop.create({ S: 1 }), 'shipped'), { M: 1 })
    expect(() => shop.change(second, 'refunded')).toThrow('at most 0')
  })

  test('a replacement in another size costs what was paid for the returned item, after its discount code and price reduction', () => {
    const shop = new LedgerShop()
    const first = shop.change(shop.create({ S: 3 }, { discountCode: 'QUARTER' }), 'paid', 'shipped')
    shop.change(first, { to: 'refunded', lines: [{ line: 0, quantity: 0, amount: 100 }] })
    const second = shop.exchange(first, { M: 1 })
    expect(shop.get(second).total).toBe(2_967)
    expect(shop.balance(first)).toBe(0)
    expect(shop.balance(second)).toBe(0)
  })

  test.for(['DE', 'CA'])(
    'with net prices in %s, an even exchange leaves no rounding cent, even if the replacement is returned too',
    (country) => {
      const shop = new LedgerShop({ pricesIncludeTax: false })
      shop.run({
        kind: 'stock.update',
        changes: ['S', 'mug'].map((id) => ({ variant: variantId(id), quantity: 999 })),
      })
      for (let price = 1_001; price <= 1_040; price += 1) {
        const first = shop.create({}, { lines: [priced('S', price, 2)], contact: { country } })
        shop.change(first, 'paid', 'shipped')
        const exchange = { order: first, lines: [{ line: 0, quantity: 1 }] }
        const second = shop.create({}, { lines: [priced('mug', price)], exchange })
        expect(shop.balance(first), `${price}`).toBe(0)
        expect(shop.balance(second), `${price}`).toBe(0)
        shop.change(second, 'shipped', { to: 'credited', lines: [{ line: 0, quantity: 1 }] })
        expect(shop.balance(first), `${price}`).toEqual(-shop.get(second).total)
        expect(shop.balance(second), `${price}`).toBe(0)
      }
    },
  )

  test('a withdrawal from the original order puts its exchanges on hold, whether they were created before or after it', () => {
    const shop = new LedgerShop()
    const first = shop.change(shop.create({ S: 2 }), 'paid', 'shipped')
    const earlier = shop.exchange(first, { M: 1 })
    const id = orderId(999)
    const statement = { name: 'Erika', email: 'erika@example.org', order: '1' }
    shop.run({
      kind: 'withdrawal.receive',
      id,
      statement,
      emailKey: 'e',
      order: first,
      account: null,
      periodDays: 14,
    })
    const exchanges = [earlier, shop.exchange(first, { M: 1 })]
    expect(exchanges.map((one) => shop.get(one).holds)).toEqual([['withdrawn'], ['withdrawn']])
    shop.run({ kind: 'withdrawal.update', id, isResolved: true, periodDays: 14 })
    expect(exchanges.map((one) => shop.get(one).holds)).toEqual([undefined, undefined])
  })
})

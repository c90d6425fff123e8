/** What an order costs does not depend on the steps that led to it, and staff can undo each of them. */

import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { getCurrent } from '../../../../node/shop/orders/ledger/current.ts'
import { listExchanges, listRelated } from '../../../../node/shop/orders/ledger/exchanges.ts'
import { isSale } from '../../../../node/shop/orders/ledger/ledger.ts'
import { sum } from '../../../../node/shop/quotes/rounding.ts'
import type { OrderId } from '../../../../node/util/ids.ts'
import { exportingSettings } from '../../../fixtures/invoices.ts'
import { LedgerShop, prices, toLines, type Items } from '../../../fixtures/ledger-shop.ts'
import { variantId } from '../../../fixtures/stores.ts'
import { cases } from '../../../harness/settings.ts'

const names = Object.keys(prices)
const undo = { to: 'cancelled', voidsReturn: true } as const

function count(units: readonly string[]): Items {
  return Object.fromEntries(units.map((name) => [name, units.filter((one) => one === name).length]))
}

/** SHIRTS takes 30.00 off shirts, and FREE the shipping. */
class Shop extends LedgerShop {
  constructor(pricesIncludeTax = true) {
    const taxRates = exportingSettings.taxRates.map((rate) => ({ ...rate, shipping: 'taxed' as const }))
    super({ pricesIncludeTax, taxRates, payWithinHours: 48 })
    const changes = [{ kind: 'collections', id: 'shirts', json: '{"filter":null}', products: ['shirt'] }]
    this.run({
      kind: 'records.write',
      changes,
      conditions: [],
      renames: [],
      audit: [],
      isHousekeeping: false,
    })
    const ten = this.voter.shop.discounts.get('TEN')!
    const value = { type: 'amount', amount: 3_000 } as const
    this.run({ kind: 'discount.put', fields: { ...ten, code: 'SHIRTS', value, collections: ['shirts'] } })
    this.run({ kind: 'discount.put', fields: { ...ten, code: 'FREE', value: { type: 'free-shipping' } } })
    this.run({ kind: 'stock.update', changes: names.map((id) => ({ variant: variantId(id), quantity: 99 })) })
  }

  sell(items: Items, discountCode?: string): OrderId {
    return this.change(this.create(items, { discountCode }), 'paid')
  }

  pack(id: OrderId): OrderId {
    this.run({ kind: 'order.pack', orders: [id] })
    return id
  }

  override edit(...[id, items, draft]: Parameters<LedgerShop['edit']>): void {
    super.edit(id, items, { ...draft, ignorePacking: true })
  }

  swap(id: OrderId, returned: string, item: string): OrderId {
    return this.exchange(
      id,
      { [item]: 1 },
      this.get(id).lines.findIndex(({ variant }) => variant === returned),
    )
  }

  /** Sums an order and its exchanges. */
  describe(id: OrderId) {
    const all = listRelated((one) => this.get(one), this.get(id))
    const sales = all.filter(({ status }) => isSale(status)).map(getCurrent)
    return {
      items: sales
        .flatMap(({ lines }) => lines.flatMap((one) => Array<string>(one.quantity).fill(one.variant)))
        .sort(),
      discount: sum(sales.map(({ quote }) => quote.discount)),
      balance: sum(all.map((order) => this.balance(order.id))),
      billed: sum(all.flatMap((order) => Object.values(this.sumDocuments(order.id)))),
      stock: names.map((name) => this.stock(name)),
      uses: ['QUARTER', 'TEN', 'SHIRTS', 'FREE'].map((code) => this.voter.shop.discounts.get(code)!.uses),
    }
  }
}

const item = fc.constantFrom(...names)
const code = fc.constantFrom(undefined, 'QUARTER', 'TEN', 'SHIRTS')
/** A shirt and `old` become `first` and `second`, and the `rest` stays. */
const change = fc.record({
  isGross: fc.boolean(),
  discountCode: code,
  old: item,
  first: item,
  second: item,
  rest: fc.array(item, { maxLength: 2 }),
})

test('one edit, two edits and exchanges cost the same, before and after the pick list', () => {
  const check = fc.property(change, ({ isGross, discountCode, old, first, second, rest }) => {
    const shop = new Shop(isGross)
    const sell = (): OrderId => shop.sell(count(['S', old, ...rest]), discountCode)
    const units = [first, second, ...rest]
    const sumPrices = (list: string[]): number => sum(list.map((name) => prices[name as keyof typeof prices]))
    const shirts = sumPrices(units.filter((name) => ['S', 'M', 'XL'].includes(name)))
    const values = {
      none: 0,
      QUARTER: Math.round(sumPrices(units) / 4),
      TEN: 1_000,
      SHIRTS: Math.min(3_000, shirts),
    }
    const edited = [sell(), shop.pack(sell()), sell(), shop.pack(sell())]
    for (const id of edited.slice(2)) shop.edit(id, count([first, old, ...rest]))
    for (const id of edited) shop.edit(id, count(units))
    const exchanged = shop.change(sell(), 'shipped')
    shop.swap(exchanged, 'S', first)
    shop.swap(exchanged, old, second)
    const ways = [...edited, exchanged].map((id) => shop.describe(id))
    for (const [way, { items, discount, balance }] of ways.entries()) {
      expect({ items, discount }).toEqual({
        items: units.toSorted(),
        discount: values[discountCode ?? 'none'],
      })
      // On net prices, each exchange rounds its tax, and does not divide an amount anew among the rates.
      const isMixed = discountCode === 'TEN' && [old, ...units].includes('book')
      const slack = isGross || way < edited.length ? 0 : isMixed ? 121 : 1
      expect(Math.abs(balance - ways[0]!.balance), `way ${way}`).toBeLessThanOrEqual(slack)
    }
  })
  fc.assert(check, { numRuns: cases(150, 10) })
})

test('after an action and its inverse, items, balance, documents, stock and uses are as before', () => {
  const other = fc.constantFrom(null, 'QUARTER', 'TEN', 'FREE')
  const check = fc.property(
    change,
    other,
    ({ isGross, discountCode, old, first, second, rest }, otherCode) => {
      const shop = new Shop(isGross)
      const items = count(['S', old, ...rest])
      const id = shop.sell(items, discountCode)
      const before = shop.describe(id)
      const lines = [{ line: 0, quantity: 1 }]
      const editAndUndo = (): void => {
        shop.edit(id, count(['S', first, second]), { discountCode: otherCode })
        shop.edit(id, items, { discountCode: discountCode ?? null })
      }
      const voidReturn = () =>
        shop.change(id, { to: 'voided', entry: listExchanges(shop.get(id)).at(-1)!.entry })
      const steps = [
        editAndUndo,
        () => shop.change(id, 'cancelled', 'reopened'),
        () => shop.pack(id),
        editAndUndo,
        () =>
          shop.change(id, { to: 'credited', lines }, { to: 'voided', entry: shop.get(id).history.length }),
        () => shop.change(id, { to: 'shipped', lines }),
        editAndUndo,
        () => shop.change(shop.swap(id, 'S', first), undo),
        () => shop.change(id, 'shipped'),
        () => shop.change(shop.swap(id, 'S', second), 'cancelled') && voidReturn(),
      ]
      for (const [index, step] of steps.entries()) {
        step()
        expect(shop.describe(id), `step ${index}`).toEqual(before)
      }
    },
  )
  fc.assert(check, { numRuns: cases(100, 5) })
})

describe('documents', () => {
  test('of each edit are a reversal and an invoice of what the order has now', () => {
    const shop = new Shop()
    const id = shop.pack(shop.sell({ S: 1 }))
    for (const size of ['M', 'S', 'M']) shop.edit(id, { [size]: 1 })
    expect(shop.listDocuments(id).map(({ total }) => total)).toEqual(Array(7).fill(4_490))
  })

  test('begin with what was left when the order shipped', () => {
    const shop = new Shop()
    const id = shop.pack(shop.place({ S: 1, mug: 1 }))
    shop.edit(id, { M: 1, mug: 1 })
    shop.change(id, { to: 'credited', lines: [{ line: 1, quantity: 1 }] }, 'shipped')
    expect(shop.listDocuments(id)).toMatchObject([{ total: 4_490, amountDue: 4_490, lines: [{ sku: 'M' }] }])
  })
})

describe('a code', () => {
  test('gives its amount once over an order and its exchange', () => {
    const shop = new Shop()
    const id = shop.change(shop.sell({ S: 1, mug: 1 }, 'SHIRTS'), {
      to: 'shipped',
      lines: [{ line: 0, quantity: 1 }],
    })
    const exchange = shop.swap(id, 'S', 'M')
    shop.edit(id, { mug: 1, S: 1 })
    expect(shop.balance(id)).toBe(4_000)
    expect(() => shop.edit(id, { mug: 1, S: 1 }, { discountCode: null })).toThrow('keeps its code')
    const voiding = { to: 'voided', entry: listExchanges(shop.get(id))[0]!.entry } as const
    expect(() => shop.change(id, { ...voiding, ignoreLimits: true })).toThrow('more than its amount')
    shop.change(exchange, undo)
    expect(shop.describe(id)).toMatchObject({ balance: 4_000, discount: 3_000 })
    expect(() => shop.change(exchange, 'reopened')).toThrow('was undone')
  })

  test('gives the share of a refunded item only to one that takes its place', () => {
    const shop = new Shop()
    const id = shop.change(shop.sell({ S: 2 }, 'SHIRTS'), {
      to: 'refunded',
      lines: [{ line: 0, quantity: 1 }],
    })
    const edits: Items[] = [{ XL: 1 }, { M: 1 }, { M: 2 }, { M: 1 }, { vase: 1 }, { S: 1 }]
    const balances = edits.map((items) => {
      shop.edit(id, items)
      return shop.balance(id)
    })
    expect(balances).toEqual([500, 0, 2_500, 0, 7_500, 0])
  })

  test.for(['cancelled', 'refunded'] as const)('keeps its rest after an exchange was %s', (to) => {
    const shop = new Shop()
    const id = shop.change(shop.sell({ S: 2 }, 'SHIRTS'), 'shipped')
    shop.change(shop.swap(id, 'S', 'M'), to)
    const { balance } = shop.describe(id)
    shop.swap(id, 'S', 'XL')
    expect(shop.describe(id)).toMatchObject({ balance: balance + 500, discount: 1_500 })
  })

  test('that an edit has removed comes back as it was agreed, also after its end', () => {
    const shop = new Shop()
    const id = shop.sell({ S: 1 }, 'TEN')
    shop.edit(id, { S: 1 }, { discountCode: null })
    shop.run({ kind: 'discount.put', fields: { ...shop.voter.shop.discounts.get('TEN')!, isEnabled: false } })
    shop.edit(id, { S: 1 }, { discountCode: 'TEN' })
    expect(shop.balance(id)).toBe(0)
  })

  test('moves to another exchange, and back when that is undone', () => {
    const shop = new Shop()
    const id = shop.change(shop.sell({ S: 2 }, 'SHIRTS'), 'shipped')
    shop.swap(id, 'S', 'M')
    const before = shop.describe(id)
    const second = shop.swap(id, 'S', 'mug')
    expect(shop.describe(id)).toMatchObject({ balance: -2_810, discount: 3_000 })
    shop.change(second, undo)
    expect(shop.describe(id)).toEqual(before)
  })

  test.for([
    ['QUARTER', -1_000],
    ['FREE', -490],
  ] as const)('that was forgotten counts in an edit of the size: %s', ([discountCode, balance]) => {
    const shop = new Shop()
    for (const id of [shop.sell({ S: 1 }), shop.pack(shop.sell({ S: 1 }))]) {
      shop.edit(id, { M: 1 }, { discountCode })
      expect(shop.balance(id)).toBe(balance)
    }
  })
})

test.for(['edit', 'packed', 'exchange'])('another size keeps the text of each line: %s', (way) => {
  const shop = new Shop()
  const printed = (Print: string) => ({ variant: variantId('S'), quantity: 1, metadata: { Print } })
  const changeTo = (lines: ReturnType<typeof toLines>) => {
    let order = shop.create({}, { lines: [printed('ADA'), printed('BOB')] })
    if (way === 'packed') shop.pack(order)
    if (way === 'exchange') {
      shop.change(order, 'shipped')
      order = shop.create(
        {},
        { lines, exchange: { order, lines: [0, 1].map((line) => ({ line, quantity: 1 })) } },
      )
    } else shop.edit(order, {}, { lines })
    return getCurrent(shop.get(order))
      .lines.map(({ sku, metadata }) => `${sku} ${metadata?.['Print'] ?? '-'}`)
      .sort()
  }
  expect(changeTo(toLines({ XL: 2 }))).toEqual(['XL ADA', 'XL BOB'])
  expect(changeTo([{ variant: variantId('M'), quantity: 1, line: 0 }, ...toLines({ S: 1 })])).toEqual([
    'M ADA',
    'S BOB',
  ])
  expect(changeTo(toLines({ mug: 1 }))).toEqual(['mug -'])
})

test('a return that never arrives is voided, and the replacement is then due', () => {
  const shop = new Shop()
  const id = shop.change(shop.sell({ S: 1 }), 'shipped')
  const exchange = shop.change(shop.swap(id, 'S', 'M'), 'shipped')
  shop.change(id, { to: 'voided', entry: listExchanges(shop.get(id))[0]!.entry })
  expect(shop.balance(exchange)).toBe(4_000)
  expect(shop.listDocuments(id).at(-1)).toMatchObject({ total: 4_490, amountDue: 0 })
  expect(shop.listDocuments(exchange).at(-1)).toMatchObject({ amountDue: 4_000 })
  expect(shop.stock('S')).toBe(98)
})

test('after a voided return, the last exchange of a chain is due', () => {
  const shop = new Shop()
  const id = shop.change(shop.sell({ S: 1 }), 'shipped')
  const second = shop.change(shop.swap(id, 'S', 'M'), 'shipped')
  const third = shop.swap(second, 'M', 'S')
  shop.change(id, { to: 'voided', entry: listExchanges(shop.get(id))[0]!.entry })
  expect([id, second, third].map((one) => shop.balance(one))).toEqual([0, 0, 4_000])
  expect(shop.listDocuments(third).at(-1)).toMatchObject({ amountDue: 4_000 })
})

test('the invoice of an edited exchange does not ask for what its return pays', () => {
  const shop = new Shop()
  const exchange = shop.swap(shop.change(shop.sell({ S: 1 }), 'shipped'), 'S', 'mug')
  shop.edit(exchange, { XL: 1 })
  expect(shop.listDocuments(exchange)).toMatchObject([{}, {}, { total: 4_500, amountDue: 500 }])
})

test('the exchange of all of an order, and that of an exchange, can be undone', () => {
  const shop = new Shop()
  const first = shop.change(shop.sell({ S: 1 }, 'FREE'), 'shipped')
  let id = first
  for (const _ of [1, 2]) {
    const before = shop.describe(first)
    shop.change(shop.swap(id, 'S', 'M'), undo)
    expect(shop.describe(first)).toEqual(before)
    id = shop.change(shop.swap(id, 'S', 'S'), 'shipped')
  }
})

test('another payment method has its own deadline and invoice, while money is due', () => {
  const shop = new Shop()
  const order = shop.place({ S: 1 })
  const payBy = (paymentMethod: 'bank-transfer' | 'on-delivery') => {
    shop.run({ kind: 'order.set-payment-method', order, paymentMethod })
    return shop.voter.shop.deadlines.listDue(Number.MAX_SAFE_INTEGER, 9)
  }
  expect(payBy('bank-transfer')).toEqual([order])
  expect(payBy('on-delivery')).toEqual([])
  shop.change(order, 'shipped')
  expect(payBy('bank-transfer')).toEqual([])
  expect(shop.listDocuments(order).at(-1)).toMatchObject({ payment: { method: 'bank-transfer' } })
  expect(() => payBy('on-delivery')).toThrow('first parcel')
  shop.change(order, 'paid')
  expect(() => payBy('on-delivery')).toThrow('nothing is due')
})

test('a late payment without an amount is for what the order cost after its edit', () => {
  const shop = new Shop()
  const id = shop.pack(shop.create({ S: 1 }))
  shop.edit(id, { M: 1 })
  expect(shop.balance(shop.change(id, 'cancelled', 'paid'))).toBe(-4_490)
})

/** What an order costs does not depend on the steps that led to it, and staff can undo each of them. */

import assert from 'node:assert/strict'
import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { monthReport } from '#node/shop/invoices/month-report.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { listExchanges, listRelated } from '#node/shop/orders/ledger/exchanges.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { changesMax } from '#node/shop/orders/ledger/state-machine.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { LedgerShop, prices, toLines, type Items } from '#test/fixtures/ledger-shop.ts'
import { runReport } from '#test/fixtures/reports.ts'
import { variantId } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import type { OrderId } from '#util/ids.ts'

const names = Object.keys(prices)
const undo = { to: 'cancelled', voidsReturn: true } as const

function count(units: readonly string[]): Items {
  return Object.fromEntries(units.map((name) => [name, units.filter((one) => one === name).length]))
}

/** SHIRTS takes 30.00 off shirts, and FREE the shipping. */
class Shop extends LedgerShop {
  readonly hasGateway: boolean
  readonly #months: { gross: number }[] = []

  constructor(pricesIncludeTax = true, hasGateway = false) {
    const taxRates = exportingSettings.taxRates.map((rate) => ({ ...rate, shipping: 'taxed' as const }))
    super({ pricesIncludeTax, taxRates, payWithinHours: 48 })
    this.hasGateway = hasGateway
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
    const id = this.create(items, { discountCode })
    this.settle(id)
    return id
  }

  /** Lets the customer pay what is due for an order and its exchanges, and refunds what the shop owes. */
  settle(id: OrderId): void {
    const { payments, orders } = this.voter.shop
    for (const { id: order } of listRelated(orders.read, this.get(id))) {
      const amount = this.balance(order)
      const key = `k${this.voter.index}`
      if (amount === 0) continue
      if (!this.hasGateway)
        this.change(order, { to: amount > 0 ? 'paid' : 'refunded', amount: Math.abs(amount) })
      else if (amount > 0) {
        const session = { gateway: 'stripe', provider: 'Stripe', id: key, payment: key, isLive: false }
        this.run({ kind: 'payment.session', order, session: { ...session, amount, status: 'paid' } })
      } else {
        this.run({ kind: 'payment.refund', order, reference: key, amount: -amount })
        for (const { payment, token, amount: part } of payments.get(order)!.refunds) {
          const refund = { id: token!, token, amount: part, status: 'succeeded', failure: null } as const
          this.run({ kind: 'payment.refunds', order, payment, refunds: [refund] })
        }
      }
    }
  }

  /** Ends a month. Checks that no report of an earlier month has changed, and returns their sum. */
  endMonth(): number {
    const read = (index: number) => {
      const month = new Date(Date.UTC(2026, index)).toISOString().slice(0, 7)
      return runReport(this.voter.shop, monthReport, { month }).total
    }
    for (const [index, total] of this.#months.entries()) assert.deepEqual(read(index), total)
    this.#months.push(read(this.#months.length))
    this.voter.extraTimeMs = Date.UTC(2026, this.#months.length) - Date.UTC(2026, 0)
    return sum(this.#months.map(({ gross }) => gross))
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
      getCurrent(this.get(id)).lines.find(({ variant }) => variant === returned)!.line,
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
      open: sum(all.map((order) => Math.abs(this.balance(order.id)))),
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
  hasGateway: fc.boolean(),
  discountCode: code,
  old: item,
  first: item,
  second: item,
  rest: fc.array(item, { maxLength: 2 }),
})

/** With net prices, an amount that moves from the shirt to a book saves less tax. */
const mixedRates = {
  isGross: false,
  hasGateway: true,
  discountCode: 'TEN' as const,
  old: 'mug',
  first: 'book',
  second: 'XL',
  rest: ['vase'],
}

test('the same final items cost the same whether they are reached by one edit, two edits or exchanges, and before or after packing', async () => {
  const check = fc.property(change, ({ isGross, hasGateway, discountCode, old, first, second, rest }) => {
    const shop = new Shop(isGross, hasGateway)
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
    const exchanged = [0, 1, 2, 3].map(() => shop.change(sell(), 'shipped'))
    const [direct, chained, corrected, mistaken] = exchanged as [OrderId, OrderId, OrderId, OrderId]
    for (const id of edited.slice(2)) shop.edit(id, count([first, old, ...rest]))
    shop.swap(direct, 'S', first)
    const middle = shop.change(shop.swap(chained, 'S', second), 'shipped')
    const wrong = shop.swap(corrected, 'S', old)
    const mistake = shop.swap(mistaken, 'S', second)
    shop.endMonth()
    for (const id of edited) shop.edit(id, count(units))
    for (const id of exchanged) shop.swap(id, old, second)
    shop.swap(middle, second, first)
    shop.edit(wrong, { [first]: 1 })
    shop.change(mistake, undo)
    shop.swap(mistaken, 'S', first)
    const ways = [...edited, ...exchanged]
    const { balance, billed } = shop.describe(ways[0]!)
    for (const [way, id] of ways.entries()) {
      const wanted = { items: units.toSorted(), discount: values[discountCode ?? 'none'], balance }
      expect(shop.describe(id), `way ${way}`).toMatchObject({ ...wanted, open: Math.abs(balance) })
      shop.settle(id)
      expect(shop.describe(id), `way ${way}`).toMatchObject({ open: 0, billed })
    }
    expect(shop.endMonth()).toBe(ways.length * billed)
  })
  await fc.assert(check, { numRuns: cases(150, 6), examples: [[mixedRates]] })
})

test('undoing an edit, cancellation, credit or exchange restores the order’s items, balance, billed amount, stock and code uses', async () => {
  const other = fc.constantFrom(null, 'QUARTER', 'TEN', 'FREE')
  const check = fc.property(
    change,
    other,
    ({ isGross, hasGateway, discountCode, old, first, second, rest }, otherCode) => {
      const shop = new Shop(isGross, hasGateway)
      const items = count(['S', old, ...rest])
      const id = shop.sell(items, discountCode)
      const before = shop.describe(id)
      const lines = [{ line: 0, quantity: 1 }]
      const editAndUndo = (): void => {
        shop.edit(id, count(['S', first, second]), { discountCode: otherCode })
        shop.endMonth()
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
        () => {
          const exchanges = [shop.swap(id, 'S', first), shop.swap(id, old, second)]
          shop.edit(exchanges[0]!, { [second]: 2 })
          shop.endMonth()
          for (const exchange of exchanges) shop.change(exchange, 'cancelled', 'reopened', undo)
        },
      ]
      for (const [index, step] of steps.entries()) {
        step()
        expect(shop.describe(id), `step ${index}`).toEqual(before)
      }
      expect(shop.endMonth()).toBe(before.billed)
    },
  )
  await fc.assert(check, { numRuns: cases(100, 5), examples: [[mixedRates, null]] })
})

describe('invoices', () => {
  test('each edit of an invoiced order issues one credit note for the old invoice and one new invoice', () => {
    const shop = new Shop()
    const id = shop.pack(shop.sell({ S: 1 }))
    for (const size of ['M', 'S', 'M']) shop.edit(id, { [size]: 1 })
    expect(shop.listDocuments(id).map(({ total }) => total)).toEqual(Array(7).fill(4_490))
  })

  test('an order that is edited and credited before it ships gets a single invoice, for the remaining items', () => {
    const shop = new Shop()
    const id = shop.pack(shop.place({ S: 1, mug: 1 }))
    shop.edit(id, { M: 1, mug: 1 })
    shop.change(id, { to: 'credited', lines: [{ line: 1, quantity: 1 }] }, 'shipped')
    expect(shop.listDocuments(id)).toMatchObject([{ total: 4_490, amountDue: 4_490, lines: [{ sku: 'M' }] }])
  })
})

describe('discount codes', () => {
  test('a fixed-amount code takes off its amount only once across an order and its exchange', () => {
    const shop = new Shop()
    const id = shop.change(shop.sell({ S: 1, mug: 1 }, 'SHIRTS'), {
      to: 'shipped',
      lines: [{ line: 0, quantity: 1 }],
    })
    const exchange = shop.swap(id, 'S', 'M')
    shop.edit(id, { mug: 1, S: 1 })
    expect(shop.balance(id)).toBe(4_000)
    expect(() => shop.edit(id, { mug: 1, S: 1 }, { discountCode: null })).toThrow('keeps its code')
    shop.change(exchange, undo)
    expect(shop.describe(id)).toMatchObject({ balance: 4_000, discount: 3_000 })
    expect(() => shop.change(exchange, 'reopened')).toThrow('was undone')
  })

  test.for<OrderChange>([{ to: 'reopened' }, { to: 'shipped', hasLeft: true }])(
    'a code’s amount counts only once if a canceled exchange is $to after its share of the discount has moved to another item',
    (revival) => {
      const shop = new Shop()
      const id = shop.change(shop.sell({ S: 1, mug: 1 }, 'SHIRTS'), 'shipped')
      const exchange = shop.change(shop.swap(id, 'S', 'M'), 'cancelled')
      shop.swap(id, 'mug', 'S')
      shop.change(exchange, revival)
      expect(shop.describe(id)).toMatchObject({ items: ['M', 'S'], discount: 3_000, balance: 2_810 })
    },
  )

  test.for(['the return never arrives', 'an undone exchange has left'])(
    'a code’s amount counts only once if the customer ends up with both items of an exchange, because %s',
    (event) => {
      const shop = new Shop()
      const id = shop.change(shop.sell({ S: 1 }, 'SHIRTS'), 'shipped')
      const exchange = shop.swap(id, 'S', 'M')
      if (event.endsWith('left')) shop.change(exchange, undo, { to: 'shipped', hasLeft: true })
      else shop.change(id, { to: 'voided', entry: listExchanges(shop.get(id))[0]!.entry })
      expect(shop.describe(id)).toMatchObject({ discount: 3_000, open: 4_000, billed: 5_490 })
      expect(shop.listDocuments(exchange)).toMatchObject([{}, {}, { total: 4_000, amountDue: 4_000 }])
    },
  )

  test('an exchange whose remaining item a code has made free does not end, and the customer keeps that item', () => {
    const shop = new Shop()
    const value = { type: 'amount', amount: 3_000 } as const
    shop.run({ kind: 'discount.put', fields: { ...shop.voter.shop.discounts.get('TEN')!, value } })
    const id = shop.change(shop.sell({ vase: 1 }, 'TEN'), 'shipped')
    const middle = shop.change(shop.exchange(id, { S: 1, mug: 1 }), 'shipped')
    const last = shop.swap(middle, 'S', 'mug')
    expect(shop.describe(id)).toMatchObject({ items: ['mug', 'mug'], balance: -7_000 })
    shop.edit(last, { S: 1 })
    expect(shop.describe(id)).toMatchObject({ items: ['S', 'mug'], discount: 3_000 })
  })

  test('the share of a code that was forfeited with a refunded item returns only if an edit adds another covered item', () => {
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

  test.for(['cancelled', 'refunded'] as const)(
    'after an exchange was %s, the code keeps only the share of the remaining item in a later exchange',
    (to) => {
      const shop = new Shop()
      const id = shop.change(shop.sell({ S: 2 }, 'SHIRTS'), 'shipped')
      shop.change(shop.swap(id, 'S', 'M'), to)
      const { balance } = shop.describe(id)
      shop.swap(id, 'S', 'XL')
      expect(shop.describe(id)).toMatchObject({ balance: balance + 500, discount: 1_500 })
    },
  )

  test('a code that an edit removed can be added back on its original terms, even after it was disabled', () => {
    const shop = new Shop()
    const id = shop.sell({ S: 1 }, 'TEN')
    shop.edit(id, { S: 1 }, { discountCode: null })
    shop.run({ kind: 'discount.put', fields: { ...shop.voter.shop.discounts.get('TEN')!, isEnabled: false } })
    shop.edit(id, { S: 1 }, { discountCode: 'TEN' })
    expect(shop.balance(id)).toBe(0)
  })

  test('a code’s share moves to another exchange when its item is exchanged for an uncovered one, and moves back when that is undone', () => {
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
  ] as const)(
    'an edit that changes a size can also add a code that the customer forgot: %s',
    ([discountCode, balance]) => {
      const shop = new Shop()
      for (const id of [shop.sell({ S: 1 }), shop.pack(shop.sell({ S: 1 }))]) {
        shop.edit(id, { M: 1 }, { discountCode })
        expect(shop.balance(id)).toBe(balance)
      }
    },
  )
})

test.for(['edit', 'packed', 'exchange'])('changing a size keeps each line’s custom text (by: %s)', (way) => {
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

test('if a returned item never arrives and its credit is voided, the customer owes the price of the replacement', () => {
  const shop = new Shop()
  const id = shop.change(shop.sell({ S: 1 }), 'shipped')
  const exchange = shop.change(shop.swap(id, 'S', 'M'), 'shipped')
  shop.change(id, { to: 'voided', entry: listExchanges(shop.get(id))[0]!.entry })
  expect(shop.balance(exchange)).toBe(4_000)
  expect(shop.listDocuments(id).at(-1)).toMatchObject({ total: 4_490, amountDue: 0 })
  expect(shop.listDocuments(exchange).at(-1)).toMatchObject({ amountDue: 4_000 })
  expect(shop.stock('S')).toBe(98)
})

test('if the first return in a chain of exchanges is voided, the money is due on the last exchange', () => {
  const shop = new Shop()
  const id = shop.change(shop.sell({ S: 1 }), 'shipped')
  const second = shop.change(shop.swap(id, 'S', 'M'), 'shipped')
  const third = shop.swap(second, 'M', 'S')
  shop.change(id, { to: 'voided', entry: listExchanges(shop.get(id))[0]!.entry })
  expect([id, second, third].map((one) => shop.balance(one))).toEqual([0, 0, 4_000])
  expect(shop.listDocuments(third).at(-1)).toMatchObject({ amountDue: 4_000 })
})

test('the new invoice of an edited exchange asks only for the amount that the returned item does not cover', () => {
  const shop = new Shop()
  const exchange = shop.swap(shop.change(shop.sell({ S: 1 }), 'shipped'), 'S', 'mug')
  shop.edit(exchange, { XL: 1 })
  expect(shop.listDocuments(exchange)).toMatchObject([{}, {}, { total: 4_500, amountDue: 500 }])
})

test('an exchange of an order’s only item can be undone, and so can an exchange of that exchange', () => {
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

test('changing an unpaid order’s payment method updates its deadline and its invoice, and is refused once the order is paid', () => {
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
  expect(() => payBy('on-delivery')).toThrow('no parcel is left')
  shop.change(order, 'paid')
  expect(() => payBy('on-delivery')).toThrow('nothing is due')
})

test('a payment without an amount for an edited and then canceled order defaults to the total after the edit', () => {
  const shop = new Shop()
  const id = shop.pack(shop.create({ S: 1 }))
  shop.edit(id, { M: 1 })
  expect(shop.balance(shop.change(id, 'cancelled', 'paid'))).toBe(-4_490)
})

test('the edit that reaches an order’s limit of 100 changes can still be undone', () => {
  const shop = new Shop()
  const id = shop.sell({ S: 1 })
  while (shop.get(id).history.length < changesMax) shop.edit(id, { S: 1 + (shop.get(id).history.length % 2) })
  expect(() => shop.edit(id, { mug: 1 })).toThrow('at most 100 changes')
  shop.edit(id, { S: 1 })
  expect(shop.balance(shop.change(id, 'cancelled', 'reopened'))).toBe(0)
  expect(() => shop.edit(id, { S: 2 })).toThrow('at most 100 changes')
})

test('an item that an edit removed gets its old custom price if the next edit adds it again', () => {
  const shop = new Shop()
  const lines = [{ variant: variantId('S'), quantity: 1, unitPrice: 2_500 }]
  const id = shop.change(shop.create({}, { lines }), 'paid')
  for (const name of ['XL', 'S', 'mug', 'S']) shop.edit(id, { [name]: 1 })
  expect(shop.balance(id)).toBe(0)
})

test('an exchange can be undone after a second exchange has moved a goodwill refund to another tax rate', () => {
  const shop = new Shop()
  const id = shop.change(shop.sell({ S: 1, book: 1, mug: 1 }), 'shipped', { to: 'refunded', amount: 300 })
  const mistake = shop.swap(id, 'S', 'XL')
  shop.swap(id, 'book', 'vase')
  shop.change(mistake, undo)
  expect(shop.describe(id)).toMatchObject({ items: ['S', 'mug', 'vase'], open: 0 })
})

/** What another size costs, and what a discount code covers, after the catalog has changed. */

import { describe, expect, test } from 'vitest'
import { listParts } from '#features/staff-orders/node/parts.ts'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { LedgerShop, toLines } from '#test/fixtures/ledger-shop.ts'
import { remove, replace, sku, variant, variantId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

/** The price of each size in dollars. A pair is a reduced price and the regular price. */
type Prices = Record<string, number | readonly [number, number]>
type Way = 'edit' | 'exchange'

const regular: Prices = { s: 100, m: 100, xl: 110 }
const halved: Prices = { s: [50, 100], m: [50, 100], xl: [55, 110] }
const onlySmall: Prices = { ...regular, s: [30, 100] }

/** Sells a coat in several sizes, and has the collection `coats`. The vase costs as much as a small coat. */
class CoatShop extends LedgerShop {
  readonly #way: Way

  constructor(way: Way, prices = regular) {
    super()
    this.#way = way
    this.setPrices(prices)
    this.collect('coats', { products: ['coat'] })
  }

  setPrices(prices: Prices): void {
    const variants = Object.entries(prices).map(([size, given]) => {
      const [price, former] = [given].flat()
      const compareAtPrice = former === undefined ? null : { amount: former * 100, currency: 'USD' }
      return { ...variant(size, price! * 100), title: size, options: { Size: size }, compareAtPrice }
    })
    this.write(replace('coat', { variants, options: [{ name: 'Size', values: Object.keys(prices) }] }))
  }

  write(change: ReturnType<typeof replace>): void {
    this.run({ kind: 'catalog.write', changes: [change], by: 'test' })
  }

  /** Creates a code that takes 25% off coats, and returns the fields of a draft that uses the code. */
  putCode(more: Partial<DiscountFields> = {}) {
    const conditions = { isEnabled: true, subtotalMin: null, startsAt: null, endsAt: null, usesMax: null }
    const value = { type: 'percent', percent: '25' } as const
    const fields = { code: 'COATS', value, collections: ['coats'], isOncePerCustomer: false, ...conditions }
    this.run({ kind: 'discount.put', fields: { ...fields, ...more } })
    return { discountCode: 'COATS' }
  }

  buy(draft: Parameters<LedgerShop['create']>[1] = {}): OrderId {
    return this.change(this.create({ s: 1 }, { shippingPrice: 0, ...draft }), 'paid')
  }

  /** Replaces the order's only item, and returns the order that has the new item. */
  swap(id: OrderId, name: string, line?: number): OrderId {
    const lines = [{ ...toLines({ [name]: 1 })[0]!, line }]
    if (this.#way === 'edit') {
      this.edit(id, {}, { lines })
      return id
    }
    this.change(id, 'shipped')
    return this.create({}, { lines, exchange: { order: id, lines: [{ line: 0, quantity: 1 }] } })
  }

  /** Returns what the order's items cost, in dollars. */
  cost(id: OrderId): number {
    return getCurrent(this.get(id)).total / 100
  }
}

describe.for(['edit', 'exchange'] as const)('the price of another size in an %s', (way) => {
  test.for<[string, Prices, Prices, string, number]>([
    ['nothing has changed', regular, regular, 'xl', 110],
    ['the sale has ended', halved, regular, 'xl', 55],
    ['the sale has ended', halved, regular, 'm', 50],
    ['the sale has ended', halved, { ...regular, xs: 90 }, 'xs', 45],
    ['the sale goes on', halved, halved, 'xl', 55],
    ['a sale has begun', regular, halved, 'xl', 110],
    ['a sale has begun', regular, halved, 'm', 100],
    ['the sale has moved to the new size', halved, { ...regular, xl: [55, 110] }, 'xl', 55],
    ['all prices have risen', regular, { s: 120, xl: 132 }, 'xl', 110],
    ['all prices have fallen', regular, { s: 80, xl: 88 }, 'xl', 108],
    ['only the old size is reduced', onlySmall, onlySmall, 'm', 100],
    ['only the old size was reduced since', regular, onlySmall, 'm', 100],
    ['only the old size has become cheaper', regular, { ...regular, s: 30 }, 'xl', 110],
    ['only the new size is reduced', regular, { ...regular, m: [30, 100] }, 'm', 30],
    ['the old size was deleted after the sale', halved, { m: 100, xl: 110 }, 'xl', 55],
    ['the old size was free', { s: 0, xl: 10 }, { s: 0, xl: 10 }, 'xl', 10],
  ])('is the difference between two of today’s prices if %s (%#)', ([, then, now, size, cost]) => {
    const shop = new CoatShop(way, then)
    const id = shop.buy()
    shop.setPrices(now)
    expect(shop.cost(shop.swap(id, size))).toBe(cost)
  })

  test.for([
    [80, 88],
    [150, 160],
  ] as const)('adds the difference to a price of %d that staff entered', ([price, cost]) => {
    const shop = new CoatShop(way)
    const id = shop.buy({ lines: [{ variant: variantId('s'), quantity: 1, unitPrice: price * 100 }] })
    expect(shop.cost(shop.swap(id, 'xl'))).toBe(cost)
  })

  test('keeps the price of a sale through several changes', () => {
    const shop = new CoatShop(way, halved)
    const id = shop.buy()
    shop.setPrices(regular)
    expect(shop.cost(shop.swap(shop.swap(id, 'xl'), 'm'))).toBe(50)
  })

  test('is the first price again after a change back, even if the catalog has changed in between', () => {
    const shop = new CoatShop(way, onlySmall)
    const second = shop.swap(shop.buy(), 'm')
    shop.setPrices(regular)
    expect(shop.cost(shop.swap(second, 's'))).toBe(30)
  })
})

describe.for(['edit', 'exchange'] as const)('a code for coats in an %s', (way) => {
  const values = [
    { type: 'percent', percent: '25' },
    { type: 'amount', amount: 2_500 },
  ] as const

  test.for(values)('gives no $type to a vase of the same price that replaces a deleted coat', (value) => {
    for (const line of [undefined, 0]) {
      const shop = new CoatShop(way)
      const id = shop.buy(shop.putCode({ value }))
      shop.write(remove('coat'))
      expect(shop.cost(shop.swap(id, 'vase', line))).toBe(100)
    }
  })

  test('gives nothing to a lamp that has the SKU of the deleted coat', () => {
    const shop = new CoatShop(way)
    const id = shop.buy(shop.putCode())
    shop.write(remove('coat'))
    shop.write(replace('lamp', { variants: [{ ...variant('lamp', 10_000), sku: sku('s') }] }))
    expect(shop.cost(shop.swap(id, 'lamp', 0))).toBe(100)
  })

  test('still covers another size after the coat has left the collection', () => {
    const shop = new CoatShop(way)
    const id = shop.buy(shop.putCode())
    shop.collect('coats', { products: [] })
    expect(shop.cost(shop.swap(id, 'xl'))).toBe(82.5)
  })

  test('covers another product only if that product is in the collection now, even if the code was deleted', () => {
    const shop = new CoatShop(way)
    const code = shop.putCode()
    const [first, second] = [shop.buy(code), shop.buy(code)]
    shop.run({ kind: 'discount.delete', code: 'COATS' })
    shop.collect('coats', { products: ['vase'] })
    expect(shop.cost(shop.swap(first, 'vase'))).toBe(75)
    expect(shop.cost(shop.swap(second, 'book'))).toBe(100)
  })

  test('does not cover a reduced size if the code excludes reduced items', () => {
    const shop = new CoatShop(way, { ...regular, m: [30, 100] })
    const id = shop.buy(shop.putCode({ excludesReduced: true }))
    expect(shop.cost(shop.swap(id, 'm'))).toBe(30)
  })
})

test('a code for coats gives nothing to a vase whose return is voided after the order was edited', () => {
  const shop = new CoatShop('exchange')
  const id = shop.buy({ ...shop.putCode(), lines: toLines({ vase: 1, s: 1 }) })
  shop.change(id, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
  const exchange = shop.exchange(id, { book: 1 })
  shop.edit(id, { m: 1 })
  shop.change(exchange, { to: 'cancelled', voidsReturn: true })
  expect(shop.cost(id)).toBe(175)
})

test('an exchange does not compare each new line with each returned line', () => {
  const shop = new LedgerShop()
  const names = Array.from({ length: 400 }, (_, at) => `p${at}`)
  for (const some of [names.slice(0, 200), names.slice(200)]) {
    const changes = some.map((name) => replace(name, { variants: [variant(name, 100)] }))
    shop.run({ kind: 'catalog.write', changes, by: 'test' })
  }
  const toItems = (some: string[]) => Object.fromEntries(some.map((name) => [name, 1]))
  const order = shop.get(shop.create(toItems(names.slice(0, 200))))
  const returns = order.lines.map((_, line) => ({ line, quantity: 1 }))
  const draft = { lines: toLines(toItems(names.slice(200))), exchange: { order: order.id, lines: returns } }
  let reads = 0
  const lines = new Proxy(order.lines, { get: (...read) => ((reads += 1), Reflect.get(...read) as unknown) })
  expect(listParts(shop.voter.shop, draft, { ...order, lines }, false, new Map())).toHaveLength(200)
  expect(reads).toBeLessThan(200 * 50)
})

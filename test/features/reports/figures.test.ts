/** The figures of a sales report. `test/node/shop/orders/model/report.ts` has its property. */

import { describe, expect, test } from 'vitest'
import { bestSellersReport } from '#features/reports/node/best-sellers.ts'
import type { SalesRequest } from '#features/reports/node/report.ts'
import { periodOrdersMax, scanOrders } from '#features/reports/node/scan.ts'
import type { Reader } from '#node/core/state/reports/report.ts'
import type { ProductChange, ProductPatch } from '#node/shop/catalog/product.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { reportSales, runReport } from '#test/fixtures/reports.ts'
import { SockShop } from '#test/fixtures/sock-shop.ts'
import { handle, replace, variant, variantId } from '#test/fixtures/stores.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const one = (line = 0) => [{ line, quantity: 1 }]
const report = (shop: LedgerShop, request?: Partial<SalesRequest>) => reportSales(shop.voter.shop, request)
const findRow = (shop: LedgerShop, id: string | null, request?: Partial<SalesRequest>) =>
  report(shop, request).items.find((row) => row.id === id)

function patch(shop: LedgerShop, name: string, fields: ProductPatch): void {
  const change = { op: 'merge', handle: handle(name), fields, keepsOtherVariants: true } as const
  shop.run({ kind: 'catalog.write', changes: [change], by: 'test' })
}

function setCost(shop: LedgerShop, name: string, id: string, amount: number): void {
  patch(shop, name, { variants: [{ id: variantId(id), cost: usd(amount) }] })
}

describe('three mugs and a book with 10% off, after a refund of one mug and 5.00 of goodwill', () => {
  function setUp(): LedgerShop {
    const shop = new LedgerShop({
      shippingRates: [shippingRate('DHL', 690, { countries: ['DE'], freeFrom: 10_000 })],
    })
    const changes = [
      replace('cup', { variants: [{ ...variant('cup', 1_200), cost: usd(500) }] }),
      replace('novel', { variants: [{ ...variant('novel', 2_000), taxClass: 'reduced' }] }),
      replace('jacket', { variants: [variant('jacket', 15_000)] }),
    ]
    shop.run({ kind: 'catalog.write', changes, by: 'test' })
    const fields = shop.voter.shop.discounts.get('QUARTER')!
    shop.run({
      kind: 'discount.put',
      fields: { ...fields, code: 'WELCOME10', value: { type: 'percent', percent: '10' } },
    })
    const order = shop.create({ cup: 3, novel: 1 }, { discountCode: 'WELCOME10' })
    expect(shop.get(order).total).toBe(5_730)
    shop.change(
      order,
      'paid',
      'shipped',
      { to: 'refunded', lines: one(), restock: true },
      { to: 'refunded', amount: 500 },
    )
    shop.run({ kind: 'stock.update', changes: [{ variant: variantId('cup'), quantity: 30 }] })
    return shop
  }

  test('have these rows and totals', () => {
    const { items, totals } = report(setUp())
    expect(items.slice(0, 2)).toMatchObject([
      { id: 'cup', units: 2, returned: 1, netSales: 1_815, margin: 815, daysOfStock: 450 },
      { id: 'novel', units: 1, returned: 0, netSales: 1_682, margin: null, daysOfStock: null },
    ])
    expect(totals).toEqual({
      orders: 1,
      units: 3,
      returned: 1,
      adjustments: 162,
      netSales: 3_659,
      grossSales: 4_150,
      margin: 586,
      marginAdjustments: -229,
      variantsWithoutCost: 1,
    })
  })

  test('count for their code with what it took off at first, and with the whole net total', () => {
    expect(report(setUp(), { by: 'discount' }).items).toEqual([
      {
        id: 'WELCOME10',
        title: 'WELCOME10',
        orders: 1,
        discount: 560,
        ordersWithoutAmount: 0,
        netSales: 3_659,
        isDeleted: false,
      },
    ])
  })

  test.for([{}, { lines: one(), shipping: true }])(
    'keep their totals beside a jacket that comes back and is fully refunded with %o',
    (refund) => {
      const shop = setUp()
      shop.change(shop.create({ jacket: 1 }), 'paid', 'shipped', { to: 'refunded', restock: true, ...refund })
      expect(findRow(shop, 'jacket')).toMatchObject({ units: 0, returned: 1, netSales: 0 })
      expect(report(shop).totals).toMatchObject({ orders: 1, returned: 2, netSales: 3_659 })
    },
  )
})

test('units that are credited or canceled before they ship are not returned', () => {
  const shop = new LedgerShop()
  shop.change(shop.create({ mug: 3 }), 'paid', { to: 'refunded', lines: one() }, 'shipped')
  shop.change(shop.create({ mug: 1 }), 'paid', 'refunded')
  shop.change(shop.create({ mug: 1 }), 'cancelled')
  expect(findRow(shop, 'mug')).toMatchObject({ units: 2, returned: 0, netSales: 2_000 })
})

test('a voided return counts as a sale again', () => {
  const shop = new LedgerShop()
  const order = shop.change(shop.create({ mug: 2 }), 'paid', 'shipped', { to: 'credited', lines: one() })
  shop.change(order, { to: 'voided', entry: shop.get(order).history.length - 1 })
  expect(findRow(shop, 'mug')).toMatchObject({ units: 2, returned: 0, netSales: 2_000 })
})

test('each order counts with the kind of prices that it was placed with', () => {
  const shop = new LedgerShop()
  shop.create({ mug: 1 })
  shop.configure({ pricesIncludeTax: false })
  shop.create({ mug: 1 })
  expect(findRow(shop, 'mug')?.netSales).toBe(1_000 + 1_190)
})

test('an order without tax, shipping or a code counts with its prices', () => {
  const shop = new LedgerShop({ taxRates: [], shippingRates: [], seller: null })
  expect(shop.get(shop.create({ mug: 2 })).quote).toBeUndefined()
  expect(report(shop).totals).toMatchObject({ units: 2, netSales: 2_380, grossSales: 2_380, adjustments: 0 })
})

test('a gift is a unit without sales, whose cost lowers the margin', () => {
  const shop = new SockShop(['GIFT'])
  setCost(shop, 'mug', 'mug', 500)
  shop.checkOut({ jacket: 1 })
  expect(findRow(shop, 'mug')).toMatchObject({ units: 1, netSales: 0, margin: -500 })
})

test('a gift of a refunded order is returned only if it was credited', () => {
  const shop = new SockShop(['GIFT'])
  const refund = (lines: ReturnType<typeof one>) =>
    shop.change(shop.checkOut({ jacket: 1 }).id, 'paid', 'shipped', { to: 'refunded', lines, restock: true })
  expect(shop.get(refund(one())).status).toBe('refunded')
  expect(findRow(shop, 'mug')?.returned).toBe(0)
  refund([...one(), ...one(1)])
  expect(findRow(shop, 'mug')?.returned).toBe(1)
})

describe('a unit that left and was not restocked costs its cost', () => {
  function shipMugs() {
    const shop = new LedgerShop()
    setCost(shop, 'mug', 'mug', 400)
    return { shop, id: shop.change(shop.create({ mug: 2 }), 'paid', 'shipped') }
  }

  test('if it is a gift that the customer keeps after all else was refunded', () => {
    const shop = new SockShop(['GIFT'], { shippingRates: [shippingRate('DHL', 490, { countries: ['DE'] })] })
    setCost(shop, 'mug', 'mug', 300)
    const { id } = shop.checkOut({ jacket: 1 })
    shop.change(id, 'paid', 'shipped', { to: 'refunded', lines: one(), shipping: true, restock: true })
    expect(shop.get(id).status).toBe('refunded')
    expect(findRow(shop, 'mug')).toMatchObject({ units: 1, returned: 0, margin: -300 })
  })

  test('if it is a gift whose order was exchanged for something cheaper', () => {
    const shop = new SockShop(['GIFT'])
    setCost(shop, 'mug', 'mug', 300)
    const id = shop.change(shop.checkOut({ jacket: 1 }).id, 'paid', 'shipped')
    shop.exchange(id, { wool: 4 })
    expect(shop.get(shop.change(id, 'refunded')).status).toBe('refunded')
    expect(report(shop).totals).toMatchObject({ orders: 1, units: 5, returned: 1, margin: -300 })
  })

  test('if the whole total is refunded as an amount', () => {
    const { shop, id } = shipMugs()
    shop.change(id, { to: 'refunded', amount: shop.get(id).total })
    expect(findRow(shop, 'mug')).toMatchObject({ units: 2, returned: 0, netSales: 0, margin: -800 })
    expect(report(shop).totals).toMatchObject({ orders: 0, netSales: 0, margin: -800 })
  })

  test('if it is refunded as lost', () => {
    const { shop, id } = shipMugs()
    shop.change(id, { to: 'refunded', lines: one(), restock: false })
    expect(findRow(shop, 'mug')).toMatchObject({ units: 1, returned: 0, netSales: 1_000, margin: 200 })
  })

  test.for([
    [
      { to: 'return-received', restock: true },
      { returned: 1, margin: 600 },
    ],
    [
      { to: 'return-received', restock: false },
      { returned: 1, margin: 200 },
    ],
    [{ to: 'return-waived' }, { returned: 0, margin: 200 }],
  ] as const)('while it is awaited, and after %o as in %o', ([change, figures]) => {
    const { shop, id } = shipMugs()
    shop.change(id, { to: 'refunded', lines: one(), awaitsReturn: true })
    expect(findRow(shop, 'mug')).toMatchObject({ returned: 0, margin: 200 })
    shop.change(id, change)
    expect(findRow(shop, 'mug')).toMatchObject(figures)
  })

  test('but not if it never shipped', () => {
    const { shop } = shipMugs()
    shop.change(shop.create({ mug: 1 }), 'paid', { to: 'refunded', restock: false })
    expect(findRow(shop, 'mug')).toMatchObject({ units: 2, margin: 1_200 })
  })
})

test.for([
  [5_950, 1_000],
  [11_900 + 489, -4_000],
  [11_900 + 490, -4_000],
] as const)(
  'a refund of %i as an amount leaves a margin of %i, and never counts the shipping',
  ([amount, margin]) => {
    const shop = new LedgerShop()
    shop.run({
      kind: 'catalog.write',
      changes: [replace('plate', { variants: [{ ...variant('plate', 11_900), cost: usd(4_000) }] })],
      by: 'test',
    })
    shop.change(shop.create({ plate: 1 }, { shippingPrice: 490 }), 'paid', 'shipped', {
      to: 'refunded',
      amount,
    })
    expect(report(shop).totals.margin).toBe(margin)
  },
)

test('an even exchange is not another order', () => {
  const shop = new LedgerShop()
  shop.exchange(shop.change(shop.create({ S: 1 }), 'paid', 'shipped'), { M: 1 })
  expect(report(shop).totals).toMatchObject({ orders: 1, units: 1 })
})

describe('a sale keeps its cost', () => {
  /** Returns a shop that has sold ten mugs for 10.00 each without tax, at a cost of 4.00. */
  function sellMugs(): LedgerShop {
    const shop = new LedgerShop()
    setCost(shop, 'mug', 'mug', 400)
    shop.change(shop.create({ mug: 10 }), 'paid', 'shipped')
    return shop
  }
  const mug = handle('mug')
  const withCost = (cost: ReturnType<typeof usd> | null) => ({ variants: [{ id: variantId('mug'), cost }] })

  test.for<[string, ProductChange[]]>([
    ['is changed', [{ op: 'merge', handle: mug, fields: withCost(usd(1_200)) }]],
    ['is removed', [{ op: 'merge', handle: mug, fields: withCost(null) }]],
    [
      'is changed twice by one command',
      [500, 600].map((amount) => ({ op: 'merge', handle: mug, fields: withCost(usd(amount)) })),
    ],
    [
      'is changed with the handle',
      [{ op: 'merge', handle: handle('cup'), previousHandle: mug, fields: withCost(usd(1)) }],
    ],
    ['is deleted with its product', [{ op: 'delete', handle: mug }]],
    ['is deleted with its variant', [replace('mug', { variants: [variant('other', 100)] })]],
  ])('when the cost %s', ([, changes]) => {
    const shop = sellMugs()
    shop.run({ kind: 'catalog.write', changes, by: 'test' })
    expect(shop.voter.shop.earlierCosts.page({ limit: 9 }).items).toMatchObject([
      { variant: 'mug', cost: 400 },
    ])
    expect(findRow(shop, 'mug')).toMatchObject({ margin: 6_000, variantsWithoutCost: 0 })
    expect(report(shop, { bounds: ['2999', '3000'], previousFrom: '2000' }).previous?.margin).toBe(6_000)
  })

  test('and a change that leaves the cost, such as a new handle, stores no earlier cost', () => {
    const shop = sellMugs()
    const changes: ProductChange[] = [
      { op: 'merge', handle: handle('cup'), previousHandle: mug, fields: { title: 'Cup' } },
    ]
    shop.run({ kind: 'catalog.write', changes, by: 'test' })
    expect(shop.voter.shop.earlierCosts.page({ limit: 9 }).items).toEqual([])
  })

  test('until it is corrected, which changes only the orders of that cost', () => {
    const shop = new LedgerShop()
    for (const cost of [400, 5_000, 600]) {
      setCost(shop, 'mug', 'mug', cost)
      shop.create({ mug: 1 })
    }
    const [mistyped] = shop.voter.shop.earlierCosts.page({ limit: 1 }).items
    const correct = (...ids: number[]) =>
      shop.run({ kind: 'earlier-costs.correct', items: ids.map((id) => ({ id, cost: 500 })) })
    expect(() => correct(mistyped!.id, 99)).toThrow('no earlier cost')
    expect(findRow(shop, 'mug')?.margin).toBe(3_000 - 400 - 5_000 - 600)
    correct(mistyped!.id)
    expect(findRow(shop, 'mug')?.margin).toBe(3_000 - 400 - 500 - 600)
  })
})

describe('the rows', () => {
  test('include active variants without sales, and drafts only with sales', () => {
    const shop = new LedgerShop()
    shop.create({ mug: 1 })
    for (const name of ['mug', 'vase']) patch(shop, name, { status: 'draft' })
    expect(report(shop, { by: 'product' }).items).toMatchObject([
      { id: 'mug', units: 1 },
      { id: 'book', units: 0, netSales: 0, daysOfStock: null },
      { id: 'shirt', units: 0 },
    ])
  })

  test('follow today’s catalog, and a deleted variant keeps the title of its last order', () => {
    const shop = new LedgerShop()
    shop.create({ mug: 1, vase: 1, book: 1 })
    patch(shop, 'mug', { title: 'Beaker' })
    shop.create({ mug: 1 })
    shop.run({ kind: 'catalog.write', changes: [{ op: 'delete', handle: handle('mug') }], by: 'test' })
    patch(shop, 'vase', { vendor: 'Acme' })
    expect(findRow(shop, 'mug')).toMatchObject({ title: 'Beaker', units: 2 })
    expect(findRow(shop, 'mug')).not.toHaveProperty('handle')
    expect(findRow(shop, 'Acme', { by: 'vendor' })).toMatchObject({ units: 1, netSales: 8_403 })
    expect(findRow(shop, null, { by: 'vendor' })).toMatchObject({
      title: 'Deleted products',
      units: 2,
      netSales: 2_000,
    })
  })

  test('have the margin of only the variants with a cost, and none if no sold variant has a cost', () => {
    const shop = new LedgerShop()
    setCost(shop, 'shirt', 'S', 1_000)
    shop.create({ M: 1 })
    expect(findRow(shop, 'shirt', { by: 'product' })).toMatchObject({ margin: null, variantsWithoutCost: 1 })
    shop.create({ S: 1 })
    expect(findRow(shop, 'shirt', { by: 'product' })).toMatchObject({ margin: 2_361, variantsWithoutCost: 1 })
  })

  test('have days of stock that are rounded down, and 0 for a negative stock', () => {
    const shop = new LedgerShop()
    shop.run({
      kind: 'stock.update',
      changes: [{ variant: variantId('vase'), quantity: 1, allowsOversell: true }],
    })
    shop.create({ mug: 7, vase: 3 })
    expect(findRow(shop, 'mug')?.daysOfStock).toBe(12)
    expect(findRow(shop, 'vase')?.daysOfStock).toBe(0)
  })

  test.for([
    { sort: 'daysOfStock', isAscending: true, ids: ['mug', 'vase', 'book', 'shirt'] },
    { sort: 'daysOfStock', isAscending: false, ids: ['vase', 'mug', 'book', 'shirt'] },
    { sort: 'units', isAscending: true, ids: ['book', 'shirt', 'vase', 'mug'] },
    { sort: 'title', isAscending: false, ids: ['vase', 'shirt', 'mug', 'book'] },
  ] as const)('are sorted with unknown values last, and then by title: %o', ({ ids, ...request }) => {
    const shop = new LedgerShop()
    shop.create({ mug: 5, vase: 1 })
    expect(report(shop, { by: 'product', ...request }).items.map(({ id }) => id)).toEqual(ids)
  })
})

describe('by discount', () => {
  test('an edit changes the net sales, but not what the code took off', () => {
    const shop = new LedgerShop()
    shop.edit(shop.create({ S: 1 }, { discountCode: 'QUARTER' }), { S: 2 })
    const { items, totals } = report(shop, { by: 'discount' })
    expect(items).toMatchObject([{ id: 'QUARTER', orders: 1, discount: 1_000, netSales: totals.netSales }])
  })

  test('an exchange adds its sales to the original order’s code, but is not another order', () => {
    const shop = new LedgerShop()
    shop.exchange(shop.change(shop.create({ S: 1 }, { discountCode: 'QUARTER' }), 'paid', 'shipped'), {
      XL: 1,
    })
    const { items, totals } = report(shop, { by: 'discount' })
    expect(totals).toMatchObject({ units: 1, returned: 1 })
    expect(items).toMatchObject([{ id: 'QUARTER', orders: 1, discount: 1_000, netSales: totals.netSales }])
  })

  test('an order is in the row of each of its promotions and of its code', () => {
    const shop = new SockShop(['SOCKS', 'GIFT'])
    shop.checkOut({ sock: 3, jacket: 1 }, { discountCode: 'WELCOME10' })
    const sums = { orders: 1, ordersWithoutAmount: 0, netSales: 13_025, isDeleted: false }
    expect(report(shop, { by: 'discount' }).items).toEqual([
      { id: 'SOCKS', title: '3 for 2', discount: 1_000, ...sums },
      { id: 'GIFT', title: 'A free mug', discount: 0, ...sums },
      { id: 'WELCOME10', title: 'WELCOME10', discount: 1_500, ...sums },
    ])
  })

  test('a promotion keeps what it took off through an edit, a return and an exchange', () => {
    const shop = new SockShop(['SOCKS'])
    const { id } = shop.checkOut({ sock: 6 })
    shop.edit(id, { sock: 5 })
    shop.change(id, 'paid', 'shipped', { to: 'refunded', lines: one() })
    shop.exchange(id, { sockXL: 1 })
    const { items, totals } = report(shop, { by: 'discount' })
    expect(items).toMatchObject([{ id: 'SOCKS', orders: 1, discount: 2_000, netSales: totals.netSales }])
  })

  test('a code that an edit adds counts with what it took off then', () => {
    const shop = new LedgerShop()
    shop.edit(shop.create({ S: 1 }), { S: 1 }, { discountCode: 'QUARTER' })
    expect(report(shop, { by: 'discount' }).items).toMatchObject([
      { id: 'QUARTER', orders: 1, discount: 1_000 },
    ])
  })

  test.for(['code', 'promotion'])(
    'free shipping by a %s keeps what it took off, whatever shipping costs later',
    (kind) => {
      const shop = new LedgerShop()
      shop.putDiscount('SHIP', {
        value: { type: 'free-shipping' },
        ...(kind === 'promotion' && { isAutomatic: true }),
      })
      const { id } = shop.checkOut({ mug: 1 }, kind === 'code' ? { discountCode: 'SHIP' } : {})
      shop.configure({ shippingRates: [shippingRate('DHL', 990, { countries: ['DE'] })] })
      shop.edit(id, { mug: 2 })
      expect(report(shop, { by: 'discount' }).items).toMatchObject([
        { id: 'SHIP', discount: 490, ordersWithoutAmount: 0 },
      ])
    },
  )

  test('a code for free shipping that staff enter, at once or by an edit, counts with what it took off', () => {
    const shop = new LedgerShop()
    shop.putDiscount('SHIP', { value: { type: 'free-shipping' } })
    shop.create({ mug: 1 }, { discountCode: 'SHIP' })
    shop.edit(shop.create({ mug: 1 }), { mug: 1 }, { discountCode: 'SHIP' })
    expect(report(shop, { by: 'discount' }).items).toMatchObject([{ orders: 2, discount: 980 }])
  })

  test('free shipping below feature level 4 is counted as having no known amount', () => {
    const shop = new SockShop(['SHIP'])
    const order = shop.checkOut({ sock: 1 })
    shop.voter.shop.orders.rewrite({ ...order, quote: { ...order.quote!, waivedShipping: undefined } }, null)
    shop.checkOut({ sock: 1 })
    expect(report(shop, { by: 'discount' }).items).toMatchObject([
      { orders: 2, discount: 690, ordersWithoutAmount: 1 },
    ])
  })

  test('a canceled or refunded order does not count', () => {
    const shop = new LedgerShop()
    shop.change(shop.create({ S: 1 }, { discountCode: 'TEN' }), 'cancelled')
    shop.change(shop.create({ S: 1 }, { discountCode: 'TEN' }), 'paid', 'shipped', 'refunded')
    expect(report(shop, { by: 'discount' }).items).toEqual([])
  })
})

test('an order counts from the instant at which it was placed, in the series or in the period before', () => {
  const shop = new LedgerShop()
  const { createdAt } = shop.get(shop.create({ mug: 1 }))
  expect(report(shop, { bounds: ['2000', createdAt, '3000'] }).series).toEqual([0, 1_412])
  const later = report(shop, { bounds: ['2999', '3000'], previousFrom: createdAt })
  expect(later).toMatchObject({
    totals: { orders: 0, units: 0 },
    previous: { orders: 1, units: 1, netSales: 1_412 },
  })
})

test('the best sellers are the first rows by variant, without a variant that was only returned', () => {
  const shop = new LedgerShop()
  shop.create({ mug: 2, S: 1, book: 1 }, { discountCode: 'QUARTER' })
  shop.change(shop.create({ vase: 1 }), 'paid', 'shipped', 'refunded')
  const list = (limit: number) =>
    runReport(shop.voter.shop, bestSellersReport, { bounds: ['2000', '3000'], limit })
  expect(report(shop).items.slice(0, 3)).toMatchObject(list(8))
  expect(list(2).map(({ id }) => id)).toEqual(['book', 'S'])
})

test('a period with too many orders is refused, and not cut off', () => {
  const reader = {
    numbers: () => Array.from({ length: periodOrdersMax / 2 + 1 }, () => 0),
  } as unknown as Reader
  const steps = scanOrders(reader, ['2025', '2026', '2027'])
  steps.next(false)
  expect(() => steps.next(false)).toThrow('choose a shorter period')
})

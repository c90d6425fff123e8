// @module-tag quick

/** Counts, deliveries, moves, and the history of stock. */

import { describe, expect, test } from 'vitest'
import { stockHistoryLengthMax } from '#node/shop/stock/history.ts'
import { stockQuantityMax } from '#node/shop/stock/stock.ts'
import { StockShop } from '#test/fixtures/stock-shop.ts'
import { remove, replace, variant, variantId } from '#test/fixtures/stores.ts'

const vase = variantId('vase')

function untrack(shop: StockShop, name: string): void {
  shop.run({ kind: 'stock.update', changes: [{ variant: variantId(name), isTracked: false }] })
}

describe('a count', () => {
  test('sets the quantity to the counted units less the committed ones', () => {
    const shop = new StockShop()
    shop.place({ vase: 3 })
    expect(shop.count('vase', 10, 10)).toEqual({ outcome: 'unchanged', quantity: 7, committed: 3, delta: 0 })
    expect(shop.count('vase', 9, 10)).toEqual({ outcome: 'changed', quantity: 6, committed: 3, delta: -1 })
    expect(shop.units('vase')).toEqual([6, 3])
  })

  test('may leave a negative quantity, which the end of the order corrects', () => {
    const shop = new StockShop()
    const order = shop.place({ vase: 3 })
    expect(shop.count('vase', 2).quantity).toBe(-1)
    shop.change(order, 'cancelled')
    expect(shop.units('vase')).toEqual([2, 0])
  })

  test('applies after a new order, and is skipped after a shipment or a till’s sale', () => {
    const [ordered, shipped, sold] = [new StockShop(), new StockShop(), new StockShop()]
    ordered.place({ vase: 1 })
    shipped.change(shipped.place({ vase: 1 }), 'shipped')
    sold.run({ kind: 'stock.update', changes: [{ variant: vase, delta: -2 }] })
    expect(
      [ordered, shipped, sold].map((shop) => [shop.count('vase', 9, 10).outcome, shop.stock('vase')]),
    ).toEqual([
      ['changed', 8],
      ['conflict', 9],
      ['conflict', 8],
    ])
  })

  test('applies once under its reference, even if on hand has returned to the expected units', () => {
    const shop = new StockShop()
    shop.count('vase', 9, 10, { reference: 'sheet 1' })
    shop.receive('LS-1', { vase: 1 })
    expect(shop.count('vase', 9, 10, { reference: 'sheet 1' })).toMatchObject({
      outcome: 'repeated',
      quantity: 10,
    })
    expect(shop.count('vase', 9, 10, { reference: 'sheet 2' })).toMatchObject({
      outcome: 'changed',
      quantity: 9,
    })
  })

  test('skips an untracked and a deleted variant, and changes no other', () => {
    const shop = new StockShop()
    untrack(shop, 'mug')
    shop.run({ kind: 'catalog.write', changes: [remove('book')], by: 'test' })
    expect([shop.count('mug', 0).outcome, shop.count('book', 0).outcome]).toEqual(['untracked', 'unknown'])
    expect(['mug', 'book', 'vase'].map((name) => shop.units(name)[0])).toEqual([undefined, 10, 10])
  })

  test('that starts tracking a variant subtracts the units that were ordered before', () => {
    const shop = new StockShop()
    untrack(shop, 'vase')
    shop.place({ vase: 3 })
    shop.run({ kind: 'stock.update', changes: [{ variant: vase, isTracked: true, onHand: 13 }] })
    expect(shop.units('vase')).toEqual([10, 3])
  })
})

describe('a delivery', () => {
  test('adds units once for each reference, and names an untracked variant each time', () => {
    const shop = new StockShop()
    untrack(shop, 'mug')
    expect(shop.receive('LS-7', { vase: 24, mug: 1 })).toEqual(['received', 'untracked'])
    expect(shop.receive('ls-7', { mug: 1, vase: 24 })).toEqual(['untracked', 'repeated'])
    expect([shop.units('vase')[0], shop.units('mug')[0]]).toEqual([34, undefined])
  })

  test('is refused if its reference was used for other rows, or for another stock', () => {
    const shop = new StockShop()
    shop.setStores('Hamburg')
    shop.receive('LS-7', { vase: 24 })
    expect(() => shop.receive('LS-7', { vase: 23 })).toThrow('was used on 2027-01-09 for other goods')
    expect(() => shop.receive('LS-7', { vase: 24 }, { store: 'hamburg' })).toThrow('for other goods')
    expect([shop.stock('vase'), shop.units('vase', 'hamburg')[0]]).toEqual([34, 0])
  })

  test('keeps its reference free if it has added nothing', () => {
    const shop = new StockShop()
    untrack(shop, 'mug')
    shop.receive('LS-7', { mug: 5 })
    shop.run({ kind: 'stock.update', changes: [{ variant: variantId('mug'), isTracked: true }] })
    expect([shop.receive('LS-7', { mug: 5 }), shop.stock('mug')]).toEqual([['received'], 5])
  })

  test('is refused as a whole if a quantity would become too large', () => {
    const shop = new StockShop()
    expect(() => shop.receive('LS-7', { mug: 1, vase: stockQuantityMax })).toThrow('would exceed')
    expect(shop.stock('mug')).toBe(10)
  })
})

test('until its release, the main stock of a pre-order skips a count of 0 and a delivery', () => {
  const shop = new StockShop()
  const variants = [{ ...variant('vase', 10_000), releaseDate: '2099-01-01' }]
  shop.run({ kind: 'catalog.write', changes: [replace('vase', { variants })], by: 'test' })
  shop.run({ kind: 'stock.update', changes: [{ variant: vase, quantity: 100 }] })
  shop.create({ vase: 30 })
  expect(shop.count('vase', 0)).toMatchObject({ outcome: 'preorder', quantity: 70 })
  shop.run({ kind: 'stock.update', changes: [{ variant: vase, onHand: 0 }], today: '2027-01-09' })
  expect([shop.receive('LS-1', { vase: 96 }), shop.stock('vase')]).toEqual([['preorder'], 70])
  expect(shop.count('vase', 96).quantity).toBe(66)
  expect(shop.receive('LS-1', { vase: 4 }, { today: '2099-01-01' })).toEqual(['received'])
})

describe('a move', () => {
  test('changes both stocks, and takes no committed units from its source', () => {
    const shop = new StockShop()
    shop.setStores('Hamburg')
    shop.count('vase', 2, 0, { store: 'hamburg' })
    shop.place({ vase: 3 })
    const toHamburg = { store: 'hamburg', source: {} }
    expect(() => shop.receive('M-1', { mug: 1, vase: 8 }, toHamburg)).toThrow('only 7 × ')
    shop.receive('M-1', { vase: 7 }, toHamburg)
    shop.receive('M-1', { vase: 7 }, toHamburg)
    expect([shop.units('vase', 'hamburg'), shop.units('vase'), shop.stock('mug')]).toEqual([
      [9, 0],
      [0, 3],
      10,
    ])
  })

  test('takes no pre-order from the main stock until its release, but takes it from a store', () => {
    const shop = new StockShop()
    shop.setStores('Hamburg', 'Bonn')
    const variants = [{ ...variant('vase', 10_000), releaseDate: '2099-01-01' }]
    shop.run({ kind: 'catalog.write', changes: [replace('vase', { variants })], by: 'test' })
    const toHamburg = { store: 'hamburg', source: {} }
    expect(shop.receive('M-1', { vase: 4, mug: 1 }, toHamburg)).toEqual(['preorder', 'received'])
    expect([shop.units('vase', 'hamburg')[0], shop.stock('vase')]).toEqual([0, 10])
    shop.count('vase', 2, 0, { store: 'hamburg' })
    const source = { store: 'hamburg' }
    expect(shop.receive('M-2', { vase: 1 }, { source, store: 'bonn' })).toEqual(['received'])
    expect(shop.receive('M-3', { vase: 1 }, { source })).toEqual(['received'])
    expect(shop.receive('M-4', { vase: 4 }, { ...toHamburg, today: '2099-01-01' })).toEqual(['received'])
    expect([shop.units('vase', 'hamburg')[0], shop.stock('vase')]).toEqual([4, 7])
  })

  test('needs two different stocks that exist', () => {
    const shop = new StockShop()
    expect(() => shop.receive('M-1', { vase: 1 }, { source: {} })).toThrow('two different stocks')
    expect(() => shop.receive('M-1', { vase: 1 }, { source: { store: 'bonn' } })).toThrow(
      'no store has the id bonn',
    )
  })
})

describe('a store', () => {
  test('can’t be deleted while it has units, and a new store with its id starts at 0', () => {
    const shop = new StockShop()
    shop.setStores('Hamburg')
    shop.receive('LS-1', { vase: 1 }, { store: 'hamburg' })
    expect(() => shop.setStores()).toThrow('Hamburg still has units')
    shop.run({ kind: 'stock.update', changes: [{ variant: vase, store: 'hamburg', delta: -3 }] })
    shop.setStores()
    shop.setStores('Hamburg')
    expect(shop.units('vase', 'hamburg')).toEqual([0, 0])
  })

  test('loses its quantity when the variant is no longer tracked, and never starts tracking it', () => {
    const shop = new StockShop()
    shop.setStores('Hamburg')
    shop.receive('LS-1', { vase: 1 }, { store: 'hamburg' })
    expect(shop.voter.shop.availability.listStores(vase)).toEqual(['hamburg'])
    untrack(shop, 'vase')
    expect(shop.voter.shop.availability.listStores(vase)).toEqual([])
    const changes = [{ variant: vase, store: 'hamburg', quantity: 4 }]
    expect(() => shop.run({ kind: 'stock.update', changes })).toThrow('the stock has changed')
  })
})

describe('the history', () => {
  test('has each order, return, count, delivery and adjustment, and no shipment', () => {
    const shop = new StockShop()
    const order = shop.change(shop.place({ vase: 3 }), 'shipped', 'paid')
    shop.change(order, { to: 'refunded', lines: [{ line: 0, quantity: 1 }], restock: true })
    shop.count('vase', 7)
    shop.receive('LS-7', { vase: 24 })
    const { number: orderNumber } = shop.get(order)
    expect(shop.listChanges('vase')).toMatchObject([
      { reason: 'delivery', reference: 'LS-7', delta: 24, quantity: 31 },
      { reason: 'count', counted: 7, delta: -1, quantity: 7 },
      { reason: 'return', order, orderNumber, delta: 1, quantity: 8 },
      { reason: 'order', order, orderNumber, delta: -3, quantity: 7 },
      { reason: 'adjustment', delta: 10, quantity: 10 },
    ])
  })

  test('keeps the latest changes of each variant, and deletes older ones', () => {
    const shop = new StockShop()
    for (let count = 1; count < stockHistoryLengthMax + 100; count += 1) shop.count('vase', 10 + count)
    expect([shop.listChanges('vase').length, shop.listChanges('mug').length]).toEqual([
      stockHistoryLengthMax,
      1,
    ])
    expect(shop.listChanges('vase')[0]).toMatchObject({ counted: stockHistoryLengthMax + 109 })
  })
})

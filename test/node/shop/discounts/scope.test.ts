/** What a discount covers, in the state machine. */

import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { discountsWithCollectionsMax, type DiscountFields } from '#node/shop/discounts/discount.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { LedgerShop, type Items } from '#test/fixtures/ledger-shop.ts'
import { merge, variantId } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'

const half = { type: 'percent', percent: '50' } as const
const off = (amount: number) => ({ type: 'amount', amount }) as const
const anyProduct = { categories: [], tags: [], vendors: [], minPrice: null, maxPrice: null }
const usd = (amount: number) => ({ amount, currency: 'USD' })

/** Has the collection `home` with the vase and the mug. Prices include tax. */
class PromotingShop extends LedgerShop {
  constructor(settings: Partial<CheckoutSettings> = {}) {
    super(settings)
    this.collect('home', { products: ['vase', 'mug'] })
  }

  put(code: string, more: Partial<DiscountFields>): void {
    this.putDiscount(code, { value: half, ...more })
  }

  editProduct(handle: string, fields: Parameters<typeof merge>[1]): void {
    this.run({ kind: 'catalog.write', changes: [merge(handle, fields)], by: 'test' })
  }

  reduceMug(): void {
    this.editProduct('mug', {
      variants: [{ id: variantId('mug'), price: usd(1_000), compareAtPrice: usd(1_190) }],
    })
  }

  /** Orders one of each as a shopper, at the catalog's prices. */
  buy(names: string[], terms: { discountCode?: string; total?: number } = {}) {
    const { id, quote, reason, discountRefusal } = this.checkOut(
      names.map((name) => [name, 1]),
      terms,
    )
    const code = quote?.discountCode?.code
    const discounts = quote?.lines.map(({ discount }) => discount)
    return { id, code, discounts, refusal: discountRefusal?.reason ?? reason }
  }

  uses(code: string): number {
    return this.voter.shop.discounts.get(code)!.uses
  }
}

describe('a code that covers only some items', () => {
  const discountCode = 'X'

  test('the code discounts only the lines that it covers, but all lines count toward its minimum subtotal', () => {
    const shop = new PromotingShop()
    shop.put('X', { collections: ['home'], value: off(5_000), subtotalMin: 11_000 })
    const { id, discounts } = shop.buy(['book', 'mug'], { discountCode })
    expect(discounts).toEqual([0, 1_190])
    shop.change(id, 'paid', { to: 'refunded', lines: [{ line: 0, quantity: 1 }] })
    expect(shop.listDocuments(id).map(({ total }) => total)).toEqual([10_490, 10_000])
    expect(shop.buy(['book', 'S'], { discountCode }).refusal).toBe('no-eligible-items')
    expect(() => shop.create({ book: 2 }, { discountCode })).toThrow('covers none')
    expect(shop.uses('X')).toBe(1)
  })

  test('a code for a filtered collection covers the products that match the filter when the order is placed', () => {
    const shop = new PromotingShop()
    shop.collect('fruit', { filter: { ...anyProduct, tags: ['ÄPFEL'] } })
    shop.put('X', { collections: ['fruit'] })
    for (const handle of ['book', 'vase']) shop.editProduct(handle, { tags: ['äpfel'] })
    expect(shop.buy(['book', 'vase', 'mug'], { discountCode }).discounts).toEqual([5_000, 5_000, 0])
    shop.editProduct('vase', { tags: [] })
    expect(shop.buy(['book', 'vase'], { discountCode, total: 10_490 }).refusal).toBe('total-changed')
  })

  test('a code keeps covering a collection that is renamed, also in an edit, and covers nothing once the collection is deleted', () => {
    const shop = new PromotingShop()
    shop.put('X', { collections: ['home'] })
    shop.put('AUTO', { collections: ['home'], isAutomatic: true, value: off(1) })
    const { id } = shop.buy(['vase'], { discountCode })
    shop.collect('living', { previousId: 'home', products: ['vase', 'mug'] })
    expect(shop.buy(['mug'], { discountCode }).discounts).toEqual([595])
    expect(shop.buy(['mug']).discounts).toEqual([1])
    shop.edit(id, { vase: 1, mug: 1 })
    expect(shop.get(id).quote!.discount).toBe(5_595)
    shop.collect('living', { json: null })
    expect(shop.buy(['mug'], { discountCode }).refusal).toBe('no-eligible-items')
  })

  test('a code for a collection with a price filter covers only the variants in that price range, also in an edit', () => {
    const shop = new PromotingShop()
    shop.collect('cheap', { filter: { ...anyProduct, maxPrice: 4_000 } })
    shop.put('X', { collections: ['cheap'] })
    expect(shop.buy(['XL'], { discountCode }).refusal).toBe('no-eligible-items')
    const { id, discounts } = shop.buy(['S', 'XL'], { discountCode })
    expect(discounts).toEqual([2_000, 0])
    shop.edit(id, { XL: 2 })
    expect(shop.get(id).quote!.discount).toBe(0)
  })

  test('a code is not applied if it would drop the order below the threshold for free shipping, and so raise the total', () => {
    const shop = new PromotingShop({
      shippingRates: [shippingRate('Post', 490, { countries: ['DE'], freeFrom: 4_000 })],
    })
    shop.put('X', { value: { type: 'percent', percent: '5' } })
    expect(shop.get(shop.buy(['S'], { discountCode }).id).total).toBe(4_000)
    expect(shop.uses('X')).toBe(0)
    expect(shop.buy(['XL'], { discountCode }).code).toBe('X')
  })

  test('a shop can have only a limited number of codes for collections', () => {
    const shop = new PromotingShop()
    const { discounts } = shop.voter.shop
    const collections = ['home']
    const fields = { ...discounts.get('TEN')!, collections }
    for (let count = 0; count < discountsWithCollectionsMax; count += 1)
      discounts.put({ ...fields, code: `C${count}` }, 1)
    expect(() => shop.put('X', { collections })).toThrow('codes for collections')
    shop.put('C0', { collections })
  })

  test('a code that excludes sale items skips them, and an edit keeps each line’s coverage from when it was ordered', () => {
    const shop = new PromotingShop()
    shop.put('X', { excludesReduced: true })
    const regular = shop.buy(['mug', 'vase'], { discountCode })
    shop.reduceMug()
    const reduced = shop.buy(['mug', 'vase'], { discountCode })
    expect(reduced.discounts).toEqual([0, 5_000])
    shop.edit(regular.id, { mug: 2, vase: 1 })
    expect(shop.get(regular.id).quote!.discount).toBe(6_190)
    shop.editProduct('mug', { variants: [{ id: variantId('mug'), compareAtPrice: null }] })
    shop.edit(reduced.id, { mug: 2, vase: 1 })
    expect(shop.get(reduced.id).quote!.discount).toBe(5_000)
  })

  test('if an edit adds a credited item again, the current catalog decides whether the code covers it', () => {
    const shop = new PromotingShop()
    shop.put('X', { excludesReduced: true })
    const paid = shop.buy(['mug', 'vase'], { discountCode }).id
    shop.change(paid, 'paid')
    shop.change(paid, { to: 'credited', lines: [{ line: 0, quantity: 1 }] })
    shop.reduceMug()
    shop.edit(paid, { mug: 1, vase: 1 })
    expect(sum(getRemainder(shop.get(paid)).values)).toBe(6_000)
  })

  test('after any edits, the code discounts only covered lines, and the invoices and credit notes sum to the order’s total', async () => {
    const names = fc.constantFrom('vase', 'mug', 'book', 'S', 'M')
    const items = fc.dictionary<string, number>(names, fc.integer({ min: 1, max: 3 }), { minKeys: 1 })
    const value = fc.constantFrom<DiscountFields['value']>(
      { type: 'percent', percent: '25' },
      off(777),
      off(3_000),
    )
    const story = fc.record({
      value,
      first: items,
      edits: fc.array(items, { maxLength: 3 }),
      isPaid: fc.boolean(),
    })
    const check = fc.property(story, ({ value: taken, first, edits, isPaid }) => {
      const shop = new PromotingShop()
      shop.put('X', { collections: ['home'], value: taken })
      const id = shop.create({ vase: 1, ...first }, { discountCode })
      if (isPaid) shop.change(id, 'paid')
      for (const edit of edits as Items[]) shop.edit(id, edit)
      const order = shop.get(id)
      const { values, quantities } = getRemainder(order)
      const kept = order.lines.map(({ variant, unitPrice }, line) => {
        const listed = unitPrice * quantities[line]!
        return { listed, off: listed - values[line]!, isCovered: ['vase', 'mug'].includes(variant) }
      })
      expect(kept.filter((line) => !line.isCovered && line.off !== 0)).toEqual([])
      const covered = sum(kept.map(({ listed, isCovered }) => (isCovered ? listed : 0)))
      const due = taken.type === 'amount' ? Math.min(taken.amount, covered) : covered / 4
      const given = sum(kept.map((line) => line.off))
      expect(given).toBe(Math.round(due))
      if (!isPaid) return
      const documented = sum(Object.values(shop.sumDocuments(id)))
      expect(documented).toBe(sum(values) + 490)
    })
    await fc.assert(check, { numRuns: cases(150) })
  })
})

test('an order that has an automatic discount as its code, as 1.0.0-rc.4 stored it, keeps the discount in an edit', () => {
  const shop = new PromotingShop()
  shop.put('HOME', { collections: ['home'], subtotalMin: 1 })
  const order = shop.get(shop.buy(['vase'], { discountCode: 'HOME' }).id)
  shop.put('HOME', { isAutomatic: true, collections: ['home'], subtotalMin: 1 })
  const discountCode = { ...order.quote!.discountCode!, isAutomatic: true } as const
  shop.voter.shop.transaction(({ orders }) =>
    orders.update({ ...order, quote: { ...order.quote!, discountCode } }, shop.voter.index, 'changed'),
  )
  shop.edit(order.id, { vase: 2 })
  expect(shop.get(order.id).quote).toMatchObject({
    discount: 10_000,
    discountCode: { code: 'HOME', isAutomatic: true },
  })
})

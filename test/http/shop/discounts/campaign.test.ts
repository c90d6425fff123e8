/** Promotions as staff set them up, and as shoppers see them. A shirt costs $49.00. */

import { describe, expect, test, vi } from 'vitest'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { PricingTable } from '#node/shop/quotes/pricing-table.ts'
import { buy, startShop as startFrenchShop } from '#test/features/languages/order-shop.ts'
import { configure, putCode, shippingRate } from '#test/fixtures/checkout.ts'
import { translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { createKey, skip } from '#test/http/staff.ts'
import { hourMs } from '#util/durations.ts'
import type { Sku } from '#util/ids.ts'
import { TimeSlice } from '#util/timing.ts'

const twoForOne = { title: 'Two for one', value: { type: 'multi-buy', buy: 2, pay: 1 } } as const
const toText = (html: string): string => html.replaceAll(/<[^>]+>/g, ' ').replaceAll(/\s+/g, ' ')
const findLamp = ({ node }: TestNode) => node.catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id

function promote(app: TestNode, code: string, fields: Partial<DiscountFields>): Promise<void> {
  return putCode(app.node, code, { isAutomatic: true, ...fields })
}

function promoteLamp(app: TestNode): Promise<void> {
  return promote(app, 'LAMP', {
    title: 'A free lamp',
    value: { type: 'gift', variant: findLamp(app) },
    quantityMin: 2,
  })
}

/** Returns a new guest with shirts in the cart, and a function that asks for a quote. */
async function fillCart(app: TestNode, quantity: number) {
  const { token } = await guest(app)
  const cart = await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity } })
  const quote = async (json = {}, query = '') =>
    (await fetchFrom(app, `/api/cart/quote${query}`, { token, json })).json
  return { token, cart: cart.json, quote }
}

test('a quote assigns its promotions once for all shipping methods, and can yield before each method', async () => {
  const { app } = await stockedShop()
  for (const code of ['A', 'B', 'C']) await promote(app, code, twoForOne)
  const { quote } = await fillCart(app, 2)
  const countWork = async (methods: number) => {
    const shippingRates = Array.from({ length: methods }, (_, at) => shippingRate(`Parcel ${at}`, 500 + at))
    await configure(app.node, { shippingRates })
    // `assignLines` sorts the rivals, each of which has a `bit`.
    using sorts = vi.spyOn(Array.prototype, 'toSorted')
    using steps = vi.spyOn(TimeSlice.prototype, 'step')
    using quotes = vi.spyOn(PricingTable.prototype, 'quote')
    expect((await quote({ contact: ada }))['shippingOptions']).toHaveLength(methods)
    const assignments = sorts.mock.contexts.filter((list) =>
      Object.hasOwn((list as object[])[0] ?? {}, 'bit'),
    ).length
    const turns = Map.groupBy(quotes.mock.invocationCallOrder, (call) =>
      steps.mock.invocationCallOrder.findLast((step) => step < call),
    )
    return { assignments, quotesPerTurn: Math.max(...turns.values().map(({ length }) => length)) }
  }
  const withOne = await countWork(1)
  expect(withOne.assignments).toBeGreaterThan(0)
  expect(await countWork(20)).toEqual(withOne)
})

describe('a product’s page', () => {
  const read = async (app: TestNode, handle = 'shirt') =>
    toText((await fetchFrom(app, `/products/${handle}`)).text)

  test('names a promotion from its start until its end, although the page is cached', async () => {
    const { app } = await stockedShop()
    const at = (hours: number) => new Date(app.node.clusterTime.calendarMs() + hours * hourMs).toISOString()
    await promote(app, 'X', { ...twoForOne, startsAt: at(1), endsAt: at(3) })
    const seen = []
    for (const hours of [0, 0, 2, 0, 2]) {
      skip(app, hours * hourMs)
      seen.push((await read(app)).includes('Two for one'))
    }
    expect(seen).toEqual([false, false, true, true, false])
  })

  test('names a promotion only while its collection has the product', async () => {
    const { app } = await stockedShop()
    const collect = (products: string[]) =>
      fetchFrom(app, '/api/admin/collections/some', {
        method: 'PUT',
        headers: asAdmin,
        json: { title: 'Some', products },
      })
    await collect(['lamp'])
    await promote(app, 'X', { ...twoForOne, collections: ['some'] })
    expect(await read(app, 'lamp')).toContain('Two for one')
    expect(await read(app)).not.toContain('Two for one')
    await collect(['shirt'])
    expect(await read(app)).toContain('Two for one')
  })

  test('stops promising a gift that has sold out', async () => {
    const { app } = await stockedShop()
    await promoteLamp(app)
    expect(await read(app)).toContain('A free lamp')
    await app.node.stock.update([{ variant: findLamp(app), quantity: 0 }])
    expect(await read(app)).not.toContain('A free lamp')
  })
})

describe('a cart', () => {
  test('shows a gift while it meets the condition', async () => {
    const { app } = await stockedShop()
    await promoteLamp(app)
    const shopper = new Shopper(app)
    const shown = []
    for (const quantity of ['1', '2', '1']) {
      await shopper.post(shown.length === 0 ? '/cart/items' : '/cart/change', {
        sku: 'SHIRT-S',
        quantity,
        key: `k${shown.length}`,
      })
      shown.push(toText(shopper.text).includes('Brass Lamp A free lamp Free gift'))
    }
    expect(shown).toEqual([false, true, false])
  })

  test('lists its promotions and gifts in the API, and has no gift among its items', async () => {
    const { app } = await stockedShop()
    await promoteLamp(app)
    await promote(app, 'X', twoForOne)
    expect((await fillCart(app, 2)).cart).toMatchObject({
      items: [{ sku: 'SHIRT-S' }],
      gifts: [{ sku: 'LAMP', title: 'Brass Lamp', promotion: 'A free lamp' }],
      promotions: [{ code: 'X', title: 'Two for one', amount: { amount: 4_900 } }, { code: 'LAMP' }],
      discountCode: null,
    })
  })

  test('says how much is missing for a promotion of free shipping', async () => {
    const { app } = await stockedShop()
    await configure(app.node, {
      country: 'US',
      shippingRates: [shippingRate('Post', 490, { freeFrom: 20_000 })],
    })
    await promote(app, 'X', { value: { type: 'free-shipping' }, subtotalMin: 6_000 })
    expect((await fillCart(app, 1)).cart['missingForFreeShipping']).toMatchObject({ amount: 1_100 })
  })

  test.for([
    ['promotion', 2, { type: 'percent', percent: '10' }, 'It can’t be combined with “Two for one”'],
    ['shipping', 1, { type: 'amount', amount: 100 }, 'shipping would cost more'],
    ['no-saving', 1, { type: 'free-shipping' }, 'it wouldn’t lower your total'],
  ] as const)('says why a code is not used: %s', async ([unusedCodeReason, quantity, value, text]) => {
    const { app } = await stockedShop()
    await configure(app.node, {
      country: 'US',
      shippingRates: [shippingRate('Post', 490, { freeFrom: 4_900 })],
    })
    await promote(app, 'X', twoForOne)
    await putCode(app.node, 'CODE', { value })
    const { quote } = await fillCart(app, quantity)
    expect(await quote({ discountCode: 'CODE' })).toMatchObject({ discountCode: null, unusedCodeReason })
    const shopper = new Shopper(app)
    await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: String(quantity), key: 'a' })
    await shopper.open('/discount/CODE?redirect=/cart')
    expect(toText(shopper.text)).toContain(text)
  })

  test('skips a promotion whose total no payment method accepts', async () => {
    const { app } = await stockedShop()
    await promote(app, 'X', twoForOne)
    app.node.quotes.setPayableCheck(({ total }) => total > 5_000)
    expect((await fillCart(app, 2)).cart['total']).toMatchObject({ amount: 9_800 })
  })

  test('is not priced again for each promotion if it can’t be paid without promotions either', async () => {
    const { app } = await stockedShop()
    for (const code of 'ABCDE') await promote(app, code, twoForOne)
    const { token } = await fillCart(app, 2)
    const isPayable = vi.fn<() => boolean>(() => false)
    app.node.quotes.setPayableCheck(isPayable)
    await fetchFrom(app, '/api/cart', { token })
    expect(isPayable).toHaveBeenCalledTimes(2)
  })

  test('says that a promotion needs no code', async () => {
    const { app } = await stockedShop()
    await promote(app, 'X', twoForOne)
    const shopper = new Shopper(app)
    await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '1', key: 'a' })
    await shopper.open('/checkout')
    await shopper.send('/checkout', { ...ada, code: 'x', step: 'apply' })
    expect(toText(shopper.text)).toContain('This offer needs no code.')
  })
})

test('an order names its promotions in the language and with the words with which it was sold', async () => {
  const { app } = await startFrenchShop()
  await promote(app, 'X', twoForOne)
  await promoteLamp(app)
  await translate(app, 'fr', { 'Two for one': 'Deux pour un' }, 'promotion')
  expect((await fetchFrom(app, '/fr/products/shirt')).text).toContain('Deux pour un')
  const { quote } = await fillCart(app, 2)
  expect(await quote({}, '?language=fr')).toMatchObject({
    promotions: [{ title: 'Deux pour un' }, {}],
    gifts: [{ title: 'Lampe en laiton' }],
  })
  const { id, token } = await buy(app)
  await translate(app, 'fr', { 'Two for one': 'Autre' }, 'promotion')
  await promote(app, 'X', { ...twoForOne, title: 'Changed' })
  const page = await fetchFrom(app, `/orders/${id}`, { token })
  const mail = (await readMails(app)).find(({ text }) => text.includes('Chemise'))!
  for (const text of [toText(page.text), mail.text]) expect(text).toMatch(/Cadeau[^]*Deux pour un[^−]*−49,00/)
  const own = await fetchFrom(app, `/api/orders/${id}`, { token })
  expect(own.json).toMatchObject({
    promotions: [{ title: 'Deux pour un' }, {}],
    lines: [{}, { isGift: true }],
  })
  const { json } = await fetchFrom(app, `/api/orders/${id}`, { headers: asAdmin })
  expect(json['promotions']).toMatchObject([{ title: 'Two for one' }, { title: 'A free lamp' }])
})

describe('staff', () => {
  const form = { code: 'x', automatic: 'on', title: 'Offer', enabled: 'on' }

  test.for([
    [{ type: 'multi-buy', buy: '3', pay: '2' }, '3 for the price of 2.'],
    [{ type: 'percent', percent: '10', quantityMin: '5' }, '10% off, when they buy at least 5.'],
    [{ type: 'gift', variant: 'LAMP', subtotalMin: '100' }, 'a gift: Brass Lamp, on orders from $100.00.'],
    [{ type: 'gift', variant: 'lamp', subtotalMin: '100' }, 'a gift: Brass Lamp, on orders from $100.00.'],
    [{ type: 'free-shipping', lastDay: '2999-01-31' }, 'free shipping, through Jan 31, 2999.'],
  ] as const)('read what a promotion does before and after they save it: %o', async ([fields, sentence]) => {
    const { app } = await stockedShop()
    const clerk = await AdminClient.at(app)
    const expected = `Shoppers automatically get ${sentence}`
    expect((await clerk.post('/admin/discounts/summary', { ...form, ...fields })).text).toContain(expected)
    expect((await clerk.post('/admin/discounts/new', { ...form, ...fields })).status).toBe(303)
    expect((await clerk.get('/admin/discounts/X')).text).toContain(expected)
  })

  test.for([
    [{ type: 'multi-buy', buy: '2', pay: '3' }, 'pay', 'less than the number of items'],
    [{ type: 'percent', percent: '10' }, 'subtotalMin', 'start a sale'],
    [{ type: 'gift', variant: 'NONE' }, 'variant', 'Choose a variant'],
    [{ type: 'free-shipping', title: '' }, 'title', 'Fill in this field'],
  ] as const)('see the error of a senseless promotion at its field: %o', async ([fields, name, message]) => {
    const { app } = await stockedShop()
    const { status, text } = await (
      await AdminClient.at(app)
    ).post('/admin/discounts/new', { ...form, ...fields })
    expect(status).toBe(400)
    expect(text).toMatch(new RegExp(`id="${name}-error"[^<]*${message}`))
  })

  test('get suggestions for a gift from its title', async () => {
    const { app } = await stockedShop()
    const { text } = await (
      await AdminClient.at(app)
    ).post('/admin/discounts/summary', { type: 'gift', variant: 'brass' })
    expect(text).toMatch(/<option value="LAMP"[^>]*>Brass Lamp/)
  })

  test('read in the refund form that a gift is credited with the last paid item', async () => {
    const { app } = await startFrenchShop()
    await promoteLamp(app)
    const { id } = await buy(app)
    const { text } = await (await AdminClient.at(app)).get(`/admin/orders/${id}/refund`)
    expect(text).toContain('LAMP · A gift. If it has not shipped, it is credited')
  })

  test('find and export the orders of a promotion, unless they may not read discounts', async () => {
    const { app } = await startFrenchShop()
    await buy(app)
    await promote(app, 'X', twoForOne)
    const { id } = await buy(app)
    const list = (headers: object) =>
      fetchFrom(app, '/api/admin/orders?discount=x', { headers: { ...headers } })
    expect((await list(asAdmin)).json['items']).toMatchObject([{ id }])
    expect((await list(await createKey(app, 'packer', 'packer'))).status).toBe(403)
    const { text } = await fetchFrom(app, '/api/admin/orders/export?format=csv&discount=x', {
      headers: asAdmin,
    })
    expect(text.trim().split('\n')).toEqual([
      expect.stringContaining('Promotions,Line promotion'),
      expect.stringMatching(/,X,X,fr$/),
    ])
    const search = await (await AdminClient.at(app)).get('/admin/orders?q=x')
    expect(search.text).toContain('Orders with the discount X')
  })

  test('get a link to the orders of a discount', async () => {
    const { app } = await stockedShop()
    await promote(app, 'X', twoForOne)
    expect((await (await AdminClient.at(app)).get('/admin/discounts/X')).text).toContain('discount=X')
  })
})

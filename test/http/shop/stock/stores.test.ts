/** What shoppers, staff and programs see of a shop with stores. */

import { describe, expect, test } from 'vitest'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, type Json } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { put } from '#test/http/shop/currency/german-shop.ts'
import { berlin, costs, openPaddleShop, rates, toText } from '#test/http/shop/quotes/paddle-shop.ts'

const today = { shippingMethod: 'Hamburg today' }
const listNames = (quoted: Json) => quoted['shippingOptions']!.map(({ name }) => name)
const createPickup = (name: string, store?: string) =>
  shippingRate(name, 0, {
    countries: ['DE'],
    pickup: { instructions: 'At the till', ...(store && { store }) },
  })

/** Starts a shop with ten jackets in the main stock, and two in Hamburg. Munich has no pickup rate. */
async function openShop() {
  const shop = await openPaddleShop()
  const { admin, setRates, setClasses } = shop
  await admin('PUT', '/stores', {
    stores: [
      { id: 'hamburg', name: 'Hamburg' },
      { id: 'munich', name: 'Munich' },
    ],
  })
  for (const handle of ['paddle', 'gas']) await admin('DELETE', `/products/${handle}`)
  await setClasses([])
  await setRates([createPickup('Hamburg today', 'hamburg'), rates[0]!, createPickup('Hamburg in 3 days')])
  const set = (sku: string, quantity: number, store?: string) =>
    admin('POST', '/stock', { changes: [{ sku, quantity, expectedQuantity: '*', store }] })
  await set('jacket', 10)
  await set('jacket', 2, 'hamburg')
  const readQuantities = async () =>
    await Promise.all(
      ['?store=hamburg', ''].map(
        async (query) => (await admin('GET', `/stock/jacket${query}`)).json['quantity'],
      ),
    )
  return { ...shop, set, readQuantities }
}

describe('a store’s pickup', () => {
  test('is offered only if the store has all units, and is never the default', async () => {
    const { quote, order, readQuantities } = await openShop()
    const two = await quote(['jacket', 'jacket'])
    expect([listNames(two), two['shipping']!['name']]).toEqual([
      ['Hamburg today', 'Standard', 'Hamburg in 3 days'],
      'Standard',
    ])
    const three = await quote(['jacket', 'jacket', 'jacket'], today)
    expect(listNames(three)).toEqual(['Standard', 'Hamburg in 3 days'])
    expect(three['shippingRefusal']).toMatchObject({
      reason: 'method-unavailable',
      items: [{ sku: 'jacket' }],
    })
    expect(await order(['jacket', 'jacket'], today)).toMatchObject({
      ...costs(30_000),
      shipping: { pickup: { store: 'hamburg' } },
    })
    expect(await readQuantities()).toEqual([0, 10])
  })

  test('that lacks a part of the cart is no reason to ask for another address, if an item is for pickup only', async () => {
    const { app, quote, set, setRates, setClasses } = await openShop()
    await setRates([
      rates[0]!,
      createPickup('Hamburg today', 'hamburg'),
      createPickup('Munich today', 'munich'),
    ])
    await setClasses([{ id: 'gas', name: 'Gas', routes: [] }])
    await put(app, 'gas', 800, { shippingClass: 'gas' })
    await set('gas', 5)
    const explain = async () => (await quote(['gas', 'jacket']))['shippingRefusal']!['message']
    await set('gas', 1, 'munich')
    expect(await explain()).toBe('Not all items are in stock in one place. Order these separately: gas.')
    // Without a store that has the gas, an order of its own would be refused too.
    await set('gas', 0, 'munich')
    expect(await explain()).toContain('gas. Remove them')
  })

  test('must be chosen even if it is the shop’s only method', async () => {
    const { app, order, setRates } = await openShop()
    await setRates([createPickup('Hamburg today', 'hamburg')])
    expect(await order(['jacket'])).toMatchObject({ title: 'Not shippable' })
    const shopper = new Shopper(app)
    await shopper.post('/cart/items', { sku: 'jacket', quantity: '1', key: 'a' })
    await shopper.open('/checkout')
    expect(toText(shopper.text)).toContain('Choose where you want to pick up your order.')
  })
})

describe('an item that only a store has', () => {
  test('is named with its store on its page and card, and is out of stock in the feed and the API', async () => {
    const { app, read, set, order } = await openShop()
    await set('jacket', 1, 'munich')
    expect(await read('/products/jacket')).toContain('In stock in store: Hamburg, Munich')
    await set('jacket', 0)
    expect(await read('/products/jacket')).toMatch(/Only for pickup in store: Hamburg Add to cart/)
    expect(await read('/products')).toContain('Only in store')
    expect((await fetchFrom(app, '/products/jacket')).text).toContain('https://schema.org/OutOfStock')
    expect((await fetchFrom(app, '/feeds/google.xml')).text).toContain('out_of_stock')
    expect((await fetchFrom(app, '/api/products/jacket')).json['variants']).toMatchObject([
      { available: false, stores: [{ id: 'hamburg', name: 'Hamburg' }, { id: 'munich' }] },
    ])
    expect(await order(['jacket'])).toMatchObject({ title: 'Out of stock' })
    expect(await order(['jacket', 'jacket'], today)).toMatchObject(costs(30_000))
    // Nobody can order from Munich.
    expect(await read('/products/jacket')).toContain('In stock in store: Munich Sold out')
    expect(await read('/products')).not.toContain('Only in store')
  })

  test('can be checked out once the shopper chooses the store, and not with an item that the store lacks', async () => {
    const { app, set, readQuantities } = await openShop()
    await set('jacket', 0)
    const shopper = new Shopper(app)
    await shopper.post('/cart/items', { sku: 'jacket', quantity: '1', key: 'a' })
    await shopper.post('/cart/items', { sku: 'mug', quantity: '1', key: 'b' })
    await set('mug', 5)
    await shopper.open('/checkout')
    expect(toText(shopper.text)).toContain('Order these separately: jacket.')
    await set('mug', 1, 'hamburg')
    await shopper.open('/checkout')
    expect(toText(shopper.text)).toContain('only available for pickup in a store: jacket.')
    expect((await shopper.send('/checkout', berlin)).status).toBe(409)
    await shopper.send('/checkout', { ...today, step: 'update' })
    await shopper.send('/checkout')
    expect(await readQuantities()).toEqual([1, 0])
  })

  test('is short in the cart only if no stock has enough', async () => {
    const { set, quote } = await openShop()
    const listShortages = async (count: number) => (await quote(Array(count).fill('jacket')))['shortages']
    for (const inMain of [0, 1]) {
      await set('jacket', inMain)
      expect([await listShortages(2), await listShortages(3)]).toMatchObject([[], [{ available: 2 }]])
    }
  })
})

test('a program that knows no stores keeps a rate’s store, and gets no event that it could take for the main stock', async () => {
  const { admin, order } = await openShop()
  const { postalRates: _postalRates, ...settings } = (await admin('GET', '/checkout-settings'))
    .json as Record<string, Json>
  const replace = async (more: object) => {
    const shippingRates = settings['shippingRates']!.map((rate, at) =>
      at > 0 ? rate : { ...(rate as object), pickup: { instructions: 'Ring.', ...more } },
    )
    return (await admin('PUT', '/checkout-settings', { ...settings, shippingRates })).json[
      'shippingRates'
    ]![0]!['pickup']
  }
  expect(await replace({})).toEqual({ instructions: 'Ring.', store: 'hamburg' })
  await order(['jacket'], today)
  const events = (await admin('GET', '/events?limit=100')).json['items']!.filter(({ type }) =>
    String(type).includes('stock'),
  )
  expect(events.map(({ type }) => type)).toEqual([
    'stock.updated',
    'store-stock.updated',
    'store-stock.updated',
  ])
  expect(events.at(-1)!['data']).toMatchObject({
    storeStock: { store: 'hamburg', now: { quantity: 1, committed: 1 } },
  })
  expect(await replace({ store: null })).toEqual({ instructions: 'Ring.' })
})

test('the forms of a refund and of an arrival ask where returned goods are, and change nothing without an answer', async () => {
  const { app, order, readQuantities } = await openShop()
  const id = String((await order(['jacket', 'jacket']))['id'])
  const change = (step: string, json: object) =>
    fetchFrom(app, `/api/admin/orders/${id}/${step}`, { headers: asAdmin, json })
  await change('payments', { reference: 'P' })
  expect((await change('shipments', { reference: 'S' })).json).toMatchObject({ status: 'shipped' })
  const staff = await AdminClient.at(app)
  const path = `/admin/orders/${id}`
  const [, revision = ''] = /name="revision" value="(\d+)"/.exec((await staff.get(`${path}/refund`)).text)!
  const refund = { revision, 'quantity-0': '1', restock: 'true' }
  expect((await staff.post(`${path}/refund`, refund)).text).toContain('Choose where the returned items are.')
  expect((await staff.post(`${path}/refund`, { ...refund, store: '_main' })).text).toContain('name="confirm"')
  const waiting = await staff.post(`${path}/refund`, { ...refund, restock: '', store: 'hamburg' })
  expect(waiting.text).toContain('You chose a stock, but also to wait')
  const lines = [{ line: 0, quantity: 1 }]
  const { json } = await change('credits', { reference: 'C', lines, awaitsReturn: true })
  const entry = String(json['awaitedReturns']![0]!['entry'])
  const arrival = { status: 'return-received', entry, 'returned-0': '1', restock: 'true' }
  expect((await staff.post(path, arrival)).text).toContain('Choose where the returned items are.')
  expect(await readQuantities()).toEqual([2, 8])
  await staff.post(path, { ...arrival, [`store-${entry}`]: 'hamburg' })
  expect(await readQuantities()).toEqual([3, 8])
  expect((await staff.get(path)).text).toContain('restocked in Hamburg')
})

test('the list of unpaid orders with last units looks at each order’s own stock', async () => {
  const { admin, order, set } = await openShop()
  const list = async () => (await admin('GET', '/orders?open=last-units')).json['items']!.map(({ id }) => id)
  const [parcel, pickup] = [await order(['jacket']), await order(['jacket', 'jacket'], today)]
  expect(await list()).toEqual([pickup['id']])
  await set('jacket', 1, 'hamburg')
  await set('jacket', 0)
  expect(await list()).toEqual([parcel['id']])
})

test('the search in the form of an edit shows the units of the order’s stock', async () => {
  const { app, order } = await openShop()
  const staff = await AdminClient.at(app)
  for (const [method, expected] of [
    [today, 'Hamburg: 1 in stock'],
    [{}, 'Main stock: 9 in stock'],
  ] as const) {
    const path = `/admin/orders/${String((await order(['jacket'], method))['id'])}/edit`
    const fields = readFormFields((await staff.get(path)).text, 'draft')
    expect((await staff.post(path, { ...fields, q: 'jacket' })).text).toContain(expected)
  }
})

/** An item with a class travels only where its class says, and its surcharge is never free. */

import { describe, expect, test } from 'vitest'
import { putLanguages, writeTexts } from '#test/features/languages/translator.ts'
import { putCode, shippingRate } from '#test/fixtures/checkout.ts'
import { fetchFrom, guest, type Json } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { eur, put, warsaw } from '#test/http/shop/currency/german-shop.ts'
import type { Sku } from '#util/ids.ts'
import { berlin, bulky, costs, gas, openPaddleShop, rates, route, toText, zurich } from './paddle-shop.ts'

const freeShipping = { value: { type: 'free-shipping' } } as const
const freight = (price: number) => shippingRate('Freight', price, { countries: ['DE'] })
const listOptions = (quoted: Json) =>
  quoted['shippingOptions']!.map(({ name, price }) => `${String(name)} ${String(price!['amount'])}`)

describe('the price', () => {
  test('has each class’s surcharge once, taxed as shipping, and a pickup has none', async () => {
    const { order, quote } = await openPaddleShop()
    expect(await order(['paddle'])).toMatchObject({
      ...costs(14_900, 2_379),
      shipping: { name: 'Standard', price: { amount: 2_900 } },
      shippingSurcharges: [{ shippingClass: 'bulky', name: 'Bulky', amount: { amount: 2_900 } }],
    })
    expect(listOptions(await quote(['paddle']))).toEqual(['Standard 2900', 'Pickup 0'])
    expect(await order(['paddle', 'paddle', 'mug'])).toMatchObject(costs(28_100))
    expect(await order(['gas', 'mug'])).toMatchObject(costs(3_090, 493))
    expect(await order(['paddle', 'gas'])).toMatchObject(costs(16_100))
    expect(await order(['paddle', 'gas'], { shippingMethod: 'Pickup' })).toMatchObject(costs(12_800))
  })

  test('is converted separately for the rate and the surcharge', async () => {
    const { order } = await openPaddleShop()
    expect(await order(['paddle'], { contact: warsaw }, 'PLN')).toMatchObject(costs(75_797, 14_173))
  })

  test('keeps the surcharge with a code or a promotion for free shipping, and promises none', async () => {
    const { app, order, quote } = await openPaddleShop()
    await putCode(app.node, 'SHIP', freeShipping)
    expect(await order(['gas'], { discountCode: 'SHIP' })).toMatchObject({
      ...costs(1_200),
      discountCode: 'SHIP',
    })
    await putCode(app.node, 'AUTO', {
      ...freeShipping,
      isAutomatic: true,
      title: 'Free shipping',
      subtotalMin: 1_500,
    })
    expect(await order(['gas', 'mug'])).toMatchObject(costs(2_400))
    expect(await quote(['gas'])).toMatchObject({ missingForFreeShipping: null })
    expect(await quote(['mug'])).toMatchObject({ missingForFreeShipping: { amount: 300 } })
  })

  test.for([4_900, 100])(
    'of a reserved method at %i is never the cheapest that a code pays',
    async (price) => {
      const { app, order, quote, setRates, setClasses } = await openPaddleShop()
      await setRates([freight(price), ...rates])
      await setClasses([{ ...bulky, routes: [route('Freight', 0)] }, gas], ['Freight'])
      await putCode(app.node, 'SHIP', freeShipping)
      const discountCode = 'SHIP'
      expect(await order(['paddle'], { discountCode })).toMatchObject({
        ...costs(12_000 + price),
        discountCode: null,
      })
      expect(listOptions(await quote(['mug'], { discountCode }))).toEqual([
        'Standard 0',
        'Express 1490',
        'Pickup 0',
      ])
      expect(await order(['mug'], { shippingMethod: 'Freight' })).toMatchObject({ title: 'Not shippable' })
    },
  )

  test('of the only method that is left is not waived for being the cheapest', async () => {
    const { app, order, quote, setClasses } = await openPaddleShop()
    await setClasses([bulky, { ...gas, routes: [route('Express', 0)] }])
    await putCode(app.node, 'SHIP', freeShipping)
    expect(await order(['gas'], { discountCode: 'SHIP' })).toMatchObject(costs(2_290))
    expect(await quote(['gas'])).toMatchObject({ missingForFreeShipping: null })
  })

  test('ignores the class of an item that needs no shipping', async () => {
    const { app, order } = await openPaddleShop()
    await put(app, 'course', 1_000, { requiresShipping: false, shippingClass: 'bulky' })
    expect(await order(['course', 'jacket'], { shippingMethod: 'Express' })).toMatchObject(costs(17_490))
  })
})

describe('a refusal', () => {
  const naming = (...skus: string[]) => ({ title: 'Not shippable', items: skus.map((sku) => ({ sku })) })

  test('names the items that can’t go to the address, or by the method', async () => {
    const { order, quote } = await openPaddleShop()
    expect(await order(['gas', 'jacket'], { contact: zurich })).toMatchObject(naming('gas'))
    expect(await order(['jacket'], { contact: zurich })).toMatchObject(costs(15_095))
    expect(await order(['gas', 'paddle'], { contact: warsaw })).toMatchObject(naming('gas'))
    expect(await order(['mug', 'paddle'], { shippingMethod: 'Express' })).toMatchObject({
      ...naming('paddle'),
      reason: 'method-unavailable',
    })
    expect(await quote(['gas'], { contact: zurich })).toMatchObject({
      shipping: null,
      shippingRefusal: { reason: 'no-rate', items: [{ sku: 'gas' }] },
    })
  })

  test('is stored with its items, which the order’s pages name', async () => {
    const { app, admin } = await openPaddleShop()
    const { token } = await guest(app)
    for (const sku of ['jacket', 'gas'])
      await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
    const json = { hash: '*', contact: zurich }
    await fetchFrom(app, '/api/orders', { token, json, headers: { 'idempotency-key': 'late' } })
    const path = `/orders/${String((await admin('GET', '/orders?status=refused')).json['items']![0]!['id'])}`
    expect((await fetchFrom(app, path, { token })).text).toContain('These items are affected: gas.')
    expect((await (await AdminClient.at(app)).get(`/admin${path}`)).text).toContain('for the order: gas.')
  })

  test('says which items must be ordered separately', async () => {
    const { order, setClasses } = await openPaddleShop()
    await setClasses([bulky, { ...gas, routes: [route('Express', 0)] }])
    const refused = await order(['gas', 'mug', 'paddle'])
    expect(refused).toMatchObject(naming('gas', 'paddle'))
    expect(refused['message']).toContain('together: gas, paddle. Order them separately.')
  })

  test.for([false, true])(
    'is not avoided by a pickup that nobody chose (listed first: %s)',
    async (isFirst) => {
      const { order, setClasses, setRates } = await openPaddleShop()
      if (isFirst) await setRates(rates.toReversed())
      await setClasses([bulky, { ...gas, routes: [] }])
      expect(await order(['gas'])).toMatchObject({ ...naming('gas'), shippingOptions: [{ name: 'Pickup' }] })
      expect(await order(['gas'], { shippingMethod: 'Pickup' })).toMatchObject(costs(800))
    },
  )

  test('of the first delivery makes the next one the default, and not a pickup between them', async () => {
    const { order, setRates } = await openPaddleShop()
    await setRates([rates[1]!, rates[4]!, rates[0]!])
    expect(await order(['paddle'])).toMatchObject({ shipping: { name: 'Standard' } })
  })

  test('is not avoided by the rate for other countries, a new country, or a shop without rates', async () => {
    const { order, setClasses, setRates } = await openPaddleShop()
    await setRates([shippingRate('World', 5_000, { countries: ['*', 'AT'] }), ...rates])
    await setClasses([{ ...bulky, routes: [route('World', 0, '*')] }, gas])
    const to = (country: string, postalCode: string) =>
      order(['paddle'], { contact: { ...berlin, country, postalCode } })
    expect(await to('FR', '75001')).toMatchObject(costs(17_000))
    expect(await to('CH', '8001')).toMatchObject(naming('paddle'))
    expect(await to('AT', '1010')).toMatchObject(naming('paddle'))
    await setRates([])
    expect(await order(['paddle'])).toMatchObject({ title: 'Not shippable' })
  })
})

test('a gift is left out unless the chosen method takes its class at no further cost', async () => {
  const { app, order, read } = await openPaddleShop()
  await put(app, 'torch', 500, { shippingClass: 'gas' })
  const [torch] = app.node.catalog.variantsBySku('torch' as Sku, 1)
  await putCode(app.node, 'GIFT', {
    isAutomatic: true,
    title: 'A free torch',
    value: { type: 'gift', variant: torch!.id },
  })
  const place = async (skus: string[], more = {}) => {
    const { lines, total } = await order(skus, more)
    return [lines!.length - skus.length, total!['amount']]
  }
  expect(await place(['jacket'])).toEqual([0, 15_000])
  expect(await place(['jacket'], { shippingMethod: 'Express' })).toEqual([0, 16_490])
  expect(await place(['jacket'], { shippingMethod: 'Pickup' })).toEqual([1, 15_000])
  expect(await place(['jacket', 'gas'])).toEqual([1, 16_200])
  expect(await read('/products/jacket')).not.toContain('A free torch')
  expect(await read('/products/gas')).toContain('A free torch')
})

describe('a program', () => {
  test('of 1.0.0 loses no class when it replaces a product and the settings, or adds a variant', async () => {
    const { app, admin, order } = await openPaddleShop()
    await put(app, 'paddle', 12_000)
    const { json } = await admin('GET', '/checkout-settings')
    expect((await admin('PUT', '/checkout-settings', json)).status).toBe(200)
    expect(await order(['paddle'])).toMatchObject(costs(14_900))
    const sized = (sku: string, more = {}) => ({ sku, price: eur(12_000), options: { Size: sku }, ...more })
    const replace = async (...variants: object[]) =>
      (await admin('PUT', '/products/paddle', { title: 'Paddle', variants })).json['variants']!.map(
        (one) => one['shippingClass'],
      )
    expect(await replace(sized('paddle'), sized('long'))).toEqual(['bulky', 'bulky'])
    expect(await replace(sized('paddle'), sized('toy', { shippingClass: null }))).toEqual([
      'bulky',
      undefined,
    ])
    expect(await replace(sized('paddle'), sized('toy'), sized('new'))).toEqual([
      'bulky',
      undefined,
      undefined,
    ])
  })

  test('can’t use a class that does not exist, or delete one that a variant has', async () => {
    const { app, admin, setClasses, setRates } = await openPaddleShop()
    const patch = (handle: string, more: object) =>
      admin('PATCH', `/products/${handle}`, { variants: [{ sku: handle, ...more }] })
    expect((await patch('mug', { shippingClass: 'fragile' })).status).toBe(409)
    await expect(setClasses([bulky])).rejects.toThrow(
      '“Gas” can’t be deleted while products have it, such as gas',
    )
    await patch('gas', { shippingClass: null, metadata: { shippingClass: 'gas' } })
    await setClasses([bulky])
    await setRates([])
    await expect(setClasses([bulky, gas])).rejects.toThrow('add a shipping rate')
    expect(app.node.shippingClasses.all.classes).toEqual([bulky])
  })

  test('reads and replaces the classes, and gets an error for each wrong field', async () => {
    const { admin, order } = await openPaddleShop()
    const { json } = await admin('GET', '/shipping-classes')
    expect((await admin('PUT', '/shipping-classes', json)).json).toEqual(json)
    const routes = [{ ...route('Standard', 0), surcharge: eur(100) }]
    const classes = [
      { ...bulky, routes },
      { ...gas, routes },
    ]
    expect((await admin('PUT', '/shipping-classes', { classes })).status).toBe(200)
    expect(await order(['paddle'])).toMatchObject(costs(12_100))
    const wrong = { ...bulky, name: 'gas', routes: [...routes, { ...routes[0], countries: ['DE', 'UK'] }] }
    const refused = await admin('PUT', '/shipping-classes', {
      classes: [...classes, wrong],
      reservedMethods: ['Express'],
    })
    expect(refused.json['errors']!.map(({ path }) => path)).toEqual([
      ...['id', 'name', 'routes.1.countries.0', 'routes.1.countries.1'].map((path) => `classes.2.${path}`),
      'reservedMethods.0',
    ])
  })
})

describe('the pages', () => {
  test('and the quote name a class in the shopper’s language', async () => {
    const { app, read } = await openPaddleShop()
    await putLanguages(app, ['fr', true])
    await writeTexts(app, [{ source: 'Bulky', translation: 'Encombrant' }])
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'paddle', quantity: 1 } })
    const { json } = await fetchFrom(app, '/api/cart/quote?language=fr', { token, json: {} })
    expect(json['labels']).toMatchObject({ Bulky: 'Encombrant' })
    expect(await read('/fr/products/paddle')).toContain('Encombrant')
    for (const path of ['/fr/cart', '/fr/checkout'])
      expect((await fetchFrom(app, path, { token })).text).toContain('Encombrant')
  })

  test('of a product state its surcharge and its limits, follow the setting, and promise no free shipping', async () => {
    const { app, read, setClasses } = await openPaddleShop()
    await putCode(app.node, 'AUTO', { ...freeShipping, isAutomatic: true, title: 'Free shipping week' })
    const page = await read('/products/paddle')
    expect(page).toContain(
      'Delivery in 3–5 days (Germany) Bulky: €29.00 shipping surcharge per order (Germany)',
    )
    expect(page).toContain('Can’t be shipped to: Switzerland')
    expect(page).not.toMatch(/free shipping/i)
    expect(await read('/?q=paddle')).toMatch(
      /plus shipping Bulky: €29.00 shipping surcharge per order · Delivery in 3–5/,
    )
    await setClasses([
      { ...bulky, routes: [route('Express', 0)] },
      { ...gas, routes: [] },
    ])
    expect(await read('/products/paddle')).toContain(
      'Delivery in 1 day (Germany) Can’t be shipped to: Poland, Switzerland',
    )
    for (const path of ['/products/paddle', '/?q=paddle'])
      expect(await read(path)).not.toMatch(/free shipping/i)
    for (const path of ['/products/gas', '/?q=gas']) expect(await read(path)).toContain('Pickup only')
  })

  test('of a shop whose rates are all free don’t call a surcharged item free', async () => {
    const { read, setRates } = await openPaddleShop()
    await setRates([shippingRate('Standard', 0, { countries: ['DE'] })])
    expect(await read('/products/mug')).toContain('Free shipping')
    for (const path of ['/products/gas', '/?q=gas']) expect(await read(path)).not.toMatch(/free shipping/i)
  })

  test('of the cart and the checkout show the surcharge, name refused items, and preselect no pickup', async () => {
    const { app } = await openPaddleShop()
    const shopper = new Shopper(app)
    for (const sku of ['gas', 'jacket']) await shopper.post('/cart/items', { sku, quantity: '1', key: sku })
    await shopper.open('/cart')
    expect(toText(shopper.text)).toContain(
      'Subtotal €158.00 Shipping surcharge (Gas, Standard) €4.00 Estimated total €162.00',
    )
    expect(toText(shopper.text)).not.toMatch(/free/i)
    await shopper.open('/checkout')
    // No delivery serves France, so its pickup is preselected. That must not count as a choice for Zürich.
    await shopper.send('/checkout', { ...berlin, country: 'FR', postalCode: '75001', step: 'update' })
    expect(shopper.form('/checkout')).toMatchObject({ shippingMethod: 'Pickup' })
    await shopper.send('/checkout', { ...zurich, step: 'update' })
    expect(toText(shopper.text)).toContain('We can’t ship these items to this address (Switzerland): gas.')
    expect(shopper.form('/checkout')).not.toHaveProperty('shippingMethod')
    expect((await shopper.send('/checkout')).status).toBe(409)
    await shopper.send('/checkout', { shippingMethod: 'Pickup', step: 'update' })
    await shopper.send('/checkout')
    expect(app.host.stores.shop.orders.page({ limit: 9 }).items).toMatchObject([
      { status: 'placed', total: 15_800 },
    ])
  })
})

/** Links with a code, and automatic and limited discounts, as shoppers and staff see them. */

import { expect, test } from 'vitest'
import { configure, putCode, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, stockedShop, type ShopOptions } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'

async function setUp(options?: ShopOptions) {
  const { app } = await stockedShop(options)
  await putCode(app.node, 'TEN')
  const shopper = new Shopper(app)
  return {
    app,
    shopper,
    addShirt: () => shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '1', key: 'a' }),
    read: () => shopper.text.replaceAll(/<[^>]+>/g, ' ').replaceAll(/\s+/g, ' '),
  }
}

test('the code from a discount link stays saved while the shopper browses and registers, until the order is placed', async () => {
  const { app, shopper, addShirt, read } = await setUp()
  await shopper.open('/discount/ten?redirect=/products/shirt')
  expect(shopper.text).toBe((await new Shopper(app).open('/products/shirt')).text)
  await addShirt()
  await shopper.open('/register')
  await shopper.send('/register', { name: 'Ada', email: ada.email, password: 'correct horse' })
  expect(shopper.cookie('souk_account')).toBeDefined()
  await shopper.open('/cart')
  expect(read()).toContain('Discount (TEN) −$4.90 Total $44.10')
  await shopper.open('/checkout')
  await shopper.send('/checkout', ada)
  expect(shopper.path).toMatch(/^\/orders\//)
  expect(read()).toContain('Total $44.10')
  expect(shopper.cookie('souk_code')).toBeUndefined()
})

test('a discount link redirects only to paths within the shop', async () => {
  const { app } = await setUp()
  const targets = {
    'TEN?redirect=%2Fcollections%2Fsale&utm_source=a': '/collections/sale?utm_source=a',
    'TEN?redirect=https://other.example': '/',
    'TEN?redirect=//other.example': '/',
  }
  for (const [link, target] of Object.entries(targets)) {
    const { headers } = await fetchFrom(app, `/discount/${link}`)
    expect(headers.get('location')).toBe(target)
    expect(headers.get('set-cookie')).toContain('souk_code=TEN')
  }
})

test('a discount link saves a usable code, and an expired or unknown code leaves the previously saved one in place', async () => {
  const { app, shopper, read } = await setUp()
  await putCode(app.node, 'OLD', { endsAt: '2001-01-01T00:00:00.000Z' })
  await putCode(app.node, 'SOON', { startsAt: '2999-01-01T00:00:00.000Z' })
  await putCode(app.node, 'BIG', { subtotalMin: 10_000 })
  const links = [
    ['ten', 'We’ve saved the code TEN for your next order. Continue', 'TEN'],
    ['OLD?redirect=/products', 'This code has expired.', 'TEN'],
    ['NONE', 'This code doesn’t exist.', 'TEN'],
    ['BIG', 'next order. This code requires a subtotal of at least $100.00.', 'BIG'],
    ['SOON?redirect=/products', 'next order. This code isn’t valid until', 'SOON'],
  ] as const
  for (const [link, text, kept] of links) {
    await shopper.open(`/discount/${link}`)
    expect(read()).toContain(text)
    expect(shopper.cookie('souk_code')).toBe(kept)
  }
  expect(shopper.text).toContain('role="button" href="/products"')
})

test('an invalid saved code is explained once and then forgotten, and invalid codes in the cart or in links count toward the limit on guessing', async () => {
  const budgets = { discountCodes: { shopper: { perSecond: 1e-6, burst: 3 } } }
  const { app, shopper, addShirt, read } = await setUp({ http: { budgets } })
  await addShirt()
  await putCode(app.node, 'GONE')
  await shopper.open('/discount/GONE')
  await app.node.discounts.delete('GONE')
  await shopper.open('/cart')
  expect(read()).toContain('GONE isn’t applied. This code doesn’t exist.')
  expect(shopper.cookie('souk_code')).toBeUndefined()
  for (let count = 0; count < 3; count += 1) await shopper.open(`/discount/W${count}`)
  for (const code of ['TEN', 'NONE'])
    expect((await shopper.open(`/discount/${code}`, { follows: false })).status).toBe(303)
  await shopper.open('/discount/TEN?redirect=/cart')
  expect(read()).toMatch(/TEN isn’t applied. We can’t check .* Total \$49.00/)
})

test('a code from a discount link is not applied again after the shopper has removed it', async () => {
  const { shopper, addShirt, read } = await setUp()
  await addShirt()
  await shopper.open('/discount/TEN?redirect=/checkout')
  await shopper.send('/checkout', { step: 'remove' })
  await shopper.open('/checkout')
  expect(read()).not.toContain('TEN')
})

test('a promotion without a title appears in the cart by its code, and the checkout explains that a code which saves less is not used', async () => {
  const { app, shopper, addShirt, read } = await setUp()
  await putCode(app.node, 'SPRING', {
    isAutomatic: true,
    subtotalMin: 1,
    value: { type: 'percent', percent: '20' },
  })
  await addShirt()
  expect(read()).toContain('Discount (SPRING) −$9.80')
  await shopper.open('/checkout')
  expect(read()).not.toContain('Remove')
  await shopper.send('/checkout', { ...ada, code: 'ten', step: 'apply' })
  expect(read()).toContain('TEN isn’t used. It can’t be combined with “SPRING”, and wouldn’t save you more.')
  await shopper.send('/checkout')
  const { json } = await fetchFrom(app, '/api/admin/orders', { headers: asAdmin })
  expect(json['items']).toMatchObject([
    {
      discountCode: null,
      promotions: [{ code: 'SPRING', amount: { amount: 980 } }],
      total: { amount: 3_920 },
    },
  ])
})

test('the checkout lists each shipping method at the price that the shopper would pay after choosing it', async () => {
  const { app, shopper, addShirt, read } = await setUp()
  const shippingRates = [shippingRate('Post', 490), shippingRate('Express', 990)]
  await configure(app.node, { country: 'US', shippingRates })
  await putCode(app.node, 'FREE', { isAutomatic: true, value: { type: 'free-shipping' } })
  await addShirt()
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, shippingMethod: 'Express', step: 'update' })
  expect(read()).toMatch(/Post Free Express \$9.90/)
})

test('the API and the form keep a discount’s collections, also after one is deleted', async () => {
  const { app } = await setUp()
  const put = (path: string, json: object) =>
    fetchFrom(app, `/api/admin/${path}`, { method: 'PUT', headers: asAdmin, json })
  const read = async () => (await fetchFrom(app, '/api/admin/discounts/X', { headers: asAdmin })).json
  const scope = { collections: ['lamps'], excludesReduced: true, automatic: true }
  const body = { value: { type: 'percent', percent: '5' }, quantityMin: 2, ...scope }
  expect((await put('discounts/X', body)).json['errors']).toMatchObject([{ path: 'collections.0' }])
  await put('collections/lamps', { title: 'Lamps', products: ['lamp'], sort: 'manual' })
  expect((await put('discounts/X', { ...body, usesMax: 1 })).json['errors']).toMatchObject([
    { path: 'automatic' },
  ])
  await put('discounts/X', (await put('discounts/X', body)).json)
  await app.node.collections.delete('lamps')
  const clerk = await AdminClient.at(app)
  const staff = new Shopper(app)
  await staff.open('/admin/discounts/X', { headers: clerk.headers() })
  expect(staff.text).toContain('lamps (deleted)')
  const form = staff.form('/admin/discounts/X')
  // The form hides the limit on uses for a promotion, so that field must not prevent saving.
  expect((await clerk.post('/admin/discounts/X', { ...form, usesMax: '3' })).status).toBe(303)
  expect(await read()).toMatchObject(scope)
})

/**
 * The product's page, the cart, the checkout and the order agree with each other, without JavaScript. A shirt
 * costs 49.00 plus 10% tax, and shipping costs 5.00.
 */

import { describe, expect, test, vi } from 'vitest'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { configure, putCode, setStock, taxRate } from '#test/fixtures/checkout.ts'
import { addCourse, asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import type { Sku } from '#util/ids.ts'

const toText = (html: string): string => html.replaceAll(/<[^>]+>/g, ' ').replaceAll(/\s+/g, ' ')
const findId = ({ node }: TestNode, sku: string) => node.catalog.variantsBySku(sku as Sku, 1)[0]!.id

async function start() {
  const { app } = await stockedShop()
  await configure(app.node)
  await putCode(app.node, 'TEN')
  const shopper = new Shopper(app)
  const read = async (response: Promise<{ text: string }>) => toText((await response).text)
  const promote = (code: string, fields: Partial<DiscountFields>) =>
    putCode(app.node, code, { isAutomatic: true, ...fields })
  return {
    app,
    shopper,
    promote,
    give: (sku: string, fields: Partial<DiscountFields> = {}) =>
      promote('GIFT', { title: 'A present', value: { type: 'gift', variant: findId(app, sku) }, ...fields }),
    add: (sku: string, quantity = 1) =>
      read(shopper.post('/cart/items', { sku, quantity: String(quantity) })),
    open: (path: string) => read(shopper.open(path)),
    send: (fields = {}, action = '/checkout') => read(shopper.send(action, fields)),
    /** Opens the checkout in a tab of its own, and returns a function that orders there. */
    openTab: async () => {
      await shopper.open('/checkout')
      const form = { ...shopper.form('/checkout'), ...ada }
      await shopper.post('/checkout', { ...form, step: 'update' })
      const filled = shopper.form('/checkout')
      return () => read(shopper.post('/checkout', filled))
    },
    orders: () => app.host.stores.shop.orders.page({ limit: 9, status: 'placed' }).items,
  }
}

describe('a discount code', () => {
  test.for(['/cart', '/checkout'])(
    'that is applied on %s counts on every page, until it is ordered',
    async (path) => {
      const { add, open, send, openTab, orders } = await start()
      await add('SHIRT-S')
      await open(path)
      await send({ code: 'ten', step: 'apply' }, path === '/cart' ? '/cart/code' : path)
      expect(await open('/cart')).toMatch(/TEN applied.* total \$53\.51/)
      const order = await openTab()
      await order()
      expect(orders()).toMatchObject([{ total: 5_351 }])
      expect(await add('SHIRT-S')).toContain('total $58.90')
    },
  )

  test('that is refused in the cart says why, and leaves the saved code', async () => {
    const { add, send } = await start()
    await add('SHIRT-S')
    await send({ code: 'ten' }, '/cart/code')
    expect(await send({ code: 'wrong' }, '/cart/code')).toMatch(/doesn’t exist.*TEN applied/)
    expect(await send({ step: 'remove' }, '/cart/code')).toContain('total $58.90')
  })

  test.for([
    ['apply', '$53.51', 5_351],
    ['remove', '$58.90', 5_890],
  ] as const)('reaches a checkout that was open when another tab did %s it', async ([step, shown, total]) => {
    const { add, open, send, openTab, orders } = await start()
    await add('SHIRT-S')
    if (step === 'remove') await send({ code: 'ten' }, '/cart/code')
    const order = await openTab()
    await open('/cart')
    await send({ code: 'ten', step }, '/cart/code')
    expect(await order()).toContain(`Your total is now ${shown}`)
    await send()
    expect(orders()).toMatchObject([{ total }])
  })
})

test.for([
  [{ ...ada, shippingMethod: 'Express' }, '$15.00', 'United States'],
  [{ country: 'DE' }, '$20.00', 'Germany'],
] as const)(
  'the delivery of the checkout counts in the cart and in a new tab: %o',
  async ([fields, price, country]) => {
    const { add, open, send } = await start()
    await add('SHIRT-S')
    await open('/checkout')
    const shipping = /Shipping \(\w+\) \S+/.exec(await send({ ...fields, step: 'update' }))![0]
    expect(shipping).toContain(price)
    expect(await open('/cart')).toMatch(new RegExp(`${RegExp.escape(shipping)} .*Estimated for ${country}`))
    expect(await open('/checkout')).toContain(shipping)
    await send({ ...ada, region: fields.country === 'US' ? 'NY' : '', ...fields, step: 'update' })
    await send()
    expect(await add('SHIRT-S')).toContain('Shipping (Standard)')
  },
)

describe('with a sales tax by ZIP code', () => {
  const taxRates = [
    taxRate('US', '0'),
    taxRate('US', '10', { region: 'NY' }),
    taxRate('US', '20', { region: 'NY', postalPrefix: '100' }),
  ]

  test.for([
    [{}, '$58.90'],
    [ada, '$63.80'],
    [{ ...ada, region: 'OR', postalCode: '97201' }, '$54.00'],
  ] as const)('the checkout, the cart and a new tab have one total for %o', async ([fields, total]) => {
    const { app, add, open, send } = await start()
    await configure(app.node, { region: 'NY', postalCode: '12207', taxRates })
    await add('SHIRT-S')
    await open('/checkout')
    const pages = [await send({ ...fields, step: 'update' }), await open('/cart'), await open('/checkout')]
    for (const text of pages) expect(/\b[Tt]otal (\$\S+)/.exec(text)![1]).toBe(total)
  })

  test('the cookie has no name or street, and a logout deletes it', async () => {
    const { app, shopper, add, openTab } = await start()
    await configure(app.node, { taxRates })
    await add('SHIRT-S')
    await openTab()
    expect(JSON.parse(decodeURIComponent(shopper.cookie('souk_delivery')!))).toEqual({
      place: { country: 'US', region: 'NY', postalCode: '10001' },
    })
    await shopper.post('/logout', {})
    expect(shopper.cookie('souk_delivery')).toBeUndefined()
  })
})

test('canceling an unpaid order gives the cart its code and its shipping method back', async () => {
  const { shopper, add, open, send, orders } = await start()
  await add('SHIRT-S')
  await open('/checkout')
  await send({ ...ada, shippingMethod: 'Express', code: 'ten', step: 'apply' })
  const before = await open('/cart')
  expect(before).toMatch(/TEN applied.*Express/)
  await open('/checkout')
  await send(ada)
  await shopper.post(`/orders/${orders()[0]!.id}/cancel`, {})
  expect(await open('/cart')).toBe(before)
})

describe('an item that can’t be ordered', () => {
  test('says in the cart and at the checkout how few are left, but names no large stock', async () => {
    const { app, shopper, add, open } = await start()
    await setStock(app.node, 'SHIRT-S', 6)
    expect(await add('SHIRT-S', 6)).not.toContain('in this quantity')
    for (const text of [await add('SHIRT-S'), await open('/checkout')]) {
      expect(text).toContain('Not available in this quantity')
      expect(text).not.toMatch(/only \d/i)
    }
    await setStock(app.node, 'SHIRT-S', 3)
    expect(await open('/cart')).toContain('Only 3 left')
    const { json } = await shopper.open('/api/cart/quote', { json: {} })
    expect(json['shortages']).toMatchObject([{ sku: 'SHIRT-S', requested: 7, available: 3 }])
    expect(await open('/checkout')).toMatch(/only 3 left Update cart to what’s available/)
  })

  test.for(['sold out', 'archived'])(
    'counts toward no total, gift or free shipping if it is %s',
    async (why) => {
      const { app, add, open, give, openTab } = await start()
      await give('SHIRT-S', { subtotalMin: 10_000 })
      await add('SHIRT-S')
      expect(await add('LAMP')).toMatch(/Free gift.*Shipping \(Standard\) Free/)
      const order = await openTab()
      const archive = { method: 'PATCH', headers: asAdmin, json: { status: 'archived' } }
      await (why === 'archived'
        ? fetchFrom(app, '/api/admin/products/lamp', archive)
        : setStock(app.node, 'LAMP', 0))
      for (const path of ['/cart', '/checkout']) {
        const text = await open(path)
        expect(text).toMatch(/Subtotal \$49\.00 Shipping \(Standard\) \$5\.00/)
        expect(text).not.toContain('Free gift')
      }
      expect(await order()).toContain(why === 'archived' ? 'no longer available, so' : 'don’t have enough')
    },
  )
})

describe('a gift', () => {
  test('is listed once, among the items', async () => {
    const { add, open, give, openTab } = await start()
    await give('LAMP')
    await add('SHIRT-S')
    for (const path of ['/cart', '/checkout'])
      expect((await open(path)).match(/A present|Free gift/g)).toHaveLength(2)
    const order = await openTab()
    expect(await order()).toMatch(/Brass Lamp Free gift · A present (?!.*(A present|Free gift))/)
  })

  test.for([2, 8])('is not shown if the cart takes all of its %i units', async (quantity) => {
    const { app, add, open, give } = await start()
    await give('LAMP')
    await setStock(app.node, 'LAMP', quantity)
    expect(await add('LAMP', quantity - 1)).toContain('Free gift')
    expect(await add('LAMP')).not.toContain('Free gift')
    expect(await open('/checkout')).not.toContain('Free gift')
  })

  test.for(['runs out', 'ends'])('that %s during the checkout stops the order once', async (why) => {
    const { app, add, send, give, openTab, orders } = await start()
    await give('LAMP')
    await add('SHIRT-S')
    await openTab()
    await (why === 'ends' ? give('LAMP', { isEnabled: false }) : setStock(app.node, 'LAMP', 0))
    expect(await send({ step: 'update' })).toContain('A free gift is no longer included')
    expect(await send()).toMatch(/A free gift is no longer included.* Your order has not been placed/)
    expect(orders()).toEqual([])
    await send()
    expect(orders()).toMatchObject([{ lines: [{ sku: 'SHIRT-S' }] }])
  })

  test('that runs out while the order is on its way stops the order', async () => {
    const { app, add, give, openTab, orders } = await start()
    await give('LAMP')
    await add('SHIRT-S')
    const order = await openTab()
    const place = app.node.orders.place.bind(app.node.orders)
    vi.spyOn(app.node.orders, 'place').mockImplementation(async (...request) => {
      await setStock(app.node, 'LAMP', 0)
      return await place(...request)
    })
    expect(await order()).toMatch(/A free gift is no longer included.* Your order has not been placed/)
    expect(orders()).toEqual([])
  })

  describe('that the API has shown,', () => {
    async function startCart() {
      const { app, give, orders } = await start()
      await give('LAMP')
      const { token } = await guest(app)
      const call = (path: string, json: object, key = 'a') =>
        fetchFrom(app, path, { token, json, headers: { 'idempotency-key': key } })
      const { json: cart } = await call('/api/cart/items', { sku: 'SHIRT-S', quantity: 1 })
      const { json: quote } = await call('/api/cart/quote', {})
      const bodies = {
        'the cart’s hash': { hash: cart['hash'] },
        'the quote’s hash': { hash: quote['hash'] },
        'a list of gifts': { hash: '*', gifts: [findId(app, 'LAMP')] },
      }
      return { app, give, orders, call, bodies }
    }
    const ways = ['the cart’s hash', 'the quote’s hash', 'a list of gifts'] as const

    test.for(ways)('and that has run out, refuses an order with %s once', async (way) => {
      const { app, orders, call, bodies } = await startCart()
      await setStock(app.node, 'LAMP', 0)
      const { status, json } = await call('/api/orders', bodies[way], 'b')
      expect({ status, json }).toMatchObject({
        status: 409,
        json: { type: '/problems/cart-changed', cart: { gifts: [] } },
      })
      await call('/api/orders', { hash: json['cart']?.['hash'] }, 'c')
      expect(orders()).toMatchObject([{ lines: [{ sku: 'SHIRT-S' }] }])
    })

    test('and that another has replaced, refuses the order', async () => {
      const { give, call, bodies } = await startCart()
      await give('SHIRT-M')
      const { json } = await call('/api/orders', bodies['the quote’s hash'], 'b')
      expect(json).toMatchObject({ type: '/problems/cart-changed' })
    })

    test('and that an order has taken the last of, does not refuse that order’s retry', async () => {
      const { app, orders, call, bodies } = await startCart()
      await setStock(app.node, 'LAMP', 1)
      const first = await call('/api/orders', bodies['the quote’s hash'], 'b')
      const retry = await call('/api/orders', bodies['the quote’s hash'], 'b')
      expect(retry.json['id']).toBe(first.json['id'])
      expect(orders()).toMatchObject([{ lines: [{ sku: 'SHIRT-S' }, { isGift: true }] }])
    })
  })

  test('is not named on the page of a product that needs no parcel', async () => {
    const { app, open, give } = await start()
    await addCourse(app)
    await give('LAMP')
    expect(await open('/products/shirt')).toContain('A present')
    expect(await open('/products/course')).not.toContain('A present')
  })
})

test('a gift that starts during the checkout is added to the order', async () => {
  const { add, give, openTab, orders } = await start()
  await add('SHIRT-S')
  const order = await openTab()
  await give('LAMP')
  await order()
  expect(orders()).toMatchObject([{ total: 5_890, lines: [{}, { isGift: true }] }])
})

test('a gift and a promotion that start during the checkout refuse nothing', async () => {
  const { add, give, promote, openTab, orders } = await start()
  await add('SHIRT-S')
  const order = await openTab()
  await give('LAMP')
  await promote('NEW', { subtotalMin: 1 })
  await order()
  expect(orders()).toMatchObject([{ total: 5_890, lines: [{}, { isGift: true }] }])
})

test.for([
  [4_000, 'Ships free', ['Free shipping', 'calculated at checkout']],
  [6_000, 'Ships free', ['Free shipping']],
  [20_000, 'Free shipping on orders from $100.00', ['Ships free']],
] as const)(
  'a product’s page names only the lowest minimum for free shipping (promotion from %i)',
  async ([subtotalMin, said, unsaid]) => {
    const { open, promote } = await start()
    await promote('SHIP', { title: 'Ships free', value: { type: 'free-shipping' }, subtotalMin })
    const text = await open('/products/shirt')
    expect(text).toContain(said)
    for (const other of unsaid) expect(text).not.toContain(other)
  },
)

test('the page of a product that ships free does not say that shipping is calculated later', async () => {
  const text = await (await start()).open('/products/lamp')
  expect(text).toContain('Free shipping (United States)')
  expect(text).not.toContain('calculated at checkout')
})

test.for([
  ['adds an item', 'LAMP', '1'],
  ['removes the items', 'SHIRT-S', '0'],
])(
  'a second order of the same items is not taken for the first if another tab %s',
  async ([, sku, quantity]) => {
    const { shopper, add, openTab, orders } = await start()
    await add('SHIRT-S')
    await (
      await openTab()
    )()
    await add('SHIRT-S')
    const order = await openTab()
    await shopper.post('/cart/change', { sku: sku!, quantity: quantity!, key: 'other' })
    expect(await order()).toContain('Your cart has changed, so your order was not placed')
    expect(orders()).toHaveLength(1)
  },
)

test('Enter places no order, also in a shop without codes', async () => {
  const { app, add, send, openTab, orders } = await start()
  await app.node.discounts.delete('TEN')
  await add('SHIRT-S')
  await openTab()
  expect(await send({ step: 'enter' })).toContain('has not been placed yet')
  expect(orders()).toEqual([])
})

test('another country replaces a preselected shipping method silently, and a chosen one with a notice', async () => {
  const { add, send, openTab } = await start()
  await add('SHIRT-S')
  await openTab()
  expect(await send({ country: 'DE', step: 'update' })).not.toContain('We selected')
  expect(await send({ country: 'US', step: 'update' })).not.toContain('We selected')
  await send({ shippingMethod: 'Express', step: 'update' })
  expect(await send({ country: 'DE', step: 'update' })).toContain('We selected International instead')
})

test('after a login, the checkout names the items that came from the account’s cart', async () => {
  const { shopper, add, open, send } = await start()
  const account = { email: ada.email, password: 'correct horse' }
  await open('/register')
  await send(account, '/register')
  await add('LAMP')
  await shopper.post('/logout', {})
  await add('SHIRT-S')
  await open('/login?next=/checkout')
  expect(await send(account, '/login')).toMatch(/are now in your cart: 1 × Brass Lamp(?!,)/)
  await shopper.post('/cart/change', { sku: 'LAMP', quantity: '0', key: 'remove' })
  expect(await open('/checkout')).not.toContain('are now in your cart')
})

test.for([
  ['Ring twice', 'Ring twice'],
  ['漢'.repeat(500), ''],
])(
  'a login at the checkout keeps the typed address selected, and a note that fits: %#',
  async ([note, kept]) => {
    const { shopper, add, open, send, orders } = await start()
    const account = { email: ada.email, password: 'correct horse' }
    await open('/register')
    await send(account, '/register')
    await add('LAMP')
    await open('/checkout')
    await send({ ...ada, address: '1 Saved Street', save: 'true' })
    await shopper.post('/logout', {})
    await add('SHIRT-S')
    await open('/checkout')
    await send({ ...ada, note, step: 'login' })
    expect(await send(account, '/login')).toContain('1 Saved Street')
    expect(shopper.form('/checkout')).toMatchObject({ ...ada, to: '+', note: kept })
    expect(shopper.cookie('souk_delivery') ?? '').not.toContain('Lovelace')
    expect(orders()).toHaveLength(1)
  },
)

test('a cart whose server is behind its own log does not call an unknown item unavailable', async () => {
  const { app, add, open } = await start()
  await add('SHIRT-S')
  const { carts } = app.node
  const view = carts.view.bind(carts)
  vi.spyOn(carts, 'view').mockImplementation(async (user) => {
    const cart = await view(user)
    return { ...cart, complete: false, items: cart.items.map((item) => ({ ...item, forSale: false })) }
  })
  const text = await open('/cart')
  expect(text).toContain('can’t check this item right now')
  expect(text).not.toMatch(/no longer available|Remove unavailable/)
})

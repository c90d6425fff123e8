import { describe, expect, test } from 'vitest'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { asAdmin, fetchFrom, lamp, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { SoukError } from '#util/errors.ts'
import type { Sku, UserId } from '#util/ids.ts'

async function atCheckout() {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  const orders = () => app.host.stores.shop.orders.page({ limit: 9 }).items
  return { app, shopper, orders }
}

/** Asserts that the form still has all of the shopper's input. */
function expectInputPreserved(shopper: Shopper): void {
  expect(shopper.form('/checkout')).toMatchObject(ada)
}

describe('the checkout', () => {
  test('says above its form that a cart has more lines than an order can', async () => {
    const { app, shopper } = await atCheckout()
    const user = String((await shopper.open('/api/cart')).json['user']) as UserId
    const warning = /at most 500 different items[^]*<form class="checkout"/
    const add = (line: number) =>
      app.node.carts.change(user, {
        kind: 'add',
        sku: 'LAMP' as Sku,
        quantity: 1,
        metadata: { line: `${line}` },
      })
    for (let line = 1; line < orderLinesMax; line += 1) await add(line)
    expect((await shopper.open('/checkout')).text).not.toMatch(warning)
    await add(orderLinesMax)
    expect((await shopper.open('/checkout')).text).toMatch(warning)
  })

  test('places one order with the full shipping details and shows the confirmation', async () => {
    const { shopper, orders } = await atCheckout()
    expect(shopper.text).toMatch(/Brass Lamp[^]*\$129\.99[^]*id="total"[^]*\$129\.99[^]*id="order"/)
    const form = { ...shopper.form('/checkout'), ...ada, note: 'Ring <twice>' }
    await shopper.post('/checkout', form)
    const { path } = shopper
    expect(path).toMatch(/^\/orders\/o\w+\?new=true$/)
    expect(shopper.text).toMatch(/Thank you, Ada Lovelace![^]*S-000001[^]*What happens next/)
    expect(shopper.text).toContain('Ring &lt;twice&gt;')
    expect(shopper.cookie('souk_items')).toBe('0')
    await shopper.post('/checkout', form)
    expect(shopper.path).toEqual(path)
    expect(orders().length).toBe(1)
    expect(orders()[0]?.contact).toEqual(ada)
  })

  test('shows the status instead of the confirmation once the order is paid', async () => {
    const { app, shopper, orders } = await atCheckout()
    await shopper.post('/checkout', { ...shopper.form('/checkout'), ...ada })
    const json = { status: 'paid', reference: 'bank' }
    await fetchFrom(app, `/api/admin/orders/${orders()[0]?.id}`, { method: 'PATCH', headers: asAdmin, json })
    await shopper.open(shopper.path)
    expect(/<h1>[^]*?<\/h1>/.exec(shopper.text)?.[0]).toMatch(/S-000001[^]*Paid/)
  })

  test('requires name, address and email, with an error per field', async () => {
    const { shopper, orders } = await atCheckout()
    const refused = await shopper.send('/checkout', { name: ' ', email: 'ada@', phone: 'none', city: 'York' })
    expect(refused.status).toBe(422)
    const wrong = [...refused.text.matchAll(/id="(\w+)-error"/g)].map(([, name]) => name)
    expect(wrong).toEqual(['email', 'name', 'address', 'region', 'postalCode', 'phone'])
    expect(refused.text).toMatch(/<input[^>]*id="email"[^>]*aria-invalid="true"\s+autofocus/)
    expect(refused.text).toContain('aria-describedby="email-error email-hint"')
    expect(refused.text.match(/autofocus/g)).toHaveLength(1)
    expect(shopper.form('/checkout')).toMatchObject({ email: 'ada@', city: 'York' })
    expect(orders()).toEqual([])
    // There are no postal codes in Hong Kong.
    await shopper.send('/checkout', { ...ada, phone: '', country: 'HK', region: 'Kowloon', postalCode: '' })
    expect(shopper.text).toContain('Thank you')
  })

  test('counts a line break as one character toward a length limit, as the browser does', async () => {
    const { shopper, orders } = await atCheckout()
    const lines = (length: number): string => 'a\r\n'.repeat(length / 2)
    await shopper.send('/checkout', { ...ada, address: `${lines(298)}b`, note: `${lines(1_998)}b` })
    expect(shopper.text).toContain('Thank you')
    expect(orders()[0]?.note).toBe(`${'a\n'.repeat(999)}b`)
  })

  test('keeps the input when the cart or a price has changed', async () => {
    const { app, shopper, orders } = await atCheckout()
    const typed = { ...shopper.form('/checkout'), ...ada }
    await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '1', key: 'b' })
    const changed = await shopper.post('/checkout', typed)
    expect(changed.status).toBe(409)
    expect(changed.text).toEqual(expect.stringContaining('Your cart has changed'))
    expectInputPreserved(shopper)
    const variants = [{ sku: 'LAMP', price: { amount: 11_999, currency: 'USD' } }]
    const cheaper = { method: 'PUT', headers: asAdmin, json: { ...lamp, variants } }
    await fetchFrom(app, '/api/admin/products/lamp', cheaper)
    const moved = await shopper.send('/checkout')
    expect(moved.status).toBe(409)
    expect(moved.text).toEqual(expect.stringContaining('A price has changed'))
    expect(moved.text).toContain('The price was $129.99 when you tried to order.')
    expectInputPreserved(shopper)
    await shopper.send('/checkout')
    expect(shopper.text).toContain('Thank you')
    expect(orders()[0]?.total).toBe(16_899)
  })

  test('keeps the idempotency key while there is no primary, so a retry places no second order', async () => {
    const { app, shopper, orders } = await atCheckout()
    const place = app.node.orders.place.bind(app.node.orders)
    app.node.orders.place = async (user, request) => {
      await place(user, request)
      throw new SoukError('outcome-unknown', 'no answer in time')
    }
    const { key } = shopper.form('/checkout')
    const unknown = await shopper.send('/checkout', ada)
    expect(unknown.status).toBe(504)
    expect(unknown.text).toEqual(expect.stringContaining('will not create a duplicate order'))
    expectInputPreserved(shopper)
    expect(shopper.form('/checkout')['key']).toBe(key)
    app.node.orders.place = place
    await shopper.send('/checkout')
    expect(shopper.text).toContain('Thank you')
    expect(orders().length).toBe(1)
  })

  test('the link to more orders uses the shop’s language', async () => {
    const { app, shopper } = await atCheckout()
    await app.node.settings.write(brandSetting, { texts: { 'catalog.next': 'Weiter' } }, 0)
    await shopper.send('/checkout', ada)
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'b' })
    await shopper.open('/checkout')
    await shopper.send('/checkout', ada)
    await shopper.open('/orders?limit=1')
    expect(shopper.text).toMatch(/href="\/orders\?cursor=[^"]+"\s*>Weiter</)
  })

  test('prefills the form for a guest’s next order', async () => {
    const { shopper } = await atCheckout()
    await shopper.send('/checkout', ada)
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'b' })
    await shopper.open('/checkout')
    expectInputPreserved(shopper)
  })

  test('redirects to the cart when it is empty', async () => {
    const { app } = await stockedShop()
    const shopper = new Shopper(app)
    await shopper.open('/checkout')
    expect(shopper.path).toBe('/cart')
  })
})

describe('an order', () => {
  test('can be canceled after a confirmation, and reordered', async () => {
    const { shopper, orders } = await atCheckout()
    await shopper.send('/checkout', ada)
    const id = orders()[0]?.id ?? ''
    expect(shopper.text).toMatch(/<details[^]*Cancel the entire order[^]*Yes, cancel order/)
    await shopper.send(`/orders/${id}/cancel`)
    expect(shopper.text).toContain('data-status="cancelled"')
    expect(shopper.cookie('souk_items')).toBe('1')
    const again = shopper.form(`/orders/${id}/again`)
    await shopper.post(`/orders/${id}/again`, again)
    await shopper.post(`/orders/${id}/again`, again)
    expect(shopper.path).toBe('/cart')
    expect(shopper.form('/cart/change')['quantity']).toBe('2')
    expect(shopper.cookie('souk_items')).toBe('2')
  })

  test('cannot be canceled once shipped, and its page explains why', async () => {
    const { app, shopper, orders } = await atCheckout()
    await shopper.send('/checkout', ada)
    const id = orders()[0]?.id ?? ''
    const shipped = { headers: asAdmin, json: { status: 'shipped' }, method: 'PATCH' }
    expect((await fetchFrom(app, `/api/admin/orders/${id}`, shipped)).status).toBe(200)
    const late = await shopper.send(`/orders/${id}/cancel`)
    expect(late.status).toBe(409)
    expect(late.text).toEqual(expect.stringContaining('can no longer be canceled'))
  })

  test('is reordered with the items that the customer got in exchange', async () => {
    const { app, shopper, orders } = await atCheckout()
    await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '2', key: 'b' })
    await shopper.open('/checkout')
    await shopper.send('/checkout', ada)
    const { id, lines } = orders()[0]!
    await app.node.orders.change(id, { to: 'paid', reference: 'a' })
    await app.node.orders.change(id, { to: 'shipped' })
    const returns = [{ line: lines.findIndex(({ sku }) => sku === 'SHIRT-S'), quantity: 2 }]
    await fetchFrom(app, `/api/admin/orders/${id}/exchanges`, {
      headers: { ...asAdmin, 'idempotency-key': 'exchange' },
      json: { returns, lines: [{ sku: 'SHIRT-M', quantity: 2 }] },
    })
    await shopper.open(`/orders/${id}`)
    await shopper.send(`/orders/${id}/again`)
    expect(shopper.cookie('souk_items')).toBe('3')
    expect(shopper.text).toContain('Linen Shirt – M')
    expect(shopper.text).not.toContain('Linen Shirt – S')
  })

  test('is reordered only up to 999 units of a line, and the cart says so', async () => {
    const { shopper, orders } = await atCheckout()
    await shopper.send('/checkout', ada)
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '999', key: 'b' })
    const path = `/orders/${orders()[0]?.id}`
    await shopper.open(path)
    await shopper.send(`${path}/again`)
    expect(shopper.text).toContain('You can order up to 999 of one item.')
    expect(shopper.cookie('souk_items')).toBe('999')
  })

  test('is reordered without the items that are no longer for sale', async () => {
    const { app, shopper, orders } = await atCheckout()
    await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '2', key: 'b' })
    await shopper.open('/checkout')
    await shopper.send('/checkout', ada)
    await fetchFrom(app, '/api/admin/products/lamp', { method: 'DELETE', headers: asAdmin })
    const id = orders()[0]?.id ?? ''
    await shopper.open(`/orders/${id}`)
    await shopper.send(`/orders/${id}/again`)
    expect(shopper.text).toContain('Some items are no longer available.')
    expect(shopper.cookie('souk_items')).toBe('2')
  })
})

describe('order lookup', () => {
  async function ordered() {
    const made = await atCheckout()
    await made.shopper.send('/checkout', { ...ada, note: 'Ring twice' })
    return made
  }

  test('finds an order by number and email without a session, and hides the recipient', async () => {
    const { app } = await ordered()
    const other = new Shopper(app)
    await other.open('/orders')
    const found = await other.send('/find-order', { number: ' s-000001', email: 'ADA@example.org ' })
    expect(found.text).toMatch(/Order S-000001[^]*Brass Lamp/)
    for (const secret of ['Lovelace', 'Square', 'Ring twice', '/cancel'])
      expect(found.text).not.toContain(secret)
  })

  test('requires the email, and is rate limited', async () => {
    const { app } = await ordered()
    const other = new Shopper(app)
    const attempt = async (number: string, email: string) =>
      await other.post('/find-order', { number, email })
    const unknown = await attempt('S-000002', ada.email)
    expect(unknown.status).toBe(404)
    for (const email of ['', 'eve@example.org']) {
      const refused = await attempt('S-000001', email)
      const withoutValues = (text: string): string => text.replaceAll(/value="[^"]*"/g, '')
      expect(refused.status).toBe(404)
      expect(withoutValues(refused.text)).toEqual(withoutValues(unknown.text))
    }
    for (let count = 3; count < 20; count += 1) await attempt('S-000001', `${count}@example.org`)
    expect((await attempt('S-000001', ada.email)).status).toBe(429)
  })
})

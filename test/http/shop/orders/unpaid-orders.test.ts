/** What an anonymous client gets and learns by ordering without paying. */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { putCode, setStock } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'

async function fillCart(app: TestNode, units: { [sku: string]: number }) {
  const { token } = await guest(app)
  for (const [sku, quantity] of Object.entries(units))
    await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
  const order = (json: object = {}, from = '192.0.2.1', key: string = randomUUID()) =>
    fetchFrom(app, '/api/orders', {
      token,
      from,
      headers: { 'idempotency-key': key },
      json: { hash: '*', ...json },
    })
  return { token, order }
}

async function atCheckout(app: TestNode, quantity: number): Promise<Shopper> {
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: String(quantity), key: 'a' })
  await shopper.open('/checkout')
  return shopper
}

test('the limit on unpaid orders counts per IPv4 address or IPv6 /48, across all nodes and sessions', async () => {
  const { apps, app } = await stockedShop({ nodes: 2 })
  await setStock(app.node, 'LAMP', 10_000)
  const addresses = [
    '192.0.2.1',
    '::ffff:192.0.2.1',
    '192.0.2.2',
    '2001:db8:1:100::1',
    '2001:db8:1:ff00::2',
    '2001:db8:2::1',
  ]
  const responses = []
  for (const [index, from] of addresses.entries())
    responses.push(await (await fillCart(apps[index % 2]!, { LAMP: 200 })).order({}, from))
  expect(responses.map(({ status }) => status)).toEqual([201, 409, 201, 201, 409, 201])
  expect(responses[1]?.json).toMatchObject({ type: '/problems/unpaid-limit', limit: 'units', max: 300 })
  const clients = app.host.stores.connections.shop.all<{ client: string }>('SELECT client FROM unpaid_orders')
  expect(clients).toEqual(Array(4).fill({ client: expect.stringMatching(/^[\w-]{16}$/) }))
})

test('password resets and orders without tracked stock both record the client’s hashed IP address, for the limits on email', async () => {
  const { app } = await stockedShop()
  const { id } = (await (await fillCart(app, { LAMP: 1 })).order()).json
  const json = { email: 'ada@example.org' }
  await app.node.users.register({ ...json, password: 'correct horse' })
  await fetchFrom(app, '/api/password-resets', { json, from: '192.0.2.1' })
  const { accounts, unpaid } = app.host.stores.shop
  const client = unpaid.getClient(String(id) as OrderId)
  expect(client?.length).toBe(16)
  expect(accounts.getResetClient(accounts.byEmail(json.email)!.id)).toEqual(client)
})

test('the retry of an order from another IP address returns the same order', async () => {
  const { app } = await stockedShop()
  const { order } = await fillCart(app, { LAMP: 1 })
  expect((await order({}, '192.0.2.1', 'key')).json).toEqual((await order({}, '192.0.2.2', 'key')).json)
})

test('the checkout explains the limit on unpaid orders, and accepts the order once the merchant has raised it', async () => {
  const { app } = await stockedShop()
  await setStock(app.node, 'LAMP', 1_000)
  const shopper = await atCheckout(app, 301)
  expect(await shopper.send('/checkout', ada)).toMatchObject({
    status: 409,
    text: expect.stringContaining('at most 300 items for unpaid orders'),
  })
  const clerk = await AdminClient.at(app)
  const form = readFormFields((await clerk.get('/admin/checkout')).text, 'settings-form')
  expect(form).toMatchObject({ unpaidUnitsMax: '300', payOnlineWithinMinutes: '45', payWithin: '7' })
  await clerk.post('/admin/checkout', { ...form, unpaidUnitsMax: '400' })
  expect((await shopper.send('/checkout')).text).toContain('S-000001')
})

test('in a shop without payment methods, the list of orders that await payment shows when each unpaid order expires', async () => {
  const { app } = await stockedShop()
  await (await fillCart(app, { LAMP: 1 })).order()
  const clerk = await AdminClient.at(app)
  expect((await clerk.get('/admin/orders?open=awaiting-payment')).text).toMatch(
    /S-000001[^]*<small>Expires \w/,
  )
})

test('payment on delivery needs a name and an address, also as the default method', async () => {
  const { app } = await stockedShop()
  const json = { onDelivery: { enabled: true } }
  await fetchFrom(app, '/api/admin/payment-methods', { method: 'PUT', headers: asAdmin, json })
  const { order } = await fillCart(app, { LAMP: 1 })
  expect((await order()).json['errors']).toMatchObject([
    { path: 'contact.name' },
    { path: 'contact.address' },
  ])
  const blank = await order({ paymentMethod: 'on-delivery', contact: { name: 'Ada', address: '-' } })
  expect(blank.json['errors']).toMatchObject([{ path: 'contact.address' }])
  expect((await order({ contact: ada })).status).toBe(201)
})

test('an out-of-stock refusal reveals the quantity only if it is low, and a refusal for a sold-out item does not check the other items', async () => {
  const { app } = await stockedShop()
  await setStock(app.node, 'LAMP', 37)
  await setStock(app.node, 'SHIRT-S', 0)
  const free = await (await fillCart(app, { LAMP: 50, 'SHIRT-S': 1 })).order()
  expect(free.json['shortages']).toMatchObject([{ sku: 'SHIRT-S', available: 0 }])
  const { text } = await (await atCheckout(app, 50)).send('/checkout', ada)
  expect(text).toContain('Brass Lamp: not available in this quantity')
  expect(text).not.toContain('id="adjust"')
})

test('that an email address has already used a once-per-customer code is revealed only by placing a valid order, never by a quote', async () => {
  const { app } = await stockedShop()
  await putCode(app.node, 'ONCE', { isOncePerCustomer: true })
  const choices = { discountCode: 'ONCE', contact: { email: ada.email } }
  const { json } = await (await fillCart(app, { LAMP: 1 })).order(choices)
  await app.node.orders.change(json['id'] as unknown as OrderId, { to: 'paid', reference: 'p' })

  const { token, order } = await fillCart(app, { LAMP: 1 })
  expect(
    (await fetchFrom(app, '/api/cart/quote', { token, json: choices })).json['discountRefusal'],
  ).toBeNull()
  const { hash } = (await fetchFrom(app, '/api/cart', { token })).json
  expect((await order({ ...choices, hash })).json['type']).toBe('/problems/total-changed')
  expect((await order(choices)).json['reason']).toBe('already-used')

  const shopper = await atCheckout(app, 1)
  expect((await shopper.send('/checkout', { ...ada, code: 'ONCE', step: 'apply' })).text).toContain(
    'ONCE applied',
  )
  expect((await shopper.send('/checkout')).text).toContain('You have already used this code')
  expect((await shopper.send('/checkout')).text).toMatch(/S-000002[^]*\$129\.99/)
})

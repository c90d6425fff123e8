/** Customers whose orders have no email address. */

import { expect, test } from 'vitest'
import { ordersPerCommandMax } from '#node/shop/erasure/erasure.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'

const erna = {
  name: 'Erna Klein',
  address: '1 Main Street',
  city: 'Berlin',
  postalCode: '10115',
  country: 'DE',
  phone: '030 1',
}

async function create(app: TestNode, contact: object): Promise<OrderId> {
  const headers = { ...asAdmin, 'idempotency-key': crypto.randomUUID() }
  const json = { lines: [{ sku: 'LAMP', quantity: 1 }], contact }
  const response = await fetchFrom(app, '/api/admin/orders', { headers, json })
  expect(response.status, response.text).toBe(201)
  return String(response.json['id']) as OrderId
}

async function list(app: TestNode, query = '') {
  return (await fetchFrom(app, `/api/admin/customers${query}`, { headers: asAdmin })).json['items']
}

const readName = async (app: TestNode, id: OrderId) => (await app.node.orders.get(id)).order.contact?.name

test('orders without an email address are one customer if their name and address are the same', async () => {
  const { app } = await stockedShop()
  const first = await create(app, erna)
  await create(app, { ...erna, address: '2 Side Street' })
  await create(app, { ...erna, name: 'Bob', email: 'bob@example.org' })
  const last = await create(app, { ...erna, name: 'ERNA KLEIN', phone: '030 2' })
  expect(await list(app)).toMatchObject([
    { id: first, email: null, orderCount: 2 },
    { email: 'bob@example.org' },
    { name: 'Erna Klein', orderCount: 1 },
  ])
  expect(await list(app, '?q=klein+main')).toMatchObject([{ id: first }])
  const clerk = await AdminClient.at(app)
  expect((await clerk.get(`/admin/orders/${last}`)).text).toContain(`/admin/customers/${last}`)
  const { text } = await clerk.get(`/admin/customers/${last}`)
  for (const part of ['No email address', `/admin/orders/${last}`, `name="order" value="${first}"`])
    expect(text).toContain(part)
})

test('an erasure by an order’s number names what is unpaid, and reaches all orders of that customer and no other', async () => {
  const { app } = await stockedShop()
  const own: OrderId[] = []
  for (let count = 0; count < ordersPerCommandMax + 2; count += 1) own.push(await create(app, erna))
  const other = await create(app, { ...erna, address: '2 Side Street' })
  for (const id of [...own.slice(1), other]) await app.node.orders.change(id, { to: 'cancelled' })
  await app.node.orders.change(own[0]!, { to: 'shipped' })
  const clerk = await AdminClient.at(app)
  const { number } = (await app.node.orders.get(own[0]!)).order
  const { text } = await clerk.post('/admin/erasures/preview', { email: number! })
  expect(text).toContain('Erase Erna Klein?')
  expect(text).toMatch(new RegExp(`has not paid these shipped orders[^]*${number}`))

  const erase = () => fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { order: own[0] } })
  expect((await erase()).json).toMatchObject({ closedOrders: own.length, unpaid: [{ number }] })
  expect((await erase()).json).toMatchObject({ closedOrders: 0 })
  for (const id of own) expect(await readName(app, id)).toBeUndefined()
  expect(await list(app)).toMatchObject([{ id: other }])
})

test('an erasure by an order that has an email address erases everything with that address', async () => {
  const { app } = await stockedShop()
  const email = 'erna@example.org'
  const order = await create(app, { ...erna, email })
  await create(app, { ...erna, email, address: '2 Side Street' })
  const preview = (json: object) => fetchFrom(app, '/api/admin/erasures/preview', { headers: asAdmin, json })
  expect((await preview({ order })).json).toMatchObject({ openOrders: 2 })
  expect((await preview({ order, email })).status).toBe(400)
})

/** What managers and packers can't do, by every way that leads to it. */

import { readFile } from 'node:fs/promises'
import { strToU8, zipSync } from 'fflate'
import { expect, test } from 'vitest'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode, type TestRequest } from '#test/fixtures/shop.ts'
import { contact, startPricedShop } from '#test/http/priced-shop.ts'
import { hire } from '#test/http/staff.ts'

async function createKey(app: TestNode, role: string) {
  const request = { method: 'PUT', headers: asAdmin, json: { role } }
  const { json } = await fetchFrom(app, `/api/admin/keys/${role}`, request)
  const headers = { authorization: `Bearer ${String(json['key'])}` }
  return (path: string, more: TestRequest = {}) => fetchFrom(app, `/api/${path}`, { headers, ...more })
}

const otherBank = { 'pay.transferText': 'Please pay to Other Bank.' }

test('only an owner can change the storefront and email texts that tell shoppers where to pay', async () => {
  const { app } = await startPricedShop()
  const manager = await createKey(app, 'manager')
  const owner = await createKey(app, 'operator')
  const body = new Uint8Array(
    zipSync({ 'theme.json': strToU8('{}'), 'texts.json': strToU8(JSON.stringify(otherBank)) }),
  )
  const ways: Record<string, TestRequest> = {
    'admin/shop': { method: 'PUT', json: { texts: { 'mail.pay.bank-transfer': 'Pay to Other Bank.' } } },
    'admin/theme/draft': { method: 'PATCH', json: { texts: otherBank } },
    'admin/theme/import': { type: 'application/zip', body },
    'admin/theme/import?dryRun=true': { type: 'application/zip', body },
  }
  for (const key of ['checkout.payNext', 'mail.placed.unpaid', 'mail.due.text'])
    expect((await manager('admin/shop', { method: 'PUT', json: { texts: { [key]: 'x' } } })).status).toBe(403)
  for (const [path, request] of Object.entries(ways)) {
    const { status, json } = await manager(path, request)
    expect({ path, status, detail: json['detail'] }).toEqual({
      path,
      status: 403,
      detail: expect.stringContaining('where to pay'),
    })
  }
  const { client } = await hire(app, 'Max', 'manager')
  expect((await client.get('/admin/texts?q=transfer')).text).not.toContain('pay.transferText')
  expect((await owner('admin/shop', { method: 'PUT', json: { texts: otherBank } })).status).toBe(200)
  const others = { texts: { ...otherBank, 'frame.cart': 'Bag' } }
  expect((await manager('admin/shop', { method: 'PUT', json: others })).status).toBe(200)
})

test('a manager can’t publish a theme draft that would revert an owner’s change to a payment text', async () => {
  const { app } = await startPricedShop()
  const manager = await createKey(app, 'manager')
  const owner = await createKey(app, 'operator')
  await manager('admin/theme/draft', { method: 'PATCH', json: { texts: { 'frame.cart': 'Bag' } } })
  await owner('admin/shop', { method: 'PUT', json: { texts: otherBank } })
  expect((await manager('admin/theme/publish', { method: 'POST' })).status).toBe(403)
})

test('only an owner can change the seller’s note on invoices', async () => {
  const { app } = await startPricedShop()
  const manager = await createKey(app, 'manager')
  const owner = await createKey(app, 'operator')
  const put = (name: string, note: string): TestRequest => ({
    method: 'PUT',
    json: { country: 'US', seller: { name, address: '1 Main Street', note } },
  })
  expect((await manager('admin/checkout-settings', put('Loom', 'Pay to Other Bank'))).status).toBe(403)
  expect((await owner('admin/checkout-settings', put('Loom', 'Loom Bank'))).status).toBe(200)
  expect((await manager('admin/checkout-settings', put('Loom Inc.', 'Loom Bank'))).status).toBe(200)
})

test('a packer never sees an order’s discount code', async () => {
  const { app, id, read } = await startPricedShop()
  const packer = await createKey(app, 'packer')
  const { client } = await hire(app, 'Pat', 'packer')
  expect((await read())['discountCode']).toBe('TEN')
  const responses = {
    list: await packer('admin/orders'),
    order: await packer(`admin/orders/${id}`),
    storeApi: await packer(`orders/${id}`),
    page: await client.get(`/admin/orders/${id}`),
    lookup: await client.post('/find-order', { number: 'S-000001', email: contact.email }),
    shipment: await packer(`admin/orders/${id}/shipments`, { json: { reference: 'first' } }),
    tracking: await packer(`admin/orders/${id}/shipments/1/tracking`, { method: 'PUT', json: {} }),
    canceled: await packer(`admin/orders/${id}/shipments/1/cancel`, { method: 'POST' }),
    shipped: await packer(`admin/orders/${id}`, { method: 'PATCH', json: { status: 'shipped' } }),
  }
  for (const [name, { status, text }] of Object.entries(responses))
    expect({ name, status, code: /\bTEN\b/.exec(text)?.[0] }).toEqual({ name, status: 200, code: undefined })
})

test('a packer does not see the discount code that an exchange inherits', async () => {
  const { app, id, send } = await startPricedShop()
  await app.node.orders.change(id, { to: 'shipped' })
  const exchange = { returns: [{ line: 0, quantity: 1 }], lines: [{ sku: 'LAMP', quantity: 1 }] }
  const { json } = await send('/exchanges', exchange, 'POST', { 'idempotency-key': 'exchange' })
  const readPage = async (name: string, role: 'manager' | 'packer') =>
    (await hire(app, name, role)).client.get(`/admin/orders/${String(json['id'])}`)
  expect((await readPage('Max', 'manager')).text).toMatch(/\bTEN\b/)
  const { status, text } = await readPage('Pat', 'packer')
  expect({ status, code: /\bTEN\b/.exec(text)?.[0] }).toEqual({ status: 200, code: undefined })
})

test('a packer sees an order’s payment and its reference, as the guide says, but can’t record a refund', async () => {
  const { app } = await stockedShop()
  await configure(app)
  const { id } = await buyLamps(app, { isPaid: false })
  await app.node.orders.change(id, { to: 'paid', reference: 'BANK-4711' })
  const { client } = await hire(app, 'Pat', 'packer')
  expect((await client.get(`/admin/orders/${id}`)).text).toContain('BANK-4711')
  const refund = { method: 'PATCH', json: { status: 'refunded', reference: 'r' } }
  expect((await (await createKey(app, 'packer'))(`admin/orders/${id}`, refund)).status).toBe(403)
  expect((await client.get('/admin/invoices/INV-000001')).status).toBe(403)
  const guide = await readFile(new URL('../../../../docs/merchant/staff.md', import.meta.url), 'utf8')
  expect(guide.replaceAll(/\s+/g, ' ')).toContain("A packer sees each order's prices, payments and refunds")
})

test('a packer can’t change their own name', async () => {
  const { app } = await startPricedShop()
  const { id: pat, client } = await hire(app, 'Pat', 'packer')
  expect((await client.post('/admin/profile/name', { name: 'The owner' })).status).toBe(403)
  expect(app.node.people.get(pat).name).toBe('Pat')
})

test('a packer can delete only their own notes', async () => {
  const { app, id, send } = await startPricedShop()
  const { client } = await hire(app, 'Pat', 'packer')
  await send('/notes', { text: 'Check the address' })
  await client.post(`/admin/orders/${id}/notes`, { text: 'Packed' })
  const notes = await app.node.customers.listNotes(id)
  expect((await client.get(`/admin/orders/${id}`)).text.match(/notes\/\d+\/delete/g)).toHaveLength(1)
  const statuses: number[] = []
  for (const note of notes)
    statuses.push((await client.post(`/admin/orders/${id}/notes/${note.id}/delete`, {})).status)
  expect(statuses).toEqual([303, 403])
  expect(await app.node.customers.listNotes(id)).toMatchObject([{ text: 'Check the address' }])
})

/** The company, the VAT ID and the billing address, from the checkout to the invoice. */

import { expect, test } from 'vitest'
import { canonicalIntent, parseIntent } from '#crdt/intents.ts'
import { normalizeVatId } from '#http/shop/addresses/vat-id.ts'
import { buyer, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { intent } from '#test/fixtures/stores.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'

const billingAddress = {
  name: 'Max Zahler',
  address: 'Ring 5',
  postalCode: '1010',
  city: 'Wien',
  country: 'AT',
}
const billing = { company: 'Zahler KG', vatId: 'ATU13585627', billingAddress }
const contact = { ...buyer, email: 'max@example.org', ...billing }

async function openShop(): Promise<TestNode> {
  const { app } = await stockedShop()
  await configure(app)
  return app
}

async function prepareOrder(app: TestNode) {
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': 'k' }
  return async (given: object) =>
    (await fetchFrom(app, '/api/orders', { token, headers, json: { hash: '*', contact: given } })).json
}

test.each([
  ['de 136.695.976', 'AT', 'DE136695976'],
  ['U13585627', 'AT', 'ATU13585627'],
  ['094259216', 'GR', 'EL094259216'],
  ['136695976', undefined, null],
  ['none', 'DE', null],
])('the VAT ID %s, typed for the country %s, is stored as %s', (typed, country, stored) => {
  expect(normalizeVatId(typed, country)).toBe(stored)
})

test('a pending order keeps its company, VAT ID and billing address while it is stored in the cart', () => {
  expect(parseIntent(canonicalIntent(intent({ contact, tags: [], dots: [] }))).contact).toEqual(contact)
})

test('an order with a separate billing address is invoiced to that address, and a wrong check digit in the VAT ID only causes a warning', async () => {
  const app = await openShop()
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  const typed = {
    ...buyer,
    email: contact.email,
    company: 'Zahler KG',
    vatId: 'atu 1358 5628',
    hasBilling: 'on',
  }
  expect((await shopper.send('/checkout', typed)).status).toBe(422)
  expect(shopper.text).toMatch(/typing error[^]*id="billing-name-error"/)
  const fields = Object.entries(billingAddress).map(([name, value]) => [`billing.${name}`, value])
  await shopper.send('/checkout', Object.fromEntries(fields) as Record<string, string>)
  const id = /o\w{32}/.exec(shopper.path)![0] as OrderId
  const clerk = await AdminClient.at(app)
  for (const { text } of [shopper, await clerk.get(`/admin/orders/${id}`)])
    expect(text).toMatch(/Erika[^]*Billing address[^]*Zahler KG[^]*Wien[^]*ATU13585628[^]*typing error/)
  expect((await clerk.get(`/admin/orders/${id}/slip`)).text).not.toContain('Zahler')
  await app.node.orders.change(id, { to: 'paid', reference: 'a' })
  const invoice = app.host.stores.shop.invoices.get('INV-000001')
  expect(invoice?.buyer).toEqual({
    ...billingAddress,
    company: 'Zahler KG',
    vatId: 'ATU13585628',
    recipient: buyer,
  })
  expect(invoice?.taxes).toMatchObject([{ rate: '19' }])
})

test('the API validates the VAT ID and billing address, and refuses a retry that changes them', async () => {
  const order = await prepareOrder(await openShop())
  const wrong = { ...contact, vatId: '?', billingAddress: { ...billingAddress, postalCode: 'x' } }
  expect((await order(wrong))['errors']).toMatchObject([
    { path: 'contact.vatId' },
    { path: 'contact.billingAddress.postalCode' },
  ])
  expect((await order(billing))['errors']).toMatchObject([{ path: 'contact.country' }])
  expect((await order(contact))['contact']).toEqual(contact)
  expect((await order({ ...contact, billingAddress: { ...billingAddress, name: 'Moritz' } }))['type']).toBe(
    '/problems/key-reused',
  )
})

test('staff can search, export, correct and erase an order’s company, VAT ID and billing address', async () => {
  const app = await openShop()
  const id = String((await (await prepareOrder(app))(contact))['id']) as OrderId
  const search = async (q: string) => (await app.node.orders.list({ q, limit: 1 })).items.length
  expect(await search('zahler wien ATU135')).toBe(1)
  expect(await search('billing')).toBe(0)
  expect(await search('object')).toBe(0)
  const clerk = await AdminClient.at(app)
  expect((await clerk.get('/admin/orders/export?format=csv')).text).toContain(
    'Zahler KG,ATU13585627,Max Zahler,Ring 5,1010,Wien,,AT',
  )
  const path = `/admin/orders/${id}/address`
  const correct = async (changes: Record<string, string>) => {
    await clerk.post(path, { ...readFormFields((await clerk.get(path)).text, 'box correction'), ...changes })
    return (await app.node.orders.get(id)).order
  }
  expect((await correct({})).history).toHaveLength(2)
  expect((await correct({ 'billing.name': 'Moritz' })).contact).toEqual({
    ...contact,
    billingAddress: { ...billingAddress, name: 'Moritz' },
  })
  expect((await correct({ hasBilling: '' })).contact).not.toHaveProperty('billingAddress')
  await app.node.orders.change(id, { to: 'cancelled' })
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: contact.email } })
  expect(await search('zahler')).toBe(0)
})

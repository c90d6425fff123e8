/** What fields and quote hooks put into an order is personal data (P15). Each such text begins with `zq-`. */

import { expect, test } from 'vitest'
import type { Souk } from '#node/extension.ts'
import { install } from '#test/fixtures/extensions.ts'
import { buyerContact as contact, configure } from '#test/fixtures/invoices.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { callAdmin, editOrder, newBuyer } from './buyer.ts'

const { email } = contact
const field = { type: 'text', label: 'Text', isOptional: true } as const
const lines = [{ sku: 'SHIRT-M', quantity: 2 }]
const one = [{ line: 0, quantity: 1 }]

const findTexts = (text: string): string[] =>
  [...new Set(text.match(/zq-(name|code|note|proof|line|sent|staff)/g))].toSorted()

function setup(souk: Souk): void {
  souk.lineFields({ line: field })
  souk.checkoutFields({ sent: field, added: field })
  souk.quote(() => ({
    shipping: [{ name: 'zq-name', code: 'zq-code', price: 700 }],
    replacesRates: true,
    taxExemption: { note: 'zq-note', proof: 'zq-proof' },
  }))
}

async function start() {
  const { app } = await stockedShop({ extensions: [[await install(setup)]] })
  await configure(app)
  const staff = async (method: string, path: string, json?: object) => {
    const response = await callAdmin(app, method, path, json, { 'idempotency-key': crypto.randomUUID() })
    expect(response.status, response.text).toBeLessThan(300)
    return response
  }
  const buy = async () => {
    const buyer = await newBuyer(app, { metadata: { 'test.line': 'zq-line' } })
    const { json } = await buyer.order({ contact, metadata: { 'test.sent': 'zq-sent' } })
    return { id: String(json['id']), number: String(json['number']), token: buyer.token }
  }
  return { app, staff, buy }
}

test('erasing a customer removes an extension’s data from orders and events, and from the database files once the invoices expire', async () => {
  const { app, staff, buy } = await start()
  const { id } = await buy()
  const metadata = { 'test.added': 'zq-staff' }
  await staff('PATCH', `orders/${id}`, { metadata })
  await staff('PATCH', `orders/${id}`, { metadata: { erp: 'retained' } })
  await staff('PATCH', `orders/${id}`, { status: 'paid', reference: 'a' })
  expect((await editOrder(app, id, lines)).status).toBe(200)
  const moved = await callAdmin(app, 'PUT', `orders/${id}/contact`, { ...contact, postalCode: '10115' })
  expect(moved.text).toContain('only for the previous address')
  await staff('PATCH', `orders/${id}`, { status: 'shipped' })
  const open = [
    await staff('POST', `orders/${id}/exchanges`, { returns: one, lines, restock: true }),
    await staff('POST', 'orders', { lines, contact, metadata }),
  ]
  await staff('DELETE', `orders/${(await buy()).id}`)
  const read = async (path: string) => findTexts((await staff('GET', `${path}?limit=100`)).text)
  expect(await read('orders')).toHaveLength(7)

  await staff('POST', 'erasures', { email })
  expect(await read('orders')).toContain('zq-code')
  for (const { json } of open) await staff('PATCH', `orders/${String(json['id'])}`, { status: 'shipped' })
  await staff('POST', `orders/${id}/credits`, { reference: 'b', lines: one })
  for (const unpaid of (await staff('GET', 'orders?open=shipped-unpaid')).json['items']!)
    await staff('PATCH', `orders/${unpaid.id}`, { status: 'paid', reference: 'c' })
  for (const path of ['orders', 'events', 'audit-log']) expect(await read(path), path).toEqual([])
  expect((await staff('GET', `orders/${id}`)).json['metadata']).toEqual({ erp: 'retained' })
  expect(await read('invoices')).toEqual(['zq-name', 'zq-note'])
  expect((await staff('GET', 'invoices?limit=1')).json['items']).toMatchObject([
    { kind: 'credit-note', exemption: { note: 'zq-note' } },
  ])

  await configure(app, { invoiceRetentionYears: 0 })
  const readFiles = () => Buffer.concat(Object.values(app.host.stores.serialize())).toString('latin1')
  await expect.poll(() => findTexts(readFiles())).toEqual([])
})

test('the order lookup hides an extension’s pickup point, because its postal code would grant access to the invoice', async () => {
  const { app, buy } = await start()
  const { id, number, token } = await buy()
  expect((await fetchFrom(app, `/orders/${id}`, { token })).text).toContain('zq-name')
  const { status, text } = await new Shopper(app).post('/find-order', { number, email })
  expect({ status, texts: findTexts(text) }).toEqual({ status: 200, texts: [] })
})

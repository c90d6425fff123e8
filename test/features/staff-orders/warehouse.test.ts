/** What the warehouse sees of edits and exchanges: the cash to collect, and the returns to wait for. */

import { expect, test } from 'vitest'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId, Sku } from '#util/ids.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const lamps = (quantity: number) => [{ sku: 'LAMP', quantity, unitPrice: usd(4_000) }]
const oneLamp = [{ line: 0, quantity: 1 }]

function call(app: TestNode, path: string, json?: object, method?: string, more = {}) {
  const headers = { ...asAdmin, 'Idempotency-Key': crypto.randomUUID(), ...more }
  return fetchFrom(app, `/api/admin/orders${path}`, {
    headers,
    ...(json && { json }),
    ...(method && { method }),
  })
}

/** Orders two lamps on delivery, for $40 each plus 10% tax, and $5 for shipping. */
async function orderLamps() {
  const app = await mailingShop()
  const { payments, catalog } = app.node
  const onDelivery = { enabled: true, instructions: '' }
  await payments.configure({ ...payments.settings().value, onDelivery }, null)
  const { json } = await call(app, '', { lines: lamps(2), contact, paymentMethod: 'on-delivery' })
  const id = String(json['id']) as OrderId
  const variant = catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id
  return { app, id, variant, path: `/admin/orders/${id}`, clerk: await AdminClient.at(app) }
}

test('the slip, the carrier’s file, the API, the order’s page and the emails name what a second parcel collects', async () => {
  const { app, id, path, clerk } = await orderLamps()
  const { headers } = await call(app, `/${id}/shipments`, { reference: 'a', lines: oneLamp })
  const edit = { lines: [{ sku: 'LAMP', quantity: 3 }] }
  const edited = await call(app, `/${id}/lines`, edit, 'PUT', { 'If-Match': headers.get('etag') })
  expect(edited.json).toMatchObject({
    amountToCollect: usd(4_400),
    shipments: [{ amountToCollect: usd(9_300) }],
  })
  expect((await readMails(app)).at(-1)!.text).toMatch(/changed your order[^]*\$44.00 when you receive/)
  expect((await clerk.get(`${path}/slip`)).text).toContain('$44.00')
  const page = await new Shopper(app).post('/find-order', { number: 'S-000001', email: contact.email })
  expect(page.text).toMatch(/with the next parcel[^$]*\$44.00/)
  const file = await fetchFrom(app, '/api/admin/shipments/addresses', { headers: asAdmin })
  expect(file.text).toContain('44.00')
  await call(app, `/${id}/shipments`, { reference: 'b' })
  expect((await readMails(app)).at(-1)!.text).toMatch(/\$44.00 when you receive/)
})

test('money that no parcel collects is shown to staff, and is asked for by transfer', async () => {
  const { app, id, path, clerk } = await orderLamps()
  await app.node.orders.change(id, { to: 'credited', amount: 500 })
  await app.node.orders.change(id, { to: 'shipped' })
  await app.node.orders.change(id, { to: 'voided', entry: 2 })
  expect((await clerk.get(path)).text).toContain('No parcel collects $5.00')
  const { order } = await app.node.orders.get(id)
  expect(app.node.payments.listWays(order)).toMatchObject([{ method: 'bank-transfer', amount: 500 }])
})

test('with the defaults of the exchange form, the returned item is awaited until staff mark it as arrived', async () => {
  const { app, id, variant, path, clerk } = await orderLamps()
  await app.node.orders.change(id, { to: 'shipped' })
  const shown = readFormFields((await clerk.get(`${path}/exchange`)).text, 'draft')
  const form = { ...shown, 'variant-0': variant, 'quantity-0': '1' }
  const confirm = /name="confirm" value="(\d+)"/.exec((await clerk.post(`${path}/exchange`, form)).text)![1]!
  await clerk.post(`${path}/exchange`, { ...form, confirm })
  const { json: list } = await call(app, '?open=awaiting-return')
  expect(list['items']).toMatchObject([{ id, awaitedReturns: [{ lines: oneLamp }] }])
  expect((await clerk.get('/admin')).text).toContain('open=awaiting-return')
  const arrival = readFormFields((await clerk.get(path)).text, 'return-received')
  for (const _ of [1, 2]) await clerk.post(path, arrival)
  const { order } = await app.node.orders.get(id)
  expect(publishHistory(order).filter(({ returned }) => returned)).toMatchObject([
    { returned: oneLamp, restock: true },
  ])
  expect((await clerk.get('/admin')).text).not.toContain('open=awaiting-return')
})

test('the API receives a part of a return, and waives the rest', async () => {
  const { app, id } = await orderLamps()
  await app.node.orders.change(id, { to: 'shipped' })
  await call(app, `/${id}/credits`, { reference: 'a', lines: [{ line: 0, quantity: 2 }], awaitsReturn: true })
  const receive = (reference: string) =>
    call(app, `/${id}/returns/receive`, { reference, lines: oneLamp, restock: true })
  expect((await receive('b')).json).toMatchObject({ awaitedReturns: [{ lines: oneLamp }] })
  expect((await call(app, `/${id}/returns/waive`, { reference: 'c' })).json).not.toHaveProperty(
    'awaitedReturns',
  )
  expect([(await receive('b')).status, (await receive('d')).status]).toEqual([200, 409])
})

test('the page of an undone exchange offers no reopening, and mentions no refund on the first order', async () => {
  const { app, id, clerk } = await orderLamps()
  await app.node.orders.change(id, { to: 'shipped' })
  const { json } = await call(app, `/${id}/exchanges`, { returns: oneLamp, lines: lamps(1) })
  await call(app, `/${String(json['id'])}/cancel`, { voidsReturn: true })
  const { text } = await clerk.get(`/admin/orders/${String(json['id'])}`)
  expect(text).toContain('This exchange was undone')
  expect(text).not.toMatch(/reopen this order|Reopen order|refund it there/)
})

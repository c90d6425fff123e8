/** Staff create and change orders in a further currency. */

import { expect, test } from 'vitest'
import { forints } from '#test/fixtures/currencies.ts'
import { buyerContact as contact } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const huf = (amount: number) => ({ amount, currency: 'HUF', digits: 0 })
const usd = (amount: number) => ({ amount, currency: 'USD' })

async function openShop(): Promise<TestNode> {
  const { app } = await stockedShop()
  await app.node.currency.put(forints)
  return app
}

function post(app: TestNode, path: string, json: object) {
  const headers = { ...asAdmin, ...(/orders$|exchanges$/.test(path) && { 'Idempotency-Key': path }) }
  return fetchFrom(app, path, { headers, json })
}

test('the API takes an order’s amounts only in the order’s currency', async () => {
  const app = await openShop()
  const create = (unitPrice: object, currency = 'HUF') =>
    post(app, '/api/admin/orders', { currency, contact, lines: [{ sku: 'LAMP', quantity: 2, unitPrice }] })
  expect((await create(usd(40))).json).toMatchObject({
    errors: [{ path: 'lines.0.unitPrice.currency', message: 'must be HUF' }],
  })
  expect((await create(huf(40), 'SEK')).json).toMatchObject({ errors: [{ path: 'currency' }] })
  const { json: order } = await create(huf(10_000))
  expect(order).toMatchObject({ total: huf(20_000) })

  const path = `/api/admin/orders/${String(order['id'])}`
  const pay = (amount: object) => post(app, `${path}/payments`, { amount, reference: 'a' })
  expect((await pay(usd(20_000))).status).toBe(400)
  expect((await pay(huf(20_000))).json).toMatchObject({ status: 'paid', balance: huf(0) })
  const preview = await post(app, `${path}/refunds/preview`, { amount: huf(500) })
  expect(preview.json).toMatchObject({ amount: huf(500), refundable: huf(20_000) })
  const lines = [{ sku: 'LAMP', quantity: 1, unitPrice: huf(9_000) }]
  const edit = await fetchFrom(app, `${path}/lines?dryRun`, {
    method: 'PUT',
    headers: asAdmin,
    json: { lines },
  })
  expect(edit.json).toMatchObject({ total: huf(9_000), balance: huf(-11_000) })
  expect((await (await AdminClient.at(app)).get('/admin/audit-log')).text).toMatch(/<ins>HUF\s20,000<\/ins>/)
})

test('prices that were typed in another currency are cleared, and make no order', async () => {
  const app = await openShop()
  const admin = await AdminClient.at(app)
  const variant = app.node.catalog.product('lamp' as never)!.variants[0]!.id
  const typed = {
    ...contact,
    key: 'k',
    'variant-0': variant,
    'quantity-0': '1',
    'price-0': '90',
    shippingPrice: '0',
  }
  const switched = { ...typed, currencyShown: 'USD', currency: 'HUF', confirm: '90' }
  const { status, text } = await admin.post('/admin/orders/new', switched)
  expect(status).toBe(200)
  expect(text).toContain('Your own prices were in another currency')
  expect(readFormFields(text, 'draft')).toMatchObject({
    currencyShown: 'HUF',
    'price-0': '',
    shippingPrice: '',
  })
})

test('the form prices a new order in the chosen currency', async () => {
  const app = await openShop()
  const admin = await AdminClient.at(app)
  const variant = app.node.catalog.product('lamp' as never)!.variants[0]!.id
  const typed = { ...contact, key: 'k', currency: 'HUF', 'variant-0': variant, 'quantity-0': '1' }
  const { text } = await admin.post('/admin/orders/new', { ...typed, 'price-0': '9000' })
  expect(text).toContain('Price (HUF)')
  expect(text).toContain('name="confirm" value="9000"')
  const saved = await admin.post('/admin/orders/new', { ...typed, 'price-0': '9000', confirm: '9000' })
  expect((await admin.get(`${saved.headers.get('location')!}/edit`)).text).toMatch(/HUF\s9,000/)
})

test('the form asks how an order is paid if its currency lacks the chosen method', async () => {
  const app = await openShop()
  const account = { holder: 'Loom Street', iban: 'DE89370400440532013000', bic: '', bank: '' }
  const bankTransfer = { enabled: true, instructions: '', account }
  await app.node.payments.configure({ bankTransfer, onDelivery: { enabled: true, instructions: '' } }, null)
  const admin = await AdminClient.at(app)
  const variant = app.node.catalog.product('lamp' as never)!.variants[0]!.id
  const typed = {
    ...contact,
    key: 'k',
    currency: 'HUF',
    'variant-0': variant,
    'quantity-0': '1',
    'price-0': '9000',
  }
  const submit = (paymentMethod: string, address = {}) =>
    admin.post('/admin/orders/new', { ...typed, ...address, paymentMethod, confirm: '9000' })

  const { status, text } = await submit('bank-transfer')
  expect(status).toBe(400)
  expect(text).toContain('Choose how this order is paid in HUF.')
  expect(readFormFields(text, 'draft')).toMatchObject({ paymentMethod: '' })
  expect((await submit('')).status).toBe(400)

  expect((await submit('on-delivery')).text, 'nobody collects forints in Germany').toContain(
    'not offered in this currency',
  )

  await submit('on-delivery', { country: 'HU', postalCode: '1051' })
  const { items } = app.host.stores.shop.orders.page({ limit: 9 })
  expect(items).toMatchObject([{ currency: 'HUF', paymentMethod: 'on-delivery' }])
})

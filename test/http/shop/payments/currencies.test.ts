/** Payments in further currencies through the storefront, the admin and the API. A lamp costs $129.99. */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { forints, zloty } from '#test/fixtures/currencies.ts'
import { configure } from '#test/fixtures/invoices.ts'
import { connectMollie } from '#test/fixtures/mollie.ts'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import {
  addCourse,
  asAdmin,
  fetchFrom,
  followLink,
  guest,
  stockedShop,
  type ShopOptions,
} from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { signEvent, StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'

const main = { holder: 'Loom Street', iban: 'DE89370400440532013000', bic: '', bank: '' }
const budapest = { ...contact, country: 'HU', region: undefined, postalCode: '1051' }
const polish = { ...main, iban: 'PL61109010140000071219812874' }

/** Starts a shop with bank transfer. A lamp costs PLN 571.99, and HUF 52,090. Only PLN has an account. */
async function start(options: ShopOptions = {}, hasDelivery = true) {
  const { app } = await stockedShop(options)
  const { currency, payments } = app.node
  await currency.put({ ...zloty, account: polish })
  await currency.put(forints)
  const bankTransfer = { enabled: true, instructions: '', account: main }
  await payments.configure({ bankTransfer, onDelivery: { enabled: hasDelivery, instructions: '' } }, null)
  const order = async (code: string, paymentMethod?: string) => {
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const request = {
      token,
      headers: { 'idempotency-key': randomUUID() },
      json: { hash: '*', contact: code === 'HUF' ? budapest : contact, paymentMethod },
    }
    return await fetchFrom(app, `/api/orders?currency=${code}`, request)
  }
  const place = async (code: string, method?: string) =>
    String((await order(code, method)).json['id']) as OrderId
  const admin = (path: string, json?: object) =>
    fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, json })
  return { app, order, place, admin, clerk: await AdminClient.at(app) }
}

test('a method that can’t take a currency is not listed, and an order with it is refused', async () => {
  const { app, order } = await start({ gateways: [connectMollie().port] })
  const list = async (code: string) =>
    (await fetchFrom(app, `/api/payment-methods?currency=${code}`)).json['methods']!.map((one) => one['id'])
  expect(await list('USD')).toEqual(['online', 'bank-transfer', 'on-delivery'])
  expect(await list('PLN')).toEqual(['bank-transfer', 'on-delivery'])
  expect(await list('HUF')).toEqual(['on-delivery'])
  for (const method of ['online', 'bank-transfer'])
    expect((await order('HUF', method)).json['errors']).toEqual([
      { path: 'paymentMethod', message: 'is not offered in this currency' },
    ])
  expect((await order('PLN')).json['paymentMethod']).toBe('bank-transfer')
  expect((await fetchFrom(app, '/')).text).toContain('iDEAL')
  expect((await fetchFrom(app, '/?currency=PLN')).text).not.toContain('iDEAL')
})

test('if no method takes a currency, the checkout, the API and the settings page say so', async () => {
  const { app, order, clerk } = await start({}, false)
  expect((await order('HUF')).text).toContain('no payment method can take this order')
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout?currency=HUF')
  expect(shopper.text).toContain('This order can’t be paid in HUF')
  expect((await clerk.get('/admin/payments')).text).toMatch(
    /PLN[^]*Bank transfer[^]*HUF[^]*orders are refused/,
  )
})

test('a cart that can’t be paid on delivery leads to a currency that has a bank account', async () => {
  const { app } = await start()
  await addCourse(app)
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'COURSE', quantity: '1', key: 'a' })
  await shopper.open('/checkout?currency=HUF')
  expect(shopper.text).toContain('can’t be paid in HUF. <a href="/checkout?currency=USD">Pay in USD</a>')
  await shopper.open('/checkout?currency=USD')
  expect(shopper.text).toContain('Bank transfer')
  expect(shopper.text).not.toContain('can’t be paid')
})

test('a transfer in złoty has the złoty account in the API, the email and the invoice, and no QR code', async () => {
  const app = await mailingShop()
  await app.node.currency.put({ ...zloty, account: polish })
  const bankTransfer = { enabled: true, instructions: '', account: main }
  await app.node.payments.configure({ bankTransfer, onDelivery: { enabled: false, instructions: '' } }, null)
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const request = { token, headers: { 'idempotency-key': 'key' }, json: { hash: '*', contact } }
  const { json } = await fetchFrom(app, '/api/orders?currency=PLN', request)
  expect(json['paymentInstructions']).toMatchObject({ account: polish, amount: { currency: 'PLN' } })
  expect(json['paymentInstructions']).not.toHaveProperty('qrCode')
  const texts = (await readMails(app)).map(({ text }) => text).join()
  expect(texts).toContain('PL61 1090')
  expect(texts).not.toMatch(/DE89|\$/)
  await configure(app)
  await (await AdminClient.at(app)).post(`/admin/orders/${String(json['id'])}/invoice`, {})
  expect(app.host.stores.shop.invoices.get('INV-000001')?.payment?.account).toEqual(polish)
})

test('the admin shows and parses the amounts of an order in forints without decimals', async () => {
  const { place, admin, clerk } = await start()
  const id = await place('HUF')
  const path = `/admin/orders/${id}`
  const { text } = await clerk.get(path)
  expect(text).not.toMatch(/\$\d/)
  const form = readFormFields(text, 'paid')
  expect(form['amount']).toBe('52090')
  expect((await clerk.post(path, { ...form, reference: 'a', amount: '520.90' })).text).toContain(
    'Enter a whole number.',
  )
  expect((await clerk.post(path, { ...form, reference: 'a' })).status).toBe(303)
  const tooMuch = { key: 'other-key', revision: '3', status: 'charged-back', reference: 'b', amount: '60000' }
  expect((await clerk.post(path, tooMuch)).text).toMatch(/Enter at most HUF\s52,090\./)
  const draft = { key: 'third-key', revision: '3', amount: '1000', reference: 'c' }
  const preview = await clerk.post(`${path}/refund`, draft)
  expect(preview.text).toMatch(/Record refund of HUF\s1,000/)
  await clerk.post(`${path}/refund`, {
    ...draft,
    confirm: /name="confirm" value="([^"]+)"/.exec(preview.text)![1]!,
  })
  expect((await admin(`orders/${id}`)).json).toMatchObject({
    paid: { amount: 52_090, currency: 'HUF', digits: 0 },
    refunded: { amount: 1_000, currency: 'HUF', digits: 0 },
  })
  expect((await admin('events')).text).toContain('"amount":1000,"currency":"HUF","digits":0')
})

test('marking orders as paid shows a sum for each currency', async () => {
  const { place, clerk } = await start()
  const ids = [await place('PLN'), await place('USD'), await place('PLN')]
  const { text } = await clerk.post(
    '/admin/orders/paid',
    Object.fromEntries(ids.map((id) => [`pick.${id}`, 'on'])),
  )
  const sums = [...text.matchAll(/<output data-sum[^>]*>([^<]*)/g)].map(([, sum]) => sum!.replace(/\s/, ' '))
  expect(sums.toSorted()).toEqual(['$129.99', 'PLN 1,143.98'])
})

test('the carrier’s file collects the amount on delivery in the order’s currency', async () => {
  const { place, admin } = await start()
  await place('HUF', 'on-delivery')
  expect((await admin('shipments/addresses')).text).toMatch(/,52090,HUF,/)
})

test('the dashboard and the API name the currency of a pending refund, and of each payment', async () => {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const { app, order, admin, clerk } = await start({
    stripe: stripe.gateway,
    gateways: [connectPayPal().port],
  })
  const { json } = await order('HUF')
  await followLink(app, `${String(json['paymentUrl'])}&gateway=stripe`)
  stripe.account.pay(stripe.account.sessions[0]!.id)
  const { body, signature } = signEvent(stripe.account.events.at(-1)!)
  await fetchFrom(app, '/api/stripe/webhook', {
    headers: { 'stripe-signature': signature },
    type: 'application/json',
    body,
  })
  stripe.account.refundStatus = 'pending'
  const path = `orders/${String(json['id'])}`
  const amount = { amount: 90, currency: 'HUF', digits: 0 }
  expect((await admin(`${path}/refunds`, { reference: 'a', amount })).status).toBe(202)
  await expect.poll(() => stripe.account.refunds).toMatchObject([{ amount: 9_000, currency: 'huf' }])
  expect((await admin(`${path}/stripe`)).json).toMatchObject({
    sessions: [{ amount: { ...amount, amount: 52_090 } }],
    refunds: [{ amount }],
  })
  expect((await admin('gateways')).json['backlog']).toMatchObject({ pendingRefunds: [{ amount }] })
  expect((await clerk.get('/admin')).text).toMatch(/The refund of HUF\s90 for/)
})

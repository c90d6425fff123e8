/** Several gateways through the storefront, the admin and the API. */

import { expect, test } from 'vitest'
import { connectMollie } from '#test/fixtures/mollie.ts'
import { signEvent } from '#test/fixtures/paypal/account.ts'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { asAdmin, fetchFrom, followLink, stockedShop, type ShopOptions } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'

/** Starts a shop with Stripe and PayPal, and a shopper at its checkout. */
async function start({ gateways = [], ...options }: ShopOptions = {}) {
  const stripe = new StripeConnection()
  const paypal = connectPayPal()
  await stripe.gateway.load()
  const { app } = await stockedShop({
    ...options,
    stripe: stripe.gateway,
    gateways: [paypal.port, ...gateways],
  })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: crypto.randomUUID() })
  await shopper.open('/checkout')
  const order = async (paymentMethod: string) => {
    const { headers } = await shopper.send('/checkout', { ...ada, paymentMethod })
    return { id: /o\w{32}/.exec(shopper.path)![0], url: headers.get('refresh')!.replace('0; url=', '') }
  }
  const read = async (path: string) => (await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })).json
  return { app, stripe, paypal, shopper, order, read }
}

test('a shopper can choose Stripe, switch to PayPal, and see the payment after returning in another browser', async () => {
  const { app, stripe, paypal, shopper, order } = await start()
  expect(shopper.text).toMatch(/"online:stripe"[^]*Card[^]*Visa[^]*"online:paypal"[^]*PayPal/)
  expect(shopper.text).not.toContain('Online payment')
  const { id, url } = await order('online:stripe')
  expect(url).toBe(stripe.account.sessions[0]!.url)
  for (const path of [`/orders/${id}`, `/orders/${id}/pay`])
    expect((await shopper.open(path)).text).toMatch(
      /gateway=stripe"\s*>Pay by card[^]*gateway=paypal"\s*>Pay with PayPal/,
    )
  const { headers } = await shopper.open(`/orders/${id}/pay?gateway=paypal`)
  expect(stripe.account.sessions).toMatchObject([{ status: 'expired' }])
  const returnUrl = paypal.account.approve(headers.get('refresh')!)!
  await expect
    .poll(async () => (await followLink(app, returnUrl)).text)
    .toMatch(/received your payment[^]*Payment method<\/h2>\s*<p>PayPal</)
  expect((await readMails(app))[0]?.text).toMatch(/Payment method:\s+Online payment/)
})

test('after a declined payment, the page stops waiting, says so, and offers each gateway', async () => {
  const { paypal, shopper, order } = await start()
  const { url } = await order('online:paypal')
  const { pathname, search } = new URL(paypal.account.approve(url, 'refused')!)
  paypal.lose = () => 'request'
  const next = /hx-get="(\/orders[^"]+)"/.exec((await shopper.open(pathname + search)).text)![1]!
  paypal.lose = () => null
  await expect
    .poll(async () => (await shopper.open(next.replaceAll('&amp;', '&'))).text, { timeout: 10_000 })
    .toMatch(
      /<h1>Your payment didn’t go through[^]*role="alert">Your payment was declined[^]*Pay by card[^]*Pay with PayPal/,
    )
  expect(shopper.text).not.toMatch(/Thank you|We’re waiting|hx-get="\/orders/)
})

test('a provider’s webhook records the payment, and the admin and the API show it under that provider', async () => {
  const { app, paypal, order, read } = await start()
  const { id, url } = await order('online:paypal')
  paypal.account.approve(url)
  const { headers, body } = signEvent(paypal.account.events[0]!)
  const deliver = async (gateway: string, sent = body) =>
    (
      await fetchFrom(app, `/api/gateways/${gateway}/webhook`, {
        headers,
        type: 'application/json',
        body: sent,
      })
    ).status
  expect(await deliver('paypal', '{}')).toBe(400)
  expect(await deliver('other')).toBe(404)
  expect(await deliver('paypal')).toBe(200)
  expect((await read(`orders/${id}/gateways`))['sessions']).toMatchObject([
    { gateway: 'paypal', status: 'paid' },
  ])
  expect((await read(`orders/${id}/stripe`))['sessions']).toEqual([])
  expect((await read('gateways'))['nodes']).toMatchObject([
    { gateways: [{ gateway: 'stripe' }, { mode: 'test' }] },
  ])
  const clerk = await AdminClient.at(app)
  expect((await clerk.get(`/admin/orders/${id}`)).text).toMatch(
    /Payment method: <strong>PayPal<[^]*View in PayPal/,
  )
  expect((await clerk.get(`/admin/orders/${id}/refund`)).text).toContain('refund it through PayPal')
})

test('a gateway can receive a form-encoded webhook', async () => {
  const { account, port } = connectMollie()
  const { app, order, read } = await start({ gateways: [port] })
  const { id, url } = await order('online:mollie')
  account.setStatus(url, 'paid')
  const request = { type: 'application/x-www-form-urlencoded', body: account.webhooks[0]!.body }
  expect((await fetchFrom(app, '/api/gateways/mollie/webhook', request)).status).toBe(200)
  expect(await read(`orders/${id}`)).toMatchObject({ status: 'paid' })
})

test('when a provider rejects the credentials, its brand disappears from the cached footer and the checkout, and the dashboard says why', async () => {
  const { app, paypal, shopper } = await start()
  const readFooter = async () => (await fetchFrom(app, '/')).text.split('<footer')[1]
  expect(await readFooter()).toMatch(/Visa[^]*PayPal/)
  paypal.secrets = { 'paypal-credentials-file': paypal.account.credentials.replace('secret=', 'secret=x') }
  await expect.poll(readFooter, { timeout: 10_000 }).not.toContain('PayPal')
  expect((await shopper.open('/checkout')).text).not.toContain('PayPal')
  expect((await (await AdminClient.at(app)).get('/admin')).text).toContain('PayPal rejects the API key')
})

test('the API lists each gateway as a choice for online payment', async () => {
  const { app } = await start()
  expect((await fetchFrom(app, '/api/payment-methods')).json['methods']).toMatchObject([
    { id: 'online', gateways: [{ id: 'stripe', name: 'Card' }, { id: 'paypal' }] },
  ])
})

test('PayPal gets the shipping address unless the payment link came from an order lookup, and staff who change the address after payment are warned', async () => {
  const { app, paypal, order, read } = await start()
  const { account } = paypal
  const { id, url } = await order('online:paypal')
  const { number, paymentUrl } = await read(`orders/${id}`)
  const open = async (link: string) => account.getOrder((await followLink(app, link)).headers.get('refresh')!)
  const openOwn = () => open(`${String(paymentUrl)}&gateway=paypal`)
  const move = async (address: string) => {
    const { contact } = (await app.node.orders.get(id as OrderId)).order
    await app.node.orders.correctContact(id as OrderId, { contact: { ...contact, address } })
  }
  expect(account.getOrder(url).unit.shipping?.address['address_line_1']).toBe(ada.address)
  await move('2 New St')
  expect((await openOwn()).unit.shipping?.address['address_line_1']).toBe('2 New St')

  const { text } = await new Shopper(app).post('/find-order', { number: String(number), email: ada.email })
  const [link] = /\/orders\/\w+\/pay\?token=[\w.-]+/.exec(text)!
  expect(
    (await open(`${new URL(link, String(paymentUrl)).href}&gateway=paypal`)).unit.shipping,
  ).toBeUndefined()

  account.approve((await openOwn()).id)
  await app.node.gateways.receiveWebhook('paypal', signEvent(account.events.at(-1)!))
  const clerk = await AdminClient.at(app)
  expect((await clerk.get(`/admin/orders/${id}/address`)).text).toContain('may lose seller protection')
  await move('3 Other St')
  expect((await clerk.get(`/admin/orders/${id}`)).text).toContain('was changed after the payment')
})

test('a payment link opened in another browser still passes the shipping address to the provider, also after returning from it without paying', async () => {
  const { app, paypal, order, read } = await start()
  const { id } = await order('online:stripe')
  const choosePayPal = async (page: string) => {
    const [link] = /\/orders\/[^"]+gateway=paypal/.exec((await followLink(app, page)).text)!
    const { headers } = await followLink(app, new URL(link.replace('&amp;', '&'), page).href)
    return paypal.account.getOrder(headers.get('refresh')!)
  }
  const first = await choosePayPal(String((await read(`orders/${id}`))['paymentUrl']))
  expect(first.unit.shipping).toBeDefined()
  expect(await choosePayPal(first.urls.cancel_url)).toBe(first)
})

test('a payment link from an order lookup does not reveal the customer’s payment voucher, even after a return from the provider', async () => {
  const { app, stripe, order, read } = await start()
  const { id } = await order('online:paypal')
  const { number, paymentUrl } = await read(`orders/${id}`)
  const follow = (text: string) =>
    followLink(app, `${/\/orders\/\w+\/pay\?token=[\w.-]+/.exec(text)![0]}&gateway=stripe`)
  const lookup = await new Shopper(app).post('/find-order', { number: String(number), email: ada.email })
  await follow(lookup.text)
  const session = stripe.account.sessions[0]!
  stripe.account.pay(session.id, 'voucher')
  for (const { text } of [lookup, await followLink(app, session.cancel_url!)])
    expect((await follow(text)).text).toContain('open the link in your order confirmation')
  expect((await follow(String(paymentUrl))).headers.get('refresh')).toContain('/voucher/')
})

test('staff see why a payment is pending, and the dashboard lists it only when the provider waits for the merchant', async () => {
  const { app, paypal, order } = await start()
  const { account } = paypal
  const { id, url } = await order('online:paypal')
  const clerk = await AdminClient.at(app)
  const deliver = () => app.node.gateways.receiveWebhook('paypal', signEvent(account.events.at(-1)!))
  const isListedAfter = async (status: 'PENDING' | 'COMPLETED', reason?: string) => {
    account.settleCapture(url, status, reason)
    await deliver()
    return (await clerk.get('/admin')).text.includes('Accept or review it in PayPal')
  }
  account.approve(url, 'PENDING')
  await deliver()
  expect(await isListedAfter('PENDING', 'PENDING_REVIEW')).toBe(false)
  expect((await clerk.get(`/admin/orders/${id}`)).text).toContain('Reason: pending review')
  expect(await isListedAfter('PENDING', 'RECEIVING_PREFERENCE_MANDATES_MANUAL_ACTION')).toBe(true)
  expect(await isListedAfter('COMPLETED')).toBe(false)
})

test('an open payment session at the provider expires when staff switch its order to payment on delivery', async () => {
  const { app, stripe, order } = await start()
  const { id } = await order('online:stripe')
  const put = (path: string, json: object) =>
    fetchFrom(app, `/api/admin/${path}`, { method: 'PUT', headers: asAdmin, json })
  await put('payment-methods', { onDelivery: { enabled: true } })
  expect((await put(`orders/${id}/payment-method`, { paymentMethod: 'on-delivery' })).status).toBe(200)
  await expect.poll(() => stripe.account.sessions).toMatchObject([{ status: 'expired' }])
})

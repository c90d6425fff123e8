/** Stripe through the storefront, the admin and the API. */

import { expect, test } from 'vitest'
import {
  asAdmin,
  fetchFrom,
  followLink,
  guest,
  stockedShop,
  type ShopOptions,
  type TestRequest,
} from '#test/fixtures/shop.ts'
import { errorResponse } from '#test/fixtures/stripe/account.ts'
import { StripeConnection, signEvent } from '#test/fixtures/stripe/connection.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })

/** Starts a shop with an order of a lamp for $129.99. */
async function start(options: ShopOptions = {}, contact?: object) {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const { app } = await stockedShop({ ...options, stripe: stripe.gateway })
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': 'order-key' }
  const { json } = await fetchFrom(app, '/api/orders', { token, headers, json: { hash: '*', contact } })
  const id = String(json['id'])
  const clerk = await AdminClient.at(app)
  const admin = (path: string, request: TestRequest = {}) =>
    path.startsWith('/api/') ? fetchFrom(app, path, { headers: asAdmin, ...request }) : clerk.get(path)
  const read = async () => (await admin(`/api/admin/orders/${id}`)).json
  const openPaymentPage = (request?: TestRequest) => followLink(app, String(json['paymentUrl']), request)
  const deliver = (secret?: string) => {
    const { body, signature } = signEvent(stripe.account.events.at(-1)!, secret)
    const sent = { headers: { 'stripe-signature': signature }, type: 'application/json', body }
    return fetchFrom(app, '/api/stripe/webhook', sent)
  }
  const pay = async (method?: 'debit' | 'voucher') => {
    await openPaymentPage()
    stripe.account.pay(stripe.account.sessions[0]!.id, method)
    await deliver()
  }
  const submit = (path: string, form: Record<string, string>) => clerk.post(path, form)
  return { stripe, account: stripe.account, app, id, admin, read, openPaymentPage, deliver, pay, submit }
}

test('a shopper who returns in another browser sees the payment, without a webhook', async () => {
  const { account, app, openPaymentPage } = await start()
  const { headers } = await openPaymentPage()
  const session = account.sessions[0]!
  expect(headers.get('refresh')).toBe(`0; url=${session.url}`)
  account.pay(session.id)
  await expect
    .poll(async () => (await followLink(app, session.success_url!)).text)
    .toContain('received your payment')
})

test('only a webhook with the right signature is accepted', async () => {
  const { account, app, admin, read, openPaymentPage, deliver } = await start()
  await openPaymentPage()
  account.pay(account.sessions[0]!.id)
  expect((await deliver('whsec_other')).status).toBe(400)
  expect((await fetchFrom(app, '/api/stripe/webhook', { json: account.events[0] })).status).toBe(400)
  const unsigned = { headers: { 'stripe-signature': 't=1,v1=' }, json: account.events[0] }
  expect((await fetchFrom(app, '/api/stripe/webhook', unsigned)).status).toBe(400)
  expect((await admin('/admin')).text).toContain('A webhook could not be verified')
  expect((await deliver()).status).toBe(200)
  expect((await deliver()).status).toBe(200)
  expect(await read()).toMatchObject({ status: 'paid', paid: { amount: 12_999 } })
  expect((await admin('/admin')).text).not.toContain('could not be verified')
})

test('an order whose payment is still processing does not ask the shopper to pay again', async () => {
  const { account, app, read, pay } = await start()
  await pay('debit')
  expect(await read()).toMatchObject({ status: 'placed', isPaymentProcessing: true })
  const { text } = await followLink(app, account.sessions[0]!.cancel_url!)
  expect(text).toContain('Your payment is being processed')
  expect(text).not.toMatch(/Pay now|Pay by card/)
})

test('with a wrong key, the shopper keeps the order and the dashboard says what to do', async () => {
  const { account, admin, openPaymentPage } = await start()
  account.key = 'sk_test_other'
  const pages = [await openPaymentPage(), await admin('/admin'), await admin('/admin/payments')]
  expect(pages[0]?.text).toContain('Pay by card')
  for (const { text } of pages.slice(1)) expect(text).toContain('Stripe rejects the API key')
  expect(pages.map(({ text }) => text).join()).not.toContain('sk_test_fake')
})

test('while Stripe fails, the payment link says why, and works again later', async () => {
  const { stripe, account, admin, openPaymentPage } = await start()
  stripe.lose = () => 'request'
  const { status, headers, text } = await openPaymentPage()
  expect(status).toBe(503)
  expect(headers.get('retry-after')).toBe('5')
  expect(headers.get('refresh')).toBeNull()
  expect(text).toMatch(/unavailable right now[^]*href="\/orders\/\w+\?link=/)
  expect((await admin('/admin')).text).toContain('Stripe can’t be reached')
  stripe.lose = () => null
  account.intercept = ({ method }) => (method === 'POST' ? errorResponse(400, 'amount_too_small') : undefined)
  expect((await openPaymentPage()).text).toMatch(/This amount can’t be paid online[^]*order again/)
  account.intercept = () => undefined
  expect((await openPaymentPage()).headers.get('refresh')).toContain('cs_test_1')
})

test('a visitor can’t use up Stripe’s rate limit through the payment link', async () => {
  const budgets = { payments: { address: { perSecond: 1e-6, burst: 2 } } }
  const { openPaymentPage } = await start({ http: { budgets } })
  const open = async () => (await openPaymentPage({ from: '203.0.113.1' })).status
  expect(await open()).toBe(200)
  expect(await open()).toBe(200)
  expect(await open()).toBe(429)
})

test('a Stripe test key does not complete the payment step of the setup checklist', async () => {
  const { stripe, admin } = await start()
  const readSteps = async () => (await admin('/api/admin/setup')).json['steps']
  const step = (more: object) => expect.objectContaining({ id: 'payment', ...more })
  expect(await readSteps()).toContainEqual(
    step({ status: 'open', todo: expect.stringContaining('test mode') }),
  )
  stripe.useKey('sk_live_new')
  expect(await readSteps()).toContainEqual(step({ status: 'done' }))
})

test('the API refunds through Stripe once per reference, and only records a refund that is marked as manual', async () => {
  const { account, id, admin, read, pay } = await start()
  await pay()
  const refund = (json: object) => admin(`/api/admin/orders/${id}/refunds`, { json })
  const first = await refund({ reference: 'a', amount: usd(1_000) })
  expect([first.status, first.json['refunding']]).toMatchObject([202, { amount: 1_000 }])
  await refund({ reference: 'a', amount: usd(1_000) })
  expect((await refund({ reference: 'b', amount: usd(500), manual: true })).status).toBe(200)
  await admin(`/api/admin/orders/${id}`, { method: 'PATCH', json: { status: 'refunded', reference: 'c' } })
  await expect.poll(async () => (await read())['status']).toBe('refunded')
  expect(account.refunds.map(({ amount }) => amount)).toEqual([1_000, 11_499])
  expect((await admin(`/api/admin/orders/${id}/stripe`)).json['refunds']).toMatchObject([
    { id: 're_1', status: 'succeeded', isRecorded: true },
    { id: 're_2' },
  ])
})

test('the refund form refunds once, and a failed refund can be sent again from the order', async () => {
  const { account, app, id, admin, read, pay, submit } = await start({}, { email: 'ada@example.org' })
  await pay()
  account.intercept = ({ method }) =>
    method === 'POST' ? errorResponse(400, 'x', 'It is too old.') : undefined
  const path = `/admin/orders/${id}`
  const form = { key: 'first-key', revision: '3', amount: '10.00' }
  const confirm = /name="confirm" value="([^"]+)"/.exec((await submit(`${path}/refund`, form)).text)![1]!
  for (const _ of [1, 2]) expect((await submit(`${path}/refund`, { ...form, confirm })).status).toBe(303)
  await expect
    .poll(async () => (await admin(path)).text)
    .toMatch(/Refund \$10.00 through Stripe[^]*It is too old/)
  expect((await admin('/admin')).text).toContain('failed. Try again')
  account.intercept = () => undefined
  const again = { key: 'second-key', revision: '5', status: 'refunded', amount: '10.00' }
  for (const _ of [1, 2]) expect((await submit(path, again)).status).toBe(303)
  expect((await submit(path, { ...again, key: 'another-tab' })).status).toBe(409)
  await expect.poll(read).toMatchObject({ refunded: { amount: 1_000 }, balance: { amount: 0 } })
  expect(account.refunds).toHaveLength(1)
  // A later debt does not reopen the failure, whose email is still listed.
  await app.node.orders.change(id as OrderId, { to: 'credited', amount: 500 })
  expect((await admin(path)).text).not.toContain('has not received this money')
  expect((await admin('/admin')).text).not.toContain('failed. Try again')
  expect((await admin('/admin/mail')).text).toContain('The refund for order S-000001 has failed')
})

test('a refund that is refused because of a dispute is not to be sent another way', async () => {
  const { account, id, admin, pay } = await start()
  await pay()
  account.intercept = ({ method }) =>
    method === 'POST' ? errorResponse(400, 'x', 'TRANSACTION_DISPUTED') : undefined
  const json = { reference: 'r', amount: usd(1_000) }
  expect((await admin(`/api/admin/orders/${id}/refunds`, { json })).json).toHaveProperty('refunding')
  const show = async () => (await admin(`/admin/orders/${id}`)).text
  await expect.poll(show).toContain('The payment was disputed. Don’t send the money another way')
  expect(await show()).not.toContain('TRANSACTION_DISPUTED')
  expect((await admin('/admin')).text).not.toContain('failed. Try again')
})

test('a lost dispute makes the order unpaid and a later win makes it paid again, and neither sends a refund email', async () => {
  const { account, app, id, admin, read, pay, deliver } = await start({}, { email: 'ada@example.org' })
  await pay()
  const payment = (await app.node.orders.get(id as OrderId)).order.history.at(-1)!.reference!
  account.dispute(payment, 'lost')
  await deliver()
  expect(await read()).toMatchObject({ status: 'placed', holds: ['disputed'], balance: usd(12_999) })
  expect((await admin(`/admin/orders/${id}`)).text).toMatch(/>Unpaid<[^]*Charged back/)
  account.dispute(payment, 'won')
  await deliver()
  expect(await read()).toMatchObject({ status: 'paid', payment: 'paid' })
  expect(await readMails(app)).toHaveLength(2)
})

test('during a dispute, staff are told not to refund; if they record a refund anyway and the dispute is lost, the customer owes the excess', async () => {
  const { account, app, id, admin, read, deliver, pay } = await start()
  await pay()
  const payment = String((await read())['history']!.at(-1)!['reference'])
  await admin(`/api/admin/orders/${id}/cancel`, { method: 'POST' })
  account.dispute(payment)
  await deliver()
  const refund = (manual: boolean) =>
    admin(`/api/admin/orders/${id}/refunds`, { json: { reference: 'a', amount: usd(12_999), manual } })
  expect((await refund(false)).json['detail']).toMatch(/send no money/)
  const { text } = await admin(`/admin/orders/${id}`)
  expect(text).toContain('Send no money')
  expect(/another way|through Stripe/.test(text)).toBe(false)
  await refund(true)
  account.dispute(payment, 'lost')
  await deliver()
  expect(await read()).toMatchObject({
    refunded: usd(25_998),
    balance: usd(12_999),
    payment: 'repayment-due',
  })
  expect((await (await AdminClient.at(app)).get('/admin')).text).toContain('open=unresolved')
})

test('during an inquiry (a dispute that still allows refunds), the order page offers a refund through Stripe', async () => {
  const { account, id, admin, deliver, pay } = await start()
  await pay()
  await admin(`/api/admin/orders/${id}/cancel`, { method: 'POST' })
  account.dispute('pi_1', 'warning_needs_response')
  await deliver()
  const { text } = await admin(`/admin/orders/${id}`)
  expect(text).toMatch(/Stripe allows a refund[^]*Refund \$129.99 through Stripe/)
  expect(text).not.toContain('Send no money')
  await admin(`/api/admin/orders/${id}/refunds`, { json: { reference: 'a', amount: usd(12_999) } })
  await expect.poll(() => account.refunds).toMatchObject([{ amount: 12_999 }])
})

test('the payment link leads to the voucher if the shopper has chosen one and not paid it yet', async () => {
  const { account, app, id, admin, read, pay, deliver, openPaymentPage } = await start()
  await pay('voucher')
  const { text } = await followLink(app, account.sessions[0]!.success_url!)
  expect(text).toContain('View payment instructions')
  expect(text).not.toContain('need to do anything')
  expect((await openPaymentPage()).headers.get('refresh')).toBe(`0; url=${account.pageUrl}/voucher/pi_1`)
  expect((await admin(`/admin/orders/${id}`)).text).toContain('Stripe is waiting for the customer')
  account.settleDebit(account.sessions[0]!.id, 'succeeded')
  await deliver()
  expect(await read()).not.toHaveProperty('isShopperActionNeeded')
})

test('after switching to a live key, the dashboard lists earlier test payments until they are refunded', async () => {
  const { stripe, account, id, admin, pay } = await start()
  await pay()
  expect((await admin('/admin')).text).toContain('They count in your books')
  stripe.useKey((account.key = 'sk_live_fake'))
  expect((await admin('/admin')).text).toContain('a test payment of $129.99')
  expect((await admin(`/admin/orders/${id}`)).text).toContain('no money has arrived')
  await admin(`/api/admin/orders/${id}/refunds`, {
    json: { reference: 'test', amount: usd(12_999), manual: true },
  })
  expect((await admin('/admin')).text).not.toContain('a test payment of')
})

test.for([
  { first: 'lamp', sequence: [0, 1] },
  { first: 'goodwill', sequence: [1, 0] },
])(
  'if two refunds of the same amount are pending and the one for the $first succeeds first, each email names its own items',
  async ({ sequence }) => {
    const { account, app, id, pay, deliver, read } = await start({}, { email: 'ada@example.org' })
    await pay()
    await app.node.orders.change(id as OrderId, { to: 'shipped' })
    account.refundStatus = 'pending'
    const lamp = { lines: [{ line: 0, quantity: 1 }], fee: 11_999 }
    for (const [reference, refund] of Object.entries({ lamp, goodwill: { amount: 1_000 } })) {
      await app.node.refunds.create(id as OrderId, { to: 'refunded', reference, ...refund }, false)
      await app.node.refunds.awaitResponses(id as OrderId)
    }
    expect(account.refunds).toMatchObject([{ amount: 1_000 }, { amount: 1_000 }])
    for (const index of sequence) {
      account.settleRefund(account.refunds[index]!, 'succeeded')
      await deliver()
    }
    const mails = (await readMails(app)).filter(({ subject }) => /refund/i.test(subject))
    const named = mails.map(({ text }) => (/lamp/i.test(text) ? 0 : 1))
    expect(named, 'the refund that each email describes').toEqual(sequence)
    expect(JSON.stringify(await read()), 'the API').not.toContain('"request"')
  },
)

/** Stripe moves only amounts in KWD that end in 0, although prices and typed amounts can end in any digit. */

import { expect, test } from 'vitest'
import { putCode } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, followLink, guest, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { signEvent, StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'

const kwd = (amount: number) => ({ amount, currency: 'KWD' })

/** Starts a shop in KWD that takes only Stripe, with a paid order of three vases at `price`. */
async function start(price = 4_255, prepare: (app: TestNode) => Promise<object> = async () => ({})) {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const { account } = stripe
  const { app } = await startShop({ nodeConfig: { currency: 'KWD' }, stripe: stripe.gateway })
  const vase = { title: 'Vase', variants: [{ sku: 'VASE', price: kwd(price) }] }
  await fetchFrom(app, '/api/admin/products/vase', { method: 'PUT', headers: asAdmin, json: vase })
  const more = await prepare(app)
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'VASE', quantity: 3 } })
  const body = { ...more, hash: '*', paymentMethod: 'online', contact: { email: 'ada@example.org' } }
  const { json } = await fetchFrom(app, '/api/orders', {
    token,
    headers: { 'idempotency-key': 'key' },
    json: body,
  })
  const id = String(json['id'])
  await followLink(app, String(json['paymentUrl']))
  account.pay(account.sessions[0]!.id)
  const event = signEvent(account.events.at(-1)!)
  const headers = { 'stripe-signature': event.signature }
  await fetchFrom(app, '/api/stripe/webhook', { headers, type: 'application/json', body: event.body })
  const call = (path: string, sent?: object) =>
    fetchFrom(app, `/api/admin/orders/${id}${path}`, { headers: asAdmin, json: sent })
  const read = async () => (await call('')).json
  const listRefunds = () => account.refunds.map(({ amount }) => amount)
  return { app, id, account, call, read, listRefunds }
}

test('a total of 12.765 is paid in full with 12.760, and its customer gets no email about a change', async () => {
  const { app, account, read } = await start()
  expect(account.sessions).toMatchObject([{ amount_total: 12_760, currency: 'kwd' }])
  expect(await read()).toMatchObject({ status: 'paid', paid: kwd(12_760), credited: kwd(5), balance: kwd(0) })
  expect(await readMails(app)).toHaveLength(2)
})

test('refunds of single items are rounded up, and together return exactly the payment', async () => {
  const { call, read, listRefunds } = await start()
  const lines = [{ line: 0, quantity: 1 }]
  expect((await call('/refunds/preview', { lines })).json).toMatchObject({ amount: kwd(4_260) })
  for (const reference of ['a', 'a', 'b', 'c'])
    expect((await call('/refunds', { reference, lines })).status).toBeLessThan(300)
  await expect.poll(read).toMatchObject({ status: 'refunded', refunded: kwd(12_760), balance: kwd(0) })
  expect(listRefunds()).toEqual([4_260, 4_260, 4_240])
})

test('an order from before feature level 4, whose discount is not rounded, is paid and refunded too', async () => {
  const { account, call, read, listRefunds } = await start(4_250, async ({ host, node }) => {
    host.stores.shop.pricing.amountStep = () => undefined
    await putCode(node, 'SALE', { value: { type: 'percent', percent: '15' } })
    return { discountCode: 'SALE' }
  })
  expect(await read()).toMatchObject({ status: 'paid', discount: kwd(1_913), credited: kwd(7) })
  expect(account.sessions).toMatchObject([{ amount_total: 10_830 }])
  await call('/refunds', { reference: 'a', lines: [{ line: 0, quantity: 1 }] })
  await expect.poll(listRefunds).toEqual([3_620])
})

test('the API refuses an amount that Stripe can’t refund, unless staff have sent it themselves', async () => {
  const { call, read } = await start()
  const refused = await call('/refunds', { reference: 'a', amount: kwd(1_003) })
  expect(refused.status).toBe(409)
  expect(refused.text).toContain('only multiples of 10 minor units, such as 1010')
  expect(await read()).toMatchObject({ credited: kwd(5) })
  expect((await call('/refunds', { reference: 'a', amount: kwd(1_003), manual: true })).status).toBe(200)
})

test('the refund form and the button for what is due show the rounded amount, and send it', async () => {
  const { app, id, call, read, listRefunds } = await start()
  const clerk = await AdminClient.at(app)
  const path = `/admin/orders/${id}`
  const form = { key: 'first-key', revision: '4', amount: '1.003' }
  const { text } = await clerk.post(`${path}/refund`, form)
  expect(text).toMatch(/Rounding[^]*0\.007[^]*Refund KWD\s1\.010/)
  const confirm = /name="confirm" value="([^"]+)"/.exec(text)![1]!
  expect((await clerk.post(`${path}/refund`, { ...form, confirm })).status).toBe(303)
  await expect.poll(read).toMatchObject({ refunded: kwd(1_010), balance: kwd(0) })
  await call('/credits', { reference: 'c', amount: kwd(501) })
  expect((await clerk.get(path)).text).toMatch(/Refund KWD\s0\.510 through Stripe/)
  await clerk.post(path, { key: 'second-key', revision: '7', status: 'refunded', amount: '0.510' })
  await expect.poll(read).toMatchObject({ refunded: kwd(1_520), balance: kwd(0) })
  expect(listRefunds()).toEqual([1_010, 510])
})

/** What a gift card leaves to pay can be paid online. */

import { expect, test } from 'vitest'
import { zloty } from '#test/fixtures/currencies.ts'
import { fetchFrom, guest } from '#test/fixtures/shop.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { callAdmin, contact, euros, issue, order, readBalance, startCardShop } from './card-shop.ts'

async function startWithStripe() {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const { app } = await startCardShop({ gateways: [stripe.gateway] })
  return { app, account: stripe.account }
}

test.for([
  ['PLN', 4.25, 10],
  ['SEK', 11, 400],
  ['GBP', 0.86, 10],
] as const)('a rest in %s reaches the minimum of an account in euros', async ([currency, rate, short]) => {
  const { app, account } = await startWithStripe()
  // Stripe's rate is 5% worse than the shop's.
  account.settlement = { currency: 'eur', rate: 0.95 / rate }
  const rates = { rate: String(rate), bookRate: String(rate) }
  await app.node.currency.put({ ...zloty, ...rates, code: currency, isEnabled: true, languages: [] })
  const { token } = await guest(app)
  const post = (path: string, json: object) =>
    fetchFrom(app, `/api/${path}?currency=${currency}`, { token, json, headers: { 'idempotency-key': path } })
  await post('cart/items', { sku: 'BOOK', quantity: 1 })
  const total = Number((await post('cart/quote', { contact })).json['total']!['amount'])
  const { code } = await issue(app, 0, { amount: { amount: total - short, currency } })
  const { json: quote } = await post('cart/quote', { contact, giftCards: [code] })
  const giftCards = [{ code, amount: quote['giftCards']![0]!['amount'] }]
  const { json: placed } = await post('orders', { hash: quote['hash'], contact, giftCards })
  await fetchFrom(app, `/orders/${String(placed['id'])}/pay`, { token })
  expect(account.sessions).toMatchObject([{ amount_total: quote['amountDue']!['amount'] }])
  expect(account.sessions[0]!.amount_total! / rate).toBeLessThan(60)
})

test('a card that staff enter for an order leaves Stripe its minimum too', async () => {
  const { app } = await startWithStripe()
  const { id } = await order(app, { BOOK: 1 })
  const card = await issue(app, 2_670)
  const { json } = await callAdmin(app, `orders/${id}/gift-card-payments`, { code: card.code })
  expect([json['balance'], await readBalance(app, card.id)]).toMatchObject([euros(50), 30])
})

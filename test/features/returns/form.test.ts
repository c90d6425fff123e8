/** What the customer's form says about prices and time. */

import { expect, test } from 'vitest'
import { listDeadlinesMs, countOffered } from '#features/returns/node/returns.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { toWords } from '#test/features/gift-cards/card-shop.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, shirt } from '#test/fixtures/shop.ts'
import { mailingShop } from '#test/http/shop/mail/mailbox.ts'
import { buy, offerReturns, one, review, start, variantOf } from './return-shop.ts'

/** Orders two shirts in S for $49 each, plus 10% tax, in a shop where M costs `amount`. */
async function startWithSize(amount: number, isDiscounted = false) {
  const app = await mailingShop()
  await offerReturns(app)
  const variants = [shirt.variants[0], { ...shirt.variants[1], price: { amount, currency: 'USD' } }]
  const headers = { ...asAdmin, 'If-Match': '*' }
  await fetchFrom(app, '/api/admin/products/shirt', { method: 'PUT', headers, json: { ...shirt, variants } })
  if (isDiscounted) await putCode(app.node, 'HALF', { value: { type: 'percent', percent: '50' } })
  const customer = await buy(app, isDiscounted ? { discountCode: 'HALF' } : {})
  const typed = {
    key: 'k',
    'quantity-0': '1',
    'reason-0': 'too-small',
    'exchangeFor-0': variantOf(app, 'SHIRT-M'),
  }
  return { app, ...customer, typed }
}

test('the form has each item’s photo, price and last day, and each size’s difference in price', async () => {
  const { app, id, token } = await startWithSize(5_900)
  const page = await fetchFrom(app, `/orders/${id}/return`, { token })
  expect(page.text).toMatch(/return-offers[^]*<img/)
  expect(toWords(page)).toMatch(/Linen Shirt – S \$49.00 Request a return by .*Exchange for M \(\+\$10.00\)/)
})

test.for([
  { amount: 5_900, isDiscounted: false, cost: 1_100, text: 'To pay for the exchange $11.00' },
  { amount: 5_900, isDiscounted: true, cost: 550, text: 'To pay for the exchange $5.50' },
  { amount: 3_900, isDiscounted: false, cost: -1_100, text: 'Credit from the exchange $11.00' },
])('"$text" is shown before the request is recorded, and is what the exchange then costs', async (wanted) => {
  const { app, typed, post, read, states } = await startWithSize(wanted.amount, wanted.isDiscounted)
  for (const seen of [{}, { cost: '1' }] as Record<string, string>[])
    expect(toWords(await post('/return', { ...typed, ...seen }))).toContain(wanted.text)
  expect(await states()).toEqual([])
  for (const _ of [1, 2])
    expect((await post('/return', { ...typed, cost: String(wanted.cost) })).status).toBe(303)
  expect(await states()).toEqual(['requested'])
  await (await review(app, (await read())['items']![0]!.id, 'exchange')).confirm()
  const { items } = await app.node.orders.list({ limit: 2 })
  expect(getLedger(items[0]!).balance + getLedger(items[1]!).balance).toBe(wanted.cost)
})

test('an exchange at the same price is recorded at once', async () => {
  const { typed, post } = await startWithSize(4_900)
  expect((await post('/return', typed)).status).toBe(303)
})

test('the amounts include a refund’s tax, and never the price of a variant that is not offered', async () => {
  const { app, post } = await start()
  expect(toWords(await post('/return/cost', { 'quantity-0': '1' }))).toContain('items to refund $53.90')
  const other = await post('/return/cost', { 'quantity-0': '1', 'exchangeFor-0': variantOf(app, 'LAMP') })
  expect(toWords(other)).not.toMatch(/the exchange|to refund/)
})

test('the deadline of a line in two parcels is the first parcel’s, until its unit is requested', async () => {
  const { app, id, ask } = await start({ shipped: 1 })
  await app.node.orders.change(id, { to: 'shipped' })
  await ask([one])
  const stored = (await app.node.orders.get(id)).order
  const days: Record<string, string> = { 'partially-shipped': '2026-01-01', shipped: '2026-01-11' }
  const history = listEntries(stored).map((entry) => ({ ...entry, at: days[entry.kind] ?? entry.at }))
  const order = { ...stored, history }
  const { items } = await app.node.withdrawals.list({ order: id, limit: 1 })
  const nowMs = Date.parse('2026-01-20')
  const [first] = listDeadlinesMs(order, [], 30, nowMs)
  expect([first!, first! + 1].map((atMs) => countOffered(order, [], 30, atMs))).toEqual([[2], [1]])
  expect(listDeadlinesMs(order, [{ ...items[0]!, receivedAt: '2026-01-15' }], 30, nowMs)).toEqual([
    Date.parse('2026-02-16'),
  ])
})

/** Payments, refunds, credits, cancellation and corrections through the admin API. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { contact, startPricedShop, usd } from '#test/http/priced-shop.ts'

const total = 31_089
const oneLamp = [{ line: 0, quantity: 1 }]

test('a partial payment leaves a balance due, and an overpayment makes a refund due', async () => {
  const { send } = await startPricedShop()
  const short = { reference: 'p1', amount: usd(30_000) }
  const first = await send('/payments', short)
  expect(first.json).toMatchObject({ status: 'placed', payment: 'partially-paid', balance: usd(1_089) })
  const double = await send('/payments', { reference: 'p2', amount: usd(total) })
  expect(double.json).toMatchObject({ status: 'paid', payment: 'refund-due', balance: usd(-30_000) })
  expect((await send('/payments', short)).json).toEqual(first.json)
  expect((await send('/payments', { ...short, amount: usd(1) })).json).toMatchObject({
    status: 409,
    errors: [{ path: 'reference' }],
  })
  const back = await send('/refunds', { reference: 'r1', amount: usd(30_000) })
  expect(back.json).toMatchObject({ status: 'paid', payment: 'paid', credited: usd(0), balance: usd(0) })
})

test('a refund matches its preview and restocks only once if retried, and each refund event has the order’s amounts at that time', async () => {
  const { app, send, countLamps } = await startPricedShop()
  await send('/payments', { reference: 'p', amount: usd(total) })
  await send('', { status: 'shipped' }, 'PATCH')
  const preview = await send('/refunds/preview', { lines: oneLamp, shipping: true })
  expect(preview.json).toMatchObject({
    amount: usd(13_369),
    credit: { shipping: usd(500) },
    refundable: usd(total),
  })
  const refund = { reference: 'r1', lines: oneLamp, shipping: true, restock: true }
  const headers = { 'if-match': preview.headers.get('etag') }
  await send('/refunds', refund, 'POST', headers)
  expect((await send('/refunds', refund, 'POST', headers)).json).toMatchObject({
    status: 'shipped',
    payment: 'partially-refunded',
    refunded: usd(13_369),
    lines: [
      { discount: usd(2_600), taxRate: '10', tax: usd(2_340), returned: 1 },
      { tax: usd(441), returned: 0 },
    ],
  })
  expect((await send('/refunds', { reference: 'r2', amount: usd(1) }, 'POST', headers)).status).toBe(412)
  await send('', { status: 'refunded', reference: 'r3' }, 'PATCH')
  expect(await countLamps()).toBe(9)
  const feed = await fetchFrom(app, '/api/admin/events?types=order.refunded', { headers: asAdmin })
  expect(feed.json['items']?.map((event) => event['data']?.['order'])).toMatchObject([
    { status: 'shipped', refunded: usd(13_369), lines: [{ returned: 1 }, { returned: 0 }] },
    { status: 'refunded', refunded: usd(total), lines: [{ returned: 2 }, { returned: 1 }] },
  ])
})

test('an invalid order change gets an error that names the field and its limit, and changes nothing', async () => {
  const { send, read } = await startPricedShop()
  await send('/payments', { reference: 'p', amount: usd(10_000) })
  const wrong: [string, object, number, string, number?][] = [
    ['/refunds', { amount: usd(10_001) }, 409, 'amount', 10_000],
    ['/refunds/preview', { amount: usd(10_001) }, 409, 'amount', 10_000],
    ['/refunds', { lines: [...oneLamp, { line: 0, quantity: 2 }] }, 409, 'lines.1.quantity', 1],
    ['/refunds', { lines: [{ line: 2, quantity: 1 }] }, 409, 'lines.0.line', 1],
    ['/refunds', { lines: oneLamp }, 409, 'lines'],
    ['/refunds', { lines: [] }, 400, 'amount'],
    ['/credits', { shipping: true, amount: usd(total) }, 409, 'amount', total - 500],
    ['/payments', { amount: usd(0) }, 400, 'amount.amount'],
    ['/payments', { amount: { amount: 1, currency: 'EUR' } }, 400, 'amount.currency'],
  ]
  for (const [route, body, status, path, max] of wrong) {
    const { json } = await send(route, { reference: 'new', ...body })
    expect(json['status']).toEqual(status)
    expect(json['errors']?.[0]?.['path']).toEqual(path)
    expect(json['max']).toEqual(max)
  }
  expect((await read())['history']).toHaveLength(3)
})

test('crediting all of an unpaid order cancels it, and counts as a cancellation', async () => {
  const { app, send, countLamps } = await startPricedShop()
  const lines = [
    { line: 0, quantity: 2 },
    { line: 1, quantity: 1 },
  ]
  const { json } = await send('/credits', { reference: 'c', lines, shipping: true })
  expect(json).toMatchObject({ status: 'cancelled', credited: usd(total), balance: usd(0) })
  expect(await countLamps()).toBe(10)
  const { text } = await fetchFrom(app, '/metrics', { headers: asAdmin })
  expect(text).toMatch(/orders_cancelled_total\S* 1\n[^]*orders_refunded_total\S* 0\n/)
})

test('a cancellation can skip restocking, and is idempotent', async () => {
  const { send, countLamps } = await startPricedShop()
  const first = await send('/cancel', { restock: false })
  expect(first.json['status']).toBe('cancelled')
  expect((await send('/cancel', {})).json).toEqual(first.json)
  expect(await countLamps()).toBe(8)
})

test('the contact can be corrected, but not its country', async () => {
  const { send } = await startPricedShop()
  const moved = { ...contact, address: '2 Main St' }
  await send('/contact', moved, 'PUT')
  expect((await send('/contact', moved, 'PUT')).json).toMatchObject({
    contact: moved,
    history: [{}, {}, { status: 'changed' }],
  })
  const abroad = await send(
    '/contact',
    { ...moved, country: 'CA', region: 'ON', postalCode: 'K1A 0B1' },
    'PUT',
  )
  expect(abroad.json).toMatchObject({ status: 409, errors: [{ path: 'country' }] })
})

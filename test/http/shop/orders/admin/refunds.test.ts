/** The admin pages for an order's money and address. */

import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder, readFormFields } from '#test/http/admin-client.ts'
import { startPricedShop, usd } from '#test/http/priced-shop.ts'

type Fields = { readonly [name: string]: string }

const toPlainText = (markup: string): string => markup.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ')

async function setUp(paid = 0) {
  const shop = await startPricedShop()
  if (paid > 0) await shop.send('/payments', { reference: 'p', amount: usd(paid) })
  const clerk = await AdminClient.at(shop.app)
  const path = `/admin/orders/${shop.id}`
  /** Fills in the refund form without JavaScript, and returns the summary and the fields that confirm it. */
  const review = async (typed: Fields, query = '') => {
    const form = readFormFields((await clerk.get(`${path}/refund${query}`)).text, 'refund')
    const { text } = await clerk.post(`${path}/refund`, { ...form, ...typed })
    const confirm = /name="confirm" value="([^"]*)"/.exec(text)?.[1] ?? ''
    return { summary: toPlainText(text), fields: { ...readFormFields(text, 'refund'), confirm } }
  }
  const show = async (page: string) => toPlainText((await clerk.get(page)).text)
  return { ...shop, clerk, path, review, show }
}

test('a partial payment is recorded with its amount, and an invalid amount shows an error and keeps the input', async () => {
  const { clerk, path, show, read } = await setUp()
  expect(await show(path)).toMatch(
    /the order expires on[^]*Discount \(TEN\) −\$30.90 Shipping \(Ground\) \$5.00/,
  )
  const form = readFormFields((await clerk.get(path)).text, 'paid')
  expect(form['amount']).toBe('310.89')
  for (const amount of ['0', '-5', '1.234', 'ten']) {
    const wrong = await clerk.post(path, { ...form, amount, reference: 'bank 7' })
    expect(wrong.status).toBe(400)
    expect(wrong.text).toContain('id="amount-error"')
    expect(readFormFields(wrong.text, 'paid')).toMatchObject({ amount, reference: 'bank 7' })
  }
  await clerk.post(path, { ...form, amount: '300', reference: 'bank 7' })
  expect(await read()).toMatchObject({ status: 'placed', balance: usd(1_089) })
  expect(await show(path)).toMatch(/Partially paid[^]*Paid \$300.00 Balance \$10.89/)
  expect(await show('/admin/orders?status=&payment=partially-paid')).toContain('S-000001')
  expect(await show('/admin/orders?status=&payment=paid')).not.toContain('S-000001')
})

test('a free order that was reported as paid and then canceled is refunded without an amount', async () => {
  const { app } = await stockedShop()
  const variants = [{ sku: 'LAMP', price: usd(0) }]
  await fetchFrom(app, '/api/admin/products/lamp', {
    method: 'PUT',
    headers: asAdmin,
    json: { title: 'Gift', variants },
  })
  const { id } = await placeGuestOrder(app, 'Ada')
  const api = `/api/admin/orders/${id}`
  for (const json of [{ status: 'paid', reference: 'p' }, { status: 'cancelled' }])
    await fetchFrom(app, api, { method: 'PATCH', headers: asAdmin, json })
  const clerk = await AdminClient.at(app)
  const path = `/admin/orders/${id}`
  await clerk.post(path, { ...readFormFields((await clerk.get(path)).text, 'refunded'), reference: 'r' })
  expect((await fetchFrom(app, `/api/orders/${id}`, { headers: asAdmin })).json).toMatchObject({
    status: 'refunded',
    payment: 'refunded',
    history: [{}, {}, { amount: usd(0) }, {}, { amount: usd(0) }],
  })
})

test('staff can refund an amount on a line or the shipping, and can later assign an earlier refund to items', async () => {
  const { clerk, path, send, review, show, read, countLamps } = await setUp(31_089)
  await send('', { status: 'shipped' }, 'PATCH')
  const tooMuch = await review({ shippingAmount: '5.01' })
  expect(tooMuch.summary).toContain('Enter at most $5.00, the rest of the shipping.')
  const { summary, fields } = await review({ 'reduction-1': '10', shippingAmount: '2' })
  expect(summary).toContain('Items $10.00 Shipping $2.00 Tax $1.00 Refund total $13.00')
  await clerk.post(`${path}/refund`, { ...fields, reference: 'scratch' })
  await send('/refunds', { reference: 'dashboard', amount: usd(12_869) })
  expect(await show(path)).toContain('$128.69 of the credits names no item.')
  const assignment = await review({ 'quantity-0': '1', restock: 'true' }, '?assign=true')
  expect(assignment.summary).toContain(
    'Items $116.99 Tax $11.70 Credited earlier −$128.69 Credit total $0.00',
  )
  await clerk.post(`${path}/refund`, assignment.fields)
  expect([await read(), await countLamps()]).toMatchObject([{ refunded: usd(14_169), balance: usd(0) }, 9])
  expect(await show(path)).not.toContain('names no item')
})

test('a refund is previewed, is applied only once if resubmitted, and appears on the shopper’s page and in the CSV export', async () => {
  const { app, clerk, path, id, token, review, show, read, countLamps } = await setUp(31_089)
  const { summary, fields } = await review({ 'quantity-0': '1', shipping: 'true', amount: '2' })
  expect(summary).toContain(
    'Items $116.99 Shipping $5.00 Tax $11.70 Additional amount $2.00 Refund total $135.69',
  )
  expect((await clerk.post(`${path}/refund`, fields)).text).toContain('id="reference-error"')
  for (let time = 0; time < 2; time += 1)
    expect((await clerk.post(`${path}/refund`, { ...fields, reference: 're' })).status).toBe(303)
  expect([await read(), await countLamps()]).toMatchObject([{ refunded: usd(13_569), balance: usd(0) }, 9])
  expect(await show(path)).toMatch(
    /Partially refunded[^]*1 × \$129.99[^]*1 × Brass Lamp, shipping \(\$5.00\), restocked −\$135.69/,
  )
  expect(await show(`${path}/slip`)).toMatch(/Shipping method: Ground[^]*Brass Lamp LAMP 1 /)
  const own = await fetchFrom(app, `/orders/${id}`, { token, headers: { accept: 'text/html' } })
  expect(toPlainText(own.text)).toMatch(/Refunded: \$135.69[^]*Paid \$310.89 Refunded \$135.69/)
  const csv = await fetchFrom(app, '/api/admin/orders/export', { headers: asAdmin })
  const whole = {
    Discount: '30.90',
    Shipping: '5.00',
    Tax: '27.81',
    Paid: '310.89',
    Refunded: '135.69',
    Credited: '135.69',
  }
  expect(parse(csv.text, { columns: true })).toMatchObject([
    { ...whole, 'Line discount': '26.00', 'Line tax rate': '10', 'Line tax': '23.40', 'Line returned': '1' },
    { 'Line number': '2', 'Line tax': '4.41', 'Credited tax': '11.88', 'Amount due': '0.00' },
  ])
})

test('a refund is refused if it differs from the summary that staff saw, or comes from a stale page', async () => {
  const { clerk, path, review, send, read } = await setUp(31_089)
  expect((await review({ 'quantity-0': '3' })).summary).toContain('Enter a quantity from 0 to 2.')
  expect((await review({ amount: '311' })).summary).toContain('Enter at most $310.89')
  const { fields } = await review({ 'quantity-0': '1', reference: 're' })
  const edited = await clerk.post(`${path}/refund`, { ...fields, 'quantity-0': '2' })
  expect(edited.status).toBe(400)
  expect(edited.text).toContain('$257.38')
  await send('/refunds', { reference: 'other', lines: [{ line: 0, quantity: 1 }] })
  const stale = await clerk.post(`${path}/refund`, fields)
  expect(stale.status).toBe(409)
  expect(stale.text).toContain('has changed since you opened')
  expect(readFormFields(stale.text, 'refund')).toMatchObject({ 'quantity-0': '1', reference: 're' })
  expect((await read())['refunded']).toEqual(usd(12_869))
})

test('a restocking fee is allowed only after shipping and up to the items’ value, and a full refund returns it', async () => {
  const { clerk, path, review, send, show, read } = await setUp(31_089)
  const early = await send('/refunds', { reference: 'r', lines: [{ line: 0, quantity: 1 }], fee: usd(100) })
  expect(early.status).toBe(409)
  expect(await show(`${path}/refund`)).toEqual(expect.not.stringContaining('Restocking'))
  await send('', { status: 'shipped' }, 'PATCH')
  const excess = await send('/credits', {
    reference: 'c',
    lines: [{ line: 0, quantity: 1 }],
    fee: usd(11_700),
  })
  expect(excess.status).toBe(409)
  expect(excess.json['max']).toBe(11_699)
  expect((await review({ 'quantity-0': '1', fee: '117' })).summary).toContain('Enter at most $116.99')
  const { summary, fields } = await review({ 'quantity-0': '1', fee: '10', reference: 're' })
  expect(summary).toContain('Items $116.99 Restocking fee −$10.00 Tax $10.70 Refund total $117.69')
  await clerk.post(`${path}/refund`, fields)
  expect(await read()).toMatchObject({ refunded: usd(11_769), balance: usd(0) })
  expect(await show(path)).toContain('1 × Brass Lamp, less a fee of $10.00')
  await send('', { status: 'refunded', reference: 'all' }, 'PATCH')
  expect(await read()).toMatchObject({ status: 'refunded', refunded: usd(31_089), balance: usd(0) })
})

test('a return on an unpaid order is recorded as a credit, and is deducted from the sales figures', async () => {
  const { clerk, path, review, send, show, countLamps } = await setUp()
  await send('', { status: 'shipped' }, 'PATCH')
  const { summary, fields } = await review({ restock: 'false' }, '?all=true')
  expect(summary).toContain('Credit total $310.89 No money is sent back. The customer then owes $0.00.')
  expect((await clerk.post(`${path}/refund`, fields)).status).toBe(303)
  expect(await show(path)).toEqual(expect.stringContaining('S-000001 Returned'))
  expect(await countLamps()).toBe(8)
  expect((await clerk.get(`${path}/refund`)).status).toBe(303)
  expect(await show('/admin')).not.toContain('$310.89')
})

test('a canceled order is refunded from its page, but not by more than was paid', async () => {
  const { clerk, path, read, countLamps } = await setUp(10_000)
  await clerk.post(path, { status: 'cancelled', key: 'k', restock: 'false' })
  const form = { ...readFormFields((await clerk.get(path)).text, 'refunded'), reference: 're' }
  expect((await clerk.post(path, { ...form, amount: '100.01' })).text).toContain('Enter at most $100.00.')
  await clerk.post(path, form)
  expect((await read())['status']).toBe('refunded')
  expect(await countLamps()).toBe(8)
})

test('when staff correct an order’s address, it is validated by its country’s rules', async () => {
  const { clerk, path, show } = await setUp()
  const form = {
    ...readFormFields((await clerk.get(`${path}/address`)).text, 'box correction'),
    address: '2 Elm St',
  }
  const wrong = await clerk.post(`${path}/address`, { ...form, postalCode: '1', email: 'ada' })
  expect(wrong.status).toBe(400)
  expect(wrong.text.match(/class="error"/g)).toHaveLength(2)
  expect(wrong.text).toContain('2 Elm St')
  for (let time = 0; time < 2; time += 1) expect((await clerk.post(`${path}/address`, form)).status).toBe(303)
  expect(await show(path)).toMatch(/Address corrected by Zoë[^]*2 Elm St/)
  expect((await clerk.post(`${path}/address`, { ...form, address: '3 Oak St' })).status).toBe(409)
})

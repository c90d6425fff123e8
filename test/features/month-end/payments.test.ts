/** The list of a month's payments, and its sums. */

import { parse } from 'csv-parse/sync'
import { sumBy } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import {
  callAdmin,
  contact,
  euros,
  issue,
  order,
  startCardShop,
  toWords,
} from '#test/features/gift-cards/card-shop.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { buyerContact, buyLamps, configure, returnLamp } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, followLink, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { StripeConnection, signEvent } from '#test/fixtures/stripe/connection.ts'
import { openShopAt } from '#test/formats/backups/exchanges.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import type { OrderId, UserId } from '#util/ids.ts'

type Row = Record<string, string>

async function readFile(app: TestNode, query = '', table = 'payments'): Promise<Row[]> {
  const { text } = await callAdmin(app, `month-end/export?table=${table}${query}`)
  return parse<Row>(text, { columns: true, bom: true })
}

const sumColumn = (rows: readonly Row[], column: string): number =>
  sumBy(rows, (row) => Math.round(100 * Number(row[column])))
const toLines = (rows: readonly Row[], ...columns: string[]): string[] =>
  rows.map((row) => columns.map((column) => row[column]).join('|'))

test('the list explains the open balances of each currency, with voids, gift cards, an exchange and an erasure', async () => {
  const { app } = await startCardShop()
  const { orders, currency } = app.node
  await currency.put({
    ...zloty,
    account: { holder: 'Basar', iban: 'PL61109010140000071219812874', bic: '', bank: '' },
  })
  const card = await issue(app, 5_000)
  const mixed = (await order(app, { JACKET: 1 }, [card.code])).id as OrderId
  await orders.change(mixed, { to: 'paid', reference: 'typo', amount: 1_000 })
  await orders.change(mixed, { to: 'payment-voided', reference: 'typo' })
  await orders.change(mixed, { to: 'paid', reference: '=first', amount: 6_000 })
  await orders.change(mixed, { to: 'paid', reference: 'second', amount: 4_000 })
  await orders.change(mixed, { to: 'shipped' })
  await orders.change(mixed, { to: 'refunded', reference: 'back', amount: 12_000 })
  const { token, user } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'JACKET', quantity: 1 } })
  const { id: foreign } = (
    await orders.place(user as UserId, { key: 'k', hash: '*', contact, currency: 'PLN' })
  ).order
  await orders.change(foreign, { to: 'paid', reference: 'przelew' })
  await orders.change(foreign, { to: 'shipped' })
  await orders.change(foreign, { to: 'charged-back', reference: 'wrong', amount: 850 })
  await orders.change(foreign, { to: 'refund-voided', reference: 'wrong' })
  await orders.change(foreign, { to: 'charged-back', reference: 'debit', amount: 4_250 })
  const exchanged = (await order(app, { MUG: 10 })).id as OrderId
  await orders.change(exchanged, { to: 'paid', reference: 'mugs' })
  await orders.change(exchanged, { to: 'shipped' })
  const exchange = await fetchFrom(app, `/api/admin/orders/${exchanged}/exchanges`, {
    headers: { ...asAdmin, 'idempotency-key': 'x' },
    json: { returns: [{ line: 0, quantity: 1 }], lines: [{ sku: 'BOOK', quantity: 1 }] },
  })
  await orders.change(String(exchange.json['id']) as OrderId, { to: 'shipped' })
  await callAdmin(app, 'erasures', { email: contact.email })

  const rows = await readFile(app)
  expect(
    toLines(rows, 'Kind', 'Amount', 'Currency', 'Method', 'Reference', 'Order', 'Invoice', 'Book amount'),
  ).toEqual([
    'payment|50.00|EUR|gift-card||S-000001|INV-000001|50.00',
    'payment|10.00|EUR|bank-transfer|typo|S-000001|INV-000001|10.00',
    'payment-voided|-10.00|EUR|bank-transfer|typo|S-000001|INV-000001|-10.00',
    "payment|60.00|EUR|bank-transfer|'=first|S-000001|INV-000001|60.00",
    'payment|40.00|EUR|bank-transfer|second|S-000001|INV-000001|40.00',
    'refund|-100.00|EUR|bank-transfer|back|S-000001|INV-000001|-100.00',
    'refund|-20.00|EUR|gift-card|back|S-000001|INV-000001|-20.00',
    'payment|660.99|PLN||przelew|S-000002|INV-000002|155.53',
    'chargeback|-8.50|PLN||wrong|S-000002|INV-000002|-2.00',
    'chargeback-voided|8.50|PLN||wrong|S-000002|INV-000002|2.00',
    'chargeback|-42.50|PLN||debit|S-000002|INV-000002|-10.00',
    'payment|120.00|EUR|bank-transfer|mugs|S-000003|INV-000003|120.00',
  ])
  const [billed, open] = [await readFile(app, '', 'currencies'), await readFile(app, '', 'balances')]
  for (const code of ['EUR', 'PLN']) {
    const sum = (table: Row[], column: string) =>
      sumColumn(
        table.filter((row) => row['Currency'] === code),
        column,
      )
    expect(sum(billed, 'Gross') - sum(rows, 'Amount')).toBe(sum(open, 'Balance'))
  }
  expect((await callAdmin(app, 'month-end')).json['giftCards']).toMatchObject([
    { spent: euros(-5_000), returned: euros(2_000) },
  ])
  expect((await callAdmin(app, 'month-end/payments')).json['rows']).toMatchObject([
    { method: 'bank-transfer', payments: euros(22_000), refunds: euros(-10_000), net: euros(12_000) },
    { method: 'gift-card', payments: euros(5_000), refunds: euros(-2_000), net: euros(3_000) },
    { chargebacks: { amount: -4_250 }, net: { amount: 61_849, currency: 'PLN' } },
  ])
  expect(toWords(await (await AdminClient.at(app)).get('/admin/month-end/payments'))).toMatch(
    /Bank transfer\W+EUR €220\.00 .€100\.00 €0\.00 €120\.00/,
  )
})

test('the list has what a gateway reports, with its provider and its ids', async () => {
  const { account, gateway } = new StripeConnection()
  await gateway.load()
  const { app } = await stockedShop({ stripe: gateway })
  await configure(app)
  const { id, token } = await buyLamps(app, { isPaid: false })
  const read = async () => (await fetchFrom(app, `/api/orders/${id}`, { token })).json
  const deliver = async () => {
    const { body, signature } = signEvent(account.events.at(-1)!)
    const headers = { 'stripe-signature': signature }
    await fetchFrom(app, '/api/stripe/webhook', { headers, type: 'application/json', body })
  }
  await followLink(app, String((await read())['paymentUrl']))
  account.pay(account.sessions[0]!.id)
  await deliver()
  await callAdmin(app, `orders/${id}/refunds`, { reference: 'r', amount: { amount: 1_000, currency: 'USD' } })
  await expect.poll(read).toMatchObject({ refunded: { amount: 1_000 } })
  for (const report of [
    () => account.refundInDashboard('pi_1', 500),
    () => account.settleRefund(account.refunds[1]!, 'failed'),
    () => account.dispute('pi_1', 'lost', 20_000),
    () => account.dispute('pi_1', 'lost', 15_000),
  ]) {
    report()
    await deliver()
  }
  expect(
    toLines(await readFile(app), 'Kind', 'Amount', 'Method', 'Provider', 'Reference', 'Invoice'),
  ).toEqual([
    'payment|264.88|online|Stripe|pi_1|INV-000001',
    'refund|-10.00|online|Stripe|re_1|INV-000001',
    'refund|-5.00|online|Stripe|re_2|INV-000001',
    'refund-reversed|5.00|online|Stripe|re_2|INV-000001',
    'chargeback|-200.00|online|Stripe|du_1|INV-000001',
    'chargeback-reversed|50.00|online|Stripe|du_1|INV-000001',
  ])
  const [payments, refunds, chargebacks, net] = [26_488, -1_000, -15_000, 10_488].map((amount) => ({
    amount,
  }))
  expect((await callAdmin(app, 'month-end/payments')).json['rows']).toMatchObject([
    { method: 'online', provider: 'Stripe', payments, refunds, chargebacks, net },
  ])
})

test('nothing that happens in January changes the list of December', async () => {
  await using shop = await openShopAt(Date.UTC(2026, 11, 31, 22, 57), null)
  const { app } = shop
  const { orders, payments } = app.node
  await app.node.catalog.change([replace('lamp', { variants: [variant('LAMP', 12_999)] })], 'test')
  await configure(app)
  const method = { enabled: true, instructions: 'Pay us' }
  await payments.configure({ bankTransfer: method, onDelivery: method }, null)
  const [part, whole] = [await buyLamps(app, { isPaid: false }), await buyLamps(app)]
  await orders.change(part.id, { to: 'paid', reference: 'deposit', amount: 5_000, receivedOn: '2026-11-30' })
  const december = await readFile(app, '&month=2026-12')
  const columns = ['Recorded on', 'Received on', 'Kind', 'Amount', 'Method', 'Invoice']
  expect(toLines(december, ...columns)).toEqual([
    '2026-12-31|2026-11-30|payment|50.00|bank-transfer|',
    '2026-12-31||payment|264.88|bank-transfer|INV-000001',
  ])
  // It is then past midnight in Berlin, but not in UTC.
  await shop.skip(180_000)
  await orders.change(part.id, { to: 'payment-voided', reference: 'deposit' })
  await callAdmin(app, `orders/${part.id}/payment-method`, { paymentMethod: 'on-delivery' }, 'PUT')
  const json = { reference: 'late', amount: { amount: 26_488, currency: 'USD' }, receivedOn: '2026-12-30' }
  await callAdmin(app, `orders/${part.id}/payments`, json)
  await orders.reissueInvoice(whole.id, 'INV-000001')
  await callAdmin(app, 'erasures', { email: buyerContact.email })
  expect(await readFile(app, '&month=2026-12')).toEqual(december)
  expect(await readFile(app, '&month=2026-11')).toEqual([])
  expect(toLines(await readFile(app, '&year=2027'), ...columns)).toEqual([
    '2027-01-01|2026-11-30|payment-voided|-50.00|bank-transfer|INV-000002',
    '2027-01-01|2026-12-30|payment|264.88|on-delivery|INV-000002',
  ])
})

test('the day of a payment is at most today, and a retry can’t change it', async () => {
  const { app } = await stockedShop()
  await configure(app)
  const { id } = await buyLamps(app, { isPaid: false })
  const pay = (receivedOn?: string) =>
    callAdmin(app, `orders/${id}/payments`, {
      reference: 'a',
      amount: { amount: 100, currency: 'USD' },
      receivedOn,
    })
  const clerk = await AdminClient.at(app)
  const enter = (receivedOn: string) =>
    clerk.post(`/admin/orders/${id}`, { status: 'paid', amount: '2', reference: 'b', receivedOn })
  for (const day of ['2999-01-01', '0025-01-01', '2025-02-30', '1.2.2025']) {
    expect((await pay(day)).status).toBe(400)
    expect((await enter(day)).text).toContain('Enter a day since 2000, and not after today.')
  }
  expect((await pay('2025-01-02')).json['history']).toContainEqual(
    expect.objectContaining({ receivedOn: '2025-01-02' }),
  )
  expect([(await pay('2025-01-02')).status, (await pay('2025-01-03')).status]).toEqual([200, 409])
  await enter('2025-01-04')
  expect(toLines(await readFile(app), 'Received on', 'Amount')).toEqual([
    '2025-01-02|1.00',
    '2025-01-04|2.00',
  ])
  expect((await clerk.get(`/admin/orders/${id}`)).text).toContain('Received on January 4, 2025')
})

test('after a partial refund, an order’s payments stand beside its original total', async () => {
  const { app } = await stockedShop()
  await configure(app)
  const { id } = await buyLamps(app)
  await returnLamp(app, id)
  expect(toWords(await (await AdminClient.at(app)).get(`/admin/orders/${id}`))).toContain(
    'Original total $264.88 Credited −$129.99 Total $134.89 Paid $264.88 Refunded $129.99 Balance $0.00',
  )
})

/** The orders of the recorded shop, and all that can happen to them. */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { signEvent as signPayPalEvent } from '#test/fixtures/paypal/account.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { adminToken, fetchFrom, followLink, guest } from '#test/fixtures/shop.ts'
import { signEvent } from '#test/fixtures/stripe/connection.ts'
import { company } from '#test/http/shop/invoices/documents.ts'
import { minuteMs } from '#util/durations.ts'
import { call, paypal, shop, stripe } from './client.ts'

/** Returns an amount of cents. */
export const usd = (amount: number) => ({ amount, currency: 'USD' })
/** One unit of an order's first line. */
export const one = [{ line: 0, quantity: 1 }]

/**
 * Orders as a new guest unless `as` is given, and in the shop's own language unless `language` is given.
 * `staff` sends a request about the order.
 */
export async function order(
  items: Record<string, number>,
  more: object = {},
  as?: { token: string },
  language?: string,
) {
  const shopper = as ?? { token: (await guest(shop.app)).token }
  for (const [sku, quantity] of Object.entries(items))
    await call('POST cart/items', { sku, quantity }, shopper)
  const contact = { ...buyerContact, email: `buyer-${randomUUID().slice(0, 4)}@example.org` }
  const request = { hash: '*', contact, shippingMethod: 'DHL', paymentMethod: 'bank-transfer', ...more }
  const query = language === undefined ? '' : `?language=${language}`
  const placed = await call(`POST orders${query}`, request, { ...shopper, from: '203.0.113.7' })
  const staff = (route: string, json?: object) =>
    call(route.replace(/ |$/, ` admin/orders/${placed['id']}`), json)
  const pay = () => staff('PATCH', { status: 'paid', reference: 'bank' })
  const edit = async (lines: readonly object[]) => {
    const path = `admin/orders/${placed['id']}`
    const etag = (await fetchFrom(shop.app, `/api/${path}`, { token: adminToken })).headers.get('etag')!
    await call(`PUT ${path}/lines`, { lines }, { headers: { 'if-match': etag } })
  }
  return { placed, shopper, staff, pay, edit }
}

async function deliverStripeEvent(): Promise<void> {
  const { body, signature } = signEvent(stripe.account.events.at(-1)!)
  const headers = { 'stripe-signature': signature }
  await call('POST stripe/webhook', undefined, { headers, type: 'application/json', body })
}

async function orderOnline(gateway: 'stripe' | 'paypal' = 'stripe') {
  const online = await order({ LAMP: 2 }, { paymentMethod: 'online' })
  await followLink(shop.app, `${online.placed['paymentUrl']}&gateway=${gateway}`)
  const sessions = gateway === 'stripe' ? stripe.account.sessions : paypal.account.orders
  return { ...online, session: sessions.at(-1)!.id }
}

/** Orders, and pays at Stripe. */
export async function payOnline(method?: 'debit' | 'voucher') {
  const online = await orderOnline()
  const payment = stripe.account.pay(online.session, method)!
  await deliverStripeEvent()
  return { ...online, payment }
}

/** Takes payments that staff record, and changes their orders. */
export async function sell(): Promise<void> {
  const business = await order(
    { LAMP: 1, TEA: 2 },
    { contact: { ...buyerContact, ...company }, discountCode: 'FIVE' },
  )
  await business.staff('PATCH', { status: 'shipped' })
  await business.staff('POST /payments', { reference: 'part', amount: usd(5_000) })
  await business.staff('POST /credits', { reference: 'dent', amount: usd(700) })
  await business.staff('PUT /contact', { ...buyerContact, ...company, company: 'Licht AG' })
  const invoices = await call(`GET admin/invoices?order=${business.placed['id']}&kind=invoice`)
  await call(`POST admin/invoices/${invoices['items']![0]!['number']}/reissue`)

  const swiss = {
    ...buyerContact,
    email: 'urs@example.org',
    country: 'CH',
    postalCode: '8001',
    city: 'Zürich',
  }
  const exported = await order({ 'SHIRT-S': 2 }, { contact: swiss, discountCode: 'SHIP' })
  await exported.pay()
  await exported.staff('PATCH', { status: 'shipped' })
  await exported.staff('POST /exchanges', {
    returns: one,
    restock: true,
    lines: [{ sku: 'SHIRT-M', quantity: 2 }],
  })
  const canadian = { ...swiss, country: 'CA', region: 'MB', postalCode: 'R3C 4T3', city: 'Winnipeg' }
  const returned = await order({ LAMP: 1 }, { contact: canadian })
  await returned.pay()
  await returned.staff('PATCH', { status: 'shipped' })
  await returned.staff('POST /refunds', {
    reference: 'r',
    lines: one,
    shipping: true,
    fee: usd(300),
    isReturn: true,
  })
  const withdrawal = { name: 'Urs', email: swiss.email, order: returned.placed['number'], items: 'The lamp' }
  await call('POST withdrawals', withdrawal, returned.shopper)
  const [newest] = (await call('GET admin/withdrawals'))['items']!
  await call(`PATCH admin/withdrawals/${newest!['id']}`, { status: 'resolved' })

  const edited = await order({ TEA: 1 }, { shippingMethod: 'Pickup' })
  await edited.edit([
    { line: 0, sku: 'TEA', quantity: 4 },
    { sku: 'COURSE', quantity: 1 },
  ])
  await edited.staff('POST /payments', { reference: 'too much', amount: usd(9_000) })
  await (await order({ TEA: 1 }, { paymentMethod: 'on-delivery' })).staff('PATCH', { status: 'shipped' })
  const regretted = await order({ TEA: 1 })
  await call(`POST orders/${regretted.placed['id']}/cancel`, undefined, regretted.shopper)
  await order({ TEA: 1 }, { paymentMethod: 'online' })
  const expired = await order({ LAMP: 1 }, { paymentMethod: 'online' })
  await shop.skip(7 * minuteMs)
  await expired.staff('POST /reopen')
  await expired.pay()
  const canceled = await order({ LAMP: 1 })
  await canceled.pay()
  await canceled.staff('POST /cancel', { restock: true })
  const lines = [{ sku: 'LAMP', quantity: 1, unitPrice: usd(9_999) }]
  const byPhone = await call('POST admin/orders', { lines, contact: buyerContact, shippingMethod: 'DHL' })
  await call(`POST admin/orders/${byPhone['id']}/payment-requests`)
}

/** Leaves orders in each state of a payment at Stripe. */
export async function sellWithStripe(): Promise<void> {
  const { account } = stripe
  const refunded = await payOnline()
  await refunded.staff('POST /refunds', { reference: 'a', lines: one })
  await until('Stripe has refunded', async () => (await refunded.staff('GET'))['refunded']!['amount'] !== 0)
  account.refundInDashboard(refunded.payment, 150)
  await deliverStripeEvent()
  for (const status of ['needs_response', 'lost'] as const) {
    account.dispute((await payOnline()).payment, status)
    await deliverStripeEvent()
  }
  account.refundStatus = 'pending'
  for (const reference of ['fails', 'stays pending']) {
    const count = account.refunds.length
    await (await payOnline()).staff('POST /refunds', { reference, amount: usd(1_000) })
    const refund = await until('Stripe has the refund', () => account.refunds[count])
    if (reference === 'fails') account.settleRefund(refund, 'failed')
    await deliverStripeEvent()
  }
  const givenBack = await payOnline()
  for (const kept of [undefined, 1_000]) {
    account.dispute(givenBack.payment, 'lost', kept)
    await deliverStripeEvent()
  }
  for (const statuses of [['warning_needs_response'], ['needs_response', 'won', 'under_review']] as const) {
    const { payment } = await payOnline()
    for (const status of statuses) {
      account.dispute(payment, status)
      await deliverStripeEvent()
    }
  }
  await payOnline('voucher')
  await payOnline('debit')
  await orderOnline()
}

async function deliverPayPalEvent(): Promise<void> {
  const { headers, body } = signPayPalEvent(paypal.account.events.at(-1)!)
  await call('POST gateways/paypal/webhook', undefined, { headers, type: 'application/json', body })
}

/** Leaves orders in each state of a payment at PayPal. */
export async function sellWithPayPal(): Promise<void> {
  const { account } = paypal
  const approve = async (outcome?: 'PENDING' | 'DECLINED') => {
    const online = await orderOnline('paypal')
    account.approve(online.session, outcome)
    await deliverPayPalEvent()
    return online
  }
  const refunded = await approve()
  await refunded.staff('POST /refunds', { reference: 'a', lines: one })
  await until('PayPal has refunded', async () => (await refunded.staff('GET'))['refunded']!['amount'] !== 0)
  account.refundInDashboard(refunded.session, 150)
  await deliverPayPalEvent()
  account.dispute((await approve()).session)
  await deliverPayPalEvent()
  for (const outcome of ['SELLER', 'BUYER', 'OFFER'] as const) {
    account.dispute((await approve()).session, outcome, outcome === 'OFFER' ? 2_000 : undefined)
    await deliverPayPalEvent()
  }
  account.reverse((await approve()).session)
  await deliverPayPalEvent()
  await approve('PENDING')
  await approve('DECLINED')
  await orderOnline('paypal')
}

/** Records what has happened to money and parcels, and undoes mistakes. */
export async function correctOrders(): Promise<void> {
  const mistaken = await order({ LAMP: 1, TEA: 2 })
  await mistaken.pay()
  await mistaken.staff('POST /payments/void', { reference: 'bank' })
  await mistaken.staff('POST /payments', { reference: 'right', amount: mistaken.placed['total'] })
  await mistaken.staff('POST /refunds', { reference: 'wrong', amount: usd(300) })
  await mistaken.staff('POST /refunds/void', { reference: 'wrong' })
  const { history } = await mistaken.staff('POST /credits', { reference: 'dent', amount: usd(200) })
  await mistaken.staff('POST /history/void', { entry: history!.length - 1 })

  const lost = await order({ TEA: 2 })
  await lost.pay()
  const parcel = { carrier: 'Courier', tracking: '7', url: 'https://courier.example/7' }
  await lost.staff('POST /shipments', { reference: 'a', ...parcel })
  await lost.staff('POST /chargebacks', { reference: 'returned', amount: lost.placed['total'] })
  await lost.staff('POST /write-off')

  const overshipped = await order({ TEA: 2 })
  await overshipped.pay()
  await overshipped.staff('POST /refunds', { reference: 'a', lines: one })
  await overshipped.staff('POST /shipments', {
    reference: 'b',
    lines: [{ line: 0, quantity: 2 }],
    hasLeft: true,
  })

  for (const isReleased of [true, false]) {
    const { placed, shopper, staff } = await order({ TEA: 1 }, { paymentMethod: 'on-delivery' })
    await call(`GET admin/shipments/pick-list?orders=${placed['id']}`)
    await call(`POST orders/${placed['id']}/cancel`, undefined, shopper)
    if (isReleased) await staff('DELETE /holds/cancellation-requested')
  }
  await (await order({ TEA: 1 }, { paymentMethod: 'on-delivery' })).staff('POST /confirm')
  await order({ TEA: 1 }, { paymentMethod: 'on-delivery' })
}

/** Changes an order's address and payment method, exchanges in a chain, and undoes an exchange. */
export async function changeOrders(): Promise<void> {
  const moved = await orderOnline()
  await moved.staff('PUT /contact', { ...buyerContact, email: 'moved@example.org', address: 'Ring 2' })
  await moved.staff('PUT /payment-method', { paymentMethod: 'on-delivery' })

  const exchange = async (id: unknown, sku: string) => {
    const path = `admin/orders/${String(id)}`
    await call(`PATCH ${path}`, { status: 'shipped' })
    return (await call(`POST ${path}/exchanges`, { returns: one, lines: [{ sku, quantity: 1 }] }))['id']
  }
  const first = await order({ LAMP: 1, TEA: 1 }, { discountCode: 'FIVE' })
  await first.pay()
  const third = await exchange(await exchange(first.placed['id'], 'SHIRT-S'), 'TEA')
  await call(`POST admin/orders/${third}/cancel`, { voidsReturn: true })

  const credited = await order({ TEA: 3 })
  await credited.staff('POST /credits', { reference: 'fewer', lines: one })
  await credited.pay()
}

/** Leaves a return of which one unit has arrived, one is waived and one is awaited, and an exchange. */
export async function awaitReturns(): Promise<void> {
  const { staff, pay } = await order({ LAMP: 4 })
  await pay()
  await staff('PATCH', { status: 'shipped' })
  await staff('POST /refunds', { reference: 'a', lines: [{ line: 0, quantity: 3 }], awaitsReturn: true })
  await staff('POST /returns/receive', { reference: 'b', lines: one, restock: true })
  await staff('POST /returns/waive', { reference: 'c', lines: one })
  await staff('POST /exchanges', { returns: one, lines: [{ sku: 'TEA', quantity: 1 }] })
  assert.equal((await staff('GET'))['awaitedReturns']!.length, 2)
}

/** Sells goods and a service without VAT to a company in Austria, and credits a part of the goods. */
export async function sellToEuCompany(): Promise<void> {
  const address = { country: 'AT', postalCode: '1010', city: 'Wien' }
  const contact = { ...buyerContact, ...address, company: 'Lampen GmbH', vatId: 'ATU13585627' }
  const sales = [
    { reason: 'intra-community', sku: 'LAMP', shippingMethod: 'DHL' },
    { reason: 'reverse-charge', sku: 'COURSE' },
  ]
  for (const { reason, sku, shippingMethod } of sales) {
    const taxExemption = { reason, proof: 'VIES consultation WAPIAAAA' }
    const lines = [{ sku, quantity: 2 }]
    const { id } = await call('POST admin/orders', { lines, contact, shippingMethod, taxExemption })
    await call(`PATCH admin/orders/${id}`, { status: 'paid', reference: 'bank' })
    await call(`POST admin/orders/${id}/refunds`, { reference: 'a', lines: one })
  }
}

/** Ships an order with payment on delivery, and then a second parcel that collects what an edit has added. */
export async function collectWithLaterParcel(): Promise<void> {
  const { staff, edit } = await order({ TEA: 2 }, { paymentMethod: 'on-delivery' })
  await staff('POST /shipments', { reference: 'a', lines: one })
  await edit([
    { line: 0, sku: 'TEA', quantity: 2 },
    { sku: 'LAMP', quantity: 1 },
  ])
  assert.notEqual((await staff('GET'))['amountToCollect']!['amount'], 0)
  await staff('POST /shipments', { reference: 'b' })
}

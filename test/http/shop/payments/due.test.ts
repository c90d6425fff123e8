/** A page or an email asks for money only while it is due, and says how to pay. */

import { describe, expect, test, vi } from 'vitest'
import type { ShopEvent } from '#node/api.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { paymentSetting } from '#node/shop/orders/payment-methods.ts'
import { setStock } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { StripeConnection, signEvent } from '#test/fixtures/stripe/connection.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'
import { noPrimary } from '#util/timing.ts'

const asksToPay = /Please transfer|Please pay|Pay by |Pay now|Amount due|Transit 12345/

/** Starts a shop, in which a shopper orders the last lamp with `method`. Without one, the shop has none. */
async function start(method?: 'online' | 'bank-transfer' | 'on-delivery', countries?: string[]) {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const { app } = await stockedShop(method === 'online' ? { stripe: stripe.gateway } : {})
  const { settings, orders } = app.node
  await settings.write(mailSetting, { senderAddress: 'shop@shop.example', merchantAddress: null }, 0)
  const enabled = method !== undefined
  const bankTransfer = { enabled, instructions: 'Transit 12345' }
  await settings.write(
    paymentSetting,
    { bankTransfer, onDelivery: { enabled, instructions: '', countries } },
    0,
  )
  await setStock(app.node, 'LAMP', 1)
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: crypto.randomUUID() })
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, ...(method && { paymentMethod: method }) })
  const id = /o\w{32}/.exec(shopper.path)![0] as OrderId
  const path = `/orders/${id}`
  const notify = async () => {
    const { body, signature } = signEvent(stripe.account.events.at(-1)!)
    const request = { headers: { 'stripe-signature': signature }, type: 'application/json', body }
    await fetchFrom(app, '/api/stripe/webhook', request)
  }
  return {
    app,
    shopper,
    id,
    path,
    read: async () => (await orders.get(id)).order,
    lookUp: async (number = 'S-000001') => {
      const visitor = new Shopper(app)
      return (await visitor.post('/find-order', { number, email: ada.email })).text
    },
    withdraw: (items?: string) =>
      fetchFrom(app, '/api/withdrawals', {
        json: { name: ada.name, email: ada.email, order: 'S-000001', items },
      }),
    failPayment: async (kind: 'debit' | 'voucher', isSeenProcessing = true) => {
      await shopper.open(`${path}/pay`)
      const session = stripe.account.sessions.at(-1)!.id
      stripe.account.pay(session, kind)
      if (isSeenProcessing) await notify()
      stripe.account.settleDebit(session, 'failed')
      await notify()
    },
  }
}

describe('a withdrawal from an unpaid order', () => {
  test('is shown on the order’s page, in the lookup and in the list, and nothing asks for money', async () => {
    const { app, shopper, path, lookUp, withdraw } = await start('bank-transfer')
    expect(shopper.text).toMatch(asksToPay)
    await withdraw()
    const pages = [
      (await shopper.open(path)).text,
      (await shopper.open(`${path}?new=true`)).text,
      await lookUp(),
    ]
    for (const text of pages) expect(text).toContain('withdrawal from this order. You don’t need to pay')
    const list = (await shopper.open('/orders')).text
    expect(list).toContain('Withdrawal received')
    const [confirmation] = await readMails(app)
    for (const text of [...pages, list, confirmation!.text]) expect(text).not.toMatch(asksToPay)
  })

  test('keeps the bank details off an invoice that is issued afterward', async () => {
    const { app, id, withdraw } = await start('bank-transfer')
    const { orders, invoices } = app.node
    const [first] = await orders.issueInvoice(id, 'Souk')
    expect((await invoices.get(first!))!.payment).toMatchObject({ instructions: 'Transit 12345' })
    await withdraw()
    expect((await invoices.get(await orders.reissueInvoice(id, first!)))!.payment).toBeUndefined()
  })

  test('opens no payment page', async () => {
    const { shopper, path, withdraw } = await start('online')
    await withdraw()
    expect((await shopper.open(`${path}/pay`)).headers.get('refresh')).toBeNull()
    expect((await shopper.open('/cart')).text).not.toContain('is due for your order')
  })

  test('does not hide the cash that the carrier collects if staff ship the order anyway', async () => {
    const { app, id, lookUp, withdraw } = await start('on-delivery')
    await withdraw()
    expect(await lookUp()).toContain('You don’t need to pay')
    await app.node.orders.change(id, { to: 'shipped', ignoreHolds: true })
    expect((await readMails(app)).at(-1)!.text).toMatch(/Please [^\n]*\$129\.99/)
    expect(await lookUp()).not.toContain('You don’t need to pay')
  })

  test('leaves the order payable if it names only some items', async () => {
    const { lookUp, withdraw } = await start('bank-transfer')
    await withdraw('The shade')
    expect(await lookUp()).toMatch(/withdrawal from part of this order[^]*Transit 12345/)
    await withdraw()
    expect(await lookUp()).not.toMatch(asksToPay)
  })
})

test('a confirmation that is sent again asks only for what is still due', async () => {
  const { app, id } = await start('bank-transfer')
  await app.node.orders.change(id, { to: 'paid', reference: 'a', amount: 2_999 })
  expect((await readMails(app))[0]!.text).toContain('Please pay $100.00')
  await app.node.orders.change(id, { to: 'paid', reference: 'b' })
  const mails = await readMails(app)
  expect(mails).toHaveLength(3)
  for (const { text } of mails)
    expect(text).not.toMatch(/Please pay|\$100\.00 is|once we receive your payment/)
})

test('a confirmation that is sent again after a cancellation announces no parcel', async () => {
  const { app, shopper, path } = await start('bank-transfer')
  await shopper.post(`${path}/cancel`, {})
  const [confirmation] = await readMails(app)
  expect(confirmation!.text).toContain('We’ve received your order')
  expect(confirmation!.text).not.toMatch(/when it ships|Please pay/)
})

test('a request to pay stays in the list of emails after the payment, and can’t be sent again', async () => {
  const { app, id } = await start('bank-transfer')
  await fetchFrom(app, `/api/admin/orders/${id}/payment-requests`, { method: 'POST', headers: asAdmin })
  await app.node.orders.change(id, { to: 'paid', reference: 'a' })
  const { items } = await app.node.mail.previews.list()
  const { event, mail } = items.find((item) => item.event.type === 'order.payment-requested')!
  expect(mail.isObsolete).toBe(true)
  expect(await app.app.composeMail(event, 'customer')).toBeNull()
  await expect(app.node.mail.resend(event.number, 'customer')).rejects.toThrow('out of date')
})

test('a shop without a payment method says that it will get in touch, and lists the order as unpaid', async () => {
  const { app, shopper, id, read } = await start()
  const [confirmation] = await readMails(app)
  for (const text of [shopper.text, confirmation!.text]) {
    expect(text).toContain('We’ll get in touch with you about the payment.')
    expect(text).not.toMatch(asksToPay)
  }
  expect((await shopper.open('/orders')).text).not.toMatch(asksToPay)
  const list = async (open: string) =>
    (await fetchFrom(app, `/api/admin/orders?open=${open}`, { headers: asAdmin })).json['items']
  expect(await list('awaiting-payment')).toMatchObject([{ id }])
  expect(await list('to-ship')).toEqual([])
  expect((await read()).payBy).toBeDefined()
})

describe('a failed payment', () => {
  test.for([true, false])('is told on the page and by email (seen processing: %s)', async (isSeen) => {
    const { app, shopper, path, failPayment } = await start('online')
    await failPayment('debit', isSeen)
    expect((await shopper.open(path)).text).toMatch(
      /<h1>Your payment didn’t go through[^]*Your payment has failed[^]*Please pay by[^]*Pay by bank transfer instead/,
    )
    const mail = (await readMails(app)).at(-1)!
    expect(mail.subject).toBe('The payment for order S-000001 has failed')
    expect(mail.text).toMatch(/Please pay by[^]*Pay now/)
  })

  test('gets a new deadline only the first time', async () => {
    const { read, failPayment } = await start('online')
    await failPayment('debit')
    const { payBy, placedAt } = await read()
    expect(Date.parse(payBy!) - Date.parse(placedAt!)).toBeGreaterThanOrEqual(7 * dayMs)
    await failPayment('debit')
    expect(await read()).toMatchObject({
      payBy,
      history: [{}, {}, { kind: 'payment-failed' }, { kind: 'payment-failed' }],
    })
  })

  test('that leaves no time to pay asks for nothing, and is named as the reason for the expiry', async () => {
    const { app, read, failPayment } = await start('online')
    await failPayment('debit')
    const failed = { ...(await read()), payBy: (await read()).placedAt }
    const expired = withEntry(failed, { kind: 'expired', by: 'system', at: failed.createdAt })
    const compose = (type: string, order: OrderRecord) => {
      const event: ShopEvent = { number: 1, type, at: order.createdAt, subject: order.id, order }
      return app.app.composeMail(event, 'customer')
    }
    expect(await compose('order.payment-failed', failed)).toBeNull()
    expect((await compose('order.cancelled', expired))?.text).toContain('because your payment failed')
  })

  test.for([true, false])(
    'extends nothing if it is an unpaid voucher (seen processing: %s)',
    async (isSeen) => {
      const { read, failPayment } = await start('online')
      const { payBy } = await read()
      await failPayment('voucher', isSeen)
      const order = await read()
      expect(order.payBy).toBe(payBy)
      expect(order.isPaymentProcessing).toBeUndefined()
    },
  )
})

describe('after abandoning an online payment', () => {
  test('the shopper can switch to a transfer, with the deadline that the checkout would have given', async () => {
    const { app, shopper, path, read } = await start('online')
    expect((await shopper.open('/cart')).text).toContain('Choose another payment method')
    await shopper.open(path)
    for (const _click of [1, 2])
      await shopper.post(`${path}/payment-method`, { paymentMethod: 'bank-transfer' })
    expect(shopper.text).toMatch(/Transit 12345[^]*Pay online instead/)
    const { payBy, placedAt } = await read()
    expect(Date.parse(payBy!) - Date.parse(placedAt!)).toBe(7 * dayMs)
    const mails = await readMails(app)
    expect(mails.map(({ subject }) => subject)).toEqual([
      'Order S-000001 confirmed',
      'Payment for order S-000001',
    ])
    expect(mails[1]!.text).toContain('Transit 12345')
  })

  test('an order that is switched to payment on delivery still expires unless staff confirm it', async () => {
    const { shopper, path, read } = await start('online')
    await shopper.post(`${path}/payment-method`, { paymentMethod: 'on-delivery' })
    const { paymentMethod, payBy, confirmBy, placedAt } = await read()
    expect({ paymentMethod, payBy }).toEqual({ paymentMethod: 'on-delivery', payBy: undefined })
    expect(Date.parse(confirmBy!) - Date.parse(placedAt!)).toBe(7 * dayMs)
    expect((await shopper.post(`${path}/payment-method`, { paymentMethod: 'bank-transfer' })).status).toBe(
      409,
    )
  })

  test('a method that does not serve the order’s country is neither offered nor accepted', async () => {
    const { shopper, path } = await start('online', ['DE'])
    expect((await shopper.open(path)).text).not.toContain('Pay on delivery instead')
    const { status, text } = await shopper.post(`${path}/payment-method`, { paymentMethod: 'on-delivery' })
    expect(status).toBe(409)
    expect(text).toContain('no longer available for this order')
  })

  test('the link in the email can switch the method, and a payment link can’t', async () => {
    const { app, path, read } = await start('online')
    const { text } = (await readMails(app))[0]!
    const choose = async (page: string) => {
      const visitor = new Shopper(app)
      await visitor.open(`${path}?token=${new RegExp(`${path}${page}\\?token=([\\w.-]+)`).exec(text)![1]}`)
      await visitor.post(visitor.path.replace('?', '/payment-method?'), { paymentMethod: 'bank-transfer' })
      return (await read()).paymentMethod
    }
    expect(await choose('/pay')).toBe('online')
    expect(await choose('')).toBe('bank-transfer')
  })

  test('the API switches the method only for the order’s own shopper', async () => {
    const { app, id } = await start('online')
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 1 } })
    const own = await fetchFrom(app, '/api/orders', {
      token,
      headers: { 'idempotency-key': 'k' },
      json: { hash: '*' },
    })
    const choose = (order: unknown, paymentMethod: string) =>
      fetchFrom(app, `/api/orders/${String(order)}/payment-method`, {
        method: 'PUT',
        token,
        json: { paymentMethod },
      })
    expect((await choose(id, 'bank-transfer')).status).toBe(404)
    // The order has no address at which to collect the money.
    expect((await choose(own.json['id'], 'on-delivery')).status).toBe(409)
    expect((await choose(own.json['id'], 'bank-transfer')).json).toMatchObject({
      paymentInstructions: { text: 'Transit 12345' },
    })
  })

  test('Cancel order asks first, says what it did, and puts the items back once', async () => {
    const { shopper, path } = await start('online')
    expect((await shopper.open('/cart')).text).toMatch(
      /<details[^]*Cancel the entire order\?[^]*formaction="[^"]+cancel/,
    )
    for (const _click of [1, 2]) await shopper.post(`${path}/cancel?from=cart`, {})
    expect(shopper.text).toContain('Your order has been canceled. Its items are back in your cart.')
    expect((await shopper.open('/api/cart')).json['items']).toMatchObject([{ sku: 'LAMP', quantity: 1 }])
  })
})

test('the lookup finds an order however its number is typed, and its history begins with Placed', async () => {
  const { lookUp } = await start('bank-transfer')
  for (const number of ['S000001', '#1', '1', 'Order s-000001'])
    expect(await lookUp(number)).toMatch(/<ol class="timeline plain-list">\s*<li>\s*Placed/)
  expect(await lookUp('first')).toContain('couldn’t find an order')
})

test('a refused attempt is not listed as an order, and the earlier address is still filled in', async () => {
  const { app, shopper, read } = await start('bank-transfer')
  await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '1', key: crypto.randomUUID() })
  const { order } = await app.node.orders.place((await read()).user, {
    key: 'k',
    hash: '*',
    discountCode: 'NONE',
  })
  expect(order.status).toBe('refused')
  expect((await shopper.open('/orders')).text).not.toContain('Not placed')
  expect((await shopper.open('/checkout')).text).toContain(`value="${ada.city}"`)
})

test('a waiting order says that a transfer comes first, and that it stands if it can’t be canceled', async () => {
  const { app, shopper, path, read } = await start('bank-transfer')
  const { history, payBy: _payBy, ...placed } = await read()
  const order = { ...placed, number: null, status: 'pending' as const, history: history.slice(0, 1) }
  for (const name of ['get', 'getNew'] as const)
    vi.spyOn(app.node.orders, name).mockResolvedValue({ order, stale: true })
  vi.spyOn(app.node.orders, 'cancel').mockRejectedValue(noPrimary('no primary is known'))
  expect((await shopper.open(`${path}?new=true`)).text).toContain('this page shows how to pay')
  expect(shopper.text).not.toContain('Save your order number')
  const { text } = await shopper.send(`${path}/cancel`)
  expect(text).toMatch(/your order still stands[^]*Yes, cancel order/)
})

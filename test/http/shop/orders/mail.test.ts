import sharp from 'sharp'
import { expect, test } from 'vitest'
import type { ShopEvent } from '#node/api.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { featureParts } from '#server/features.ts'
import { configure, putCode } from '#test/fixtures/checkout.ts'
import { withGateway } from '#test/fixtures/paypal/connection.ts'
import { asAdmin, fetchFrom, followLink, type TestNode } from '#test/fixtures/shop.ts'
import { contact, mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'

function expectTexts(text: string | undefined, ...parts: string[]): void {
  for (const part of parts) expect(text).toContain(part)
}

/** Composes the email about an order that no request can bring about quickly. */
async function composeFor({ app }: TestNode, type: string, record: OrderRecord) {
  const event: ShopEvent = { number: 1, type, at: record.createdAt, subject: record.id, order: record }
  return await app.composeMail(event, 'customer')
}

test('the confirmation has totals, how to pay, and a link that opens the order in any browser', async () => {
  const app = await mailingShop()
  await configure(app.node, { payWithinHours: 48 })
  await putCode(app.node, 'TEN')
  const { id } = await order(app, { discountCode: 'TEN', note: 'Ring twice' })

  const [mail] = await readMails(app)
  expect(mail).toMatchObject({
    to: contact.email,
    replyTo: 'owner@shop.example',
    subject: 'Order S-000001 confirmed',
  })
  for (const part of [mail?.text, mail?.html])
    expectTexts(
      part,
      'Please pay $102.02 by bank transfer',
      'IBAN DE02',
      'Please pay by',
      'check your address',
    )
  expectTexts(
    mail?.text,
    '(2 × $49.00): $98.00',
    'Subtotal: $98.00\nDiscount (TEN): −$9.80\nShipping (Standard): $5.00\nTax (10%): $8.82\nTotal: $102.02',
    'Payment reference: S-000001',
    'https://shop.example/withdraw',
  )
  const page = await followLink(
    app,
    /https:\/\/shop\.example(\/orders\/\S+)/.exec(mail?.text ?? '')?.[1] ?? '',
  )
  expectTexts(page.text, 'S-000001', 'Ada Lovelace')

  const [copy, ...others] = await readMails(app, 'merchant')
  expect([copy, others]).toMatchObject([{ to: 'owner@shop.example', replyTo: contact.email }, []])
  expectTexts(
    copy?.text,
    `https://shop.example/admin/orders/${id}`,
    'Ada Lovelace',
    'Albany',
    'Ring twice',
    'Total: $102.02',
  )
  expect(copy?.text).not.toContain('token=')
})

test('each email describes the order as of its own event, but asks for no money that has been paid since', async () => {
  const app = await mailingShop()
  const { orders } = app.node
  const { id } = await order(app)
  await orders.change(id, { to: 'paid', reference: 'a', amount: 10_000 })
  await orders.change(id, { to: 'paid', reference: 'b' })
  const { history } = await orders.change(id, {
    to: 'shipped',
    shipment: { carrier: 'UPS', tracking: '1Z9' },
  })
  await orders.change(id, {
    to: 'shipped',
    shipment: { carrier: 'UPS', tracking: '1Z8' },
    revision: history.length,
  })
  await orders.correctContact(id, { contact: { ...contact, name: 'Ada King' } })
  await orders.change(id, { to: 'refunded', reference: 'c', lines: [{ line: 0, quantity: 1 }] })
  await orders.change(id, { to: 'refunded', reference: 'd', amount: 100 })

  const mails = await readMails(app)
  expect(mails.map(({ subject }) => subject.replace('S-000001', '#'))).toEqual([
    'Order # confirmed',
    'Partial payment received for order #',
    'Payment received for order #',
    'Order # is on the way',
    'Shipping update for order #',
    'Refund for order #',
    'Refund for order #',
  ])
  const [placed, part, rest, shipped, , refund, goodwill] = mails.map(({ text }) => text)
  expectTexts(placed, 'Total: $112.80')
  expectTexts(part, 'payment of $100.00')
  expectTexts(rest, 'payment of $12.80')
  for (const text of [placed, part, rest]) expect(text).not.toMatch(/Please pay|Amount due/)
  expectTexts(shipped, 'https://www.ups.com/track?tracknum=1Z8', '× 2')
  expectTexts(refund, 'refunded $53.90', '× 1')
  expectTexts(goodwill, 'refunded $1.00', 'In total, we’ve refunded $54.90')
})

test('the cancellation email gives the reason, and the email about a later payment promises a refund instead of a parcel', async () => {
  const app = await mailingShop()
  const { id, user } = await order(app)
  await app.node.orders.cancel(user, id)
  await app.node.orders.change(id, { to: 'paid', reference: 'late' })

  const [, cancelled, paid] = await readMails(app)
  expectTexts(cancelled?.text, 'at your request', 'There is nothing to pay')
  expectTexts(paid?.text, 'You will receive a refund of $112.80')
  expect(paid?.text).not.toContain('ships')

  const open = await order(app)
  const expired = await composeFor(
    app,
    'order.cancelled',
    withEntry(open, { kind: 'expired', at: open.createdAt, by: 'system' }),
  )
  expectTexts(expired?.text, 'didn’t receive your payment in time')
})

test('a credit that clears an order’s balance sends no “payment received” email', async () => {
  const app = await mailingShop()
  const { id } = await order(app)
  await app.node.orders.change(id, { to: 'paid', reference: 'short', amount: 11_200 })
  expect(await app.node.orders.change(id, { to: 'credited', amount: 80 })).toMatchObject({ status: 'paid' })
  expect((await readMails(app)).slice(2)).toMatchObject([{ subject: 'Order S-000001 was changed' }])
})

test('the order confirmation and the shipping notice have the instructions for the order’s payment method', async () => {
  const app = await mailingShop(withGateway())
  await order(app, { paymentMethod: 'online' })
  const { id } = await order(app, { paymentMethod: 'on-delivery' })
  await app.node.orders.change(id, { to: 'shipped' })

  const [online, ...onDelivery] = await readMails(app)
  expectTexts(online?.text, 'Pay now:\nhttps://shop.example/orders/', '/pay?token=')
  expect(onDelivery).toHaveLength(2)
  for (const { text } of onDelivery) expect(text).toContain('Please pay $112.80 when you receive')
})

test('a refused order sends an email only if the refusal came after the checkout had responded', async () => {
  const app = await mailingShop()
  const refused = await order(app, { discountCode: 'UNKNOWN' })
  const late = { ...refused, isRefusedLate: true } as const

  expect(await readMails(app)).toEqual([])
  expect(await composeFor(app, 'order.refused', late)).toBeNull()
  const mail = await composeFor(app, 'order.changed', late)
  expectTexts(
    mail?.text,
    'discount code was no longer valid',
    'not been charged',
    'https://shop.example/cart',
  )
})

test('if an order’s email field is empty or is not a single address, only the merchant gets an email', async () => {
  const app = await mailingShop()
  const { email: _email, ...address } = contact
  await order(app, { contact: address })
  for (const email of ['', 'a@example.org, b@example.org', 'a@example.org\r\nBcc: b@example.org'])
    await order(app, { contact: { ...address, email } })

  expect(await readMails(app)).toEqual([])
  expect((await readMails(app, 'merchant')).map(({ replyTo }) => replyTo ?? null)).toEqual([
    null,
    null,
    null,
    null,
  ])
})

test('emails to an erased customer have no order link while the order is open, and stop once it is closed', async () => {
  const app = await mailingShop()
  const { id } = await order(app)
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: contact.email } })
  expect((await readMails(app)).map(({ text }) => text.includes('token='))).toEqual([false])

  await app.node.orders.change(id, { to: 'cancelled' })
  expect(await readMails(app)).toEqual([])
  expect(JSON.stringify(await readMails(app, 'merchant'))).not.toMatch(/Lovelace|ada@/)
})

test('an email does not mistake a refund for an expiry, or an unrelated change for a new tracking number', async () => {
  const app = await mailingShop()
  const placed = await order(app)
  const entry = { at: placed.createdAt, by: 'system', amount: placed.total } as const
  const paid = withEntry(placed, { ...entry, kind: 'paid' })
  const refunded = withEntry(paid, { ...entry, kind: 'refunded' })
  expect((await composeFor(app, 'order.cancelled', refunded))?.text).toContain('We’ve canceled your order')
  const lines = [{ line: 0, quantity: 2 }]
  const shipped = withEntry(paid, { kind: 'shipped', at: entry.at, by: 'admin', shipment: 1, lines })
  expect(
    await composeFor(app, 'order.changed', { ...shipped, tracking: { 1: { tracking: '1Z9' } } }),
  ).toBeNull()
})

test('the customer gets an email about a failed refund, unless staff withdrew it or another refund replaced it', async () => {
  const app = await mailingShop()
  const placed = await order(app)
  const compose = (by: 'system' | 'admin') => {
    const kind = by === 'system' ? 'refund-failed' : 'refund-withdrawn'
    const entry = { kind, at: placed.createdAt, by, amount: 500, request: null } as const
    return composeFor(app, 'order.refund-failed', withEntry(placed, entry))
  }
  const { mailedEvents } = featureParts
  expect(mailedEvents.customer).toContain('order.refund-failed')
  expectTexts((await compose('system'))?.text, 'We couldn’t return $5.00 for order S-000001')
  expect(await compose('admin')).toBeNull()
  await app.node.orders.change(placed.id, { to: 'paid', reference: 'a' })
  await app.node.orders.change(placed.id, { to: 'refunded', reference: 'b', amount: 500 })
  expect(await compose('system')).toBeNull()
})

test('a gateway’s refund that may duplicate one recorded by staff sends no second email', async () => {
  const app = await mailingShop()
  const placed = await order(app)
  const entry = { kind: 'refunded', at: placed.createdAt, by: 'system', amount: 500 } as const
  const refunded = withEntry(placed, entry)
  expect(await composeFor(app, 'order.refunded', refunded)).not.toBeNull()
  expect(await composeFor(app, 'order.refunded', { ...refunded, holds: ['possible-duplicate'] })).toBeNull()
})

test('a product’s uploaded photo appears beside its item on the order page, and as an attachment of the email', async () => {
  const app = await mailingShop()
  const png = await sharp({ create: { width: 400, height: 200, channels: 3, background: 'red' } })
    .png()
    .toBuffer()
  const upload = { headers: asAdmin, body: new Uint8Array(png), type: 'image/png' }
  const src = String((await fetchFrom(app, '/api/admin/images', upload)).json['src'])
  const setPhoto = (photo: string) =>
    fetchFrom(app, '/api/admin/products/shirt', {
      method: 'PATCH',
      headers: asAdmin,
      json: { images: [{ src: photo }] },
    })
  await setPhoto(src)
  await order(app)
  const [mail] = await readMails(app)
  const photo = mail?.attachments.find(({ contentType }) => contentType === 'image/jpeg')
  expect(await sharp(photo?.content).metadata()).toMatchObject({ format: 'jpeg', width: 112, height: 112 })
  expect(mail?.html).toContain(`src="cid:${photo?.cid}"`)
  const page = await followLink(
    app,
    /https:\/\/shop\.example(\/orders\/\S+)/.exec(mail?.text ?? '')?.[1] ?? '',
  )
  expect(page.text).toContain(src.slice(0, src.lastIndexOf('/')))

  await setPhoto(`/pictures/${'0'.repeat(32)}/400x200.webp`)
  const [withoutPhoto] = await readMails(app)
  expect(withoutPhoto?.html).toContain('2 × $49.00')
  expect(withoutPhoto?.html).not.toContain('width="56"')
})

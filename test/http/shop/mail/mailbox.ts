/** Places orders in a test shop, and composes the emails about its events. */

import { randomUUID } from 'node:crypto'
import { mailSetting, type Audience, type Mail } from '#node/shop/mail/mail.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { paymentSetting } from '#node/shop/orders/payment-methods.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import { featureParts } from '#server/features.ts'
import { configure } from '#test/fixtures/checkout.ts'
import { fetchFrom, guest, stockedShop, type ShopOptions, type TestNode } from '#test/fixtures/shop.ts'
import type { UserId } from '#util/ids.ts'

/** A recipient in the state of the test shop. */
export const contact = {
  name: 'Ada Lovelace',
  email: 'ada@example.org',
  address: '1 Main Street',
  city: 'Albany',
  region: 'NY',
  postalCode: '12207',
  country: 'US',
}

/** Starts a shop with rates, both manual payment methods and a merchant's address. */
export async function mailingShop(options: ShopOptions = {}): Promise<TestNode> {
  const { app } = await stockedShop({
    ...options,
    http: { publicUrl: 'https://shop.example', ...options.http },
  })
  const { settings } = app.node
  await configure(app.node)
  await settings.write(
    mailSetting,
    { senderAddress: 'shop@shop.example', merchantAddress: 'owner@shop.example' },
    0,
  )
  const bankTransfer = { enabled: true, instructions: 'Loom Bank\nIBAN DE02 1203 0000 0000 2020 51' }
  await settings.write(paymentSetting, { bankTransfer, onDelivery: { enabled: true, instructions: '' } }, 0)
  return app
}

/** Orders two shirts at $49 as a new guest. With shipping and tax, they cost $112.80. */
export async function order(app: TestNode, more: Partial<OrderRequest> = {}): Promise<OrderRecord> {
  const { token, user } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 2 } })
  const request = { key: randomUUID(), hash: '*', contact, paymentMethod: 'bank-transfer', ...more } as const
  return (await app.node.orders.place(user as UserId, request)).order
}

/** Composes the audience's emails about all events so far. */
export async function readMails({ app, node }: TestNode, audience: Audience = 'customer'): Promise<Mail[]> {
  const { events } = await node.feed.read({
    after: null,
    types: featureParts.mailedEvents[audience],
    limit: 100,
  })
  const mails = await Promise.all(events.map((event) => app.composeMail(event, audience)))
  return mails.filter((mail) => mail !== null)
}

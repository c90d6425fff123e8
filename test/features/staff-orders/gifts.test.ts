/** What pages and emails say about a gift that has not shipped when its order ends. */

import { expect, test } from 'vitest'
import { putCode } from '#test/fixtures/checkout.ts'
import { fetchFrom, guest } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId, Sku } from '#util/ids.ts'

/** Starts a shop with a paid order whose two shirts have shipped, and whose gift, a lamp, has not. */
async function setUp() {
  const app = await mailingShop()
  const variant = app.node.catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id
  await putCode(app.node, 'GIFT', { isAutomatic: true, value: { type: 'gift', variant } })
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 2 } })
  const json = { hash: '*', contact }
  const placed = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  const id = placed.json['id'] as unknown as OrderId
  const lines = [{ line: 0, quantity: 2 }]
  await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  const {
    total,
    lines: [shirt],
  } = await app.node.orders.change(id, { to: 'shipped', lines })
  const clerk = await AdminClient.at(app)
  const readPages = async () => ({
    staff: (await clerk.get(`/admin/orders/${id}`)).text,
    shopper: (await fetchFrom(app, `/orders/${id}`, { token })).text,
  })
  return { app, id, total, lines, shirt: shirt!.variant, readPages }
}

test('an exchange lists the gift as a new item, and nothing asks the customer to send the gift back', async () => {
  const { app, id, lines, shirt, readPages } = await setUp()
  const draft = { lines: [{ variant: shirt, quantity: 2 }], exchange: { order: id, lines } }
  await app.node.staffOrders.create(draft, 'key', 'Zoë')
  const { text } = (await readMails(app)).at(-1)!
  expect(text).toMatch(/replaces 2 × Linen Shirt – S of order/)
  expect(text).toContain('Brass Lamp')
  const { staff, shopper } = await readPages()
  expect(staff).toContain('the gift Brass Lamp moves to the exchange')
  expect(shopper).not.toContain('Brass Lamp')
})

test('a refund of the whole total as an amount notes in both histories that the gift does not ship', async () => {
  const { app, id, total, readPages } = await setUp()
  await app.node.orders.change(id, { to: 'refunded', reference: 'back', amount: total })
  const { staff, shopper } = await readPages()
  expect(staff).toContain('The gift Brass Lamp is not shipped')
  expect(shopper).toContain('Brass Lamp · 1 removed')
})

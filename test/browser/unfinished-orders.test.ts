/** Staff finish the business of orders that wait. SOUK_SHOTS=DIR saves screenshots. */

import { describe, expect, test } from 'vitest'
import { returnsModule } from '#features/returns/node/module.ts'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { orderId } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'
import { chromium } from './browser.ts'
import { enter, expectText, follow, inspect } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('orders with unfinished business', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    const items = [
      ['Lamp', {}],
      ['Shirt', {}],
      ['Album', { requiresShipping: false, releaseDate: '2099-01-01' }],
    ] as const
    for (const [title, more] of items) {
      const variants = [{ sku: title.toUpperCase(), price: { amount: 4_900, currency: 'USD' }, ...more }]
      const request = { method: 'PUT', headers: asAdmin, json: { title, status: 'active', variants } }
      await fetchFrom(app, `/api/admin/products/${title.toLowerCase()}`, request)
    }
  })
  const call = (path: string, more: object) =>
    fetchFrom(shop.app, `/api/admin/${path}`, {
      headers: { ...asAdmin, 'idempotency-key': crypto.randomUUID() },
      ...more,
    })

  async function createPaid(sku: string, more: object = {}): Promise<OrderId> {
    const { json } = await call('orders', { json: { lines: [{ sku, quantity: 1 }], contact, ...more } })
    const id = String(json['id']) as OrderId
    await shop.app.node.orders.change(id, { to: 'paid', reference: id })
    return id
  }

  test('an erasure waits for a pickup and a return, which staff then refund and exchange', async () => {
    const { node } = shop.app
    const store = shippingRate('Store', 0, { pickup: { instructions: '5 River Street' } })
    await configure(node, { shippingRates: [shippingRate('Post', 500), store] })
    const pickup = await createPaid('LAMP', { shippingMethod: 'Store' })
    const parcel = await createPaid('SHIRT', { shippingMethod: 'Post' })
    for (const id of [pickup, parcel]) await node.orders.change(id, { to: 'shipped' })
    await node.orders.change(parcel, { to: 'refunded', reference: 'sorry', amount: 500, isStoreCredit: true })
    const exchangeFor = (await node.orders.get(parcel)).order.lines[0]!.variant
    await node.servicesOf(returnsModule).withdrawals.requestReturn({
      id: orderId(1),
      order: parcel,
      statement: { name: contact.name, email: contact.email, order: 'S-000002' },
      items: [{ line: 0, quantity: 1, reason: 'damaged', exchangeFor }],
      days: 30,
    })
    const { page, errors } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/erasures')
    await enter(page, { 'Email or order number': contact.email })
    await follow(page, 'Find')
    const waiting = ['S-000001 · Ready for pickup', 'S-000002 · Open return or withdrawal']
    await inspect(page, 'erasure-preview', ...waiting, 'keep their balances', 'Store credit · $5.00')
    await follow(page, 'Yes, erase')

    await page.goto(`/admin/orders/${pickup}/refund?all=true`)
    await inspect(page, 'pickup-refund', 'Restock items')
    await page.fill('[name=reference]', 'back')
    await page.click('[name=confirm]')
    await page.waitForSelector('.badge.refunded')

    await page.goto(`/admin/orders/${parcel}`)
    await inspect(page, 'pending-return', 'Erasure pending', contact.name)
    await follow(page, 'Receive and exchange')
    await inspect(page, 'pending-exchange', 'Items that come back')
    await page.click('[name=confirm]')
    await inspect(page, 'pending-exchanged', 'S-000003', 'Erasure pending', contact.name)
    expect((await node.orders.get(pickup)).order.contact).toBeUndefined()
    expect(errors).toEqual([])
  })

  test('the dashboard leads to the order of a deleted download', async () => {
    const id = await createPaid('ALBUM')
    const { page, errors } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/orders')
    await page.click('.order-tabs summary')
    await page.click('.order-tabs a[href*="open=any"]')
    await inspect(page, 'all-open', 'All open', 'Album')
    await call('products/album', { method: 'DELETE' })
    await page.goto('/admin')
    await inspect(page, 'undeliverable-dashboard', '1 order waits for a download that was deleted')
    await page.goto('/admin/orders?status=paid')
    await page.check(`[name="pick.${id}"]`)
    await follow(page, 'Ship')
    await expectText(page, 'To ship it anyway, open the order')
    await page.goto('/admin')
    await page.click('.problems a[href*=undeliverable]')
    await inspect(page, 'undeliverable-list', 'Download deleted', 'Album')
    expect(await page.locator('[name^="pick."]').count()).toBe(1)
    await page.click(`a[href*="${id}"]`)
    await inspect(page, 'undeliverable-order', 'Album can’t be delivered')
    expect(errors, 'only the refused shipment').toEqual([expect.stringContaining('409')])
  })
})

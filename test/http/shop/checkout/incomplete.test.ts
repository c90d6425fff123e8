/** A cart that only looks empty, because its home server has yet to catch up, is not treated as empty. */

import { expect, test, vi } from 'vitest'
import { install } from '#test/fixtures/extensions.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { newBuyer } from '#test/http/ops/extensions/buyer.ts'

/** Makes the next read of a cart miss its items, as at a home server that has not reached the replicas. */
function missItemsOnce({ node: { carts } }: TestNode): void {
  const view = carts.view.bind(carts)
  vi.spyOn(carts, 'view').mockImplementationOnce(async (user) => ({
    ...(await view(user)),
    items: [],
    total: 0,
    complete: false,
  }))
}

test('the cart page says that the cart may be outdated, and not that it is empty', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  missItemsOnce(app)
  const { text } = await shopper.open('/cart')
  expect(text).toContain('may not be up to date')
  expect(text).not.toContain('Your cart is empty')
})

test('an update of the checkout form fails with 503, instead of leaving the form for the cart page', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  missItemsOnce(app)
  expect((await shopper.send('/checkout', { ...ada, step: 'update' })).status).toBe(503)
})

test('a quote fails with 503, instead of pricing nothing', async () => {
  const { app } = await stockedShop()
  const buyer = await newBuyer(app)
  missItemsOnce(app)
  expect(await buyer.quote()).toMatchObject({ status: 503, type: '/problems/no-home' })
})

test('an order whose extension has not seen the items is not refused, and succeeds under the same key', async () => {
  const { app } = await stockedShop({ extensions: [[await install((souk) => souk.quote(() => null))]] })
  const buyer = await newBuyer(app)
  const { hash } = await buyer.quote()
  missItemsOnce(app)
  expect((await buyer.order({ hash }, 'key')).status).toBe(503)
  expect((await buyer.order({ hash }, 'key')).status).toBe(201)
})

test('an order does not escape the check of its payment method', async () => {
  const { app } = await stockedShop()
  const json = { onDelivery: { enabled: true, countries: ['FR'] } }
  await fetchFrom(app, '/api/admin/payment-methods', { method: 'PUT', headers: asAdmin, json })
  const buyer = await newBuyer(app)
  const order = () => buyer.order({ paymentMethod: 'on-delivery' }, 'key')
  missItemsOnce(app)
  expect((await order()).status).toBe(503)
  expect((await order()).json).toMatchObject({ status: 400, errors: [{ path: 'paymentMethod' }] })
})

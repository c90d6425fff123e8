/** Counts the voter queries and peer requests that storefront pages make. */

import { expect, test, vi } from 'vitest'
import { pendingOrdersRpc } from '#node/shop/orders/messages.ts'
import { stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'

const password = 'correct horse battery'

async function shopperWithCart() {
  const { app } = await stockedShop({ nodes: 3 })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  return { app, shopper }
}

/** Opens a page, and returns the kinds of its voter queries and of its requests for pending orders. */
async function listReads({ host }: TestNode, shopper: Shopper, path: string): Promise<string[]> {
  using query = vi.spyOn(host.parts.log, 'query')
  using request = vi.spyOn(host.parts.rpc, 'request')
  expect((await shopper.open(path)).status).toBe(200)
  expect(shopper.path).toEqual(path)
  const requests = request.mock.calls.map(([, rpc]) => rpc).filter((rpc) => rpc === pendingOrdersRpc)
  return [...query.mock.calls.map(([definition]) => definition), ...requests].map(({ kind }) => kind).sort()
}

test('no storefront page queries the orders of a guest who has never ordered', async () => {
  const { app, shopper } = await shopperWithCart()
  for (const path of ['/', '/products/lamp', '/cart', '/checkout', '/login', '/register', '/forgot']) {
    expect(await listReads(app, shopper, path), path).toEqual([])
  }
})

test('a guest who has ordered finds the forms prefilled', async () => {
  const { app, shopper } = await shopperWithCart()
  await shopper.open('/checkout')
  await shopper.send('/checkout', ada)
  expect(await listReads(app, shopper, '/register')).toContain('orders')
  expect(shopper.form('/register')).toMatchObject({ name: ada.name, email: ada.email })
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'b' })
  await shopper.open('/checkout')
  expect(shopper.form('/checkout')).toMatchObject(ada)
})

test('a page reads the account only once, and the checkout reads past orders only if the account has no saved address', async () => {
  const { app, shopper } = await shopperWithCart()
  await shopper.open('/register')
  await shopper.send('/register', { name: ada.name, email: ada.email, password })
  const recentOrders = ['orders', 'pending-orders', 'pending-orders']
  expect(await listReads(app, shopper, '/account')).toEqual(['account-by-id', 'addresses', ...recentOrders])
  expect(await listReads(app, shopper, '/checkout')).toContain('orders')
  await shopper.send('/checkout', { ...ada, save: 'true' })
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'b' })
  expect(await listReads(app, shopper, '/checkout')).toEqual(['account-by-id', 'addresses'])
  expect(shopper.form('/checkout')['email']).toBe(ada.email)
})

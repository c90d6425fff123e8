import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'

test.each([
  ['price-changed', false, { variants: [{ sku: 'LAMP', price: { amount: 20_000, currency: 'USD' } }] }],
  ['not-for-sale', true, { status: 'draft' }],
])('whether the dashboard lists an order that was refused as %s: %s', async (reason, isListed, json) => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  const { hash } = shopper.form('/checkout')
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json })
  await shopper.open('/api/orders', { json: { hash, contact: ada }, headers: { 'idempotency-key': 'k' } })

  expect((await app.node.orders.list({ status: 'refused', limit: 5 })).items).toMatchObject([{ reason }])
  expect((await (await AdminClient.at(app)).get('/admin')).text.includes('was rejected')).toBe(isListed)
})

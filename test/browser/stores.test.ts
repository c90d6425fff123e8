/** A shopper picks up what only a store has. SOUK_SHOTS=DIR saves screenshots. */

import { describe, expect, test } from 'vitest'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium } from './browser.ts'
import { enter, expectText, follow, inspect } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('a store', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    const pickup = { instructions: '5 River Street' }
    await configure(app.node, {
      shippingRates: [shippingRate('Standard', 690), shippingRate('Boston today', 0, { pickup })],
    })
    await app.node.stock.setStores([{ id: 'boston', name: 'Boston' }], 0)
    const variants = [{ sku: 'JACKET', price: { amount: 15_000, currency: 'USD' } }]
    const json = { title: 'Jacket', status: 'active', variants }
    await fetchFrom(app, '/api/admin/products/jacket', { method: 'PUT', headers: asAdmin, json })
    for (const change of [{ quantity: 0 }, { quantity: 2, store: 'boston' }]) {
      const changes = [{ sku: 'JACKET', expectedQuantity: '*', ...change }]
      await fetchFrom(app, '/api/admin/stock', { headers: asAdmin, json: { changes } })
    }
  })

  test('sells what the main stock lacks, once a rate names it and the shopper chooses that rate', async () => {
    const { page, errors } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/shipping')
    await follow(page, 'Boston today')
    await enter(page, { 'Items come from': 'Boston' })
    await inspect(page, 'store-rate', 'Items come from')
    await follow(page, 'Save')
    await expectText(page, 'from the stock of Boston')
    await page.goto('/?q=jacket')
    await inspect(page, 'store-card', 'Only in store')
    await page.goto('/products/jacket')
    await inspect(page, 'store-product', 'Only for pickup in store: Boston')
    await page.getByRole('button', { name: 'Add to cart' }).first().click()
    await page.getByText('Added to').first().waitFor()
    await page.goto('/cart')
    await inspect(page, 'store-cart', 'only available for pickup in a store: Jacket.')
    await page.goto('/checkout')
    await inspect(page, 'store-checkout', 'only available for pickup in a store: Jacket.')
    expect(await page.locator('[name=shippingMethod]:checked').count()).toBe(0)
    await page.locator('[name=shippingMethod]').check()
    await expectText(page, 'Shipping (Boston today)')
    expect(errors).toEqual([])
  })
})

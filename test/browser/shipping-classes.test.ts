/** A merchant sets up a shipping class on one page. SOUK_SHOTS=DIR saves screenshots. */

import { describe, expect, test } from 'vitest'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium } from './browser.ts'
import { enter, expectText, follow, inspect } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('a shipping class', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    const shippingRates = [
      shippingRate('Standard', 690, { freeFrom: 10_000, deliveryDays: { min: 3, max: 5 } }),
      shippingRate('Express', 1_490),
      shippingRate('Abroad', 2_490, { countries: ['CA', 'DE', 'MX'] }),
      shippingRate('Pickup', 0, { countries: ['*'], pickup: { instructions: '5 River Street' } }),
    ]
    await configure(app.node, { shippingRates })
    const variants = [{ sku: 'PADDLE', price: { amount: 12_000, currency: 'USD' } }]
    const request = { method: 'PUT', headers: asAdmin, json: { title: 'Paddle', status: 'active', variants } }
    await fetchFrom(app, '/api/admin/products/paddle', request)
  })

  test('is priced while it is typed, and then shown to shoppers', async () => {
    const { page, errors } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/shipping')
    await follow(page, 'Add shipping class')
    await enter(page, { Name: 'Bulky', 'United States': true, Surcharge: '29' })
    await inspect(page, 'class-form', '$35.90', 'Not offered')
    await enter(page, { 'Order value': '120' })
    await expectText(page, '$0.00 + $29.00')
    await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')])
    await inspect(page, 'class-list', 'Standard (United States): +$29.00')
    await page.goto('/admin/products/paddle')
    await enter(page, { 'Shipping class': 'Bulky' })
    await follow(page, 'Save')
    await page.goto('/products/paddle')
    await inspect(
      page,
      'class-product',
      'Bulky: $29.00 shipping surcharge',
      'Can’t be shipped to: Canada, Germany, Mexico',
    )
    await page.goto('/?q=paddle')
    await inspect(page, 'class-card', 'Bulky: $29.00 shipping surcharge')
    await page.goto('/products/paddle')
    await page.getByRole('button', { name: 'Add to cart' }).first().click()
    await page.getByText('Added to').first().waitFor()
    await page.goto('/checkout')
    await inspect(page, 'class-checkout', 'Shipping surcharge (Bulky, Standard) $29.00')
    await enter(page, { Country: 'Canada' })
    await inspect(page, 'class-refusal', 'We can’t ship these items to this address (Canada): Paddle.')
    expect(await page.locator('[name=shippingMethod]:checked').count()).toBe(0)
    await page.locator('[name=shippingMethod]').check()
    await expectText(page, 'Shipping (Pickup)')
    expect(errors).toEqual([])
  })

  test('has a German form that works without scripts', async () => {
    const { page } = await shop.visit({ javaScriptEnabled: false, locale: 'de' })
    await logInToAdmin(page)
    await page.goto('/admin/shipping-classes/new')
    await enter(page, { Deutschland: true })
    await page.locator('[name^=surcharge]:visible').fill('39')
    await follow(page, 'Berechnen')
    await inspect(page, 'class-german', 'Mit der Klasse', '63.90')
    expect(await page.locator('[name^=surcharge]:visible').inputValue()).toBe('39')
  })
})

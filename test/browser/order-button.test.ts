import { describe, expect, test } from 'vitest'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, lamp } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn } from './browser.ts'
import { visitedShop } from './visited-shop.ts'

describe('a US shop that ships everywhere', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await fetchFrom(app, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json: lamp })
    await configure(app.node, { shippingRates: [shippingRate('Post', 500, { countries: ['*'] })] })
  })

  test('labels the order button for the chosen country, and then takes the order with one click', async () => {
    const { page } = await shop.visit()
    await page.goto('/products/lamp')
    await page.click('#add')
    await page.click('.added a[href="/checkout"]')
    expect(await page.textContent('button#order')).toBe('Place order')

    await page.selectOption('#country', 'DE')
    await page.waitForSelector('button#order:has-text("Order with obligation to pay")')
    const address = { name: 'Erika', address: 'Ring 5', postalCode: '10115', city: 'Berlin' }
    await fillIn(page, '.checkout', { ...address, email: 'erika@example.org' })
    await page.click('button#order')
    await page.waitForSelector('#order[data-status=placed]')
  })
})

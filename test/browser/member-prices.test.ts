/** "Your price" on a phone. */

import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { ada, addClub } from '#test/http/shop/groups/club.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { visitedShop } from './visited-shop.ts'

const phone = { viewport: { width: 390, height: 844 }, serviceWorkers: 'block' } as const

/** Returns where the elements of the page are, apart from "Your price". */
function measure(page: Page): Promise<string[]> {
  return page
    .locator('main :not(.your-price, .your-price *), footer')
    .evaluateAll((all) => all.map((element) => JSON.stringify(element.getBoundingClientRect())))
}

describe('"Your price"', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await stock(app)
    await addClub(app)
  })

  async function visit() {
    const { page } = await shop.visit(phone)
    const asked: string[] = []
    page.on('request', (request) => request.url().includes('/member-prices') && asked.push(request.url()))
    return { page, asked }
  }

  async function logIn(page: Page): Promise<void> {
    await page.goto('/login?next=/cart')
    await page.fill('main [name=email]', ada.email)
    await page.fill('main [name=password]', ada.password)
    await page.press('main [name=password]', 'Enter')
    await page.waitForURL((url) => url.pathname !== '/login')
  }

  test.for(['/products', '/products/lamp'])('moves nothing on %s when it arrives', async (path) => {
    const { page } = await visit()
    await logIn(page)
    const { promise: isMeasured, resolve } = Promise.withResolvers<void>()
    await page.route('**/member-prices?*', (route) => isMeasured.then(() => route.continue()))
    await page.goto(path)
    await page.evaluate('document.fonts.ready')
    const before = await measure(page)
    resolve()
    await page.getByText('Your price $110.49').waitFor()
    expect(await measure(page)).toEqual(before)
    expect(await findings(page)).toEqual([])
  })

  test('follows the chosen variant, and only a member’s browser asks for it', async () => {
    const { page, asked } = await visit()
    await page.goto('/products')
    expect(asked).toEqual([])
    await logIn(page)
    await page.goto('/products')
    await page.click('.product-card:has-text("Your price from $41.65")')
    await page.locator('#product').getByText('Your price $41.65').waitFor()
    await page.click('.option label:has-text("M")')
    await page.locator('#product').getByText('Your price $44.20').waitFor()
    expect(await page.locator('#product .your-price').count()).toBe(1)
  })
})

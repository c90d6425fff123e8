/**
 * Search suggestions and variant options in a real browser: by keyboard, on a phone, and without JavaScript.
 */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium } from './browser.ts'
import { importSample, visitedShop } from './visited-shop.ts'

const phone = { viewport: { width: 390, height: 780 }, isMobile: true, hasTouch: true }

const variants = [
  ['White', 'S', 4_900],
  ['White', 'M', 5_200],
  ['Blue', 'M', 5_500],
].map(([Colour, Size, amount]) => ({
  id: `tee-${Colour}-${Size}`,
  sku: `TEE-${Colour}-${Size}`,
  options: { Colour, Size },
  price: { amount, currency: 'USD' },
}))
const tee = {
  title: 'Linen Tee',
  options: [
    { name: 'Colour', values: ['White', 'Blue'] },
    { name: 'Size', values: ['S', 'M'] },
  ],
  variants,
}

describe('in a browser', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await importSample(app)
    await fetchFrom(app, '/api/admin/products/tee', { method: 'PUT', headers: asAdmin, json: tee })
  })

  test('search suggestions open, can be selected by keyboard, and close on Escape', async () => {
    const { page, errors: wrong } = await shop.visit()
    await page.goto('/products')
    const box = page.getByRole('combobox', { name: 'Search' })
    await box.pressSequentially('lante')
    const options = page.locator('.suggestions').getByRole('option')
    await options.first().waitFor()
    expect(await box.getAttribute('aria-expanded')).toBe('true')
    await box.press('Escape')
    await options.first().waitFor({ state: 'hidden' })
    expect(await box.getAttribute('aria-expanded')).toBe('false')
    expect(await box.inputValue()).toBe('lante')
    await box.press('ArrowDown')
    const chosen = page.locator('.suggestions').getByRole('option', { selected: true })
    expect(await chosen.getAttribute('id')).toBe(await box.getAttribute('aria-activedescendant'))
    const href = await chosen.getAttribute('href')
    await box.press('Enter')
    await page.waitForURL(`**${href}`)
    await box.fill('lantern')
    await box.press('Enter')
    await page.waitForURL(/\?q=lantern$/)
    expect(wrong).toEqual([])
  })

  test('search suggestions that arrive late for earlier input are never shown', async () => {
    const { page } = await shop.visit({ serviceWorkers: 'block' })
    await page.goto('/products')
    let isHeld = false
    await page.route(/suggestions\?q=lamp$/, async (route) => {
      isHeld = true
      await page.locator('.suggestions a[href*=rug]').first().waitFor()
      // The page has aborted this request.
      await route.continue().catch(() => {})
    })
    const box = page.getByRole('combobox', { name: 'Search' })
    await box.fill('lamp')
    await expect.poll(() => isHeld).toBe(true)
    await box.fill('rug')
    await page.getByRole('option', { name: 'rugs' }).first().waitFor()
    await page.unrouteAll({ behavior: 'wait' })
    expect(await page.locator('.suggestions a[href*=lamp]').count()).toBe(0)
  })

  test('selecting an option shows its price and puts the variant in the URL', async () => {
    const { page, errors: wrong } = await shop.visit(phone)
    await page.goto('/products/tee')
    expect(await page.getByRole('radio', { name: 'S', exact: true }).isChecked()).toBe(true)
    await page.getByRole('radio', { name: 'Blue' }).focus()
    await page.keyboard.press('Space')
    await page.waitForURL(/variant=tee-Blue-M$/)
    expect(await page.locator('.price').textContent()).toBe('$55.00')
    expect(await page.getByRole('radio', { name: 'S unavailable' }).isDisabled()).toBe(true)
    // The focus stays on the option.
    expect(await page.evaluate('document.activeElement.value')).toBe('Blue')
    await page.click('#add')
    await page.locator('#added strong').waitFor()
    const { items } = (await (await page.request.get('/api/cart')).json()) as { items: { sku: string }[] }
    expect(items.map(({ sku }) => sku)).toEqual(['TEE-Blue-M'])
    expect(wrong).toEqual([])
  })

  test('search, menus and options work without JavaScript', async () => {
    const { page } = await shop.visit({ ...phone, javaScriptEnabled: false })
    await page.goto('/products')
    await page.click('#facet-category summary')
    await page.getByRole('link', { name: /^lamps/ }).click()
    await page.waitForURL(/category=lamps/)
    await page.fill('input[type=search]', 'linen tee')
    await page.press('input[type=search]', 'Enter')
    await page.locator('.product-card').first().click()
    await page.getByRole('radio', { name: 'Blue' }).check()
    await page.click('#add')
    await page.getByText('“Blue / S” is unavailable').waitFor()
    await page.click('#add')
    await page.waitForURL(/\/cart$/)
    expect(await page.locator('main').textContent()).toContain('Blue / M')
  })

  test('more products are appended to the list, and Back restores the scroll position', async () => {
    const { page, errors: wrong } = await shop.visit(phone)
    await page.goto('/?category=lamps')
    const cards = page.locator('.product-card')
    expect(await cards.count()).toBe(24)
    await page.getByRole('button', { name: 'Show more' }).click()
    await page.waitForURL(/limit=48/)
    await cards.nth(24).click()
    await page.waitForURL(/\/products\//)
    await page.goBack()
    await cards.nth(24).waitFor()
    await expect.poll(() => page.evaluate('scrollY > innerHeight')).toBe(true)
    expect(wrong).toEqual([])
  })

  test('the first product of a list is only a few presses of the Tab key away', async () => {
    const { page } = await shop.visit()
    await page.goto('/products')
    let steps = 0
    do {
      await page.keyboard.press('Tab')
      steps += 1
      if (await page.evaluate('document.activeElement.matches(".skip-filters")'))
        await page.keyboard.press('Enter')
    } while (steps < 50 && !(await page.evaluate('document.activeElement.matches(".product-card")')))
    expect(steps).toBeLessThanOrEqual(13)
  })
})

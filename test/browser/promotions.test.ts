/** The form of a promotion, and its row in the cart, on a phone. */

import { describe, expect, test } from 'vitest'
import { configure, putCode } from '#test/fixtures/checkout.ts'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { enter, follow } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const phone = { viewport: { width: 390, height: 844 } }

describe('a promotion', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await stock(app)
    await configure(app.node)
    const title = 'Free shipping on all orders, from Black Friday through Cyber Monday'
    await putCode(app.node, 'SHIP', { isAutomatic: true, title, value: { type: 'free-shipping' } })
  })

  test('has a summary in its form only while the form says enough for a summary', async () => {
    const { page } = await shop.visit(phone)
    await logInToAdmin(page)
    await page.goto('/admin/discounts/new?automatic=on')
    const summary = page.locator('.discount-summary')
    expect(await summary.isVisible()).toBe(false)
    await enter(page, { 'Free shipping': true })
    await summary.getByText('Shoppers automatically get free shipping.').waitFor()
    await enter(page, { 'Multi-buy': true })
    await summary.waitFor({ state: 'hidden' })
  })

  test('gets its products from a search, and shows them by their titles after saving', async () => {
    const { page } = await shop.visit(phone)
    await logInToAdmin(page)
    await page.goto('/admin/discounts/new?automatic=on')
    await enter(page, { 'Title for shoppers': 'Lamp week', Percentage: true, 'Minimum quantity': '2' })
    await page.fill('[name=percent]', '10')
    const search = page.getByRole('searchbox', { name: 'Only these products' })
    await search.fill('zzzzzz')
    await search.press('Enter')
    await page.getByText('No products found.').waitFor()
    await search.fill('secret')
    await page.locator('.offers li:has(img)').getByText('draft').waitFor()
    for (const q of ['shirt', 'lamp']) {
      await search.fill(q)
      await page.getByRole('button', { name: new RegExp(`^Add: .*${q}`, 'i') }).click()
    }
    await page.getByRole('button', { name: /^Remove: .*shirt/i }).dblclick()
    expect(await findings(page)).toEqual([])
    await follow(page, 'Save')
    await follow(page, 'Lamp week')
    await page.getByRole('button', { name: 'Remove: Brass Lamp' }).waitFor()
    await page.getByRole('button', { name: 'Edit as text' }).click()
    const lines = page.getByRole('textbox', { name: 'Only these products' })
    expect(await lines.inputValue()).toBe('lamp')
    await lines.fill('zzzzzz')
    await follow(page, 'Save')
    expect(await page.getByText('zzzzzz: No product matches this.').isVisible()).toBe(true)
  })

  test('with a long title keeps its value aligned with the amounts of the cart', async () => {
    const { page } = await shop.visit(phone)
    await page.goto('/products/shirt')
    await page.click('#add')
    await page.click('.added a[href="/cart"]')
    await page.waitForSelector('.totals dt:has-text("Cyber Monday")')
    const ends = await page.locator('.totals dd').evaluateAll((values) =>
      values.flatMap((value) => {
        const range = value.ownerDocument.createRange()
        range.selectNodeContents(value)
        return [...range.getClientRects()].map(({ right }) => Math.round(right))
      }),
    )
    expect(new Set(ends).size).toBe(1)
  })
})

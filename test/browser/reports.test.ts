/** The page of the sales report in a real browser. */

import { describe, expect, test } from 'vitest'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('the page of the sales report', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await stock(app)
    await configure(app)
    await buyLamps(app)
  })

  /** Opens the first of the report's two pages. */
  async function open(width: number) {
    const visit = await shop.visit({ viewport: { width, height: 800 } })
    await logInToAdmin(visit.page)
    await visit.page.goto('/admin/reports?limit=1&unsold=true')
    return visit
  }

  test.each([1_280, 360])('is accessible at a width of %i px', async (width) => {
    const { page, errors } = await open(width)
    expect(await findings(page)).toEqual([])
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width)
    expect(errors).toEqual([])
  })

  test('leaves room between the button for the next page and the links to the CSV files', async () => {
    const { page } = await open(360)
    const button = (await page.locator('text=Next page').boundingBox())!
    const link = (await page.locator('a:text-is("CSV")').boundingBox())!
    expect(link.y - button.y - button.height).toBeGreaterThanOrEqual(8)
  })
})

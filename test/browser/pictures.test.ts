/** Visits the pages that the README and the manual show. `npm run pictures` also renews their pictures. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import sharp from 'sharp'
import { describe, expect, test } from 'vitest'
import { needs } from '#test/harness/requirements.ts'
import { root } from '#test/repository/sources.ts'
import { chromium } from './browser.ts'
import { expectText } from './merchant.ts'
import { loadSample, sellForMonth } from './pictured-shop.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const isRenewing = process.env['SOUK_PICTURES'] === 'true'

/** Opens a page, checks that it shows `text`, and saves its picture as `docs/NAME.png`. */
async function picture(page: Page, name: string, path: string, text: string): Promise<void> {
  await page.goto(path, { waitUntil: 'networkidle' })
  await expectText(page, text)
  if (!isRenewing) return
  // The dashboard is shown as in a shop that is set up, without the checklist and its reminders.
  if (path === '/admin')
    await page.evaluate("document.querySelectorAll('.checklist, .notice').forEach((one) => one.remove())")
  await sharp(await page.screenshot())
    .png({ palette: true })
    .toFile(join(root, `docs/${name}.png`))
}

describe('the pictures of the manual', needs(chromium), () => {
  const shop = visitedShop(async () => {})

  test('show pages that exist, with what their captions name', { timeout: 600_000 }, async () => {
    const { app, url } = shop
    const { page, errors } = await shop.visit({ viewport: { width: 1_200, height: 760 } })
    await loadSample(url)
    await logInToAdmin(page, 'Staff')
    await picture(page, 'merchant/checklist', '/admin/setup', 'Name your shop')
    await picture(page, 'merchant/product', '/admin/new', 'New product')
    await picture(page, 'merchant/products', '/admin/products', 'Amber Anklet')
    await picture(page, 'merchant/stock', '/admin/stock', 'Amber Anklet')
    await picture(page, 'merchant/shipping-rates', '/admin/shipping', 'Express')
    await picture(page, 'merchant/currencies', '/admin/currencies/EUR', 'Price ending')
    await picture(page, 'merchant/discounts', '/admin/discounts/WELCOME10', 'Percentage')
    await picture(page, 'merchant/customer-groups', '/admin/customer-groups/new', 'Credit limit')
    await picture(page, 'merchant/import', '/admin/import', 'Import')
    await picture(page, 'merchant/payments', '/admin/payments', 'Bank transfer')

    const orders = await sellForMonth(app)
    await picture(page, 'storefront', '/', 'Made by hand')
    await picture(page, 'dashboard', '/admin', 'orders to ship')
    await picture(page, 'orders', '/admin/orders', 'To ship')
    await picture(page, 'merchant/order', `/admin/orders/${orders.at(-3)}`, 'Ship')
    await picture(page, 'merchant/report', '/admin/reports', 'Net sales')
    await picture(page, 'merchant/month-end', '/admin/month-end', 'Sales by destination')
    await picture(page, 'merchant/customers', '/admin/customers', 'Jane Doe')
    expect(errors).toEqual([])
  })
})

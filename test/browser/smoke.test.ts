// @module-tag gate
// @module-tag sources

/** Smoke test: one purchase in a real browser against a real node, as after the README's first command. */

import { expect, onTestFinished, test } from 'vitest'
import { withCluster } from '#test/fixtures/real-cluster.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn, launchBrowser, openShop } from './browser.ts'

test('a shopper finds a product and orders it', needs(chromium), async () => {
  await withCluster({ nodes: 1, sample: true }, async (cluster) => {
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const page = await openShop(browser, `${cluster.shop}/?q=hammered+copper`)
    await page.click('.product-card[href="/products/hammered-copper-table-lamp"]')
    await page.click('#add')
    await page.click('.added a[href="/checkout"]')
    await fillIn(page, '.checkout', ada)
    await page.click('#order')
    await page.waitForSelector('#order[data-status=placed]')

    const response = await fetch(`${cluster.shop}/api/admin/orders`, { headers: cluster.adminHeaders() })
    expect(await response.json()).toMatchObject({
      items: [{ number: 'S-000001', contact: { email: ada.email }, lines: [{ sku: 'LMP-TBL-COP-S' }] }],
    })
  })
})

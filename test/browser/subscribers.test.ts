/** A merchant imports a campaign service's file. */

import { describe, expect, test } from 'vitest'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium } from './browser.ts'
import { follow, inspect } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const csv = `Email,List status,Global status
ada@example.org,subscribed,subscribed
bob@example.org,unsubscribed,subscribed
eve@example.org,subscribed,inactive
`

describe('the import of subscribers', needs(chromium), () => {
  const shop = visitedShop(stock)

  test('asks how the subscribers gave their consent, and skips a line with an unknown status', async () => {
    const { page } = await shop.visit({ viewport: { width: 1280, height: 900 } })
    await logInToAdmin(page)
    await page.goto('/admin/subscribers/import')
    await page.setInputFiles('[name=file]', { name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(csv) })
    await page.getByLabel('Who is in this file?').selectOption('It depends on a column')
    await inspect(page, 'subscribers-upload', 'Import subscribers')
    await follow(page, 'Preview import')
    await page.waitForSelector('#import[data-state=failed]')
    await inspect(page, 'subscribers-question', 'how these people agreed')
    expect(await page.getByText('Import this file').count()).toBe(0)
    await page.getByLabel('How they agreed').fill('Form in our old shop')
    await follow(page, 'Update preview')
    await page.waitForSelector('#import[data-state=done]')
    await inspect(page, 'subscribers-preview', 'You can’t undo unsubscribing', 'the status is unknown')
    await follow(page, 'Import this file')
    await page.waitForSelector('h1:has-text("Import complete")')
    await inspect(page, 'subscribers-imported', '1 subscribed · 1 unsubscribed')
  })
})

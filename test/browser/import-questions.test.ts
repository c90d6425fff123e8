/** The questions of an import's preview. SOUK_SHOTS=DIR saves screenshots. */

import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import type { Handle } from '#util/ids.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const shots = process.env['SOUK_SHOTS']

describe('the questions of a preview', needs(chromium), () => {
  const shop = visitedShop(stock)

  test.for([390, 1_280])('must be answered before the import, at %i pixels', async (width) => {
    const [handle, headers] = [`rug-${width}`, asAdmin]
    const path = `/api/admin/products/${handle}`
    const file = `Handle,Title,SKU,Price,Quantity\n${handle},Rug,${handle},80,1\n`
    await fetchFrom(shop.app, '/api/admin/import', { headers, type: 'text/csv', body: file })
    const { catalog, stock: levels } = shop.app.node
    const variant = catalog.product(handle as Handle)!.variants[0]!.id
    await levels.update([{ variant, delta: -1 }])
    await fetchFrom(shop.app, path, { method: 'PATCH', headers, json: { title: 'Carpet' } })
    const { page } = await shop.visit({ viewport: { width, height: 850 } })
    const check = async (name: string): Promise<void> => {
      if (shots !== undefined)
        await page.screenshot({ path: join(shots, `import-${width}-${name}.png`), fullPage: true })
      expect(await findings(page)).toEqual([])
    }
    await logInToAdmin(page)
    await page.goto('/admin/import')
    await page
      .locator('[name=file]')
      .setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(file) })
    await page.getByRole('button', { name: 'Preview import' }).click()
    const update = page.locator('.questions button')
    const confirm = page.getByRole('button', { name: 'Import 1 product' })
    await update.waitFor()
    expect([await page.locator('.questions :checked').count(), await confirm.count()]).toEqual([0, 0])
    await check('asked')
    await update.click()
    await page.getByText('Answer the questions before you import the file.').waitFor()

    await page.getByLabel('Keep the stock in the shop').check()
    await page.getByLabel('Take the values from the file').check()
    await update.click()
    await confirm.waitFor()
    await check('answered')
    await page.getByLabel('Take the stock from the file').check()
    await confirm.waitFor({ state: 'hidden' })
    await page.getByLabel('Keep the stock in the shop').check()
    await confirm.click()
    await page.getByRole('heading', { name: 'Import complete' }).waitFor()
    expect(catalog.product(handle as Handle)!.title).toBe('Rug')
    expect(await levels.getLevels([variant])).toMatchObject([{ level: { quantity: 0 } }])
  })
})

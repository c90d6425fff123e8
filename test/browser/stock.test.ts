/** Stock in the admin and on the storefront. SOUK_SHOTS=DIR saves screenshots. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const shots = process.env['SOUK_SHOTS']

describe('stock', needs(chromium), () => {
  const shop = visitedShop(stock)
  const change = (...changes: object[]) =>
    fetchFrom(shop.app, '/api/admin/stock', { headers: asAdmin, json: { changes } })

  test.for([
    ['desk', 1_280],
    ['phone', 390],
  ] as const)(
    'a variant whose stock staff have set to 0 on a %s screen cannot be added to the cart',
    async ([device, width]) => {
      await change(...['LAMP', 'SHIRT-S', 'SHIRT-M'].map((sku) => ({ sku, tracked: false })))
      const { page } = await shop.visit({ viewport: { width, height: 850 } })
      const check = async (name: string): Promise<void> => {
        if (shots !== undefined)
          await page.screenshot({ path: join(shots, `stock-${device}-${name}.png`), fullPage: true })
        expect(await findings(page)).toEqual([])
      }
      await logInToAdmin(page)
      await page.goto('/admin/stock')
      await page.getByLabel('Quantity: Brass Lamp').fill('0')
      await page.getByLabel('Quantity: Linen Shirt – S').fill('0')
      await page.getByLabel('Quantity: Linen Shirt – M').fill('4')
      expect(await page.getByLabel('Track: Brass Lamp').isChecked()).toBe(true)
      await change({ sku: 'SHIRT-M', quantity: 9, expectedQuantity: null })
      await save(page, 'while you were editing')
      await check('conflict')
      await save(page, 'Saved the stock of 3 variants')
      await check('list')
      for (const [name, path] of Object.entries({
        dashboard: '/admin',
        form: '/admin/products/shirt',
        cards: '/',
        product: '/products/shirt',
      })) {
        await page.goto(path)
        await check(name)
      }
      await page.getByRole('radio', { name: 'S Sold out' }).check()
      await page.locator('#add:disabled').waitFor()
      await check('sold-out')
      await page.getByRole('radio', { name: 'M', exact: true }).check()
      await page.locator('#add:enabled').waitFor()
    },
  )
})

async function save(page: Page, message: string): Promise<void> {
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText(message).waitFor()
}

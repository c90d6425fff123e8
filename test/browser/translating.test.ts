/** A merchant translates the shop into French, on a phone. */

import { describe, expect, test } from 'vitest'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium } from './browser.ts'
import { follow, inspect } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('the admin of languages', needs(chromium), () => {
  const shop = visitedShop(stock)

  test('adds, translates and publishes a language, which shoppers can then choose', async () => {
    const { page } = await shop.visit({ viewport: { width: 390, height: 844 } })
    await logInToAdmin(page)
    await page.goto('/admin/languages')
    await follow(page, 'Add language')
    await page.getByLabel('Language', { exact: true }).selectOption('French')
    await follow(page, 'Save')
    await inspect(page, 'languages', 'French')
    await follow(page, 'Translate')
    await page.locator('.translation', { hasText: 'Brass Lamp' }).getByLabel('Translation').fill('Lampe')
    await inspect(page, 'languages-texts', 'Translated')
    await follow(page, 'Save')
    await page.goto('/admin/languages/fr/texts?state=translated&kind=products')
    expect(await page.locator('.translation').count()).toBe(1)
    await follow(page, 'Import translations')
    const buffer = Buffer.from('ID,Translation\ncart.title,Cabas\nnothing,Rien\n')
    await page.setInputFiles('[name=file]', { name: 'fr.csv', mimeType: 'text/csv', buffer })
    await follow(page, 'Preview')
    await inspect(page, 'languages-import', '1 line is skipped', '1 translation changes')
    await follow(page, 'Import translations')
    await page.goto('/admin/languages')
    await page.getByLabel('Status').selectOption('Published')
    await follow(page, 'Save')
    await page.goto('/products/lamp')
    await follow(page, 'Français')
    await inspect(page, 'languages-storefront', 'Lampe')
  })
})

/** A merchant translates the shop into French, on a phone. */

import { describe, expect, test } from 'vitest'
import { editLamp, putLanguages, writeTexts } from '#test/features/languages/translator.ts'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, switchTo } from './browser.ts'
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
    await switchTo(page, '.languages [lang=fr]')
    await page.waitForURL(/\/fr\//)
    await inspect(page, 'languages-storefront', 'Lampe')
  })
})

describe('the translations of a product', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await stock(app)
    await putLanguages(app, ['fr', true], ['de', false])
    await editLamp(app, { title: 'Linen Shirt', tags: ['summer'], seoTitle: 'Now dishwasher safe' })
    await writeTexts(app, [
      { source: 'Linen Shirt', translation: 'Chemise' },
      { source: 'Now dishwasher safe', translation: 'Passe au lave-vaisselle' },
    ])
  })

  test('are changed for that product alone, and kept after an edit or an import', async () => {
    const { page } = await shop.visit({ viewport: { width: 390, height: 844 } })
    await logInToAdmin(page)
    await page.goto('/admin/products/lamp')
    await follow(page, 'French')
    await page
      .getByLabel(/^\s*Translation/)
      .first()
      .fill('Lampe')
    await inspect(page, 'languages-product', 'Use for all products with this text')
    await follow(page, 'Save')
    await page.goto('/admin/products/lamp')
    await page.fill('[name=title]', 'Linen Lamp')
    await follow(page, 'Save')
    await inspect(page, 'languages-notice', 'instead of “Lampe”')
    await follow(page, 'Keep the old translation')
    await page.goto('/admin/import')
    const buffer = Buffer.from(
      'Handle,Title,SEO Title\nlamp,Linen lamp,Not dishwasher safe\nshirt,Linen shirt,\n',
    )
    await page.setInputFiles('[type=file]', { name: 'products.csv', mimeType: 'text/csv', buffer })
    await page.getByRole('button', { name: /^Preview/ }).click()
    await page.getByRole('button', { name: /^Import/ }).click()
    await page.getByLabel('Not dishwasher safe').uncheck()
    await inspect(page, 'languages-imported', 'instead of “Chemise”')
    await follow(page, 'Keep the checked translations')
    await page.goto('/admin/languages/fr/texts?state=outdated')
    await page.getByText('Keep all old translations').click()
    await inspect(page, 'languages-outdated', 'Not dishwasher safe', 'old translations of 1 text,')
    await page.goto('/fr/products')
    await inspect(page, 'languages-kept', 'Lampe', 'Chemise')
    await page.goto('/fr/products/lamp')
    expect(await page.title()).toContain('Not dishwasher safe')
  })
})

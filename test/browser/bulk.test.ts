/** Bulk changes of products in a real browser. */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import type { Handle } from '#util/ids.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('the product list', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await stock(app)
    // The shirt's image is at another host, which the browser can't reach.
    await fetchFrom(app, '/api/admin/products/shirt', {
      method: 'PATCH',
      headers: asAdmin,
      json: { images: [] },
    })
  })
  const listTags = () =>
    ['lamp', 'shirt', 'secret'].map((one) => shop.app.node.catalog.product(one as Handle)!.tags)

  test('tags the products of a page on a phone, with accessible pages', async () => {
    const { page, errors } = await shop.visit({ viewport: { width: 390, height: 800 } })
    await logInToAdmin(page)
    await page.goto('/admin/products')
    expect(await page.isVisible('.bulk')).toBe(false)
    await page.getByLabel('Select all').check()
    await page.getByText('Organize').click()
    expect(await findings(page)).toEqual([])
    await page.getByRole('button', { name: 'Add tags…' }).click()
    await page.getByLabel('Tags, separated by commas').fill('winter')
    await page.waitForLoadState()
    expect(await findings(page)).toEqual([])
    await page.getByRole('button', { name: 'Preview' }).click()
    await page.getByRole('button', { name: 'Update 3 products' }).click()
    await page.getByText('3 products updated.').waitFor()
    for (const tags of listTags()) expect(tags).toContain('winter')
    expect(errors).toEqual([])
  })

  test('changes all products of its filter without scripts, after staff have corrected the value', async () => {
    const { page } = await shop.visit({ javaScriptEnabled: false })
    await logInToAdmin(page)
    await page.goto('/admin/products?status=active')
    await page.getByLabel('Select Brass Lamp').check()
    await page.getByLabel('All 2 that match the filter').check()
    await page.getByText('Organize').click()
    await page.getByRole('button', { name: 'Add tags…' }).click()
    await page.getByLabel('Tags, separated by commas').fill('slae')
    await page.getByRole('button', { name: 'Preview' }).click()
    await page.getByRole('button', { name: 'Change' }).click()
    await page.getByLabel('Tags, separated by commas').fill('sale')
    await page.getByRole('button', { name: 'Preview' }).click()
    await page.getByRole('button', { name: 'Update 2 products' }).click()
    await page.getByText('2 products updated.').waitFor()
    expect(listTags().map((tags) => tags.includes('sale'))).toEqual([true, true, false])
  })
})

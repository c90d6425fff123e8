/** Filters, cards and the product page in a real browser. */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { visitedShop } from './visited-shop.ts'

const phone = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }

async function addShirts(app: TestNode): Promise<void> {
  const put = (path: string, json: object) =>
    fetchFrom(app, `/api/admin/${path}`, { method: 'PUT', headers: asAdmin, json })
  for (const [title, colors] of Object.entries({
    a: ['Red', 'Blue', 'Sand', 'Black'],
    b: ['Blue'],
    c: ['Green'],
  })) {
    const variants = colors.flatMap((Color) =>
      ['XS', 'S', 'M', 'L', 'XL', 'XXL', '3XL'].map((Size) => ({
        options: { Color, Size },
        price: { amount: 900, currency: 'USD' },
      })),
    )
    const images = ['amber-ring', `amber-${title === 'a' ? 'bangle' : 'anklet'}`].map((name) => ({
      src: `/drawings/${name}.svg`,
    }))
    await put(`products/${title}`, { title, category: 'Shirts', images, variants })
  }
  for (const title of ['new', 'new-in'])
    await put(`collections/${title}`, { title, filter: { categories: ['Shirts'] } })
}

describe('in a browser', needs(chromium), () => {
  const shop = visitedShop(addShirts)

  test.each([true, false])(
    'the color filter allows choosing several colors on a phone (JavaScript: %s)',
    async (javaScriptEnabled) => {
      const { page } = await shop.visit({ ...phone, javaScriptEnabled })
      await page.goto('/collections/new')
      await page.click('.facet summary:has-text("Color")')
      await page.check('[value="Color:Red"]')
      await page.check('[value="Color:Green"]')
      if (!javaScriptEnabled) await page.click('.facet[open] button')
      await expect.poll(() => page.locator('.card-title').allTextContents()).toEqual(['a', 'c'])
      expect(new URL(page.url()).searchParams.getAll('option')).toEqual(['Color:Red', 'Color:Green'])
      // Only a script keeps the menu open, and axe needs one too.
      if (!javaScriptEnabled) return
      expect(await page.locator('.facet[open] :checked').count()).toBe(2)
      expect(await findings(page)).toEqual([])
    },
  )

  test('a product card loads its second photo only on hover, and the product page’s breadcrumb keeps the list’s filter', async () => {
    const { page } = await shop.visit()
    const requested: string[] = []
    page.on('request', (request) => requested.push(request.url()))
    await page.goto('/collections/new-in?option=Color:Red')
    expect(requested.join()).not.toContain('bangle')
    await page.hover('.product-card')
    await page.locator('.second-photo[src*=bangle]').waitFor()
    await page.click('.product-card')
    const crumbs = page.locator('.breadcrumbs a:visible')
    await expect.poll(() => crumbs.allTextContents()).toEqual(['Shop', 'new-in'])
    expect(await crumbs.last().getAttribute('href')).toMatch(/new-in\?option=Color:Red$/)
  })

  test('on a phone, “Add to cart” is on the first screen, and the photos of related products appear only when scrolled to', async () => {
    const { page } = await shop.visit(phone)
    await page.goto('/products/a')
    const { y, height } = (await page.locator('#add').boundingBox())!
    expect(y + height).toBeLessThanOrEqual(phone.viewport.height)
    const photo = page.locator('.related-products img').first()
    expect(await photo.isVisible()).toBe(false)
    await page.locator('.related-products').scrollIntoViewIfNeeded()
    await photo.waitFor()
  })
})

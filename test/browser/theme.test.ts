// @module-tag slow

/** The theme in a browser: its presets, the names that `theme.css` relies on, the menu, and the editor. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { presets } from '#node/shop/theme/schema/presets.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { putSnippets } from '#test/fixtures/snippets.ts'
import { needs } from '#test/harness/requirements.ts'
import { createPhoto, put } from '#test/http/shop/collections/client.ts'
import { createFullTheme, publishTheme, read } from '#test/http/shop/theme/client.ts'
import { root } from '#test/repository/sources.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { follow } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const desk = { viewport: { width: 1280, height: 900 } }
const phone = { viewport: { width: 320, height: 700 }, isMobile: true, hasTouch: true }
const paths = ['/', '/collections/picks', '/products/shirt', '/pages/about', '/cart', '/checkout']

/** Agencies rely on these names. Append to the file when the guide gets another, and never remove one. */
const stableNames = readFileSync(join(import.meta.dirname, 'theme-names.txt'), 'utf8')
  .trim()
  .split('\n')

async function fill(app: TestNode): Promise<void> {
  const body = new Uint8Array(await createPhoto('white'))
  const src = String(
    (await fetchFrom(app, '/api/admin/images', { headers: asAdmin, type: 'image/png', body })).json['src'],
  )
  const [price, compareAtPrice] = [4_900, 5_900].map((amount) => ({ amount, currency: 'USD' }))
  const variants = ['Red', 'Blue'].flatMap((Color) =>
    ['S', 'M'].map((Size) => ({ options: { Color, Size }, price, compareAtPrice })),
  )
  const options = [
    { name: 'Color', values: ['Red', 'Blue'] },
    { name: 'Size', values: ['S', 'M'] },
  ]
  const common = { description: '<p>Ours.</p>', category: 'things', images: [{ src, alt: 'A photo' }] }
  await put(app, 'products/shirt', { ...common, title: 'Linen Shirt', options, variants })
  await put(app, 'products/lamp', { ...common, title: 'Brass Lamp', variants: [{ price }] })
  await put(app, 'collections/picks', { title: 'Picks', products: ['shirt', 'lamp'] })
  await put(app, 'pages', { pages: [{ name: 'about', title: 'About', text: '<p>We.</p>' }], revision: 0 })
  await publishTheme(app, createFullTheme(src))
}

describe('the theme', needs(chromium), () => {
  const shop = visitedShop(fill)

  async function visitWithCart(options: object) {
    const visit = await shop.visit(options)
    await visit.page.goto('/products/lamp')
    await visit.page.click('#add')
    await visit.page.waitForSelector('.added')
    return visit
  }

  test.each(Object.entries(presets))(
    'the preset %s has no accessibility violations, and no page overflows',
    async (_, style) => {
      await publishTheme(shop.app, style)
      for (const device of [desk, phone]) {
        const { page, errors } = await visitWithCart({ ...device, colorScheme: 'dark' })
        for (const path of paths) {
          await page.goto(path)
          errors.push(...(await findings(page)).map((finding) => `${path}: ${finding}`))
          if ((await page.evaluate<number>('document.documentElement.scrollWidth')) > device.viewport.width)
            errors.push(`${path} overflows`)
        }
        expect(errors).toEqual([])
      }
    },
  )

  test('the theme guide lists exactly the stable CSS names, and each of those classes and custom properties is in use', async () => {
    const guide = readFileSync(join(root, 'docs/extending/theme.md'), 'utf8')
    const documented = Array.from(
      /## Custom properties[^]+## Files/.exec(guide)![0].matchAll(/`((?:\.|--)[\w-]+)`/g),
      ([, name]) => name!,
    )
    expect(documented.toSorted()).toEqual(stableNames.toSorted())
    const { page } = await visitWithCart(desk)
    const missing = new Set(stableNames)
    for (const path of paths) {
      await page.goto(path)
      const css = await page.evaluate<string>(
        '[...document.styleSheets].flatMap((sheet) => [...sheet.cssRules])' +
          '.map((rule) => rule.cssText).join()',
      )
      for (const name of missing) {
        const isThere = name.startsWith('.')
          ? (await page.locator(name).count()) > 0
          : new RegExp(`var\\(${name}[,)]`).test(css)
        if (isThere) missing.delete(name)
      }
    }
    expect([...missing]).toEqual([])
  })

  test.each([true, false])(
    'on a phone, the header is a single row with a working menu and search (JavaScript: %s)',
    async (javaScriptEnabled) => {
      const { page } = await shop.visit({ ...phone, javaScriptEnabled })
      await page.goto('/')
      expect((await page.locator('.site-header > .container').boundingBox())?.height).toBeLessThan(64)
      await page.getByRole('button', { name: 'Menu', exact: true }).click()
      await page.click('.site-menu summary')
      await page.click('.submenu a:has-text("Picks")')
      await page.waitForURL(/picks$/)
      await page.click('.search input')
      await page.keyboard.type('lamp\n')
      await page.waitForURL(/q=lamp$/)
    },
  )

  test.each([true, false])(
    '"Publish" publishes the chosen color (JavaScript: %s)',
    async (javaScriptEnabled) => {
      const { page } = await shop.visit({ ...desk, javaScriptEnabled })
      const accent = javaScriptEnabled ? '#112233' : '#332211'
      await logInToAdmin(page)
      await page.goto('/admin/theme')
      await page.fill('[name=accent]', accent)
      await follow(page, 'Publish')
      expect(await read(shop.app, 'theme')).toMatchObject({ accent })
    },
  )

  test('the preview shows a new section once as it is typed, and Enter saves the draft without publishing it', async () => {
    const { page, errors } = await shop.visit(desk)
    await logInToAdmin(page)
    await page.goto('/admin/home/add?type=text')
    const preview = page.frameLocator('.screen iframe')
    for (const heading of ['Fresh', 'Fresh bread']) {
      await page.fill('[name=heading]', heading)
      await preview.getByRole('heading', { name: heading, exact: true }).waitFor()
    }
    expect(await preview.getByRole('heading', { name: 'Fresh' }).count()).toBe(1)
    expect(await page.isVisible('.unsaved-note')).toBe(false)
    await page.press('[name=heading]', 'Enter')
    await page.waitForURL(/done=saved/)
    await page.click('.draft-state summary')
    await follow(page, 'Yes, discard changes')
    expect(errors).toEqual([])
  })

  test('“Add to cart” and the order button come after all choices, and the consent banner does not cover the price', async () => {
    const { page } = await visitWithCart({ ...phone, viewport: { width: 390, height: 600 } })
    const readBox = async (selector: string) => {
      const { y, height } = (await page.locator(selector).last().boundingBox())!
      return { top: y, bottom: y + height }
    }
    await putSnippets(shop.app, [{ purpose: 'analytics', html: '<script>0</script>' }])
    onTestFinished(async () => {
      await putSnippets(shop.app, [])
    })
    await page.goto('/products/shirt')
    await page.waitForSelector('.consent-banner')
    expect((await readBox('#add')).top).toBeGreaterThan((await readBox('.option')).bottom)
    expect((await readBox('.price')).top).toBeGreaterThan((await readBox('.consent-banner')).bottom)
    await page.setViewportSize(desk.viewport)
    await page.goto('/checkout')
    expect((await readBox('#order')).top).toBeGreaterThan((await readBox('.checkout-fields')).bottom)
  })

  test('a merchant edits the menu and the CSS, sees them in the preview, and publishes', async () => {
    const { page, errors } = await shop.visit(desk)
    await logInToAdmin(page)
    await page.goto('/admin/menus')
    const rows = page.locator('.rows').first().locator('li')
    await page.getByRole('button', { name: 'Add row' }).first().click()
    await rows.last().getByLabel('Link').fill('/pages/about')
    for (let index = (await rows.count()) - 1; index > 1; index -= 1)
      await rows.nth(index).getByLabel('Move up').click()
    await rows.nth(1).getByLabel('In submenu').check()
    await page.getByRole('button', { name: 'Save draft' }).click()
    await page.waitForURL(/done=saved/)
    await page.goto('/admin/theme/css')
    await page.fill('[name=css]', ':root { --souk-fill: rgb(1, 2, 3) } .submenu a { order: 7 }')
    await page.getByRole('button', { name: 'Save draft' }).click()
    await page.waitForURL(/done=saved/)
    // Playwright misplaces its clicks in a scaled frame, and the phone's is not scaled.
    await page.getByLabel('Phone').check()
    const preview = page.frameLocator('.screen iframe')
    await preview.getByRole('button', { name: 'Menu', exact: true }).click()
    await preview.locator('.site-menu summary').click()
    expect(await preview.locator('.submenu a').allTextContents()).toEqual(['About', 'Picks', 'View all'])
    await preview.locator('.submenu a').first().click()
    await preview.getByRole('heading', { name: 'About', level: 1 }).waitFor()
    await page.getByRole('button', { name: 'Publish' }).click()
    await page.waitForURL(/done=published/)
    await page.goto('/')
    const readStyle = (selector: string, name: string) =>
      page.evaluate(`getComputedStyle(document.querySelector('${selector}')).${name}`)
    expect(await readStyle('.announcement-bar', 'backgroundColor')).toBe('rgb(1, 2, 3)')
    expect(await readStyle('.submenu a', 'order')).toBe('7')
    expect(errors).toEqual([])
  })
})

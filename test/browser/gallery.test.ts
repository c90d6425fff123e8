/** The product page with photos of every shape. SOUK_SHOTS=DIR saves screenshots. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import sharp from 'sharp'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { visitedShop } from './visited-shop.ts'

const desk = { viewport: { width: 1280, height: 900 } }
const phone = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }
const polling = { timeout: 20_000 }
const shots = process.env['SOUK_SHOTS']

async function shot(page: Page, name: string, fullPage = false): Promise<void> {
  if (shots !== undefined) await page.screenshot({ path: join(shots, `gallery-${name}.png`), fullPage })
}

/** Uploads a picture of a vase. Its border shows whether it is cropped. */
async function upload(app: TestNode, width: number, height: number, color: string): Promise<string> {
  const drawing = `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}">
    <radialGradient id="a" cx=".35" cy=".4"><stop stop-color="#eee"/>
    <stop offset=".8" stop-color="${color}"/></radialGradient>
    <rect width="100%" height="100%" fill="#ddd8d0" stroke="${color}" stroke-width="16"/>
    <svg viewBox="0 0 100 100"><ellipse cx="50" cy="91" rx="26" ry="3" opacity=".2"/>
    <path fill="url(#a)" d="M40 8h20c-6 24 18 28 18 52Q78 84 62 91H38Q22 84 22 60c0-24 24-28 18-52"/>
    </svg></svg>`
  // Uploads block sharp's SVG loader in this process.
  sharp.unblock({ operation: ['VipsForeignLoadSvg'] })
  const body = new Uint8Array(await sharp(Buffer.from(drawing)).jpeg().toBuffer())
  sharp.block({ operation: ['VipsForeignLoadSvg'] })
  const headers = { ...asAdmin, 'content-type': 'image/jpeg' }
  return String((await fetchFrom(app, '/api/admin/images', { headers, body })).json['src'])
}

const usd = (amount: number) => ({ amount, currency: 'USD' })
const cells = (tag: string): string => `<${tag}>Circumference</${tag}>`.repeat(7)

async function stock(app: TestNode): Promise<void> {
  const portrait = await upload(app, 600, 900, 'peru')
  const landscape = await upload(app, 900, 500, 'teal')
  const square = await upload(app, 700, 700, 'olive')
  const plum = await upload(app, 500, 700, 'purple')
  const vase = {
    title: 'Stoneware Vase',
    vendor: 'Kiln Street',
    description:
      '<p style="text-align: center">Holds 2 dm<sup>3</sup>. Was <del>heavy</del> ' +
      '<span style="font-weight: bold">light</span>.</p>\n' +
      '      <dl><dt>Width</dt><dd>10 cm</dd></dl>' +
      `<table><caption>Sizes</caption><tr>${cells('th')}</tr><tr>${cells('td')}</tr></table>\n` +
      `      <img src="${landscape}" alt="On a shelf">` +
      '<iframe src="https://www.youtube.com/embed/abc"></iframe>',
    images: Array.from({ length: 60 }, (_, index) => ({
      src: index === 0 ? portrait : index % 2 === 1 ? landscape : square,
      alt: `View ${index + 1}`,
    })),
    variants: [
      {
        id: 'ochre',
        sku: 'VASE-1',
        options: { Color: 'Ochre' },
        price: usd(2_900),
        compareAtPrice: usd(3_900),
      },
      { id: 'plum', options: { Color: 'Plum' }, price: usd(3_500), image: plum },
    ],
  }
  const variants = Array.from({ length: 40 }, (_, index) => ({
    options: { Size: `${index} cm` },
    price: usd(100 + index),
  }))
  const jug = { title: 'Jug', images: [{ src: landscape, alt: '' }], variants }
  for (const [handle, json] of Object.entries({ vase, jug }))
    await fetchFrom(app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
}

/** Waits until the image in the middle of an element has this alt text. */
async function expectPhoto(page: Page, selector: string, alt: string): Promise<void> {
  const script = `{
    const { x, y, width, height } = document.querySelector('${selector}').getBoundingClientRect()
    document.elementFromPoint(x + width / 2, y + height / 2).alt
  }`
  await expect.poll(() => page.evaluate(script), polling).toBe(alt)
}

const readFits = (page: Page, images = ':is(.gallery, .zoom) img'): Promise<string[]> =>
  page.evaluate(
    `[...new Set([...document.querySelectorAll('${images}')]
      .map((image) => getComputedStyle(image).objectFit))]`,
  )

describe('the gallery', needs(chromium), () => {
  const shop = visitedShop(stock)

  test('thumbnails and zoom work by mouse and keyboard, and choosing a variant shows its photo and price', async () => {
    const { page, errors } = await shop.visit(desk)
    await page.goto('/products/vase')
    await shot(page, 'desk')
    expect(await findings(page)).toEqual([])
    const frame = await page.locator('.gallery').boundingBox()
    await page.getByRole('link', { name: 'Photo 2 of 60' }).click()
    await page.keyboard.press('ArrowRight')
    await expectPhoto(page, '.product-images', 'View 3')
    await page.keyboard.press('Shift+Tab')
    await page.keyboard.press('Enter')
    await expectPhoto(page, '.zoom', 'View 3')
    await page.keyboard.press('ArrowRight')
    await expectPhoto(page, '.zoom', 'View 4')
    await shot(page, 'zoom')
    expect(await findings(page)).toEqual([])
    await page.getByRole('button', { name: 'Magnify' }).press('Enter')
    expect((await page.locator('.magnified img').boundingBox())?.width).toBeGreaterThan(2_000)
    await page.keyboard.press('Escape')
    await expect.poll(() => page.evaluate('document.activeElement.id'), polling).toBe('photo-4')
    await expectPhoto(page, '.product-images', 'View 4')

    await page.getByRole('radio', { name: 'Plum' }).check()
    await expectPhoto(page, '.product-images', 'Stoneware Vase')
    await page.getByRole('link', { name: 'Photo 1 of 61' }).and(page.locator('[aria-current]')).waitFor()
    expect(await page.locator('.price').textContent()).toBe('$35.00')
    expect(await page.locator('.gallery').boundingBox()).toEqual(frame)
    expect(errors).toEqual([])
  })

  test('on a phone, sixty photos leave "Add to cart" on the first screen, and none is cropped', async () => {
    const { page, errors } = await shop.visit({ ...phone, colorScheme: 'dark' })
    await page.goto('/products/vase')
    await shot(page, 'phone', true)
    expect(await page.evaluate(`document.querySelector('#add').getBoundingClientRect().bottom`)).toBeLessThan(
      844,
    )
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390)
    expect(await readFits(page)).toEqual(['contain'])
    expect(await findings(page)).toEqual([])
    const session = await page.context().newCDPSession(page)
    // Without timestamps, the swipe's speed depends on the machine's load, and a fast fling can skip a photo.
    let timestamp = Date.now() / 1_000 - 2
    const touch = (type: 'touchStart' | 'touchMove' | 'touchEnd', ...xs: number[]) => {
      timestamp += 0.25
      const touchPoints = xs.map((x) => ({ x, y: 300 }))
      return session.send('Input.dispatchTouchEvent', { type, timestamp, touchPoints })
    }
    await touch('touchStart', 340)
    for (const x of [280, 200, 120, 60]) await touch('touchMove', x)
    await touch('touchEnd')
    await page.getByRole('link', { name: 'Photo 2 of 60' }).and(page.locator('[aria-current]')).waitFor()
    await page.tap('#photo-2')
    await expectPhoto(page, '.zoom', 'View 2')
    await shot(page, 'phone-zoom')
    await page.getByRole('button', { name: 'Close' }).tap()
    await page.goto('/products')
    await shot(page, 'phone-cards')
    // Whether cards are cropped is the theme's choice.
    await page.evaluate('document.body.style.setProperty("--souk-photo-fit", "contain")')
    expect(await readFits(page, '.product-card img')).toEqual(['contain'])
    expect(errors).toEqual([])
  })

  test('an option with many values is a dropdown, and choosing a value updates the price', async () => {
    const { page } = await shop.visit(desk)
    await page.goto('/products/jug')
    await page.getByLabel('Size').selectOption('39 cm')
    await page.locator('.price', { hasText: '$1.39' }).waitFor()
    expect(await page.getByLabel('Size').inputValue()).toBe('39 cm')
  })

  test('without JavaScript, a thumbnail shows its photo, and a button shows the chosen variant', async () => {
    const { page } = await shop.visit({ ...desk, javaScriptEnabled: false })
    await page.goto('/products/vase')
    await page.getByRole('link', { name: 'Photo 3 of 60' }).click()
    await expectPhoto(page, '.product-images', 'View 3')
    await page.getByRole('radio', { name: 'Plum' }).check()
    await page.getByRole('button', { name: 'Show price and photo' }).click()
    await page.locator('.price', { hasText: '$35.00' }).waitFor()
    await expectPhoto(page, '.product-images', 'Stoneware Vase')
  })
})

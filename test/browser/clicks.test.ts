/** What a browser loads for a click. */

import type { BrowserContextOptions } from 'playwright-core'
import sharp from 'sharp'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { put } from '#test/http/shop/collections/client.ts'
import { chromium } from './browser.ts'
import { visitedShop } from './visited-shop.ts'

async function stock(app: TestNode): Promise<void> {
  const upload = async (background: string): Promise<string> => {
    const photo = sharp({ create: { width: 1_400, height: 1_400, channels: 3, background } })
    const body = new Uint8Array(await photo.jpeg().toBuffer())
    const { json } = await fetchFrom(app, '/api/admin/images', { headers: asAdmin, type: 'image/jpeg', body })
    return String(json['src'])
  }
  const teal = await upload('teal')
  const plum = await upload('purple')
  const images = [{ src: teal, alt: '' }]
  const price = { amount: 100, currency: 'USD' }
  await put(app, 'products/jug', { title: 'Jug', images, variants: [{ price }] })
  await put(app, 'products/vase', { title: 'Vase', images, variants: [{ price, image: plum }] })
}

const screen = (width: number, deviceScaleFactor: number): BrowserContextOptions => ({
  viewport: { width, height: 800 },
  deviceScaleFactor,
})

describe('a click on a product card', needs(chromium), () => {
  const shop = visitedShop(stock)

  /** Opens the list of products, and records what scripts fetch from then on. */
  async function openList(options: BrowserContextOptions) {
    const { page, errors } = await shop.visit({ ...options, serviceWorkers: 'block' })
    await page.goto('/products')
    const fetched: string[] = []
    page.on('request', (request) => request.resourceType() === 'fetch' && fetched.push(request.url()))
    const open = async (handle: string): Promise<string> => {
      await page.click(`.product-card[href="/products/${handle}"]`)
      await page.waitForURL(`/products/${handle}`)
      return await page.evaluate(`document.querySelector('.product-images img').currentSrc`)
    }
    return { page, errors, fetched, open }
  }

  test.each([
    [412, 2.625, 1_024],
    [390, 2, 768],
    [1_280, 1, 640],
    [1_600, 2, 1_400],
  ])(
    'at a width of %i px and a pixel density of %d, prefetches exactly the photo that the product page shows, which is %i px wide',
    async (width, density, wanted) => {
      const { errors, fetched, open } = await openList(screen(width, density))
      const shown = await open('jug')
      expect(shown).toContain(`/${wanted}.webp`)
      expect({ fetched, errors }).toEqual({ fetched: [shown], errors: [] })
    },
  )

  test('starts prefetching the photo as soon as a finger touches the card', async () => {
    const { page, fetched } = await openList(screen(390, 2))
    await page.dispatchEvent('.product-card[href="/products/jug"]', 'pointerdown', { pointerType: 'touch' })
    await expect.poll(() => fetched).toEqual([expect.stringContaining('/768.webp')])
  })

  test('prefetches nothing if the touch becomes a scroll, or if the product page starts with a different photo', async () => {
    const { page, fetched, open } = await openList(screen(390, 2))
    await page.evaluate(`for (const type of ['pointerdown', 'pointercancel'])
      document.querySelector('.product-card[href="/products/jug"]')
        .dispatchEvent(new PointerEvent(type, { bubbles: true }))`)
    await open('vase')
    expect(fetched).toEqual([])
  })

  test('prefetches nothing for a visitor whose browser is set to save data', async () => {
    const { page, fetched, open } = await openList(screen(390, 2))
    await page.evaluate(`Object.defineProperty(navigator.connection, 'saveData', { value: true })`)
    await open('jug')
    expect(fetched).toEqual([])
  })
})

/** The merchant's browser draws an SVG logo. */

import sharp from 'sharp'
import { describe, expect, test } from 'vitest'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { createBrowserOnlyContents, isRed, redContents, toSvg } from '#test/fixtures/logos.ts'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('an SVG logo', needs(chromium), () => {
  const shop = visitedShop(stock)

  async function openForm() {
    const { page } = await shop.visit({ colorScheme: 'dark' })
    await logInToAdmin(page)
    const upload = async (svg: string): Promise<void> => {
      await page.goto('/admin/shop')
      // The form is sent before the logo is drawn.
      await page.evaluate(`addEventListener('change', ({ target }) => target.form.requestSubmit())`)
      const file = { name: 'logo.svg', mimeType: 'image/svg+xml', buffer: Buffer.from(svg) }
      await page.setInputFiles('[name=logo]', file)
    }
    return { page, upload }
  }

  test('is converted to a PNG with its light-mode colors, even if the browser is in dark mode', async () => {
    const { page, upload } = await openForm()
    for (const [name, content] of Object.entries({
      ...redContents,
      ...(await createBrowserOnlyContents()),
    })) {
      await upload(toSvg('', content))
      await page.waitForURL(/saved/)
      const file = Buffer.from(shop.app.node.settings.read(brandSetting).value.logo!.base64, 'base64')
      expect(await sharp(file).metadata(), name).toMatchObject({ format: 'png', width: 720, height: 240 })
      expect(await isRed(file), name).toBe(true)
    }
  })

  test.for(['', '<unclosed>'])(
    'that is empty or malformed (content "%s") is refused with an error at its field',
    async (content) => {
      const { page, upload } = await openForm()
      await upload(toSvg('', content))
      expect(await page.textContent('#logo-error')).toContain('export it as PNG')
    },
  )
})

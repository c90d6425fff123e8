/** The month-end page in a real browser. */

import { readFileSync } from 'node:fs'
import { unzipSync } from 'fflate'
import { describe, expect, test } from 'vitest'
import { buyerContact, buyLamps, configure, exportingSettings, returnLamp } from '#test/fixtures/invoices.ts'
import { stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const places = [
  { country: 'DE' },
  { country: 'AT', postalCode: '1010' },
  { country: 'FR', postalCode: '75001' },
  { country: 'CH', postalCode: '8001' },
  { country: 'CA', postalCode: 'R3C 4T3', region: 'MB' },
]

describe('the month-end page', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await stock(app)
    await configure(app, exportingSettings)
    for (const place of places) {
      const { id } = await buyLamps(app, { contact: { ...buyerContact, ...place } })
      if (place.country !== 'DE') continue
      await returnLamp(app, id)
      await app.node.orders.reissueInvoice(id, 'INV-000001')
    }
  })

  test.each([1_280, 360])(
    'is accessible at a width of %i px, and its ZIP download has every invoice and credit note',
    async (width) => {
      const { page, errors } = await shop.visit({ viewport: { width, height: 800 } })
      await logInToAdmin(page)
      await page.goto('/admin/month-end')
      await page.click('text=The twelve months as a table')
      expect(await page.textContent('main')).toMatch(
        /19%, taxed in Germany[^]*0% · Export[^]*GST 5%[^]*RST 7%/,
      )
      expect(await findings(page)).toEqual([])
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width)
      const [file] = await Promise.all([page.waitForEvent('download'), page.click('text=Download ZIP')])
      const names = Object.keys(unzipSync(readFileSync(await file.path())))
      // Five invoices, the return's credit note, and two documents for the reissue.
      expect(names.filter((name) => name.endsWith('.pdf')).length).toBe(8)
      expect(errors).toEqual([])
    },
  )
})

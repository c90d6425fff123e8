/** The refund page in a real browser. */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('the refund page', needs(chromium), () => {
  const shop = visitedShop(stock)

  test.each([true, false])(
    'shows the amount before it is confirmed; JavaScript: %s',
    async (javaScriptEnabled) => {
      const { id } = await placeGuestOrder(shop.app, 'Ada')
      const json = { status: 'paid', reference: 'p' }
      await fetchFrom(shop.app, `/api/admin/orders/${id}`, { method: 'PATCH', headers: asAdmin, json })
      const { page, errors } = await shop.visit({ javaScriptEnabled })
      await logInToAdmin(page)
      await page.goto(`/admin/orders/${id}`)
      await page.click('.toolbar a:text("Refund")')
      await page.waitForLoadState()
      const enter = async (name: string, value: string, total: string): Promise<void> => {
        await page.fill(`[name=${name}]`, value)
        if (!javaScriptEnabled) await page.keyboard.press('Enter')
        await page.waitForSelector(`button:has-text("Record refund of ${total}")`)
      }
      await enter('quantity-0', '1', '$129.99')
      await page.fill('[name=reference]', 're_1')
      await enter('amount', '5', '$134.99')
      expect(javaScriptEnabled ? await findings(page) : []).toEqual([])
      await page.click('[name=confirm]')
      await page.waitForSelector('.badge.partially-refunded')
      expect(await page.textContent('.history')).toEqual(expect.stringMatching(/re_1[^]*\$134.99/))
      expect(errors).toEqual([])
    },
  )
})

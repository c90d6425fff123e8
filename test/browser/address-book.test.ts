/** The address book's form follows the chosen country, with and without JavaScript. */

import { describe, expect, test } from 'vitest'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn } from './browser.ts'
import { importSample, visitedShop } from './visited-shop.ts'

describe('the address book', needs(chromium), () => {
  const shop = visitedShop(importSample)

  test.each([true, false])(
    'shows the chosen country’s fields (JavaScript: %s)',
    async (javaScriptEnabled) => {
      const { page } = await shop.visit({ javaScriptEnabled })
      await page.goto('/register?next=/account/addresses/new')
      await fillIn(page, 'main form', {
        email: `${javaScriptEnabled}@example.org`,
        password: 'correct horse',
      })
      await page.press('[name=password]', 'Enter')
      await fillIn(page, '.address', {
        name: 'Ada',
        address: '1 Lane',
        city: 'Perth',
        region: 'WA',
        country: 'AU',
      })
      if (!javaScriptEnabled) await page.click('[name=step]')
      await page.waitForSelector('label:text-is("Suburb")')
      expect(await page.inputValue('#city')).toBe('Perth')
      expect(await page.inputValue('#region')).toBe('')
      await fillIn(page, '.address', { region: 'WA', postalCode: '6000' })
      await page.press('#postalCode', 'Enter')
      await page.waitForSelector('.addresses')
      expect(await page.textContent('.addresses')).toContain('Perth WA 6000')
    },
  )
})

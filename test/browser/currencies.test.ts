/** The switch of the currency, with the browser's caches and the service worker. */

import { expect, onTestFinished, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { eur, start } from '#test/http/shop/currency/german-shop.ts'
import { chromium, fillIn, launchBrowser, openShop } from './browser.ts'

test(
  'the switch keeps the variant and the checkout’s input, and Back shows today’s currency and rate',
  needs(chromium),
  async () => {
    const app = await start()
    const variants = [
      { options: { Size: 'S' }, price: eur(1_000) },
      { options: { Size: 'XL' }, price: eur(1_200) },
    ]
    await fetchFrom(app, '/api/admin/products/hat', {
      method: 'PUT',
      headers: asAdmin,
      json: { title: 'Hat', variants },
    })
    const { port } = await listenLocally(app.app)
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const page = await openShop(browser, `http://127.0.0.1:${port}/products`)
    await page.click('.product-card:has-text("Hat")')
    await page.click('.options label:has-text("XL")')
    await page.waitForURL(/variant=/)
    await page.click('.currencies a:has-text("PLN")')
    await page.waitForSelector('.price:has-text("PLN 52.99")')
    await page.evaluate('history.go(-2)')
    await page.waitForSelector('.product-card:has-text("PLN 660.99")')

    await page.click('.product-card:has-text("jacket")')
    await page.click('#add')
    await page.waitForSelector('.added:has-text("PLN 660.99")')
    await app.node.currency.put({ code: 'PLN', rate: '4.5' })
    await page.goBack()
    await page.waitForSelector('.product-card:has-text("PLN 675.99")')
    expect(await page.textContent('.currencies [aria-current]')).toBe('PLN')

    // The headless shell has no back/forward cache, so announce that the page has been restored from it.
    const tab = await page.context().newPage()
    await tab.goto(new URL('/?currency=CHF', page.url()).href)
    await page.evaluate(`dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }))`)
    await page.waitForSelector('.product-card:has-text("CHF 147.90")')

    await page.goto(new URL('/checkout', page.url()).href)
    await fillIn(page, '.checkout', { name: 'Ola' })
    await page.click('.currencies a:has-text("EUR")')
    await page.waitForSelector('#totals:has-text("€150.00")')
    await fillIn(page, '.checkout', { country: 'PL' })
    await page.waitForSelector('#totals:has-text("€162.90")')
    expect(await page.inputValue('.checkout [name=name]')).toBe('Ola')
  },
)

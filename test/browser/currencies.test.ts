/** The switch of the currency, with the browser's caches and the service worker. */

import { expect, onTestFinished, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { eur, start } from '#test/http/shop/currency/german-shop.ts'
import { chromium, fillIn, launchBrowser, newPage, openShop, switchTo } from './browser.ts'
import { logInToAdmin } from './visited-shop.ts'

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
    await switchTo(page, '.currencies a:has-text("PLN")')
    await page.waitForSelector('.price:has-text("PLN 52.99")')
    await page.evaluate('history.go(-2)')
    await page.waitForSelector('.product-card:has-text("PLN 660.99")')

    await page.click('.product-card:has-text("jacket")')
    await page.click('#add')
    await page.waitForSelector('.added:has-text("PLN 660.99")')
    await app.node.currency.put({ code: 'PLN', rate: '4.5' })
    await page.goBack()
    await page.waitForSelector('.product-card:has-text("PLN 675.99")')
    expect(await page.textContent('.currencies [aria-current]')).toBe('PLN Polish Zloty')

    // The headless shell has no back/forward cache, so announce that the page has been restored from it.
    const tab = await page.context().newPage()
    await tab.goto(new URL('/?currency=CHF', page.url()).href)
    await page.evaluate(`dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }))`)
    await page.waitForSelector('.product-card:has-text("CHF 147.90")')

    await page.goto(new URL('/checkout', page.url()).href)
    await fillIn(page, '.checkout', { name: 'Ola' })
    await switchTo(page, '.currencies a:has-text("EUR")')
    await page.waitForSelector('#totals:has-text("€150.00")')
    await fillIn(page, '.checkout', { country: 'PL' })
    await page.waitForSelector('#totals:has-text("€162.90")')
    expect(await page.inputValue('.checkout [name=name]')).toBe('Ola')
  },
)

test(
  'the switches keep the price range and the sorting that were chosen on the page',
  needs(chromium),
  async () => {
    const { port } = await listenLocally((await start()).app)
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const page = await openShop(browser, `http://127.0.0.1:${port}/products?from=11&to=200`)
    const listTitles = () => page.locator('.card-title').allInnerTexts()
    await page.selectOption('[name=sort]:not([type=hidden])', '-price')
    await page.waitForSelector('[data-switch-query*="sort=-price"]')
    await switchTo(page, '.languages a[lang=pl]')
    await page.waitForSelector('.product-card:has-text("660,99")')
    expect(await listTitles()).toEqual(['jacket', 'mug'])
    await page.selectOption('[name=sort]:not([type=hidden])', 'price')
    await page.waitForSelector('[data-switch-query*="sort=price"]')
    await switchTo(page, '.currencies a:has-text("CHF")')
    await page.waitForSelector('.product-card:has-text("147,90")')
    expect(await listTitles()).toEqual(['mug', 'jacket'])
  },
)

test(
  'the admin previews prices without scripts, fits a phone in German, and clears a price of another currency',
  needs(chromium),
  async () => {
    const app = await start()
    await app.node.currency.put({ code: 'CHF', isEnabled: false })
    const { port } = await listenLocally(app.app)
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const phone = { baseURL: `http://127.0.0.1:${port}`, viewport: { width: 360, height: 740 }, locale: 'de' }
    const plain = await newPage(browser, { ...phone, javaScriptEnabled: false })
    await logInToAdmin(plain)
    await plain.goto('/admin/currencies')
    const lastHead = (await plain.locator('th:has-text("Buchhaltung")').boundingBox())!
    expect(lastHead.x + lastHead.width).toBeLessThanOrEqual(346)
    await plain.goto('/admin/currencies/new')
    await fillIn(plain, 'main', { code: 'SEK', rate: '11,5', ending: '100-0' })
    const [preview] = await Promise.all([
      plain.context().waitForEvent('page'),
      plain.getByRole('button', { name: 'Vorschau anzeigen' }).click(),
    ])
    await preview.waitForSelector('#prices:has-text("SEK 138.00")')

    const page = await newPage(browser, { ...phone, locale: 'en' })
    await logInToAdmin(page)
    await page.goto('/admin/currencies/new')
    await fillIn(page, 'main', { code: 'JPY', rate: '160.1' })
    await page.waitForSelector('#prices:has-text("1,922")')
    await expect.poll(() => page.inputValue('[name=ending]')).toBe('none')
    await page.getByRole('button', { name: 'Save' }).click()
    await page.waitForURL(/done=/)
    await page.goto('/admin/orders/new')
    await page.fill('.draft [name=q]', 'jacket')
    await page.click('[aria-label="Add jacket"]')
    await fillIn(page, '.draft', { 'price-0': '120' })
    await page.waitForSelector('#summary:has-text("€120.00")')
    await page.selectOption('[name=currency]', 'PLN')
    await page.waitForSelector('text=Your own prices were in another currency')
    expect(await page.inputValue('[name=price-0]')).toBe('')
    await page.fill('[name=price-0]', '500')
    await page.waitForSelector('#summary:has-text("PLN 500.00")')
  },
)

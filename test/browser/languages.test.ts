/** The storefront's scripts below the prefix of a language. */

import { expect, onTestFinished, test } from 'vitest'
import { getBuiltInMessages } from '#http/core/ui/i18n/messages.ts'
import { startTranslatedShop } from '#test/features/languages/translated-shop.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { setLanguages } from '#test/fixtures/languages.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { stockedShop } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import { password } from '#test/http/staff.ts'
import { chromium, fillIn, launchBrowser, newPage, openShop, switchTo } from './browser.ts'

async function startBrowser() {
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  return browser
}

test(
  'suggestions, filters, the choice of a variant and the cart stay in French',
  needs(chromium),
  async () => {
    const { port } = await listenLocally((await startTranslatedShop()).app)
    const page = await newPage(await startBrowser())
    await page.goto(`http://127.0.0.1:${port}/fr/products`)
    await page.click('.consent-banner [value=decline]')
    await page
      .locator('input[value*="Qx S"]')
      .first()
      .evaluate((input: { click(): void }) => input.click())
    await page.waitForURL(/\/fr\/products\?.*Qx/)
    await page.locator('input[type=search]').first().pressSequentially('shirt')
    await page.locator('[role=option]', { hasText: 'Fr shirt' }).first().click()
    await page.waitForURL(/\/fr\/products\/shirt/)
    await page.click('.options label:has-text("Fr M")')
    await page.waitForSelector('#add:disabled')
    await page.click('.options label:has-text("Fr S")')
    await page.click('#add:enabled')
    await page.waitForSelector('.added:has-text("Fr shirt – Fr S")')
    expect(page.url()).toContain('/fr/products/shirt?')
    await page.click('.added a[href="/fr/cart"]')
    await page.waitForLoadState()
    await page.click('.step[value="1"]')
    await page.waitForSelector('.cart-status:has-text("Fr shirt")')
  },
)

test(
  'the cart, the login and a half-filled checkout survive a change of language',
  needs(chromium),
  async () => {
    const { port } = await listenLocally((await startTranslatedShop()).app)
    const url = `http://127.0.0.1:${port}`
    const page = await newPage(await startBrowser(), { viewport: { width: 375, height: 700 } })
    await page.goto(`${url}/register?next=/products/lamp`)
    await fillIn(page, 'form[action="/register"]', { email: ada.email, password })
    await page.press('[name=password]', 'Enter')
    await page.click('.consent-banner [value=decline]')
    await page.click('#add')
    await page.click('.added a[href="/checkout"]')
    await fillIn(page, '.checkout', { name: ada.name, city: ada.city })
    await page.getByLabel('Gift message').fill('Enjoy')
    await page.getByLabel('Qx pickup').check()
    await switchTo(page, '.languages [lang=fr]')
    await page.waitForSelector('#totals:has-text("Fr pickup")')
    expect(await page.textContent('#lines')).toContain('Fr lamp')
    expect(await page.inputValue('.checkout [name=city]')).toBe(ada.city)
    expect(await page.getByLabel('Fr Gift message').inputValue()).toBe('Enjoy')

    await page.goto(`${url}/fr/account`)
    await page.locator('main form[action$="/logout"] button').first().click()
    await page.waitForURL((next) => !next.pathname.endsWith('/account'))
    expect(await page.evaluate('sessionStorage.getItem("souk.checkout")')).toBeNull()
  },
)

test('a French checkout keeps its cart and its input when its node fails', needs(chromium), async () => {
  const { app, apps } = await stockedShop({ nodes: 3 })
  await setLanguages(app, { fr: true })
  const server = await listenLocally(app.app)
  const { port } = server
  const page = await openShop(await startBrowser(), `http://127.0.0.1:${port}/products/lamp`)
  await page.click('#add')
  await page.click('.added a[href="/checkout"]')
  await fillIn(page, '.checkout', { name: ada.name })
  await switchTo(page, '.languages [lang=fr]')
  await page.waitForURL(/\/fr\/checkout/)
  await fillIn(page, '.checkout', { city: ada.city })

  await server.close()
  app.host.kill()
  await listenLocally(apps[1]!.app, { port })
  await page.reload()
  await page.waitForSelector('html[lang=fr] #lines:has-text("Brass Lamp")')
  await expect.poll(() => page.inputValue('.checkout [name=name]')).toBe(ada.name)
  expect(await page.inputValue('.checkout [name=city]')).toBe(ada.city)
})

test('while no node responds, a French URL shows the French waiting page', needs(chromium), async () => {
  const { app } = await stockedShop()
  await setLanguages(app, { fr: true })
  const server = await listenLocally(app.app)
  const url = `http://127.0.0.1:${server.port}`
  const page = await openShop(await startBrowser(), url)
  await server.close()
  await page.goto(`${url}/fr/cart`, { timeout: 20_000 })
  expect(await page.textContent('h1')).toBe(getBuiltInMessages('fr')['frame.waitingTitle'])
})

test.for([320, 1_280])(
  'at %i pixels and without scripts, the control opens within the screen, and keeps the list’s sorting',
  needs(chromium),
  async (width) => {
    const { app } = await stockedShop()
    await setLanguages(app, { fr: true })
    await app.node.currency.put(zloty)
    await publishTheme(app, { logoPosition: 'center' })
    const { port } = await listenLocally(app.app)
    const options = { viewport: { width, height: 800 }, javaScriptEnabled: false }
    const page = await newPage(await startBrowser(), options)
    await page.goto(`http://127.0.0.1:${port}/products?sort=-price`)
    await page.press('.localization summary', 'Enter')
    const box = (await page.locator('.localization .popup').boundingBox())!
    expect(box.x).toBeGreaterThanOrEqual(0)
    expect(box.x + box.width).toBeLessThanOrEqual(width)
    await page.click('.languages [lang=fr]')
    await page.waitForURL('**/fr/products?sort=-price')
    await switchTo(page, '.currencies a:has-text("PLN")')
    await page.waitForURL('**/fr/products?sort=-price&currency=PLN')
  },
)

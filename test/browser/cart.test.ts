/** What the cart and the form that fills it do in place, on a phone. */

import { expect, onTestFinished, test } from 'vitest'
import { issue, startCardShop } from '#test/features/gift-cards/card-shop.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, launchBrowser, newPage } from './browser.ts'

async function visit() {
  const { app } = await startCardShop()
  const { port } = await listenLocally(app.app)
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const options = { baseURL: `http://127.0.0.1:${port}`, viewport: { width: 390, height: 500 } }
  return { app, page: await newPage(browser, options) }
}

test(
  'codes are applied and removed without a reload, and their field stays where it is',
  needs(chromium),
  async () => {
    const { app, page } = await visit()
    await putCode(app.node, 'WELCOME10')
    const card = await issue(app, 500)
    await page.goto('/products/mug')
    await page.click('#add')
    await page.click('.added a[href="/cart"]')
    await page.click('#discount-panel summary')
    await page.focus('#code')
    await page.evaluate('window.isSamePage = true')
    const readTop = async () => (await page.locator('#code').boundingBox())!.y
    const top = await readTop()

    for (const [code, result, left] of [
      ['WRONG', '#code-error', 'WRONG'],
      [card.code, '#cards-form', ''],
      ['welcome10', '#applied-code', ''],
    ] as const) {
      await page.fill('#code', code)
      await page.press('#code', 'Enter')
      await page.waitForSelector(`body:not(.writing) ${result}`)
      expect(await page.inputValue('#code')).toBe(left)
      expect(await readTop()).toBe(top)
    }
    for (const button of ['#remove-code', '#cards-form button']) {
      await page.click(button)
      await page.waitForSelector(button, { state: 'detached' })
      await page.waitForSelector('#discount-panel[open] summary:focus')
    }
    expect(await page.evaluate('window.isSamePage')).toBe(true)
  },
)

test('a refused message of a gift card marks its field, until it is corrected', needs(chromium), async () => {
  const { page } = await visit()
  const message = '[name="metadata[giftCard.message]"]'
  await page.goto('/products/card')
  await page.fill(message, 'See pills.example')
  await page.click('#add')
  await page.waitForSelector(`${message}[aria-invalid=true]:focus + .error:has-text("Leave out links")`)
  expect(await page.locator('.added').count()).toBe(0)

  await page.fill(message, 'From Mr.Example')
  await page.click('#add')
  await page.waitForSelector('.added:has-text("From Mr. Example")')
  expect(await page.locator('[aria-invalid], .error').count()).toBe(0)
})

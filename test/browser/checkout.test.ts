// @module-tag gate

/** The checkout's total in a real browser, with and without JavaScript. */

import type { BrowserContextOptions, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { configure, putCode, setStock } from '#test/fixtures/checkout.ts'
import { stock } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium, fillIn } from './browser.ts'
import { visitedShop, type Visit } from './visited-shop.ts'

const placed = '#order[data-status=placed]'
const focusedId = (page: Page): Promise<string> => page.evaluate<string>('document.activeElement.id')

async function expectTotal(page: Page, total: string): Promise<void> {
  await page.waitForSelector(`.checkout:not(.updating) #total:text-is("${total}")`)
}

describe('the checkout', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await stock(app)
    await configure(app.node)
    await putCode(app.node, 'TEN')
  })

  /** Opens the checkout with shirts for 49.00 each. */
  async function atCheckout(options: BrowserContextOptions = {}, quantity = '1'): Promise<Visit> {
    // Playwright intercepts no request that a service worker makes.
    const visit = await shop.visit({ serviceWorkers: 'block', ...options })
    const { page } = visit
    await page.goto('/products/shirt')
    await page.fill('[name=quantity]', quantity)
    await page.click('#add')
    await page.click('a[href="/checkout"]')
    await page.waitForURL(/checkout$/)
    return visit
  }

  test('updates the total as the address, shipping method and discount code are changed by keyboard, and announces it to screen readers', async () => {
    const { page, errors } = await atCheckout()
    await expectTotal(page, '$58.90')
    await page.selectOption('#region', 'OR')
    await expectTotal(page, '$54.00')
    await fillIn(page, '.checkout', ada)
    await expectTotal(page, '$58.90')
    await page.press('#shipping-0', 'ArrowDown')
    await expectTotal(page, '$68.90')
    expect(await focusedId(page)).toBe('shipping-1')
    await page.click('#discount-panel summary')
    await page.fill('#code', 'wrong')
    await page.press('#code', 'Enter')
    await page.waitForSelector('#checkout-status:has-text("This code doesn’t exist")')
    expect(await focusedId(page)).toBe('code')
    expect(await findings(page)).toEqual([])
    await page.fill('#code', 'ten')
    await page.press('#code', 'Enter')
    await page.waitForSelector('#checkout-status:text-is("TEN applied. Total: $63.51")')
    expect(await page.inputValue('#code')).toBe('')
    await page.press('#remove-code', 'Enter')
    await expectTotal(page, '$68.90')
    expect(await focusedId(page)).toBe('code')
    await Promise.all([page.waitForResponse(/checkout$/), page.press('#city', 'Enter')])
    expect(await focusedId(page)).toBe('city')
    await page.press('#order', 'Enter')
    await page.waitForSelector(`${placed}:has-text("$68.90")`)
    // The shirt's image is on a host that does not exist.
    expect(errors.filter((error) => !error.includes('net::ERR_'))).toEqual([])
  })

  test('shows the billing address fields on request, adapts them to the country, and keeps their input across a reload', async () => {
    const { page } = await atCheckout()
    await fillIn(page, '.checkout', ada)
    await page.click('#billing summary')
    await page.fill('#vatId', 'DE136695977')
    await page.waitForSelector('#vat-id-warning :text("typing error")')
    await page.check('[name=hasBilling]')
    await page.selectOption('#billing-country', 'DE')
    await page.waitForSelector('#billing-region', { state: 'detached' })
    const typed = { name: 'Max Zahler', address: 'Ring 5', postalCode: '51147', city: 'Köln' }
    for (const [name, value] of Object.entries(typed)) await page.fill(`#billing-${name}`, value)
    await page.reload()
    await page.waitForSelector('#billing-city')
    await expectTotal(page, '$58.90')
    expect(await findings(page)).toEqual([])
    await page.click('#order')
    await page.waitForSelector(`${placed}:has-text("51147 Köln")`)
  })

  test('keeps text that is typed while an update is in flight, and ignores an outdated response', async () => {
    const { page } = await atCheckout()
    const held: (() => void)[] = []
    await page.route('**/checkout', async (route) => {
      await new Promise<void>((resolve) => held.push(resolve))
      await route.continue().catch(() => {})
    })
    await page.selectOption('#region', 'NY')
    await expect.poll(() => held.length).toBe(1)
    await page.selectOption('#country', 'DE')
    await expect.poll(() => held.length).toBe(2)
    await page.click('#discount-panel summary')
    await page.fill('#code', 'TE')
    await page.fill('#name', 'Ada')
    await page.fill('#city', 'Blin')
    for (let count = 0; count < 3; count += 1) await page.keyboard.press('ArrowLeft')
    held[1]?.()
    await expectTotal(page, '$69.00')
    held[0]?.()
    await page.keyboard.type('er')
    const values = await Promise.all(['#code', '#name', '#city', '#country'].map((id) => page.inputValue(id)))
    expect(values).toEqual(['TE', 'Ada', 'Berlin', 'DE'])
    expect(await page.locator('#region').count()).toBe(0)
    await expectTotal(page, '$69.00')
  })

  test('shows an error if an update fails, and then asks the shopper to confirm the new total before ordering', async () => {
    const { page } = await atCheckout()
    await page.route('**/checkout', (route) => route.abort())
    await fillIn(page, '.checkout', { ...ada, region: 'OR', postalCode: '97201' })
    await page.waitForSelector('.checkout:not(.updating) #update-failed:has-text("couldn’t update")')
    await page.unroute('**/checkout')
    await page.click('#order')
    await page.waitForSelector('[role=alert]:has-text("Your total is now $54.00")')
    await page.click('#order')
    expect(await page.textContent(placed)).toContain('$54.00')
  })

  test('restores the country, shipping method and discount code after a visit to the cart', async () => {
    const { page } = await atCheckout()
    await fillIn(page, '.checkout', { country: 'DE', postalCode: '10115', code: 'TEN' })
    await page.click('#apply-code')
    await expectTotal(page, '$64.10')
    await page.click('.summary a[href="/cart"]')
    await page.waitForURL(/cart$/)
    expect(await findings(page)).toEqual([])
    await page.click('#checkout')
    await expectTotal(page, '$64.10')
    expect(await page.inputValue('#postalCode')).toBe('10115')
    expect(await page.locator('#region').count()).toBe(0)
  })

  test('keeps the notice about a substituted shipping method on a phone’s screen, until the shopper chooses a method', async () => {
    const viewport = { width: 360, height: 560 }
    const { page } = await atCheckout({ viewport })
    await page.check('#shipping-1')
    await expectTotal(page, '$68.90')
    await page.selectOption('#country', 'DE')
    await expectTotal(page, '$69.00')
    await Promise.all([page.waitForResponse('**/checkout'), page.fill('#postalCode', '10115')])
    await expectTotal(page, '$69.00')
    await page.locator('#name').scrollIntoViewIfNeeded()
    const notice = page.locator('#substitute :text("We selected International instead")')
    const { y, height } = (await notice.boundingBox())!
    expect(y).toBeGreaterThanOrEqual(0)
    expect(y + height).toBeLessThanOrEqual(viewport.height + 1)
    expect(await findings(page)).toEqual([])
    await page.click('#shipping-0')
    await notice.waitFor({ state: 'detached' })
  })

  test('shows the same total as the cart and a second tab, also after Back', async () => {
    const { page } = await atCheckout({ viewport: { width: 390, height: 844 } })
    await fillIn(page, '.checkout', ada)
    await page.click('#discount-panel summary')
    await page.fill('#code', 'ten')
    await page.click('#apply-code')
    await expectTotal(page, '$53.51')
    const other = await page.context().newPage()
    await other.goto(page.url())
    await fillIn(other, '.checkout', ada)
    await expectTotal(other, '$53.51')
    await page.click('.summary-head a')
    await page.waitForSelector('#cart #total:text-is("$53.51")')
    expect(await findings(page)).toEqual([])
    await page.click('#remove-code')
    await page.waitForSelector('#cart #total:text-is("$58.90")')
    await page.evaluate('history.back()')
    await expectTotal(page, '$58.90')
  })

  test('keeps a typed address selected after a login to an account that has a saved address', async () => {
    const account = { email: 'grace@example.org', password: 'correct horse' }
    const { page: earlier } = await shop.visit()
    await earlier.goto('/register?next=/account/addresses/new')
    await fillIn(earlier, 'main form', account)
    await earlier.press('[name=password]', 'Enter')
    const { email: _email, ...address } = ada
    await fillIn(earlier, '.address', address)
    await earlier.press('#postalCode', 'Enter')
    await earlier.waitForSelector('.addresses')
    const { page } = await atCheckout()
    await fillIn(page, '.checkout', { ...ada, region: 'OR', postalCode: '97201', city: 'Portland' })
    await page.click('#log-in')
    await fillIn(page, 'main form', account)
    await page.press('[name=password]', 'Enter')
    await page.waitForSelector('.checkout:not(.updating) [name=to][value="+"]:checked')
    expect(await page.inputValue('#city')).toBe('Portland')
    expect(await page.textContent('#totals')).not.toContain('Tax (10%)')
  })

  test('works without JavaScript, including lowering a quantity that exceeds the stock', async () => {
    const { page } = await atCheckout({ javaScriptEnabled: false }, '2')
    await setStock(shop.app.node, 'SHIRT-S', 1)
    await page.selectOption('#country', 'DE')
    await page.click('.address .update button')
    await expectTotal(page, '$118.00')
    const { region: _region, ...address } = ada
    await page.click('#discount-panel summary')
    await fillIn(page, '.checkout', { ...address, country: 'DE', code: 'ten' })
    await page.press('#code', 'Enter')
    await expectTotal(page, '$108.20')
    await page.click('#order')
    await page.waitForSelector('.shortages:has-text("only 1 left")')
    await page.click('#adjust')
    await expectTotal(page, '$64.10')
    await page.click('#order')
    await page.waitForSelector(`${placed}:has-text("$64.10")`)
  })
})

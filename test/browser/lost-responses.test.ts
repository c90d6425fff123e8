// @module-tag gate
// @module-tag slow

/**
 * The connection repeatedly breaks after the shop has processed a request. Chromium retries once on a reused
 * connection, and the service worker does the rest.
 */

import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { prepareCluster, until } from '#test/fixtures/real-cluster.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn, launchBrowser, newPage, openShop } from './browser.ts'
import { LossyProxy } from './lossy-proxy.ts'

const timeoutMs = 15_000
const product = '/products/hammered-copper-table-lamp'

type Fields = { readonly [name: string]: string }

describe('lost responses', needs(chromium), () => {
  let wire: LossyProxy
  let browser: Browser
  let close: (keep: boolean) => Promise<void>
  beforeAll(async () => {
    const prepared = await prepareCluster({})
    close = prepared.close
    await prepared.cluster.command('up', '1')
    wire = await LossyProxy.to(Number(new URL(prepared.cluster.url('n1')).port))
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    await wire?.close()
    await close?.(false)
  })

  /** Runs an action while the responses to `request` are dropped, and waits for the expected content. */
  const losing = async (
    page: Page,
    request: string,
    act: () => Promise<unknown>,
    then: string,
  ): Promise<void> => {
    wire.lose(request, 2)
    await act()
    await page.waitForSelector(then)
    await page.waitForLoadState()
    expect(wire.left, JSON.stringify(request)).toBe(0)
  }

  test('even if the first two responses to each request are lost, each form takes effect once and each link opens', async () => {
    const page = await openShop(browser, `${wire.url}/?q=hammered+copper`)
    const fill = async (fields: Fields, form = 'article form'): Promise<void> =>
      await fillIn(page, form, fields)
    const press = (selector: string) => async () => await page.click(selector)
    await losing(page, 'GET /products', press(`a[href="${product}"]`), '#add')
    await losing(page, 'POST /cart/items', press('#add'), '.added')
    await page.click('.added a[href="/cart"]')
    await page.waitForURL(/\/cart$/)
    expect(await page.inputValue('.cart input[type=number]')).toBe('1')
    let changes = 0
    page.on('requestfinished', (request) => {
      if (request.url().endsWith('/cart/change')) changes += 1
    })
    const change = async (): Promise<void> => {
      await page.evaluate(`for (const quantity of [3, 4, 3]) {
        const input = document.querySelector('.cart input[type=number]')
        input.value = quantity
        input.dispatchEvent(new Event('change', { bubbles: true }))
      }`)
      await until('all is done', () => changes === 3, timeoutMs)
    }
    await losing(page, 'POST /cart/change', change, '#total:text("$216.76")')
    await losing(page, 'GET /checkout', press('#checkout'), '.checkout')
    await fill(ada, '.checkout')
    await page.click('#log-in')
    await page.click('a[href^="/register"]')
    await fill({ name: 'Ada Lovelace', email: 'ada@example.org', password: 'correct horse' })
    await losing(page, 'POST /register', press('article form button'), '.checkout')
    // The earlier input is still there, and so is the cart.
    expect(await page.inputValue('.checkout [name=city]')).toBe(ada.city)
    expect(await page.textContent('.summary')).toContain('3 × ')
    await losing(page, 'POST /checkout', press('#order'), '#order[data-status=placed]')
    await page.click('.confirm summary')
    await losing(page, 'POST /orders', press('.confirm form button'), '#order[data-status=cancelled]')
    await losing(page, 'GET /orders', () => page.goBack(), '#order')
    await page.click('.site-tools a[href="/orders"]')
    await page.waitForURL(/\/orders$/)
    expect(await page.locator('.order-list li').count()).toBe(1)
    await page.click('.account-link:has-text("Ada Lovelace")')
    await page.click('a[href="/account/security"]')
    const password = 'form[action="/account/password"]'
    await fill({ current: 'correct horse', password: 'battery staple' }, password)
    const changed = '.notice:text("log in with the new one")'
    await losing(page, 'POST /account/password', press(`${password} button`), changed)
    await fill({ email: 'ada@example.org', password: 'battery staple' })
    await losing(page, 'POST /login', press('article form button'), '.account-link')
    await losing(page, 'POST /logout', press('header button.link'), 'a[href="/login"]')
  })

  test.each([true, false])(
    'each “Add to cart” from the same cached page counts exactly once, although a response is lost (JavaScript: %s)',
    async (javaScriptEnabled) => {
      const page = await newPage(browser, { javaScriptEnabled })
      for (const expected of ['1', '2', '3']) {
        await page.goto(`${wire.url}${product}`)
        if (javaScriptEnabled) await page.evaluate('navigator.serviceWorker.ready.then(() => true)')
        // Without a service worker, only Chromium's own retry is left, and the shopper's reload.
        wire.lose('POST /cart/items', 1)
        await page.click('#add')
        await page.waitForSelector('.added, #cart, .neterror')
        if (page.url().startsWith('chrome-error:')) await page.reload()
        await page.goto(`${wire.url}/cart`)
        expect(await page.inputValue('.cart input[type=number]')).toEqual(expected)
        expect(wire.left).toBe(0)
      }
    },
  )

  test('the service worker is registered so that update checks use the HTTP cache, instead of a request after each page', async () => {
    const page = await openShop(browser, `${wire.url}${product}`)
    expect(await page.evaluate('navigator.serviceWorker.ready.then((one) => one.updateViaCache)')).toBe('all')
  })

  test('during a long outage, a form keeps its input, and a page loads when the shop is back', async () => {
    const page = await openShop(browser, `${wire.url}${product}`)
    await page.click('#add')
    await page.click('.added a[href="/checkout"]')
    await fillIn(page, '.checkout', ada)
    const other = await page.context().newPage()
    // Browsers throttle background tabs.
    await page.bringToFront()
    wire.lose('', Number.POSITIVE_INFINITY)
    await Promise.all([page.click('#order'), other.goto(`${wire.url}/cart`)])
    await page.waitForSelector('#lost:text("Please try again in a moment")')
    expect(await other.textContent('h1')).toBe('One moment, please')
    wire.lose('', 0)
    await other.waitForSelector('#cart')
    await page.click('#order')
    await page.waitForSelector(`#order[data-status=placed]:has-text("${ada.address}")`)
    await page.click('.site-tools a[href="/orders"]')
    await page.waitForURL(/\/orders$/)
    expect(await page.locator('.order-list li').count()).toBe(1)
  })
})

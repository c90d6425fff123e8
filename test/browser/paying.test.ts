/** A whole purchase in a real browser, from the shop to a gateway’s payment page and back. */

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Browser, BrowserContextOptions, Page, Route } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { asAdmin, fetchFrom, openShop, stock, type TestShop } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { putSnippets } from '#test/fixtures/snippets.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn, launchBrowser, newPage } from './browser.ts'
import { inspect } from './merchant.ts'

/** The shop needs its own URL before it starts. */
async function freePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  await new Promise((resolve) => server.close(resolve))
  return port
}

const paypal = connectPayPal()

/** Stands in for PayPal's page, which links back to the shop. */
async function servePaymentPage(route: Route): Promise<void> {
  const { urls } = paypal.account.getOrder(route.request().url())
  const body = `<a id="decline" href="${urls.cancel_url}">Cancel</a>`
  await route.fulfill({ contentType: 'text/html', body })
}

/** Approves the payment whose page is open, and returns to the shop. */
async function approve(page: Page): Promise<void> {
  await page.waitForSelector('#decline')
  await page.goto(paypal.account.approve(page.url())!)
}

describe('payment', needs(chromium), () => {
  let shop: TestShop
  let browser: Browser
  let publicUrl: string

  beforeAll(async () => {
    const port = await freePort()
    publicUrl = `http://127.0.0.1:${port}`
    shop = await openShop({ http: { publicUrl }, gateways: [paypal.port] })
    await stock(shop.app)
    await listenLocally(shop.app.app, { port })
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    await shop?.close()
  })

  /** Places an order and stops at the payment page. */
  async function order(options: BrowserContextOptions = {}): Promise<Page> {
    const page = await newPage(browser, { baseURL: publicUrl, ...options })
    await page.route(`${paypal.account.pageUrl}/**`, servePaymentPage)
    await page.goto('/products/lamp')
    await page.click('#add')
    await (options.javaScriptEnabled === false ? page.waitForURL(/cart/) : page.waitForSelector('.added'))
    await page.goto('/checkout')
    await fillIn(page, '.checkout', ada)
    await page.click('#order')
    await page.waitForSelector('#decline')
    return page
  }

  const idIn = (page: Page): string => /orders\/(\w+)/.exec(page.url())?.[1] ?? ''

  test.each([true, false])(
    'the shopper returns from the provider to an order that is marked as paid (JavaScript: %s)',
    async (javaScriptEnabled) => {
      const page = await order({ javaScriptEnabled })
      await approve(page)
      const readStatus = async () => {
        // Without JavaScript the page does not poll, so the shopper reloads it.
        if (!javaScriptEnabled) await page.reload()
        return await page.getAttribute('#order', 'data-status')
      }
      await expect.poll(readStatus, { timeout: 20_000 }).toBe('paid')
      expect(await page.textContent('#order')).toMatch(/Thank you, Ada Lovelace![^]*received your payment/)
      const { json } = await fetchFrom(shop.app, `/api/admin/orders/${idIn(page)}`, { headers: asAdmin })
      expect(json).toMatchObject({ payment: 'paid' })
    },
  )

  test('a shopper who ordered at localhost keeps their session, although the provider returns them to 127.0.0.1', async () => {
    const page = await order({ baseURL: publicUrl.replace('127.0.0.1', 'localhost') })
    await approve(page)
    await page.waitForSelector('#order[data-status=paid]')
    expect(new URL(page.url()).hostname).toBe('localhost')
  })

  test('the shopper can decline, pay later from the order page, and go back to the shop', async () => {
    const page = await order()
    await page.click('#decline')
    await page.waitForSelector('#order[data-status=placed]')
    expect(await page.textContent('#order')).toContain('This order is awaiting payment')
    await page.click('a.pay')
    await page.waitForSelector('#decline')
    await page.goBack()
    await page.waitForSelector('#order a.pay')
    await page.goto('/orders')
    await page.click('.order-list a:has-text("Pay now")')
    await approve(page)
    await page.waitForSelector('#order[data-status=paid]')
  })

  test('the order page updates when the payment is confirmed after the shopper has returned', async () => {
    const page = await order()
    await page.click('#decline')
    await page.waitForSelector('#order')
    await page.goto(`${page.url()}&paying=1`)
    await page.waitForSelector('text=waiting for your payment to be confirmed')
    const paid = { method: 'PATCH', headers: asAdmin, json: { status: 'paid', reference: 'late' } }
    await fetchFrom(shop.app, `/api/admin/orders/${idIn(page)}`, paid)
    await page.waitForSelector('text=received your payment')
    expect(await page.getAttribute('#order', 'hx-get')).toBeNull()
  })

  test('a refused payment is the headline, and only the accepted one counts as a purchase', async () => {
    const html = `<script>document.addEventListener('souk:purchase', () => document.body.append('Counted'))</script>`
    await putSnippets(shop.app, [{ placement: 'confirmation', purpose: 'necessary', html }])
    const page = await order()
    /** Returns to the shop before it can learn the payment's outcome. */
    const comeBack = async (url: string): Promise<void> => {
      paypal.lose = () => 'request'
      await page.goto(url)
      await page.waitForSelector('text=waiting for your payment')
      expect(await page.textContent('#snippet-data')).not.toContain('purchase')
      paypal.lose = () => null
    }
    await page.waitForSelector('#decline')
    await comeBack(paypal.account.approve(page.url(), 'refused')!)
    await page.waitForSelector('h1:text("Your payment didn’t go through")')
    await inspect(page, 'payment-declined', 'Amount due')
    await page.click('a.pay')
    await page.waitForSelector('#decline')
    await comeBack(paypal.account.approve(page.url())!)
    await page.frameLocator('iframe').getByText('Counted').waitFor({ state: 'attached' })
  })
})

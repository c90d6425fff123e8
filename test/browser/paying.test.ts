/** A whole purchase in a real browser, from the shop to the payment page of `examples/` and back. */

import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createPaymentServer } from '../../examples/payment-page.ts'
import { listenLocally } from '../fixtures/listen.ts'
import { adminToken, asAdmin, fetchFrom, openShop, stock, type TestShop } from '../fixtures/shop.ts'
import { ada } from '../fixtures/shopper.ts'
import { needs } from '../harness/requirements.ts'
import { chromium, fillIn, launchBrowser, newPage } from './browser.ts'

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  return (server.address() as AddressInfo).port
}

/** The shop and the payment page each need the other's URL before they start. */
async function freePort(): Promise<number> {
  const server = createServer()
  const port = await listen(server)
  await new Promise((resolve) => server.close(resolve))
  return port
}

describe('payment', needs(chromium), () => {
  let shop: TestShop
  let browser: Browser
  let payments: Server
  let publicUrl: string

  beforeAll(async () => {
    const port = await freePort()
    publicUrl = `http://127.0.0.1:${port}`
    payments = createPaymentServer({ shop: publicUrl, key: adminToken })
    const paymentUrl = `http://127.0.0.1:${await listen(payments)}/`
    shop = await openShop({ http: { publicUrl, paymentUrl } })
    await stock(shop.app)
    await listenLocally(shop.app.app, { port })
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    payments?.close()
    await shop?.close()
  })

  /** Places an order and stops at the payment page. */
  async function order(options: BrowserContextOptions = {}): Promise<Page> {
    const page = await newPage(browser, { baseURL: publicUrl, ...options })
    await page.goto('/products/lamp')
    await page.click('#add')
    await (options.javaScriptEnabled === false ? page.waitForURL(/cart/) : page.waitForSelector('.added'))
    await page.goto('/checkout')
    await fillIn(page, '.checkout', ada)
    await page.click('#order')
    await page.waitForSelector('h1:has-text("Pay $129.99")')
    return page
  }

  const idIn = (page: Page): string => /orders\/(\w+)/.exec(page.url())?.[1] ?? ''

  test.each([true, false])(
    'the shopper returns to a paid order; JavaScript: %s',
    async (javaScriptEnabled) => {
      const page = await order({ javaScriptEnabled })
      expect(await page.textContent('main')).toContain('1 × Brass Lamp: $129.99')
      await page.click('button[value=accept]')
      await page.waitForSelector('#order[data-status=paid]')
      expect(await page.textContent('#order')).toMatch(/Thank you, Ada Lovelace![^]*received your payment/)
      const { json } = await fetchFrom(shop.app, `/api/admin/orders/${idIn(page)}`, { headers: asAdmin })
      expect(json).toMatchObject({
        payment: 'paid',
        history: [{}, {}, { reference: expect.stringMatching(/^pay_/) }],
      })
    },
  )

  test('the shopper returns with their session after shopping at localhost', async () => {
    const page = await order({ baseURL: publicUrl.replace('127.0.0.1', 'localhost') })
    await page.click('button[value=accept]')
    await page.waitForSelector('#order[data-status=paid]')
    expect(new URL(page.url()).hostname).toBe('localhost')
  })

  test('the shopper can decline, pay later from the order page, and go back to the shop', async () => {
    const page = await order()
    await page.click('button[value=decline]')
    await page.waitForSelector('#order[data-status=placed]')
    expect(await page.textContent('#order')).toContain('This order is awaiting payment')
    await page.click('a.pay')
    await page.waitForSelector('button[value=accept]')
    await page.goBack()
    await page.waitForSelector('#order a.pay')
    await page.goto('/orders')
    await page.click('table a:has-text("Pay now")')
    await page.click('button[value=accept]')
    await page.waitForSelector('#order[data-status=paid]')
  })

  test('the order page updates when the payment is confirmed after the shopper has returned', async () => {
    const page = await order()
    await page.click('button[value=decline]')
    await page.waitForSelector('#order')
    await page.goto(`${page.url()}&paying=1`)
    await page.waitForSelector('text=waiting for your payment to be confirmed')
    const paid = { method: 'PATCH', headers: asAdmin, json: { status: 'paid', reference: 'late' } }
    await fetchFrom(shop.app, `/api/admin/orders/${idIn(page)}`, paid)
    await page.waitForSelector('text=received your payment')
    expect(await page.getAttribute('#order', 'hx-get')).toBeNull()
  })

  test('a payment for an order that was canceled meanwhile is refunded', async () => {
    const page = await order()
    const { orders } = shop.app.node
    const change = orders.change.bind(orders)
    orders.change = async (id, requested, command) => {
      if (requested.to === 'paid') await change(id, { to: 'cancelled' })
      return await change(id, requested, command)
    }
    await page.click('button[value=accept]')
    await page.waitForSelector('#order[data-status=refunded]')
    orders.change = change
    const { json } = await fetchFrom(shop.app, `/api/admin/orders/${idIn(page)}`, { headers: asAdmin })
    const happened = ['pending', 'placed', 'cancelled', 'paid', 'refunded']
    expect(json['history']).toMatchObject(happened.map((status) => ({ status })))
  })
})

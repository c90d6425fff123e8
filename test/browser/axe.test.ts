// @module-tag slow

/**
 * Accessibility checks with axe on every storefront and admin page, in light and dark mode. Console errors
 * also fail the test.
 */

import { describe, expect, test } from 'vitest'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { asAdmin, fetchFrom, stock, type TestNode } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import { findingsInBothModes } from './axe.ts'
import { chromium, fillIn } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const shopPages = [
  '/',
  '/products',
  '/collections',
  '/collections/picks',
  '/?q=lamp',
  '/?q=nothing+at+all',
  '/products/shirt',
  '/cart',
  '/orders',
  '/discount/NONE',
  '/find-order',
  '/withdraw',
  '/login',
  '/register',
  '/forgot',
  '/pages/imprint',
]
const accountPages = [
  '/cart',
  '/checkout',
  '/orders',
  '/account',
  '/account/email',
  '/account/name',
  '/account/security',
  '/account/delete',
  '/account/addresses/new',
  '/nothing',
]
const adminPaths = [
  '/admin',
  '/admin/products',
  '/admin/new',
  '/admin/products/shirt',
  '/admin/orders',
  '/admin/orders/review',
  '/admin/history',
  '/admin/setup',
  '/admin/stock',
  '/admin/collections',
  '/admin/add-collection?tag=linen',
  '/admin/collections/picks',
  '/admin/collections/picks/products',
  '/admin/home',
  '/admin/home/sections/banner-1',
  '/admin/home/add?type=products',
  '/admin/theme',
  '/admin/theme/css',
  '/admin/theme/file',
  '/admin/menus',
  '/admin/search?q=lamp',
  '/admin/synonyms',
  '/admin/redirects',
  '/admin/redirects/new',
  '/admin/redirects/broken-links',
  '/admin/feed',
  '/admin/images',
  '/admin/shop',
  '/admin/texts',
  '/admin/texts?group=cart',
  '/admin/customers',
  '/admin/audit-log',
  '/admin/staff',
  '/admin/checkout?country=US',
  '/admin/payments',
  '/admin/shipping',
  '/admin/shipping/new',
  '/admin/tax',
  '/admin/tax/table',
  '/admin/tax/US/new',
  '/admin/discounts',
  '/admin/discounts/new',
  '/admin/pages',
  '/admin/pages?add=true',
  '/admin/legal',
  '/admin/snippets',
  '/admin/snippets/new',
  '/admin/returns',
  '/admin/withdrawals',
  '/admin/subscribers',
  '/admin/subscribers/import',
  '/admin/subscribers/settings',
  '/admin/pages/imprint',
  '/admin/mail',
  '/admin/alerts',
  '/admin/extensions',
  '/admin/webhooks',
  '/admin/webhooks/books',
  '/admin/keys',
  '/admin/keys/mailer',
  '/cluster',
  '/docs',
  '/docs?operation=postApiAdminDiscounts',
  '/cluster/manual/merchant/tax.md',
  '/cluster/manual?q=refund',
  '/problems',
  '/problems/conflict',
]

describe('the accessibility checker (axe) and the browser console', needs(chromium), () => {
  const fill = async (app: TestNode): Promise<void> => {
    await stock(app)
    const picks = { title: 'Picks', description: '<p>Ours.</p>', products: ['shirt', 'lamp'] }
    await fetchFrom(app, '/api/admin/collections/picks', { method: 'PUT', headers: asAdmin, json: picks })
    await publishTheme(app, { darkMode: true })
    const { quotes, webhooks } = app.node
    // The shop's clock is fast, so the default time to pay can end before a slow machine has checked the
    // admin.
    await quotes.update((all) => ({ ...all, payOnlineWithinMinutes: 7 * 24 * 60 }))
    await webhooks.save('books', { url: 'https://books.example/', events: ['order'], isOn: true })
    await webhooks.test('books')
    const imprint = { name: 'imprint', title: 'Imprint', text: '<h2>Kiln</h2><p>1 Bazaar Street</p>' }
    const pages = { pages: [imprint], revision: 0 }
    await fetchFrom(app, '/api/admin/pages', { method: 'PUT', headers: asAdmin, json: pages })
    await fetchFrom(app, '/api/admin/keys/mailer', {
      method: 'PUT',
      headers: asAdmin,
      json: { role: 'orders' },
    })
  }
  const paymentUrl = 'https://www.paypal.test/'
  const shop = visitedShop(fill, 1, { publicUrl: 'http://127.0.0.1' }, {}, [connectPayPal().port])

  /** Returns the link that the password reset email would contain. */
  const passwordPage = async (): Promise<string> => {
    const path = '/api/admin/events?types=account.password-forgotten'
    const { json } = await fetchFrom(shop.app, path, { headers: asAdmin })
    const { pathname, search } = new URL(String(json['items']?.at(-1)?.['data']?.['reset']?.['url']))
    return pathname + search
  }

  test('report a text that is unreadable only in dark mode', async () => {
    const { page } = await shop.visit()
    await page.goto('/login')
    await page.evaluate(`document.querySelector('h1').style.color = 'black'`)
    expect(await findingsInBothModes(page)).toEqual([
      expect.stringMatching(/^in dark mode, color-contrast: <h1/),
    ])
  })

  test('report no violations or errors on any page', async () => {
    const { page } = await shop.visit({ viewport: { width: 1280, height: 900 } })
    const wrong: string[] = []
    page.on('pageerror', ({ message }) => wrong.push(`${page.url()}: ${message}`))
    page.on('console', (message) => {
      const isMissingPage = message.text().includes('404') && message.location().url.endsWith('/nothing')
      // Ignore Chromium's hints for developers, such as those about password fields.
      const isAdvice = /^(debug|verbose)$/.test(message.type())
      if (!isMissingPage && !isAdvice) wrong.push(`${page.url()}: ${message.text()}`)
    })
    const look = async (paths: readonly string[]): Promise<void> => {
      for (const path of paths) {
        await page.goto(path)
        wrong.push(...(await findingsInBothModes(page)).map((finding) => `${path}: ${finding}`))
      }
    }
    // Stub external images.
    await page.route('https://images.example/**', (route) =>
      route.fulfill({ contentType: 'image/svg+xml', body: '<svg xmlns="http://www.w3.org/2000/svg"/>' }),
    )
    await look(shopPages)
    await page.goto('/withdraw')
    await fillIn(page, '.withdrawal', { name: ada.name, order: '1', email: ada.email })
    for (const next of ['confirm', 'download']) {
      await page.click('.withdrawal button')
      await page.waitForSelector(`[value=${next}]`)
      wrong.push(...(await findingsInBothModes(page)))
    }
    await page.goto('/register')
    await page.fill('input[name=email]', 'member@example.org')
    await page.fill('input[name=password]', 'correct horse')
    await page.click('main form button')
    await page.waitForURL(`${shop.url}/`)
    await page.goto('/forgot')
    await page.click('main form button')
    await page.waitForSelector('main strong')
    wrong.push(...(await findingsInBothModes(page)))
    await look([await passwordPage()])
    await page.goto('/products/lamp')
    await page.click('#add')
    await page.waitForSelector('.added')
    await look(accountPages)
    await page.goto('/checkout')
    await fillIn(page, '.checkout', ada)
    await page.route(`${paymentUrl}**`, (route) => route.fulfill({ contentType: 'text/html', body: 'Pay' }))
    await page.click('#order')
    await page.waitForURL(`${paymentUrl}**`)
    await page.goto('/orders')
    const order = (await page.getAttribute('.order-list a', 'href')) ?? ''
    await look([order, `${order}?new=true`, `${order}?new=true&paying=1`])
    await logInToAdmin(page)
    await look([
      ...adminPaths,
      ...['', '/refund?all=true', '/address', '/edit'].map((rest) => `/admin${order}${rest}`),
      `/admin${order.replace('orders', 'customers')}`,
    ])
    await page.goto('/admin/orders/new')
    await page.fill('main [name=q]', 'lamp')
    await page.keyboard.press('Enter')
    await page.click('main [name=add]')
    await page.waitForSelector('[name=confirm]')
    wrong.push(...(await findingsInBothModes(page)))
    await page.goto(`/admin${order}`)
    await page.click('form[action$="/invoice"] button')
    await page.waitForSelector('.invoice')
    const invoice = new URL(page.url()).pathname
    await look([invoice, '/admin/invoices', order, invoice.replace('/admin', order)])
    const json = { status: 'shipped' }
    await fetchFrom(shop.app, `/api/admin${order}`, { method: 'PATCH', headers: asAdmin, json })
    await look([`/admin${order}/exchange`])
    expect(wrong).toEqual([])
  })
})

/** A gift card in a real browser, on a phone and in French: bought, received, spent beside Stripe, and refunded to. */

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Page } from 'playwright-core'
import { expect, onTestFinished, test } from 'vitest'
import { callAdmin, contact, issue, startCardShop } from '#test/features/gift-cards/card-shop.ts'
import { setLanguages } from '#test/fixtures/languages.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { adminToken } from '#test/fixtures/shop.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { needs } from '#test/harness/requirements.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { chromium, fillIn, launchBrowser, newPage } from './browser.ts'
import { inspect } from './merchant.ts'

/** The shop needs its own URL before it starts. */
async function findFreePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  await new Promise((resolve) => server.close(resolve))
  return port
}

async function add(page: Page): Promise<void> {
  await page.click('#add')
  await page.waitForSelector('.added')
}

test('a card is bought, spent beside Stripe, and refunded to', needs(chromium), async () => {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const port = await findFreePort()
  const baseURL = `http://127.0.0.1:${port}`
  const { app } = await startCardShop({ http: { publicUrl: baseURL }, gateways: [stripe.gateway] })
  await setLanguages(app, { fr: true })
  await listenLocally(app.app, { port })
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await newPage(browser, { baseURL, viewport: { width: 390, height: 844 } })
  await page.route(`${stripe.account.pageUrl}/**`, (route) =>
    route.fulfill({ contentType: 'text/html', body: '<p id="stripe">Stripe' }),
  )
  const orderAndPay = async () => {
    await fillIn(page, '.checkout', contact)
    await page.click('#order')
    await page.waitForSelector('#stripe')
    const { amount_total: amount, success_url: back } = stripe.account.getSession(page.url())
    stripe.account.pay(page.url())
    await page.goto(back!)
    await page.waitForSelector('#order:is([data-status=paid], [data-status=shipped])')
    return { amount, id: /orders\/(\w+)/.exec(page.url())![1]! }
  }

  await page.goto('/fr/products/jacket')
  await add(page)
  await page.goto('/fr/products/card')
  await page.fill('[name="metadata[giftCard.to]"]', 'bo@example.org')
  await page.fill('[name="metadata[giftCard.message]"]', 'Joyeux anniversaire !')
  await add(page)
  await page.goto('/fr/checkout')
  expect((await orderAndPay()).amount).toBe(5_000)
  const mail = (await readMails(app)).find(({ to }) => to === 'bo@example.org')!
  const [code] = /(?:[\dA-Z]{4}-){3}[\dA-Z]{4}/.exec(mail.text)!
  await page.click('text=Afficher et imprimer')
  expect(await page.textContent('.gift-card .code')).toBe(code)

  await page.goto('/fr/checkout')
  await page.click('#discount-panel summary')
  const enterCard = async () => {
    await page.fill('#code', code)
    await page.press('#code', 'Enter')
    await page.waitForSelector('#totals :text("Carte cadeau")')
  }
  await enterCard()
  expect(await page.inputValue('#code')).toBe('')
  await page.click('#totals button')
  await page.waitForSelector('#totals button', { state: 'detached' })
  await enterCard()
  await page.goto('/fr/cart')
  await page.goBack()
  const { amount, id } = await orderAndPay()
  expect(amount).toBe(10_000)

  await page.goto('/admin/login')
  await page.request.post('/admin/login', { form: { token: adminToken, name: 'Zoë' } })
  await page.goto(`/admin/orders/${id}/refund`)
  await page.fill('[name=quantity-0]', '1')
  await page.waitForSelector('#summary [name=confirm]')
  expect(await page.textContent('#summary')).toMatch(/Stripe returns €100.00[^]*gets €50.00/)
  await page.dblclick('#summary [name=confirm]')
  await expect.poll(async () => (await callAdmin(app, `orders/${id}`)).json['payment']).toBe('refunded')
  await page.goto('/fr/gift-card')
  await page.fill('[name=code]', code)
  await page.press('[name=code]', 'Enter')
  expect(await page.textContent('.gift-card .amount')).toMatch(/50,00\s€/)
})

test(
  'without a quorum, an order shows its checkout’s amounts, and that it was not canceled',
  needs(chromium),
  async () => {
    const port = await findFreePort()
    const baseURL = `http://127.0.0.1:${port}`
    const { app, cluster } = await startCardShop({
      nodes: 3,
      http: { publicUrl: baseURL },
      nodeConfig: { orderWaitMs: 100 },
    })
    const { code } = await issue(app, 2_000)
    await listenLocally(app.app, { port })
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const page = await newPage(browser, { baseURL, viewport: { width: 390, height: 844 } })
    await page.goto('/products/book')
    await add(page)
    await page.goto('/checkout')
    await page.click('#discount-panel summary')
    await page.fill('#code', code)
    await page.press('#code', 'Enter')
    await page.waitForSelector('#total-preview:has-text("Amount due: €6.90")')
    await fillIn(page, '.checkout', contact)
    await inspect(page, 'card-checkout')

    const lost = cluster.hosts.filter((host) => host !== app.host)
    for (const host of lost) host.kill()
    await page.click('#order')
    await page.waitForSelector('[data-status=pending]')
    expect((await page.innerText('.order-contents')).replaceAll(/\s+/g, ' ')).toMatch(
      /Shipping.* €6.90 Total €26.90 .*Gift card …\w{4} −€20.00 Amount due €6.90/,
    )
    await page.click('summary:text("Cancel order")')
    await page.click('text=Yes, cancel order')
    await page.waitForSelector('[role=alert]:has-text("your order still stands")')
    await inspect(page, 'card-pending')
    for (const host of lost) host.start()
    await page.waitForSelector('[data-status=placed]')
    await inspect(page, 'card-placed', 'your order still stands')
    await page.click('summary:text("Cancel order")')
    await page.click('text=Yes, cancel order')
    await page.waitForSelector('[data-status=cancelled]')
    await inspect(page, 'card-cancelled', 'enter its code')
  },
)

test('a merchant previews a file of cards, chooses a column, and imports it', needs(chromium), async () => {
  const port = await findFreePort()
  const baseURL = `http://127.0.0.1:${port}`
  const { app } = await startCardShop({ http: { publicUrl: baseURL } })
  await issue(app, 5_000, { code: 'OLD-CARD-AAAA-7Q1X' })
  await listenLocally(app.app, { port })
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await newPage(browser, { baseURL })
  await page.goto('/admin/login')
  await page.request.post('/admin/login', { form: { token: adminToken, name: 'Zoë' } })
  await page.goto('/admin/gift-cards/import')
  const lines = [
    'Code,Balance (EUR),Email,Zustand',
    'OLD-CARD-AAAA-7Q1X,30.00,,active',
    '7M2K-QX9D-04RT-HV5B,1250.00,ada.lovelace@example.org,active',
    'W3ZP-8NCF-6YGA-JE1S,20.00,,disabled',
  ]
  const buffer = Buffer.from(lines.join('\n'))
  await page.setInputFiles('[name=file]', { name: 'cards.csv', mimeType: 'text/csv', buffer })
  await page.click('text=Preview import')
  await page.waitForSelector('text=choose it as Active')
  await page.selectOption('[name="column.active"]', '4')
  await page.click('text=Update preview')
  await page.waitForSelector('td:has-text("Spent, disabled or expired")')
  await inspect(page, 'gift-card-import', '1 card has another balance', 'It keeps €50.00', '€1,250.00')
  await page.click('.confirm-form button')
  await inspect(page, 'gift-cards', 'Gift cards imported.', '…HV5B', 'Open balance')
  expect(await page.locator('tbody tr').count()).toBe(2)
})

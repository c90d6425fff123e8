/** Visits the pages that the README and the manual show. `npm run pictures` also renews their pictures. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import sharp from 'sharp'
import { describe, expect, test } from 'vitest'
import { presets } from '#node/shop/theme/schema/presets.ts'
import type { TestNode } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import { root } from '#test/repository/sources.ts'
import { chromium, fillIn } from './browser.ts'
import { enter, expectText, follow } from './merchant.ts'
import {
  addDebtor,
  addGiftCards,
  addPickups,
  addReturns,
  addStaff,
  addSubscribers,
  loadSample,
  sellForMonth,
  setUpEmail,
} from './pictured-shop.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const isRenewing = process.env['SOUK_PICTURES'] === 'true'
const viewport = { width: 1_200, height: 760 }
const lantern = 'pierced-brass-hanging-lantern'

const loadVisibleParts = `Promise.allSettled([
  document.fonts.ready,
  ...[...document.images]
    .filter((image) => image.checkVisibility() && image.getBoundingClientRect().top < innerHeight)
    .map((image) => image.decode()),
]).then(() => true)`

/** Waits for the fonts and the visible images of the page and its frames, and returns its screenshot. */
async function capture(page: Page): Promise<Buffer> {
  await page.waitForLoadState()
  for (const frame of page.frames()) await frame.evaluate(loadVisibleParts)
  return await page.screenshot()
}

async function savePicture(name: string, image: ReturnType<typeof sharp>): Promise<void> {
  await image.png({ palette: true }).toFile(join(root, `docs/${name}.png`))
}

/**
 * Opens a page, takes the steps of `prepare`, checks that the page shows `text`, and saves its picture as
 * `docs/NAME.png`.
 */
async function picture(
  page: Page,
  name: string,
  path: string,
  text: string,
  prepare?: () => Promise<unknown>,
): Promise<void> {
  await page.goto(path)
  await prepare?.()
  await expectText(page, text)
  if (isRenewing) await savePicture(name, sharp(await capture(page)))
}

/** Scrolls a section of a form to the top of the window. */
async function scrollTo(page: Page, heading: string): Promise<void> {
  await page.getByRole('heading', { name: heading, exact: true }).evaluate((one) => one.scrollIntoView())
  await page.evaluate('scrollBy(0, -80)')
}

async function pictureCatalog(page: Page): Promise<void> {
  await picture(page, 'merchant/product', '/admin/new', 'New product')
  await picture(page, 'merchant/products', '/admin/products', 'Amber Anklet')
  await picture(page, 'merchant/attributes', `/admin/products/${lantern}`, 'Values, one per line', () =>
    scrollTo(page, 'Attributes'),
  )
  await picture(page, 'merchant/stock', '/admin/stock', 'Amber Anklet')
  await picture(page, 'merchant/discounts', '/admin/discounts/WELCOME10', 'Percentage')
  await picture(page, 'merchant/promotions', '/admin/discounts/new?automatic=on', 'Title for shoppers', () =>
    fillIn(page, 'main', { title: '10% off everything', percent: '10' }),
  )
  await picture(page, 'merchant/import', '/admin/import', 'Import')
}

async function pictureSettings(page: Page): Promise<void> {
  await picture(page, 'merchant/checklist', '/admin/setup', 'Name your shop')
  await picture(page, 'merchant/shipping-rates', '/admin/shipping', 'Express')
  await picture(page, 'merchant/shipping-classes', '/admin/shipping-classes/new', 'Where it may travel', () =>
    enter(page, { Name: 'Bulky', 'United States': true, Surcharge: '29.00' }),
  )
  await picture(page, 'merchant/tax', '/admin/tax', 'Add rate')
  await picture(page, 'merchant/currencies', '/admin/currencies/EUR', 'Price ending')
  await picture(page, 'merchant/customer-groups', '/admin/customer-groups/new', 'Credit limit')
  await picture(page, 'merchant/payments', '/admin/payments', 'Bank transfer')
  await picture(page, 'merchant/unpaid-orders', '/admin/checkout', 'Limits on unpaid orders', () =>
    scrollTo(page, 'Payment deadlines'),
  )
}

async function pictureOnlineStore(page: Page): Promise<void> {
  await picture(page, 'merchant/theme', '/admin/theme', 'Presets', () =>
    page.frameLocator('iframe').getByText('Made by hand').first().waitFor(),
  )
  await picture(page, 'merchant/languages', '/admin/languages/fr/texts', 'Export these texts', () =>
    follow(page, 'All'),
  )
  await picture(page, 'merchant/texts', '/admin/texts', 'Storefront text')
  await picture(page, 'merchant/consumer-law', '/admin/legal', 'Write page')
  await picture(page, 'merchant/redirects', '/admin/redirects/new', 'Redirect from', () =>
    enter(page, { 'Redirect from': '/blogs/news', 'Redirect to': '/pages/about' }),
  )
  const script = '<script defer data-domain="shop.example" src="https://plausible.io/js/script.js"></script>'
  await picture(page, 'merchant/snippets', '/admin/snippets/new', 'Purpose', () =>
    enter(page, { Name: 'Plausible', HTML: script, 'Analytics, after consent': true }),
  )
}

async function pictureSales(page: Page, app: TestNode): Promise<void> {
  const orders = await sellForMonth(app)
  const { order: paid } = await app.node.orders.get(orders.at(-3)!)
  await picture(page, 'storefront', '/', 'Made by hand')
  // The dashboard is shown as in a shop that is set up, without the checklist and its reminders.
  await picture(page, 'dashboard', '/admin', 'orders to ship', () =>
    page.evaluate("document.querySelectorAll('.checklist, .notice').forEach((one) => one.remove())"),
  )
  await picture(page, 'orders', '/admin/orders', 'To ship')
  await picture(page, 'merchant/order', `/admin/orders/${paid.id}`, 'Ship')
  await picture(page, 'merchant/record-payment', `/admin/orders/${orders.at(-1)}`, 'Record payment')
  await picture(page, 'merchant/refunds', `/admin/orders/${orders[1]}/refund?all=true`, 'Restocking fee')
  await picture(page, 'merchant/change-orders', '/admin/orders/new', 'Add an item')
  await picture(page, 'merchant/scanner', `/admin/orders/pack?order=${paid.number}`, 'Scan each item.')
  await picture(page, 'merchant/customs', '/admin/orders/carrier', 'With customs data')
  await picture(page, 'merchant/invoices', '/admin/invoices', 'Credit notes')
  await picture(page, 'merchant/report', '/admin/reports', 'Net sales')
  await picture(page, 'merchant/month-end', '/admin/month-end', 'Sales by destination')
  await picture(page, 'merchant/customers', '/admin/customers', 'Jane Doe')
  await picture(page, 'operating/erasure', '/admin/erasures', 'Yes, erase', async () => {
    await enter(page, { 'Email or order number': 'jane.doe@example.org' })
    await follow(page, 'Find')
  })
}

async function pictureTestOrder(page: Page): Promise<void> {
  await picture(page, 'merchant/confirmation', `/products/${lantern}`, 'Thank you, Ada', async () => {
    await page.click('#add')
    await page.waitForSelector('.added')
    await page.goto('/checkout')
    await fillIn(page, '.checkout', contact)
    await page.click('#order')
    await page.waitForURL(/\/orders\//)
  })
  await picture(page, 'merchant/email', '/admin/mail', 'order.placed', async () => {
    await page
      .getByRole('link', { name: /^Order \S+ confirmed$/ })
      .first()
      .click()
    await page.frameLocator('iframe').getByText('Thank you for your order!').waitFor()
  })
}

/** Pictures what the sample lacks. It comes after the sales, whose pictures its data would change. */
async function pictureAdditions(page: Page, app: TestNode): Promise<void> {
  await addReturns(app)
  await picture(page, 'merchant/returns', '/admin/returns', 'Receive and refund')
  await addGiftCards(app)
  await picture(page, 'merchant/gift-cards', '/admin/gift-cards', 'Open balance')
  await addSubscribers(app)
  await picture(page, 'merchant/mailing-list', '/admin/subscribers', 'Export subscribers')
  await addPickups(app)
  await picture(page, 'merchant/stores', '/admin/stores', 'Add store')
  await picture(page, 'merchant/pickups', '/admin/orders?pickup=to-collect', 'Ready for pickup')
  await picture(page, 'merchant/on-invoice', `/admin/customers/${await addDebtor(app)}`, 'Owed on invoice')
  await addStaff(app)
  await picture(page, 'merchant/staff', '/admin/staff', 'Invite staff')
}

/** Pictures the home page in three presets, side by side. */
async function picturePresets(page: Page, app: TestNode): Promise<void> {
  const shots: Buffer[] = []
  for (const style of [presets.modern, presets.editorial, presets.bold]) {
    await publishTheme(app, style)
    await page.goto('/')
    await expect.poll(() => page.textContent('main')).toContain('Made by hand')
    if (isRenewing)
      shots.push(
        await sharp(await capture(page))
          .resize(600)
          .toBuffer(),
      )
  }
  if (isRenewing)
    await savePicture('presets', sharp(shots, { join: { across: 3, shim: 12, background: 'white' } }))
}

describe('the pictures of the manual', needs(chromium), () => {
  const shop = visitedShop(async () => {})

  test('show pages that exist, with what their captions name', { timeout: 600_000 }, async () => {
    const { app, cluster, url } = shop
    const { page, errors } = await shop.visit({ viewport })
    await loadSample(url)
    await logInToAdmin(page, 'Staff')
    await pictureSettings(page)
    await pictureCatalog(page)
    await pictureOnlineStore(page)
    await pictureSales(page, app)
    await setUpEmail(app, cluster)
    await pictureTestOrder(page)
    await pictureAdditions(page, app)
    await picturePresets((await shop.visit({ viewport })).page, app)
    // The sandbox of an email's preview blocks the script that `newPage` adds to every frame.
    const blocked = /^Blocked script execution in '\S+\/admin\/mail\/\d+\/customer\/html'/
    expect(errors.filter((error) => !blocked.test(error))).toEqual([])
  })
})

// @module-tag slow

/** A merchant's first month with a packer, on a desk and on a phone. All amounts are computed by hand. */

import { readFileSync } from 'node:fs'
import { parse } from 'csv-parse/sync'
import type { Locator, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { paymentSetting } from '#node/shop/orders/payment-methods.ts'
import { configure, setStock } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { invite, password } from '#test/http/staff.ts'
import { chromium, fillIn } from './browser.ts'
import { enter, expectText, follow } from './merchant.ts'
import { visitedShop } from './visited-shop.ts'

const address = { address: '3 Canal Street', city: 'New York', region: 'NY', postalCode: '10013' }
const usd = (amount: number) => ({ amount, currency: 'USD' })

/** Sells shirts for $20 and mugs for $10, 50 of each kind, with 10% tax and $5 for shipping. */
async function setUpShop(app: TestNode): Promise<void> {
  const sizes = ['S', 'M'].map((size) => ({
    sku: `SHIRT-${size}`,
    options: { Size: size },
    price: usd(2_000),
  }))
  const products = {
    shirt: { title: 'Shirt', status: 'active', variants: sizes },
    mug: { title: 'Mug', status: 'active', variants: [{ sku: 'MUG', price: usd(1_000) }] },
  }
  for (const [handle, json] of Object.entries(products))
    await fetchFrom(app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
  for (const sku of ['SHIRT-S', 'SHIRT-M', 'MUG']) await setStock(app.node, sku, 50)
  await configure(app.node, {
    seller: { name: 'Loom Inc.', address: '1 Broadway', taxId: '12-3456789', note: '' },
  })
  const bankTransfer = { enabled: true, instructions: 'Loom Bank, account 4711' }
  await app.node.settings.write(
    paymentSetting,
    { bankTransfer, onDelivery: { enabled: false, instructions: '' } },
    0,
  )
}

/** Places one order of two shirts and a mug for $60, and 24 of one shirt for $27. */
async function placeOrders(app: TestNode): Promise<void> {
  for (let number = 1; number <= 25; number += 1) {
    const { token } = await guest(app)
    for (const [sku, quantity] of Object.entries(number === 1 ? { 'SHIRT-S': 2, MUG: 1 } : { 'SHIRT-S': 1 }))
      await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
    const contact = {
      ...address,
      country: 'US',
      name: `Shopper ${number}`,
      email: `shopper${number}@example.org`,
    }
    const { json } = await fetchFrom(app, '/api/orders', {
      token,
      headers: { 'Idempotency-Key': 'a' },
      json: { hash: '*', contact },
    })
    expect(json['status']).toBe('placed')
  }
}

/** Waits until the page shows each text, and checks that it fits the screen. */
async function see(page: Page, ...texts: string[]): Promise<void> {
  await expectText(page, ...texts)
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(page.viewportSize()!.width)
}

async function submit(page: Page, control: Locator): Promise<void> {
  await Promise.all([page.waitForEvent('load'), control.click()])
}

/** Follows entries of the menu, which a phone has in a drawer. */
async function navigate(page: Page, ...entries: string[]): Promise<void> {
  for (const entry of entries) {
    const drawer = page.getByRole('button', { name: 'Menu', exact: true })
    if (await drawer.isVisible()) await drawer.click()
    await submit(page, page.locator('#admin-menu').getByRole('link', { name: new RegExp(`^${entry}`) }))
  }
}

async function openOrder(page: Page, tab: string, number: string): Promise<void> {
  await navigate(page, 'Orders')
  await follow(page, tab)
  await follow(page, number)
}

async function acceptInvitation(page: Page, link: string): Promise<void> {
  await page.goto(link)
  await enter(page, { 'New password': password })
  await follow(page, 'Save and log in')
}

/** Returns a link without its origin, which is the shop's public one and not the test's. */
async function readLink(page: Page, label: string): Promise<string> {
  const { pathname, search } = new URL(await page.getByLabel(label).inputValue())
  return `${pathname}${search}`
}

async function hirePacker(owner: Page, packer: Page): Promise<void> {
  await navigate(owner, 'Settings', 'Staff')
  await follow(owner, 'Invite staff')
  await enter(owner, { Name: 'Pat', 'Email address': 'pat@example.org', Packer: true })
  await follow(owner, 'Create invitation')
  await acceptInvitation(packer, await readLink(owner, 'Invitation link'))
  await see(packer, 'Nothing to ship.')
}

async function takeTelephoneOrder(owner: Page, caller: Page): Promise<void> {
  await navigate(owner, 'Orders')
  await follow(owner, 'Create order')
  await enter(owner, { 'Add an item': 'mug' })
  await submit(owner, owner.getByLabel('Add Mug'))
  await fillIn(owner, '.draft', { email: 'tina@example.org', name: 'Tina Caller', ...address })
  await enter(owner, { Quantity: '2', Price: '8' })
  // Only the summary of the finished form has this total, and confirming an earlier one would be refused.
  await see(owner, 'Subtotal $16.00 Shipping (Standard) $5.00 Tax (10%) $1.60 Total $22.60')
  expect(await owner.locator('[name=price-0]:focus').inputValue()).toBe('8')
  await follow(owner, 'Create order')
  await see(owner, 'Order S-000026', 'Placed by Mara')
  await owner.getByText('Request payment').click()
  await caller.goto(await readLink(owner, 'Link to pay'))
  await see(caller, 'Amount due $22.60 Payment reference S-000026', 'Loom Bank, account 4711')
  expect(await caller.innerText('main')).not.toContain('Canal Street')
}

async function recordTransfers(owner: Page): Promise<void> {
  await navigate(owner, 'Orders')
  await follow(owner, 'Awaiting payment')
  await owner.check('.pick-all')
  await follow(owner, 'Mark as paid…')
  await see(owner, 'Together they are $730.60.')
  await follow(owner, 'Mark as paid')
  await see(owner, '26 orders marked as paid.')
}

async function shipPart(packer: Page): Promise<void> {
  await openOrder(packer, 'To ship', 'S-000001')
  await packer.getByText('Select items for a partial shipment').click()
  await enter(packer, {
    Carrier: 'UPS',
    'Tracking number': 'FIRST',
    'Quantity of Shirt': '1',
    'Quantity of Mug': '0',
  })
  await follow(packer, 'Ship')
  await see(packer, 'Partially shipped', 'UPS FIRST 1 × Shirt – S')
  expect(await packer.getByRole('button', { name: /Refund|Exchange/ }).count()).toBe(0)
}

async function shipWithCarrierFiles(packer: Page): Promise<void> {
  await navigate(packer, 'Orders')
  await follow(packer, 'Pick all')
  await see(packer, '3 Mug MUG S-000001 × 1 S-000026 × 2', '25 Shirt – S')
  await navigate(packer, 'Orders')
  await follow(packer, 'Carrier files')
  const [download] = await Promise.all([
    packer.waitForEvent('download'),
    packer.getByText('Download CSV').click(),
  ])
  const labels = parse<Record<string, string>>(readFileSync(await download.path()), {
    columns: true,
    bom: true,
  })
  expect([labels.length, labels[0]]).toMatchObject([26, { Reference: 'S-000001', Units: '2' }])
  const rows = labels.map((label, index) => `${label['Reference']},PARCEL${index + 1}`)
  const buffer = Buffer.from(['Reference,Tracking number', ...rows].join('\n'))
  await packer.getByLabel('CSV file').setInputFiles({ name: 'tracking.csv', mimeType: 'text/csv', buffer })
  await enter(packer, { Carrier: 'UPS' })
  await follow(packer, 'Show preview')
  const hiddenWidth = await packer
    .locator('main table')
    .evaluate((table) => table.scrollWidth - table.parentElement!.clientWidth)
  expect(hiddenWidth, 'the part of the preview that is cut off').toBeLessThanOrEqual(0)
  await follow(packer, 'Update 26 orders')
  await see(packer, '26 orders updated.')
  await follow(packer, 'S-000001')
  await see(packer, 'UPS FIRST 1 × Shirt – S', 'UPS PARCEL1 1 × ', 'Shipped by Pat')
}

async function exchangeSize(owner: Page, packer: Page): Promise<void> {
  await openOrder(owner, 'Shipped', 'S-000002')
  await follow(owner, 'Exchange items')
  await submit(owner, owner.getByLabel('Add Shirt – M'))
  await see(owner, 'Total $22.00 Returned items −$22.00 The customer owes $0.00')
  await follow(owner, 'Confirm exchange')
  await see(owner, 'Order S-000027', 'Paid $0.00 From returned items $22.00 Balance $0.00')
  await follow(owner, 'S-000002')
  await see(owner, 'Nothing was refunded here.', 'Paid $27.00 Used for an exchange $22.00 Balance $0.00')
  await openOrder(packer, 'To ship', 'S-000027')
  await follow(packer, 'Ship')
  await see(packer, 'Shipped by Pat')
  await openOrder(packer, 'Awaiting return', 'S-000002')
  await see(packer, 'Awaiting return for S-000027')
  await follow(packer, 'Mark as arrived')
  await see(packer, 'Return arrived by Pat')
}

async function dismissPacker(owner: Page, packer: Page): Promise<void> {
  await navigate(owner, 'Settings', 'Staff')
  await follow(owner, 'Pat')
  await owner.getByText('Remove staff member', { exact: true }).click()
  await follow(owner, 'Yes, remove staff member')
  // The shop's clock runs fast, so after 45 real seconds the owner's login is no longer fresh.
  const prompt = owner.locator('input[type=password]')
  if (await prompt.isVisible()) {
    await prompt.fill(password)
    await Promise.all([owner.waitForEvent('load'), prompt.press('Enter')])
  }
  await see(owner, 'Staff updated.')
  await packer.reload()
  await see(packer, 'Your session has ended.')
}

async function checkBooks(owner: Page, app: TestNode): Promise<void> {
  const list = async (path: string) =>
    (await fetchFrom(app, `/api/admin/${path}?limit=100`, { headers: asAdmin })).json['items']!
  expect((await list('stock')).map((item) => `${item['sku']} ${item['quantity']}`).sort()).toEqual([
    'MUG 47',
    'SHIRT-M 49',
    'SHIRT-S 25',
  ])
  expect(await list('orders')).toMatchObject(Array(27).fill({ status: 'shipped', balance: usd(0) }))
  const documents = (await list('invoices')).map((document) => String(document['number']))
  const invoices = Array.from({ length: 27 }, (_, index) => `INV-${String(index + 1).padStart(6, '0')}`)
  expect(documents.sort()).toEqual(['CN-000001', ...invoices])
  await navigate(owner, 'Finances', 'Month-end')
  await see(owner, '$730.60')
}

async function checkAuditLog(owner: Page): Promise<void> {
  await navigate(owner, 'Settings', 'Audit log')
  const entries = {
    Pat: [/Mara .* Staff Pat deleted/, /Pat .* Order S-000027 shipped/],
    'S-000001': [/Pat .* partially shipped/, /Mara .* payment recorded .* Paid \$60.00/],
    'S-000002': [/Mara .* exchanged/],
    'S-000026': [/Mara .* created .* Items › Mug › Price \$8.00/],
    addresses: [/Pat .* Export › Addresses downloaded/],
  }
  for (const [q, patterns] of Object.entries(entries)) {
    await fillIn(owner, 'main', { q })
    await follow(owner, 'Search')
    const rows = (await owner.locator('.audit tr').allInnerTexts()).map((row) => row.replace(/\s+/g, ' '))
    for (const pattern of patterns) expect(rows).toContainEqual(expect.stringMatching(pattern))
  }
}

describe.each([
  ['desk', { viewport: { width: 1_280, height: 800 } }],
  ['phone', { viewport: { width: 360, height: 740 }, hasTouch: true }],
])('a merchant’s first month, on a %s', (_, device) => {
  describe('with 25 orders', needs(chromium), () => {
    const shop = visitedShop(setUpShop)

    test('ends with correct accounts after a telephone order, a split shipment, an exchange and the dismissal of a packer', async () => {
      const visit = () => shop.visit({ ...device, reducedMotion: 'reduce' })
      const owner = await visit()
      const packer = await visit()
      const caller = await visit()
      const { token } = await invite(shop.app, 'Mara', 'owner')
      await acceptInvitation(owner.page, `/admin/new-password?token=${token}`)
      await placeOrders(shop.app)
      await hirePacker(owner.page, packer.page)
      await takeTelephoneOrder(owner.page, caller.page)
      await recordTransfers(owner.page)
      await shipPart(packer.page)
      await shipWithCarrierFiles(packer.page)
      await exchangeSize(owner.page, packer.page)
      await dismissPacker(owner.page, packer.page)
      await checkBooks(owner.page, shop.app)
      await checkAuditLog(owner.page)
      // The page that asks for the password again has the status 401.
      expect(owner.errors.filter((error) => !error.includes('status of 401'))).toEqual([])
      expect(packer.errors).toEqual([])
      expect(caller.errors).toEqual([])
    })
  })
})

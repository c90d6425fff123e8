/** A US shop with net prices, from its settings to a credit note. All amounts are computed by hand. */

import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn } from './browser.ts'
import { enter, expectText, follow, inspect, save } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

async function setUpShop(page: Page): Promise<void> {
  await save(page, '/admin/checkout', {
    Country: 'United States',
    State: 'New York',
    'Time zone': 'America/New_York',
    'Exclude tax': true,
    'Business name': 'Hudson Goods LLC',
    'Street and number': '5 Warren St\nHudson, NY 12534',
  })
  const country = { 'United States': true } as const
  await save(page, '/admin/shipping/new', { Name: 'Ground', Price: '7.95', 'To (days)': '5', ...country })
  await save(page, '/admin/shipping/new', { Name: 'Express', Price: '19', 'To (days)': '1', ...country })
  const state = { State: 'New York', 'Taxed at this rate': true } as const
  await save(page, '/admin/tax/US/new', { Rate: '4', ...state })
  await save(page, '/admin/tax/US/new', { Rate: '8.875', 'Postal code starts with': '100', ...state })
  await inspect(
    page,
    'us-tax',
    'New York Standard At this rate 4%',
    'New York, postal codes 100… Standard At this rate 8.875%',
  )
  await follow(page, 'New York, postal codes 100…')
  await inspect(page, 'us-tax-rate')
  await save(page, '/admin/discounts/new', { Code: 'SHIP', 'Free shipping': true })
  await save(page, '/admin/new', { Title: 'Lamp', Price: '129.99' }, 'Publish')
  await save(page, '/admin/new', { Title: 'Mug', Price: '18.50' }, 'Publish')
}

async function placeOrder(page: Page): Promise<void> {
  for (const [handle, quantity] of Object.entries({ lamp: '1', mug: '3' })) {
    await page.goto(`/products/${handle}`)
    await expectText(page, 'Tax is added at checkout.')
    await page.fill('[name=quantity]', quantity)
    await follow(page, 'Add to cart')
  }
  // 4% of 185.49 + 7.95
  await inspect(page, 'us-cart', 'Subtotal $185.49 Shipping (Ground) $7.95 Tax (4%) $7.74', '$201.18')
  await page.click('#checkout')
  await fillIn(page, '.checkout', { ...ada, region: 'OR', postalCode: '97201' })
  expect(await page.innerText('main')).not.toContain('Update form for this country')
  await follow(page, 'Update total')
  await expectText(page, 'Shipping (Ground) $7.95 Total $193.44')
  await fillIn(page, '.checkout', ada)
  await enter(page, { Express: true })
  await follow(page, 'Place order')
  // 8.875% of 185.49 + 19.00
  const totals = 'Shipping (Express) $19.00 Tax (8.875%) $18.15 Total $222.64'
  await inspect(page, 'us-checkout', 'Your total is now $222.64', totals)
  await page.click('#discount-panel summary')
  await Promise.all([page.waitForEvent('load'), page.press('#code', 'Enter')])
  expect(new URL(page.url()).pathname).toBe('/checkout')
  await follow(page, 'Place order')
  await inspect(page, 'us-order', 'S-000001', totals)
}

async function shipAndRefund(page: Page): Promise<void> {
  // The shop has no payment method, so the order awaits a payment that staff arrange.
  await page.goto('/admin/orders?open=awaiting-payment')
  await page.getByRole('link', { name: 'S-000001' }).click()
  await enter(page, { Reference: 'ch_1' })
  await follow(page, 'Record payment')
  await follow(page, 'Ship')
  await follow(page, 'Refund')
  await enter(page, { 'Quantity of Mug': '1' })
  // The tax on the 185.99 that remain is 16.51.
  await expectText(page, 'Items $18.50 Tax $1.64 Refund total $20.14')
  await enter(page, { 'Restocking fee': '2' })
  // The fee keeps 2.00 / 18.50 of the tax, which is 0.18.
  await inspect(page, 'us-refund', 'Restocking fee −$2.00 Tax $1.46 Refund total $17.96')
  await enter(page, { Reference: 're_1' })
  await follow(page, 'Record refund of $17.96')
  await expectText(page, 'Paid $222.64 Refunded $17.96 Balance $0.00')
}

async function readDocuments(page: Page): Promise<void> {
  await page.reload()
  await follow(page, 'Invoice INV-000001')
  await inspect(
    page,
    'us-invoice',
    'Hudson Goods LLC',
    'New York, NY 10001',
    'Tax 8.875% $18.15 Total $222.64',
  )
  await follow(page, '← Order S-000001')
  await follow(page, 'Credit note CN-000001')
  await inspect(page, 'us-credit-note', '$18.50 Restocking fee −$2.00 Tax 8.875% $1.46 Total credit $17.96')
}

describe('a US shop', needs(chromium), () => {
  const shop = visitedShop(async () => {})

  test('adds sales tax by state and ZIP code without JavaScript, and makes a partial refund', async () => {
    const merchant = await shop.visit()
    const shopper = await shop.visit({ javaScriptEnabled: false })
    await logInToAdmin(merchant.page)
    await setUpShop(merchant.page)
    await placeOrder(shopper.page)
    await shipAndRefund(merchant.page)
    await readDocuments(shopper.page)
    expect(merchant.errors).toEqual([])
  })
})

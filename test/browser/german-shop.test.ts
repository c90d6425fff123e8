/** A German shop with gross prices, from its settings to a credit note. All amounts are computed by hand. */

import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn } from './browser.ts'
import { enter, expectText, follow, inspect, save } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

async function setUpShop(page: Page): Promise<void> {
  await save(page, '/admin/shop', {
    Name: 'Töpferei Weiß',
    Language: 'German',
    'Format of prices': 'Germany',
  })
  await save(page, '/admin/checkout', {
    Country: 'Germany',
    'Time zone': 'Europe/Berlin',
    'Include tax': true,
    'Bank transfer': '7',
    'Business name': 'Töpferei Weiß GmbH',
    'Street and number': 'Torstraße 1',
    'Business postal code': '10119',
    'Business city': 'Berlin',
    'VAT ID': 'DE123456789',
    Note: 'Amtsgericht Berlin HRB 1',
  })
  await inspect(page, 'de-settings')
  await save(page, '/admin/payments', {
    'Offer bank transfer': true,
    'Account holder': 'Töpferei Weiß GmbH',
    IBAN: 'DE02 1203 0000 0000 2020 51',
    'Offer payment on delivery': true,
  })
  await inspect(page, 'de-payments')
  await save(page, '/admin/shipping/new', {
    Name: 'DHL Paket',
    Price: '4,90',
    'Free from': '100',
    'From (days)': '2',
    'To (days)': '4',
  })
  await inspect(page, 'de-shipping', 'Germany', '4,90 € Free from 100,00 €')
  await follow(page, 'DHL Paket')
  await inspect(page, 'de-shipping-rate')
  await save(page, '/admin/tax/DE/new', { Rate: '19' })
  await save(page, '/admin/tax/DE/new', { Rate: '7', 'Tax class': 'Ermäßigt' })
  await page.goto('/admin/tax')
  await inspect(page, 'de-tax', 'Germany Ermäßigt 7 % 19 %')
  await save(page, '/admin/discounts/new', {
    Code: 'Hallo10',
    'Percentage (%)': '10',
    'Minimum order': '29,90',
  })
  await inspect(page, 'de-discounts', 'HALLO10', '29,90 €')
  await follow(page, 'HALLO10')
  await inspect(page, 'de-discount')
  await save(page, '/admin/new', { Title: 'Vase', Price: '49,90' }, 'Publish')
  await save(page, '/admin/new', { Title: 'Kochbuch', Price: '12,90', 'Tax class': 'Ermäßigt' }, 'Publish')
  await save(page, '/admin/stock', { 'Quantity: Vase': '1', 'Quantity: Kochbuch': '10' })
  await inspect(page, 'de-stock')
}

async function addToCart(page: Page, handle: string, quantity: string): Promise<void> {
  await page.goto(`/products/${handle}`)
  await page.fill('[name=quantity]', quantity)
  await page.click('#add')
  await page.waitForSelector('.added')
  await page.goto('/cart')
}

async function placeOrder(page: Page): Promise<void> {
  await addToCart(page, 'vase', '1')
  await inspect(page, 'de-cart', '50,10 €', 'Versand (DHL Paket) 4,90 €', '54,80 € inkl. 19 % MwSt. 8,75 €')
  await addToCart(page, 'kochbuch', '4')
  await expectText(page, 'Zwischensumme 101,50 € Versand (DHL Paket) Kostenlos')
  await page.click('#checkout')
  await fillIn(page, '.checkout', {
    email: 'juergen@example.de',
    name: 'Jürgen Groß',
    address: 'Marienplatz 8',
    postalCode: '80331',
    city: 'München',
    code: 'hallo10',
  })
  await page.click('#apply-code')
  // The code takes the order below the threshold. Shipping is split like the goods: 44.91 + 2.41, and 46.44 +
  // 2.49.
  const totals = [
    'Rabatt (HALLO10) −10,15 € Versand (DHL Paket) 4,90 €',
    '96,25 € inkl. 19 % MwSt. 7,56 € inkl. 7 % MwSt. 3,20 €',
  ]
  await inspect(page, 'de-checkout', ...totals)
  await page.click('#order')
  await page.waitForSelector('#order[data-status=placed]')
  await inspect(page, 'de-order', 'Bitte zahlen Sie bis', 'Verwendungszweck S-000001', 'IBAN DE02', ...totals)
}

async function recordPayment(page: Page): Promise<void> {
  await page.goto('/admin/orders')
  await follow(page, 'Awaiting payment')
  await page.getByRole('link', { name: 'S-000001' }).click()
  await inspect(page, 'de-admin-order', 'This order has not been paid.', 'Balance 96,25 €')
  await follow(page, 'Edit address')
  await fillIn(page, '.correction', { address: 'Marienplatz 18' })
  await inspect(page, 'de-address')
  await follow(page, 'Save')
  await enter(page, { Amount: '96,25', Reference: 'Überweisung 1' })
  await follow(page, 'Record payment')
  await expectText(page, 'Paid in full.', 'INV-000001')
}

async function refundBook(page: Page): Promise<void> {
  await follow(page, 'Refund')
  await enter(page, { 'Quantity of Kochbuch': '1' })
  await page.setViewportSize({ width: 360, height: 800 })
  const hiddenWidth = await page
    .locator('.returns')
    .evaluate((table) => table.scrollWidth - table.parentElement!.clientWidth)
  expect(hiddenWidth, 'the part of the table that a phone cuts off').toBeLessThanOrEqual(0)
  await inspect(page, 'de-refund', 'Refund total 11,61 €')
  await enter(page, { Reference: 'Erstattung 1' })
  await follow(page, 'Record refund of 11,61 €')
  await inspect(page, 'de-admin-refunded', 'Partially refunded', 'Refunded 11,61 € Balance 0,00 €')
  await follow(page, 'Products')
  await follow(page, 'Stock')
  expect(await page.getByLabel('Quantity: Kochbuch').inputValue()).toBe('7')
  await page.goto('/admin/invoices')
  await inspect(page, 'de-invoices', '96,25 €', '−11,61 €')
}

async function readDocuments(page: Page): Promise<void> {
  await page.reload()
  await inspect(
    page,
    'de-order-refunded',
    '3 × 12,90 €',
    'Kochbuch · 1 entfernt',
    'Bezahlt 96,25 € Erstattet 11,61 €',
  )
  await follow(page, 'Rechnung INV-000001')
  await expectText(
    page,
    'USt-IdNr.: DE123456789',
    'Jürgen Groß Marienplatz 18 80331 München',
    'Gesamt 96,25 €',
  )
  await inspect(page, 'de-invoice', '19 % 39,76 € 7,56 € 47,32 €', '7 % 45,73 € 3,20 € 48,93 €')
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByText('PDF herunterladen').click(),
  ])
  expect(file.suggestedFilename()).toBe('INV-000001.pdf')
  await follow(page, '← Bestellung S-000001')
  await follow(page, 'Rechnungskorrektur CN-000001')
  // 37.32 remain at 7 %, and include 2.44 of the 3.20.
  await inspect(page, 'de-credit-note', 'Korrektur zur Rechnung INV-000001', '7 % 10,85 € 0,76 € 11,61 €')
}

async function correctInvoice(page: Page): Promise<void> {
  await follow(page, 'Order S-000001')
  await follow(page, 'Edit address')
  await fillIn(page, '.correction', { name: 'Jürgen Klein' })
  await follow(page, 'Save')
  await inspect(
    page,
    'de-outdated-invoice',
    'INV-000001 has the name and address from before your correction.',
  )
  await follow(page, 'Withdraw and issue anew')
  await inspect(page, 'de-new-invoice', 'Jürgen Klein', 'Diese Rechnung ersetzt die Rechnung INV-000001.')
}

describe('a German shop', needs(chromium), () => {
  const shop = visitedShop(async () => {}, 1, {}, { currency: 'EUR' })

  test('sells with tax-inclusive prices, two tax rates, a discount code and tracked stock, and makes a partial refund', async () => {
    const merchant = await shop.visit()
    const shopper = await shop.visit()
    await logInToAdmin(merchant.page)
    await setUpShop(merchant.page)
    await placeOrder(shopper.page)
    await recordPayment(merchant.page)
    await refundBook(merchant.page)
    await readDocuments(shopper.page)
    await correctInvoice(merchant.page)
    await shopper.page.goto('/products/vase')
    await inspect(shopper.page, 'de-sold-out', '49,90 € Inkl. MwSt. Zzgl. Versandkosten.', 'Ausverkauft')
    expect(await shopper.page.isDisabled('#add')).toBe(true)
    expect(merchant.errors).toEqual([])
    expect(shopper.errors).toEqual([])
  })
})

/** Packing with a scanner, which is a keyboard, on a phone. SOUK_SHOTS=DIR saves screenshots. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { sendKeys } from './scanner.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const shots = process.env['SOUK_SHOTS']
const barcodes = {
  MUG: '036000291452',
  'TEE-Y': '4006381333931',
  'TEE-Z': '4006381333931',
  CAP: null,
  'CAP-Y': null,
  SOAP: '012345000065',
}

const sendCode = (page: Page, code: string) => sendKeys(page, `${code}\n`)

describe('a scanner', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    const variants = Object.entries(barcodes).map(([sku, barcode]) => {
      return { sku, barcode, options: { Kind: sku }, price: { amount: 1_000, currency: 'USD' } }
    })
    const put = (path: string, json: object) =>
      fetchFrom(app, path, { method: 'PUT', headers: asAdmin, json })
    await put('/api/admin/products/goods', { title: 'Goods', variants })
    await put('/api/admin/payment-methods', { onDelivery: { enabled: true } })
  })

  /** Places an order, and returns its number and a function that reads it. */
  async function place(quantities: Record<string, number>) {
    const { app } = shop
    const { token } = await guest(app)
    for (const [sku, quantity] of Object.entries(quantities))
      await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
    const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
    const { json } = await fetchFrom(app, '/api/orders', request)
    const read = async () =>
      (await fetchFrom(app, `/api/admin/orders/${String(json['id'])}`, { headers: asAdmin })).json
    return { number: String(json['number']), read }
  }

  async function enter() {
    const visit = await shop.visit({ viewport: { width: 390, height: 800 } })
    await logInToAdmin(visit.page)
    await visit.page.waitForLoadState('networkidle')
    return visit
  }

  /** Scans a code, and returns what the page then says. */
  async function scan(page: Page, code: string): Promise<string> {
    await sendCode(page, code)
    return await page.locator('#scan-status').innerText()
  }

  /** Runs a step that leads to another page, and waits for that page. */
  async function leave(page: Page, step: Promise<unknown>): Promise<void> {
    await Promise.all([page.waitForEvent('load'), step])
    await page.waitForLoadState('networkidle')
  }

  test('opens an order, checks each item without a request, and ships with the label’s number', async () => {
    const [order, next] = [await place({ MUG: 2, CAP: 1 }), await place({ CAP: 1 })]
    const { page, errors } = await enter()
    await leave(page, page.keyboard.type(`${order.number}\n`))
    const requests: string[] = []
    page.on('request', (request) => requests.push(request.url()))
    expect(await scan(page, barcodes.MUG)).toContain('✓')
    expect(await scan(page, `0${barcodes.MUG}`)).toContain('✓')
    expect(await scan(page, barcodes.MUG)).toContain('Take the extra unit out')
    expect(await scan(page, 'TEE-Y')).toBe('TEE-Y is not to be packed for this order.')
    expect(await page.locator('.refused').isVisible()).toBe(true)
    expect(await page.getByText('Unsaved changes').isVisible()).toBe(false)
    expect(await page.getByPlaceholder('Scan or type a code').isVisible()).toBe(true)
    if (shots) await page.screenshot({ path: join(shots, 'packing-refused.png'), fullPage: true })
    expect(await scan(page, next.number)).toContain('is another order')
    expect(await scan(page, order.number)).toContain('Items are missing')
    expect(await scan(page, 'cap')).toContain('All items are packed')
    expect(await scan(page, order.number)).toContain('Scan the label')
    // An item's barcode is no tracking number, and a scanner's second Enter ships nothing.
    expect(await scan(page, `${barcodes.MUG}\n`)).toContain('Take the extra unit out')
    expect(requests).toEqual([])
    expect(await findings(page)).toEqual([])
    // Only the server knows the items that are not in the order. The packed units stay counted.
    const item = `0${barcodes['TEE-Y']}`
    await leave(page, sendCode(page, item))
    expect(await page.locator('.refused').innerText()).toContain(`${item} is an item, and no label`)
    expect(await scan(page, order.number)).toContain('Scan the label')
    // A code without a digit is no tracking number, so the page refuses it by itself.
    expect(await scan(page, 'tee-z')).toBe('tee-z is not to be packed for this order.')
    await leave(page, sendCode(page, '00340434161094042557'))
    expect(await order.read()).toMatchObject({
      status: 'shipped',
      shipment: { tracking: '00340434161094042557' },
    })

    await leave(page, page.keyboard.type(`${next.number}\n`))
    await leave(page, page.keyboard.type(`CAP\n${next.number}\n${next.number}\n`))
    expect(await next.read()).toMatchObject({ status: 'shipped' })
    expect((await next.read())['shipment']?.['tracking']).toBeUndefined()
    expect(await page.locator('#scan-status').innerText()).toContain(`${next.number} is done`)
    await leave(page, page.keyboard.type(`${next.number}\n`))
    expect(await page.locator('.refused').innerText()).toContain('It has left already')
    expect(errors.filter((error) => !/status of 400|navigator.vibrate/.test(error))).toEqual([])
  })

  test('does not guess between variants with one barcode, and ships a part only on purpose', async () => {
    const order = await place({ 'TEE-Y': 1, 'TEE-Z': 1 })
    const { page } = await enter()
    await leave(page, page.keyboard.type(`${order.number}\n`))
    expect(await scan(page, barcodes['TEE-Y'])).toContain('is the code of several items')
    expect(await scan(page, 'TEE-Z')).toContain('✓')
    await page.getByRole('button', { name: 'Ship', exact: true }).press('Enter')
    // The browser refuses the form, and moves the focus to the checkbox for a partial shipment.
    await page.keyboard.press('Space')
    await leave(page, page.keyboard.type(`${order.number}\n${order.number}\n`))
    expect((await order.read())['lines']).toMatchObject([
      { sku: 'TEE-Y', shipped: 0 },
      { sku: 'TEE-Z', shipped: 1 },
    ])
  })

  test('with the US layout is understood by a computer with the German layout', async () => {
    const order = await place({ 'TEE-Y': 1 })
    const { page } = await enter()
    const session = await page.context().newCDPSession(page)
    const scanInGerman = async (text: string): Promise<void> => {
      for (const character of text) {
        const key = { '-': 'ß', Y: 'Z', Z: 'Y' }[character] ?? character
        const code = character === '-' ? 'Minus' : `${/\d/.test(character) ? 'Digit' : 'Key'}${character}`
        await session.send('Input.dispatchKeyEvent', { type: 'keyDown', key, code, text: key })
      }
      await page.keyboard.press('Enter')
    }
    await leave(page, scanInGerman(order.number))
    await scanInGerman('TEE-Z')
    expect(await page.locator('#scan-status').innerText()).toContain('TEE-Z is not to be packed')
    await scanInGerman('TEE-Y')
    expect(await page.locator('#scan-status').innerText()).toContain('All items are packed')

    // Once the scanner is set to German too, its hyphen is the key that has the slash in the US.
    const scanAsGerman = async (text: string): Promise<void> => {
      for (const key of text) {
        const code = { '-': 'Slash', Y: 'KeyZ' }[key] ?? `${/\d/.test(key) ? 'Digit' : 'Key'}${key}`
        await session.send('Input.dispatchKeyEvent', { type: 'keyDown', key, code, text: key })
      }
      await page.keyboard.press('Enter')
    }
    await leave(page, page.keyboard.type(`${order.number}\n${order.number}\n`))
    await page.evaluate("localStorage['souk-scanner'] = 'us'")
    await leave(page, scanAsGerman((await place({ 'CAP-Y': 1 })).number))
    await scanAsGerman('CAP-Y')
    expect(await page.locator('#scan-status').innerText()).toContain('All items are packed')
  })

  test('knows an item by its GS1 code and its UPC-E, and takes neither for a label', async () => {
    const order = await place({ 'TEE-Y': 1, SOAP: 1 })
    const { page } = await enter()
    await leave(page, page.keyboard.type(`${order.number}\n`))
    expect(await scan(page, '01040063813339311728033110AB12')).toContain('✓')
    expect(await scan(page, '01234565')).toContain('All items are packed')
    await scan(page, order.number)
    expect(await scan(page, '01040063813339311728033110AB12')).toContain('Take the extra unit out')
    expect(await scan(page, 'UPS')).toContain('is not to be packed')
    await leave(page, sendCode(page, `https://id.gs1.org/01/00${barcodes.MUG}/10/A`))
    expect(await page.locator('.refused').innerText()).toContain('is an item, and no label')
    expect(await order.read()).toMatchObject({ status: 'placed' })
  })

  test(
    'packs 20 orders for somebody who keeps clicking into other fields',
    { timeout: 120_000 },
    async () => {
      const { page, errors } = await enter()
      const others = [
        '[name=carrier]',
        '[name=ship-0]',
        '[name=tracking]',
        '[name=url]',
        'form.shipped button',
      ]
      let clicks = 0
      const scanElsewhere = async (code: string): Promise<void> => {
        await page.locator(others[(clicks += 1) % others.length]!).focus()
        await sendCode(page, code)
      }
      const status = page.locator('#scan-status')
      for (let at = 10; at < 30; at += 1) {
        const order = await place({ MUG: 2, CAP: 1 })
        await Promise.all([page.waitForEvent('load'), page.keyboard.type(`${order.number}\n`)])
        await scanElsewhere(barcodes.MUG)
        await scanElsewhere('UNKNOWN-1')
        expect(await status.innerText()).toBe('UNKNOWN-1 is not to be packed for this order.')
        // A person types a quantity, and scans the next item without leaving the field.
        await page.getByLabel('Quantity of Goods – CAP').fill('1')
        await sendCode(page, barcodes.MUG)
        expect(await status.innerText()).toContain('All items are packed')
        await page.fill('[name=carrier]', '')
        await page.keyboard.type(`DPD${order.number}\n`)
        expect(await status.innerText()).toContain('Scan the label')
        await scanElsewhere('CAP')
        expect(await order.read()).toMatchObject({ status: 'placed' })
        await Promise.all([page.waitForEvent('load'), scanElsewhere(`%0010115012345678901${at}101276`)])
        const shipment = { carrier: 'DPD', tracking: `012345678901${at}` }
        expect(await order.read()).toMatchObject({ status: 'shipped', shipment })
      }
      expect(errors.filter((error) => !/navigator.vibrate/.test(error))).toEqual([])
    },
  )
})

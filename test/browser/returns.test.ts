/** A return, from the customer's phone to the staff's confirmation. SOUK_SHOTS=DIR saves screenshots. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { contact, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const shots = process.env['SOUK_SHOTS']

async function check(page: Page, name: string): Promise<void> {
  if (shots) await page.screenshot({ path: join(shots, `${name}.png`), fullPage: true })
  expect(await findings(page), name).toEqual([])
}

describe('a return', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    const price = { amount: 1_000, currency: 'USD' }
    const variants = Object.entries({ M: 1_000, XL: 1_250 }).map(([size, amount]) => ({
      sku: `SOCK-${size}`,
      options: { Size: size },
      price: { ...price, amount },
    }))
    const put = (path: string, json: object) =>
      fetchFrom(app, path, { method: 'PUT', headers: asAdmin, json })
    await put('/api/admin/products/sock', { title: 'Wool sock', variants })
    await put('/api/admin/products/mug', { title: 'Mug', variants: [{ sku: 'MUG', price }] })
    await put('/api/admin/returns', {
      days: 30,
      address: 'Loom returns\n5 River Street\nTroy, NY',
      revision: 0,
    })
  })

  test('is canceled, asked for once more with a double click and a second tab, and staff only confirm it', async () => {
    const { app } = shop
    const { token } = await guest(app)
    for (const sku of ['SOCK-M', 'MUG'])
      await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
    const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
    const id = String((await fetchFrom(app, '/api/orders', request)).json['id']) as OrderId
    await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
    await app.node.orders.change(id, { to: 'shipped' })
    const link = /\/orders\/\S+token=\S+/.exec((await readMails(app)).at(-1)!.text)![0]

    const { page } = await shop.visit({ viewport: { width: 390, height: 800 } })
    await page.goto(link)
    await page.getByText('Return or exchange items').click()
    const mug = page.getByRole('group', { name: 'Mug' })
    await mug.getByLabel('Reason').selectOption('Not as expected')
    await page.getByRole('button', { name: 'Request return' }).click()
    await mug.getByText('Enter how many you send back').waitFor()
    await check(page, 'marked')
    await mug.getByLabel('Quantity').fill('1')
    await page.getByRole('button', { name: 'Request return' }).click()
    await page.getByText('View your order').click()
    await page.getByText('Cancel return request').click()
    await check(page, 'canceling')
    await page.getByRole('button', { name: 'Yes, cancel the request' }).click()
    await page.getByRole('heading', { name: 'Return request canceled' }).waitFor()
    await page.getByText('Return or exchange items').click()
    await page.waitForURL(/\/return/)
    const tab = await page.context().newPage()
    await tab.goto(page.url())
    for (const one of [tab, page]) {
      for (const [title, reason] of [
        ['Wool sock', 'Too small'],
        ['Mug', 'Damaged or faulty'],
      ] as const) {
        await one.getByRole('group', { name: title }).getByLabel('Quantity').fill('1')
        await one.getByRole('group', { name: title }).getByLabel('Reason').selectOption(reason)
      }
      await one.getByRole('group', { name: 'sock' }).getByLabel('What would').selectOption({ index: 1 })
      await one.getByRole('status').getByText('$2.50').waitFor()
    }
    await check(page, 'form')
    await page.getByRole('button', { name: 'Request return' }).dblclick()
    await page.getByRole('img', { name: 'S-000001' }).waitFor()
    await check(page, 'slip')
    await page.emulateMedia({ media: 'print' })
    await check(page, 'printed')
    await page.emulateMedia({ media: 'screen' })
    await tab.getByRole('button', { name: 'Request return' }).click()
    await tab.getByText('No item of this order can be selected').waitFor()
    await page.getByText('View your order').click()
    await page.getByText('Show and print the return slip').waitFor()
    await check(page, 'order')
    expect(await app.node.withdrawals.countOpen()).toBe(1)

    const { page: admin } = await shop.visit()
    await logInToAdmin(admin)
    await admin.goto('/admin/orders/pack?order=S-000001')
    await check(admin, 'scanned')
    await admin.getByText('Receive and exchange').click()
    await admin.getByRole('button', { name: 'Confirm exchange' }).click()
    await admin.getByRole('heading', { name: 'S-000002' }).waitFor()
    await admin.goto(`/admin/orders/${id}`)
    await admin.getByText('Close without refund or exchange').click()
    await check(admin, 'admin-order')
    await page.reload()
    await page.getByText('Already processed').waitFor()
    await check(page, 'partly-settled')
    await admin.goto('/admin/returns')
    await admin.getByRole('link', { name: contact.name }).click()
    await admin.getByRole('heading', { name: 'Return for S-000001' }).waitFor()
    await check(admin, 'return')
    await admin.goBack()
    await admin.getByRole('columnheader', { name: 'Next step' }).waitFor()
    await check(admin, 'list')
    await admin.getByText('Receive and refund').click()
    await admin.locator('[name=reference]').fill('bank')
    await admin.getByRole('button', { name: 'Record refund of $10.00' }).click()
    await admin.getByText('Return completed').waitFor()
    await page.reload()
    await page.getByText('Return completed').waitFor()
  })
})

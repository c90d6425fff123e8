/** The fields and the quote hook of extensions, with the storefront's scripts. */

import { expect, onTestFinished, test } from 'vitest'
import gift from '#examples/extensions/gift.ts'
import reviews from '#examples/extensions/reviews.ts'
import { configure } from '#test/fixtures/checkout.ts'
import { install, installExport } from '#test/fixtures/extensions.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { shirt, stockedShop } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { callAdmin } from '#test/http/ops/extensions/buyer.ts'
import { chromium, launchBrowser } from './browser.ts'

test(
  'an extension’s custom fields keep their input when the variant changes, never appear in a URL, and update the shipping options',
  needs(chromium),
  async () => {
    const courier = await install((souk) => {
      souk.checkoutFields({ isUrgent: { type: 'boolean', label: 'Urgent' } })
      souk.quote((_shop, { fields }) =>
        fields['isUrgent'] ? { shipping: [{ name: 'Courier', code: 'a', price: 900 }] } : null,
      )
    })
    const { app } = await stockedShop({
      extensions: [[await installExport(gift), await installExport(reviews), courier]],
    })
    await configure(app.node)
    await callAdmin(app, 'PUT', 'products/shirt', { ...shirt, images: [], tags: ['gift'] })
    const url = `http://127.0.0.1:${(await listenLocally(app.app)).port}`
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const page = await browser.newPage()
    const urls: string[] = []
    page.on('request', (request) => urls.push(request.url()))
    await page.goto(`${url}/products/shirt`)
    await page.getByLabel('Name tag').fill('Bobbie')
    await page.click('.options label:has([value=M])')
    await page.waitForSelector('.price:has-text("$52.00")')
    await page.click('#add')
    await page.waitForSelector('.added:has-text("Name tag: Bobbie")')
    expect(urls.join()).not.toContain('Bobbie')

    await page.goto(`${url}/checkout`)
    for (const name of ['email', 'name', 'address', 'city', 'postalCode'] as const)
      await page.fill(`.checkout [name=${name}]`, ada[name])
    await page.selectOption('[name=region]', ada.region)
    await page.getByLabel('Gift message').fill('Enjoy')
    await page.getByLabel('Urgent').check()
    await page.getByLabel('Courier').check()
    await page.waitForSelector('#totals:has-text("$66.20")')
    await page.click('button#order')
    await page.waitForSelector('text=Gift message: Enjoy')
  },
)

/** Counts and deliveries with a scanner. SOUK_SHOTS=DIR saves screenshots. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { describe, expect, onTestFinished, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { startShop } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { fillStockroom, jacketBarcode, order, readQuantity } from '#test/http/shop/stock/stockroom.ts'
import { findings } from './axe.ts'
import { chromium, launchBrowser, newPage } from './browser.ts'
import { sendKeys } from './scanner.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const shots = process.env['SOUK_SHOTS']
const scan = (page: Page, code: string, times = 1) => sendKeys(page, `${code}\n`.repeat(times))
const expectStatus = (page: Page, text: string) => page.locator('#scan-status').getByText(text).waitFor()

test(
  'a count has the right stock although orders are placed and shipped, and the primary is killed',
  { ...needs(chromium), timeout: 120_000 },
  async () => {
    const { apps, cluster } = await startShop({ nodes: 3 })
    const primary = apps.find(({ host }) => host === cluster.primary)!
    const other = apps.find((app) => app !== primary)!
    await fillStockroom(primary)
    const shipCap = await order(primary, 'CAP', 1)
    const server = await listenLocally(primary.app)
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const page = await newPage(browser, { baseURL: `http://127.0.0.1:${server.port}` })
    await logInToAdmin(page)
    await page.goto('/admin/stock/count')

    // One jacket is stolen, so the shelf has nine. Three are ordered during the count.
    await scan(page, jacketBarcode, 4)
    await scan(page, '01234565', 5)
    await expectStatus(page, '5 × Cap')
    await order(primary, 'JACKET', 3)
    await page.reload()
    await page.getByLabel('Quantity: Cap').focus()
    await scan(page, `010${jacketBarcode}1728033110AB12`)
    await expectStatus(page, '5 × Jacket')
    expect(await page.getByLabel('Quantity: Cap').inputValue()).toBe('5')

    await server.close()
    primary.host.kill()
    await scan(page, 'JACKET', 4)
    await expectStatus(page, 'is saved on this device')
    await listenLocally(other.app, { port: server.port })
    await page.reload()
    await expect.poll(() => page.getByLabel('Quantity: Jacket').inputValue(), { timeout: 60_000 }).toBe('9')

    // A cap leaves after it was counted, so its count would put it on sale again.
    await shipCap(other)
    await page.getByRole('button', { name: 'Review', exact: true }).click()
    await page.getByText('Count it again').waitFor()
    await scan(page, 'JACKET')
    await expectStatus(page, 'was not counted')
    await page.getByRole('button', { name: 'Save the count' }).dblclick()
    await page.getByText('Saved. The stock of 1 variant has changed.').waitFor()
    expect([await readQuantity(other, 'JACKET'), await readQuantity(other, 'CAP')]).toEqual([6, 4])
    await page.getByRole('button', { name: 'Scan more' }).click()
    await expectStatus(page, 'Scan each unit')
    expect(await page.locator('.scanned li').count()).toBe(0)
  },
)

describe('the stock pages', needs(chromium), () => {
  const shop = visitedShop(async (app) => {
    await fillStockroom(app, true)
    await order(app, 'JACKET', 3)
  })

  test('take the scans of a slow scanner in any field, with Enter or Tab', { timeout: 60_000 }, async () => {
    const { page } = await shop.visit()
    const scanSlowly = (code: string, end: string) => sendKeys(page, code + end, 50)
    await logInToAdmin(page)
    await page.goto('/admin/stock/receive')
    await scanSlowly('CAP', '\t')
    await expectStatus(page, '1 × Cap')
    for (const [code, end, status] of [
      [jacketBarcode, '\t', '1 × Jacket'],
      ['CAP', '\n', '2 × Cap'],
    ] as const) {
      await page.getByLabel('Quantity: Cap').focus()
      await scanSlowly(code, end)
      await expectStatus(page, status)
    }
    await page.focus('[name=reference]')
    await scan(page, 'LS-2027-0001')
    await expectStatus(page, 'is now the number of the delivery note')
    await page.focus('[name=reference]')
    await scanSlowly(jacketBarcode, '\n')
    await expectStatus(page, '2 × Jacket')
    expect(await page.inputValue('[name=reference]')).toBe('LS-2027-0001')
  })

  test.for([
    ['receive', '1'],
    ['count', '3'],
  ] as const)(
    '%s keeps only what another tab has scanned since the review',
    { timeout: 60_000 },
    async ([kind, units]) => {
      const { page } = await shop.visit()
      await logInToAdmin(page)
      const tab = await page.context().newPage()
      for (const one of [tab, page]) await one.goto(`/admin/stock/${kind}?store=hamburg`)
      if (kind === 'receive') await page.fill('[name=reference]', 'LS-tabs')
      await scan(page, 'JACKET')
      await scan(page, 'CAP', 2)
      await expectStatus(page, '2 × Cap')
      await Promise.all([page.waitForEvent('load'), page.click('.confirm button')])
      await scan(tab, 'CAP')
      await expectStatus(tab, '3 × Cap')
      await page.click('.confirm button')
      await page.getByText('They are still in your list').waitFor()
      await page.reload()
      await page.goto(`/admin/stock/${kind}?store=hamburg`)
      expect(await page.locator('.scanned li').count()).toBe(1)
      expect(await page.getByLabel('Quantity: Cap').inputValue()).toBe(units)
      if (kind === 'receive') await page.fill('[name=reference]', 'LS-rest')
      await Promise.all([page.waitForEvent('load'), page.click('.confirm button')])
      await page.click('.confirm button')
      await page.getByText('Saved.').first().waitFor()
      expect(await readQuantity(shop.app, 'CAP', 'hamburg')).toBe(3)
    },
  )

  test.for([
    [1_280, 'en'],
    [390, 'de'],
  ] as const)('take a delivery, and fit %i pixels in %s', { timeout: 120_000 }, async ([width, locale]) => {
    const { page, errors } = await shop.visit({ viewport: { width, height: 800 }, locale })
    const check = async (name: string): Promise<void> => {
      if (shots)
        await page.screenshot({ path: join(shots, `stocktaking-${width}-${name}.png`), fullPage: true })
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width)
      expect(width === 390 ? await findings(page) : []).toEqual([])
    }
    const submit = () => Promise.all([page.waitForEvent('load'), page.click('.confirm button')])
    await logInToAdmin(page)
    const before = Number(await readQuantity(shop.app, 'JACKET'))
    await page.goto('/admin/stock/receive')
    await page.fill('[name=reference]', `LS-${width}`)
    await scan(page, jacketBarcode)
    await page.locator('.scanned input').fill('24')
    await scan(page, 'MUG')
    await page.locator('#scan-status.refused').waitFor()
    await check('receive')
    await page.reload()
    expect(await page.inputValue('[name=reference]')).toBe(`LS-${width}`)
    await submit()
    await submit()
    await check('received')
    expect(await readQuantity(shop.app, 'JACKET')).toBe(before + 24)

    await page.goto('/admin/stock/count')
    await scan(page, 'JACKET', 2)
    await expectStatus(page, '2 × Jacket')
    await check('count')
    await submit()
    await check('preview')
    for (const name of ['stores', 'stock/move', 'stock']) {
      await page.goto(`/admin/${name}`)
      await check(name.replace('/', '-'))
    }
    // A scan into the stock list is no quantity, and opens its variant.
    await page.locator('[name="quantity.0"]').focus()
    await Promise.all([page.waitForEvent('load'), scan(page, jacketBarcode)])
    expect(await page.innerText('main')).toContain(`LS-${width}`)
    await check('variant')
    expect(errors.filter((error) => !/navigator.vibrate/.test(error))).toEqual([])
  })
})

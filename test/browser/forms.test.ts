// @module-tag slow

/** No form of the admin loses input in silence. */

import type { BrowserContextOptions, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { features } from '#server/features.ts'
import { adminToken, stock } from '#test/fixtures/shop.ts'
import { putSnippets } from '#test/fixtures/snippets.ts'
import { needs } from '#test/harness/requirements.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'
import { read } from '#test/http/shop/theme/client.ts'
import { chromium } from './browser.ts'
import { follow } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const note = '.unsaved-note'

describe('unsaved input', needs(chromium), () => {
  let orderPath = ''
  const shop = visitedShop(async (app) => {
    await stock(app)
    orderPath = `/admin/orders/${(await placeGuestOrder(app, 'Ada')).id}`
    // With a snippet, each form also carries a token of its session.
    await putSnippets(app, [{ purpose: 'necessary', html: '<meta name="a" content="b">' }])
  })

  /** Opens a page, and declines every question. `asked` gets their types. */
  async function open(path: string, options: BrowserContextOptions = {}) {
    const { page } = await shop.visit({ viewport: { width: 1280, height: 900 }, ...options })
    await logInToAdmin(page)
    if (options.serviceWorkers !== 'block')
      await page.evaluate('navigator.serviceWorker.ready.then(() => true)')
    await page.goto(path)
    const asked: string[] = []
    page.on('dialog', (dialog) => {
      asked.push(dialog.type())
      void dialog.dismiss()
    })
    return { page, asked }
  }

  const leave = (page: Page) => page.click('.admin-bar .brand')

  test('no admin page shows the “unsaved changes” note before staff have typed', async () => {
    const { page } = await open('/admin')
    const menu = features.flatMap((feature) => feature.menu ?? []).map(({ href }) => href)
    const forms = [
      'products/lamp',
      'products/new',
      'orders/new',
      'shipping/new',
      'tax/new',
      'collections/new',
    ]
    const paths = [...menu, ...forms.map((path) => `/admin/${path}`), orderPath, `${orderPath}/edit`]
    for (const path of paths.filter((one) => one.startsWith('/admin'))) {
      await page.goto(path)
      await page.dispatchEvent('main', 'change')
      expect(await page.isVisible(note), path).toBe(false)
    }
  })

  test.each([
    ['/admin/shop', '[name=description]'],
    ['/admin/products/lamp', '[name=title]'],
    ['/admin/orders/new', '[name=city]'],
  ])(
    'after an edit, %s asks for confirmation before following a link or reloading, unless the edit is undone',
    async (path, field) => {
      const { page, asked } = await open(path)
      const before = await page.inputValue(field)
      await page.click(field)
      await page.fill(field, '77')
      expect(await page.isVisible(note)).toBe(true)
      await leave(page)
      await page.evaluate('location.reload()')
      await expect.poll(() => asked).toEqual(['confirm', 'beforeunload'])
      await page.fill(field, before)
      await leave(page)
      await page.waitForURL(/\/admin$/)
    },
  )

  test('submitting another form on the page asks for confirmation, and submitting the edited form does not', async () => {
    const { page, asked } = await open(orderPath)
    await page.getByText('Add a note').click()
    await page.fill('[name=text]', 'Call first')
    await page.getByRole('button', { name: 'Log out' }).click()
    await follow(page, 'Save note')
    expect(asked).toEqual(['confirm'])
    expect(await page.innerText('.notes')).toContain('Call first')
  })

  test('a form that comes back with a validation error or a conflict still counts as unsaved', async () => {
    const { page, asked } = await open('/admin/shop')
    const other = await open('/admin/shop')
    await other.page.fill('[name=description]', 'Theirs')
    await follow(other.page, 'Save')
    for (const links of ['Nowhere', 'Here /products']) {
      await page.fill('[name=links]', links)
      await follow(page, 'Save')
      await leave(page)
    }
    expect(await page.innerText('[role=alert]')).toContain('Someone else changed')
    await follow(page, 'Save')
    expect(asked).toEqual(['confirm', 'confirm'])
    expect(await page.isVisible(note)).toBe(false)
  })

  test.each([
    { path: '/admin/discounts/new', field: '[name=code]', reason: 'may have at most' },
    { path: '/admin/shop', field: '[name=description]', reason: 'invalid characters' },
    { path: '/find-order', field: 'main [name=email]', reason: 'check the URL or the information' },
  ])(
    'if the server rejects the form on $path, the error is shown without replacing the typed input',
    async ({ path, field, reason }) => {
      const { page } = await open(path)
      await page.fill(field, 'TYPED')
      const form = page.locator(`form:has(${field.replace('main ', '')})`).first()
      const value = reason === 'may have at most' ? 'x'.repeat(200_000) : '\0'
      await form.evaluate((element, text) => {
        const extra = { type: 'hidden', name: 'extra', value: text }
        element.noValidate = true
        element.append(Object.assign(element.ownerDocument.createElement('input'), extra))
        element.requestSubmit()
      }, value)
      expect(await page.innerText('#lost')).toContain(reason)
      expect(await page.inputValue(field)).toBe('TYPED')
    },
  )

  test.each([
    { ageMs: 0, serviceWorkers: 'allow' },
    { ageMs: 3_600_000, serviceWorkers: 'block' },
  ] as const)(
    'a form keeps its input when the session ends, and can be saved after a login in another tab: %o',
    async ({ ageMs, ...options }) => {
      const { page } = await open('/admin/shop', options)
      const description = `Written for ${ageMs} ms`
      await page.fill('[name=description]', description)
      await page.context().clearCookies()
      await page.clock.setFixedTime(Date.now() + ageMs)
      await page.getByRole('button', { name: 'Save' }).click()
      const [tab] = await Promise.all([page.waitForEvent('popup'), page.getByText('Log in again').click()])
      const action = await page.getAttribute('.brand-form', 'action')
      await tab.fill('[name=token]', adminToken)
      await follow(tab, 'Log in')
      await expect.poll(() => page.getAttribute('.brand-form', 'action')).not.toBe(action)
      await follow(page, 'Save')
      expect(await read(shop.app, 'shop')).toMatchObject({ description })
    },
  )

  test('if the session has ended, a form’s live update shows a notice instead of inserting the login page', async () => {
    const { page } = await open('/admin/orders/new')
    await page.context().clearCookies()
    await page.fill('[name=email]', 'ada@example.org')
    await page.getByText('Your session has ended').waitFor()
    expect(await page.locator('#summary').count()).toBe(1)
  })

  test('on a phone, the current tab of a list is in view', async () => {
    const { page } = await open('/admin/orders?status=cancelled', { viewport: { width: 360, height: 700 } })
    const row = (await page.locator('.tabs').boundingBox())!
    const tab = (await page.locator('.tabs [aria-current]').boundingBox())!
    expect(tab.x).toBeGreaterThanOrEqual(row.x)
    expect(tab.x + tab.width).toBeLessThanOrEqual(row.x + row.width + 1)
  })

  test('the bulk actions appear once orders are selected, and the total on “Mark as paid” follows the selection', async () => {
    await placeGuestOrder(shop.app, 'Bob')
    const { page, asked } = await open('/admin/orders?status=')
    expect(await page.isVisible('.bulk')).toBe(false)
    await page.check('.pick-all')
    await page.getByText('More actions').click()
    await follow(page, 'Mark as paid…')
    expect(await page.innerText('output')).toBe('$519.96')
    await page.locator('tbody [type=checkbox]').first().uncheck()
    expect(await page.innerText('output')).toBe('$259.98')
    expect(asked).toEqual([])
  })
})

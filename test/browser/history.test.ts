/** Back, Forward and a reload, on pages that a form has returned. */

import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { mailingListSetting } from '#features/subscribers/schemas.ts'
import { mailRunSetting, mailSetting } from '#node/shop/mail/mail.ts'
import { configure } from '#test/fixtures/checkout.ts'
import { stock } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import { chromium, fillIn } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('with the service worker', needs(chromium), () => {
  let orderId: string
  const shop = visitedShop(async (app) => {
    await stock(app)
    orderId = (await placeGuestOrder(app, 'Grace')).id
    await configure(app.node)
  })

  /** Opens a page, and collects the paths of the forms that the service worker sends. */
  async function open(path: string): Promise<{ page: Page; posts: string[] }> {
    const { page } = await shop.visit()
    const posts: string[] = []
    page.context().on('request', (request) => {
      if (request.method() === 'POST' && request.serviceWorker()) posts.push(new URL(request.url()).pathname)
    })
    await page.goto(path)
    await expect.poll(() => page.evaluate('navigator.serviceWorker.controller !== null')).toBe(true)
    return { page, posts }
  }

  test('Back after an order whose form was corrected shows the empty cart', async () => {
    const { page } = await open('/products/lamp')
    await page.click('#add')
    await page.click('.added a[href="/checkout"]')
    await fillIn(page, '.checkout', { ...ada, city: '' })
    await page.waitForSelector('.checkout:not(.updating)')
    await page.click('#order')
    await page.waitForSelector('[name=city][aria-invalid]')
    await fillIn(page, '.checkout', { city: ada.city })
    await page.waitForSelector('.checkout:not(.updating)')
    await page.click('#order')
    await page.waitForSelector('#order[data-status=placed]')
    await page.goBack()
    await page.waitForSelector('main:has-text("Your cart is empty")')
    await page.goForward()
    await page.waitForSelector('#order[data-status=placed]')
    expect(await page.locator('#lost').count()).toBe(0)
  })

  test('a mistyped login is not sent again, and keeps the page that follows the login', async () => {
    const { page, posts } = await open('/login?next=/orders')
    await fillIn(page, 'article form', { email: ada.email, password: 'mistyped' })
    await page.click('article form button')
    await page.waitForSelector('main [role=alert]')
    await page.click('a.bag')
    await page.waitForURL('/cart')
    await page.goBack()
    await page.reload()
    expect(await page.inputValue('[name=next]')).toBe('/orders')
    expect(posts).toEqual(['/login'])
  })

  test('Back and a reload show a looked-up order and a withdrawal’s receipt again', async () => {
    const { page, posts } = await open('/find-order')
    const revisit = async (selector: string): Promise<void> => {
      await page.waitForSelector(selector)
      await page.click('a.bag')
      await page.waitForURL('/cart')
      await page.goBack()
      await page.waitForSelector(selector)
      await page.reload()
      await page.waitForSelector(selector)
    }
    const email = 'grace@example.org'
    await fillIn(page, '.find-order', { number: 'S-000001', email })
    await page.click('.find-order button')
    await revisit('.order:has-text("Brass Lamp")')
    const { page: stranger } = await shop.visit()
    await stranger.goto(page.url())
    expect(await stranger.textContent('main')).not.toContain('Brass Lamp')

    await page.goto('/withdraw')
    await fillIn(page, '.withdrawal', { name: 'Grace', order: 'A gift', email })
    await page.click('.withdrawal button')
    await page.click('[value=confirm]')
    await revisit('.withdrawal:has-text("A gift") [value=download]')
    expect(posts).toEqual(['/find-order', '/withdraw', '/withdraw'])
  })

  test('a reload after a refused button of the admin shows the page that had the button', async () => {
    const { page, posts } = await open('/')
    await logInToAdmin(page)
    await page.goto(`/admin/orders/${orderId}`)
    await page.evaluate(`document.querySelector('main').insertAdjacentHTML('afterbegin',
      '<form method="post" action="/admin/orders/${orderId}/holds/none/release"><button id="act">Act</button></form>')`)
    await page.click('#act')
    await page.waitForSelector('main [role=alert]')
    await page.waitForURL(`/admin/orders/${orderId}`)
    await page.reload()
    expect(await page.locator('main [role=alert]').count()).toBe(0)
    expect(posts).toEqual(['/admin/login', `/admin/orders/${orderId}/holds/none/release`])
  })

  test('without a network, the admin says that nothing was saved', async () => {
    const { page } = await open('/')
    await logInToAdmin(page)
    await page.goto(`/admin/orders/${orderId}`)
    await page.context().route('**/*', (route) => route.abort())
    await page.click('details:has(form[action$="/notes"]) > summary')
    await fillIn(page, 'form[action$="/notes"]', { text: 'Typed' })
    await page.click('form[action$="/notes"] button', { noWaitAfter: true })
    expect(await page.textContent('#lost')).toContain('Nothing was saved')
    expect(await page.inputValue('form[action$="/notes"] [name=text]')).toBe('Typed')
  })
})

describe('without scripts, Back after a successful form', needs(chromium), () => {
  const shop = visitedShop(
    async (app) => {
      await stock(app)
      await placeGuestOrder(app, 'Grace')
      const { settings } = app.node
      await settings.write(mailSetting, { senderAddress: 'shop@shop.example', merchantAddress: null }, 0)
      await settings.update(mailRunSetting, () => ({ id: 'run', after: 0 }))
      await settings.update(mailingListSetting, () => ({ enabled: true }))
    },
    1,
    { publicUrl: 'https://shop.example' },
  )
  const email = 'grace@example.org'

  async function open(path: string): Promise<Page> {
    const { page } = await shop.visit({ javaScriptEnabled: false, viewport: { width: 375, height: 700 } })
    await page.goto(path)
    await page.context().addCookies([{ name: 'visited', value: '1', url: page.url() }])
    return page
  }

  /** Clicks a form's button, leaves the page that follows, and expects Back to load it with GET. */
  async function expectBackToShow(page: Page, button: string, text: string): Promise<void> {
    const loaded = page.waitForResponse(
      (one) => one.request().isNavigationRequest() && one.request().method() === 'GET',
    )
    await page.click(button)
    await loaded
    await page.waitForSelector(`main:has-text("${text}")`)
    await page.goto('/cart')
    expect((await page.goBack())?.request().method()).toBe('GET')
    expect(await page.textContent('main')).toContain(text)
  }

  test('shows a looked-up order, a withdrawal’s receipt and the request for a password', async () => {
    const page = await open('/find-order')
    await fillIn(page, '.find-order', { number: 'S-000001', email })
    await expectBackToShow(page, '.find-order button', 'Brass Lamp')
    await page.goto('/withdraw')
    await fillIn(page, '.withdrawal', { name: 'Grace', order: 'A gift', email })
    await page.click('.withdrawal button')
    await expectBackToShow(page, '[value=confirm]', 'A gift')
    await page.goto('/forgot')
    await fillIn(page, 'main form', { email })
    await expectBackToShow(page, 'main form button', email)
  })

  test('keeps the result for a browser that may refuse cookies', async () => {
    const page = await open('/forgot')
    await page.context().clearCookies()
    await fillIn(page, 'main form', { email })
    await page.click('main form button')
    await page.waitForSelector(`main:has-text("${email}")`)
    expect(await page.locator('meta[http-equiv=refresh]').count()).toBe(0)
    expect(page.url()).toMatch(/\/forgot$/)
  })

  test('shows the steps of a subscription', async () => {
    const page = await open('/subscribe')
    await fillIn(page, 'main form', { email })
    await expectBackToShow(page, 'main form button', email)
    await page.goto(/\/subscribe\/confirm\?token=\S+/.exec((await readMails(shop.app)).at(-1)!.text)![0])
    await expectBackToShow(page, 'main form button', 'You are subscribed')
  })

  test('shows that the link to verify an address was sent', async () => {
    const page = await open('/register?next=/orders')
    await fillIn(page, 'main form', { email: ada.email, password: 'a long pass phrase' })
    await page.press('[name=password]', 'Enter')
    await expectBackToShow(page, 'form[action="/verify-email/request"] button', 'sent you a link')
  })
})

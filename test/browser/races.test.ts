/**
 * The last choice wins, whenever the responses arrive. Each test holds requests back, so none depends on
 * timing.
 */

import type { Page, Route } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const stepTimeoutMs = 20_000

const variants = [
  ['White', 'S', 1_000],
  ['White', 'M', 2_000],
  ['White', 'L', 3_000],
  ['White', 'XL', 4_000],
  ['Blue', 'M', 5_000],
].map(([Color, Size, amount]) => ({
  id: `${Color}-${Size}`,
  sku: `${Color}-${Size}`,
  options: { Color, Size },
  price: { amount, currency: 'USD' },
}))
const options = [
  { name: 'Color', values: ['White', 'Blue'] },
  { name: 'Size', values: ['S', 'M', 'L', 'XL'] },
]
const single = (title: string, amount: number): object => ({
  title,
  variants: [{ id: title, sku: title, price: { amount, currency: 'USD' } }],
})
const products = {
  tee: { title: 'Tee', options, variants },
  cap: single('Cap', 2_000),
  mug: single('Mug', 500),
}

/**
 * Holds matching requests until the returned function is called. Then `respond` decides about each one, by
 * its position.
 */
async function hold(
  page: Page,
  url: RegExp,
  respond = (route: Route, _position: number): Promise<void> => route.continue(),
): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  let count = 0
  await page.route(url, async (route) => {
    const position = count++
    await promise
    // The page may have aborted the request.
    await respond(route, position).catch(() => {})
  })
  return resolve
}

const failAt =
  (failing: number) =>
  (route: Route, position: number): Promise<void> =>
    position === failing ? route.fulfill({ status: 429, body: '' }) : route.continue()

/**
 * Waits until the values (of controls) and texts (of other elements) that the selector finds are the expected
 * ones.
 */
async function expectShown(page: Page, selector: string, expected: readonly string[]): Promise<void> {
  const script = `[...document.querySelectorAll(${JSON.stringify(selector)})]
    .map((one) => one.value ?? one.textContent)`
  // It fails while the page navigates.
  const read = (): Promise<unknown> => page.evaluate(script).catch(String)
  await expect.poll(read, { timeout: stepTimeoutMs }).toEqual(expected)
}

/**
 * Waits until the expression is true. `page.waitForFunction` fails at its second attempt, because the CSP
 * forbids `eval`.
 */
async function expectTrue(page: Page, expression: string): Promise<void> {
  await expect.poll(() => page.evaluate(expression), { timeout: stepTimeoutMs }).toBe(true)
}

const choice = '.price, .option :checked'
const list = 'select[name=sort], .card-title'
const cart = '.cart [type=number], #total'

async function choose(page: Page, ...names: readonly string[]): Promise<void> {
  for (const name of names) await page.getByRole('radio', { name, exact: true }).check()
}

const shop = visitedShop(async (app) => {
  for (const [handle, json] of Object.entries(products))
    await fetchFrom(app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
})

/** Blocks the service worker, because Playwright cannot intercept its requests. */
async function open(path: string): Promise<Page> {
  const { page } = await shop.visit({ serviceWorkers: 'block' })
  await page.goto(path)
  return page
}

async function openCart(): Promise<Page> {
  const page = await open('/products/cap')
  await page.click('#add')
  await page.waitForSelector('.added')
  await page.request.post('/api/cart/items', { data: { sku: 'Mug', quantity: 1 } })
  await page.goto('/cart')
  return page
}

describe('choosing a product’s options', needs(chromium), () => {
  test('after three quick choices, the page shows the price of the last, and keeps a quantity that was typed meanwhile', async () => {
    const page = await open('/products/tee')
    await page.fill('[name=quantity]', '2')
    const release = await hold(page, /products\/tee\?/)
    await choose(page, 'M', 'L', 'XL')
    await page.fill('[name=quantity]', '3')
    await page.locator('[name=quantity]').blur()
    await expectTrue(page, `getComputedStyle(document.querySelector('.price')).opacity === '0'`)
    release()
    await expectShown(page, `${choice}, [name=quantity]`, ['$40.00', 'White', 'XL', '3'])
    expect(page.url()).toMatch(/variant=White-XL$/)
    await page.click('#add')
    await page.waitForSelector('.added:has-text("$120.00")')
  })

  test('the selection always matches the variant shown, also if the server picks another size or the request fails', async () => {
    const page = await open('/products/tee')
    await choose(page, 'M', 'L')
    await expectShown(page, choice, ['$30.00', 'White', 'L'])
    await choose(page, 'Blue')
    await expectShown(page, choice, ['$50.00', 'Blue', 'M'])
    await page.route(/products\/tee\?/, (route) => route.abort())
    await page.getByRole('radio', { name: 'White' }).click()
    await page.waitForSelector('#lost')
    await expectShown(page, choice, ['$50.00', 'Blue', 'M'])
  })

  test('a choice that is made before the scripts have loaded still updates the price', async () => {
    const { page } = await shop.visit({ serviceWorkers: 'block' })
    const release = await hold(page, /\.js$/)
    await page.goto('/products/tee', { waitUntil: 'commit' })
    await page.getByRole('radio', { name: 'L', exact: true }).press('Space')
    release()
    await expectShown(page, choice, ['$30.00', 'White', 'L'])
  })

  test('two quick additions both arrive before the cart page opens, and pressing “Add to cart” again meanwhile adds nothing', async () => {
    const page = await open('/products/tee')
    const release = await hold(page, /cart\/items/)
    await page.press('#add', 'Enter')
    await expectTrue(page, `getComputedStyle(document.querySelector('#add')).cursor === 'progress'`)
    await page.press('#add', 'Enter')
    await choose(page, 'XL')
    await page.press('#add', 'Enter')
    await page.click('header a[href="/cart"]')
    release()
    await expectShown(page, cart, ['1', '1', '$50.00'])
  })
})

describe('the cart', needs(chromium), () => {
  test('opening the checkout waits until all pending quantity changes are saved', async () => {
    const page = await openCart()
    const release = await hold(page, /cart\/change/)
    for (let count = 0; count < 3; count += 1) await page.click('#step1-Cap')
    await page.fill('#quantity-Mug', '2')
    await page.click('#checkout')
    release()
    await page.waitForSelector('.checkout')
    await expectShown(page, '#total', ['$90.00'])
  })

  test.each([
    [0, ['1', '2', '$30.00']],
    [1, ['2', '1', '$45.00']],
  ])(
    'if change number %i of two fails, the page shows the error and the cart as it is stored',
    async (failing, shown) => {
      const page = await openCart()
      const release = await hold(page, /cart\/change/, failAt(failing))
      await page.click('#step1-Cap')
      await page.click('#step1-Mug')
      await page.click('#checkout')
      release()
      await expectShown(page, cart, shown)
      expect(await page.locator('#lost').count()).toBe(1)
    },
  )
})

describe('product lists', needs(chromium), () => {
  test('the sort order chosen last wins over pending earlier ones and “Show more”, and an open filter menu stays open', async () => {
    const page = await open('/products?limit=2')
    const release = await hold(page, /\/products\?/)
    await page.click('.pages .next')
    for (const sort of ['newest', 'price', '-price']) await page.selectOption('[name=sort]', sort)
    await page.click('.pages .next')
    await page.click('.facet summary')
    release()
    await expectShown(page, list, ['-price', 'Cap', 'Tee', 'Mug'])
    expect(page.url()).toMatch(/\?sort=-price$/)
    expect(await page.locator('.facet[open]').count()).toBe(1)
  })

  test('if the request for a sort order fails, neither the sort menu nor the URL changes', async () => {
    const page = await open('/products')
    await page.route(/sort=price/, (route) => route.fulfill({ status: 429, body: '' }))
    await page.selectOption('[name=sort]', 'price')
    await expectShown(page, list, ['title', 'Cap', 'Mug', 'Tee'])
    expect(page.url()).toBe(`${shop.url}/products`)
  })

  test('after Back and Forward, a list shows the right sort order and cart count, and search suggestions still work', async () => {
    const page = await openCart()
    await page.goto('/products')
    await page.selectOption('[name=sort]', 'price')
    await expectShown(page, list, ['price', 'Mug', 'Tee', 'Cap'])
    const steps = [
      ['back', ['2', 'title', 'Cap', 'Mug', 'Tee']],
      ['forward', ['2', 'price', 'Mug', 'Tee', 'Cap']],
    ] as const
    for (const [direction, shown] of steps) {
      await Promise.all([
        page.waitForEvent('load'),
        page.evaluate(`setTimeout(() => history.${direction}())`),
      ])
      await expectShown(page, `#cart-number, ${list}`, shown)
      await page.getByRole('combobox', { name: 'Search' }).fill('mug')
      await page.waitForSelector('.suggestions [href="/products/mug"]')
    }
  })

  test('after Back, a product page shows a price that has changed in the meantime', async () => {
    const { page } = await shop.visit()
    const put = (amount: number) =>
      fetchFrom(shop.app, '/api/admin/products/mug', {
        method: 'PUT',
        headers: asAdmin,
        json: single('Mug', amount),
      })
    await page.goto('/products/mug')
    await page.goto('/cart')
    await put(777)
    await page.goBack()
    await page.waitForSelector('.price:has-text("$7.77")')
    expect(new URL(page.url()).pathname).toBe('/products/mug')
    await put(500)
  })

  test('after Back, a list does not keep the scroll position that it had under another sort order', async () => {
    const page = await open('/products')
    await page.setViewportSize({ width: 390, height: 400 })
    await page.selectOption('[name=sort]', 'price')
    await expectShown(page, list, ['price', 'Mug', 'Tee', 'Cap'])
    const before = await page.evaluate<number>('scrollY')
    expect(await page.evaluate(`scrollBy({ top: 150, behavior: 'instant' }), scrollY`)).toBe(before + 150)
    await Promise.all([page.waitForEvent('load'), page.evaluate('setTimeout(() => history.back())')])
    await expectTrue(page, `scrollY < ${before + 75}`)
  })

  test('Enter searches for the text that was typed last, instead of opening a suggestion for the earlier text', async () => {
    const page = await open('/products')
    const box = page.getByRole('combobox', { name: 'Search' })
    await box.fill('mug')
    await page.waitForSelector('.suggestions [role=option]')
    await box.press('ArrowDown')
    await hold(page, /suggestions/)
    await box.fill('cap')
    await box.press('Enter')
    await expectShown(page, '.card-title', ['Cap'])
    expect(page.url()).toMatch(/\?q=cap$/)
  })

  test('after Back, the admin’s filter inputs match the list that is shown', async () => {
    const page = await open('/products')
    await logInToAdmin(page)
    await page.goto('/admin/products')
    await page.fill('.filters [name=q]', 'mug')
    await page.press('.filters [name=q]', 'Enter')
    await page.waitForURL(/q=mug/)
    await page.goBack()
    await expectShown(page, '.filters [name=q]', [''])
  })
})

describe('the service worker', needs(chromium), () => {
  test('is not replaced by a new version while the shop is open in a tab', async () => {
    const { page } = await shop.visit()
    await page.goto('/')
    await expect.poll(() => page.evaluate('navigator.serviceWorker.controller?.state')).toBe('activated')
    await fetchFrom(shop.app, '/api/admin/shop', { method: 'PUT', headers: asAdmin, json: { name: 'Basar' } })
    const state = await page.evaluate(`navigator.serviceWorker.ready.then(async (registration) => {
      await fetch('/assets/worker.js', { cache: 'reload' })
      while (!(registration.installing ?? registration.waiting)) await registration.update()
      const next = registration.installing ?? registration.waiting
      while (next.state === 'installing') await new Promise((resolve) => (next.onstatechange = resolve))
      return next.state
    })`)
    expect(state).toBe('installed')
    await page.goto('/products')
    const isWaiting = 'navigator.serviceWorker.ready.then(({ waiting }) => waiting !== null)'
    expect(await page.evaluate(isWaiting)).toBe(true)
  })
})

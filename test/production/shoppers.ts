/** Shoppers who reach the shop by its domain, over HTTPS. */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromium, type Browser, type Page } from 'playwright-core'
import { executablePath, fillIn, newPage } from '#test/browser/browser.ts'
import { ada } from '#test/fixtures/shopper.ts'
import type { Host } from './host.ts'
import { domain } from './internet.ts'
import { directory, sh } from './shell.ts'

/** The shop's URL. */
export const shop = `https://${domain}`
const productUrl = `${shop}/products/hammered-copper-table-lamp`
/** A shopper gives up after this time. */
const patienceMs = 20_000
/** Keeps the orders of a run within the rate limit of one IP address. */
const orderPauseMs = 100

/** The email address of each purchase that the shop has confirmed, and when it did. */
export const confirmedAtMs = new Map<string, number>()
const createEmail = (): string => `${randomUUID()}@example.org`

/** Starts Chromium with Pebble's root in its trust store. It checks certificates as it always does. */
export async function launchTrustingBrowser(): Promise<Browser> {
  await sh(`
    mkdir -p .pki/nssdb
    certutil -d sql:.pki/nssdb -N --empty-password
    certutil -d sql:.pki/nssdb -A -n pebble -t C,, -i root.pem`)
  return await chromium.launch({ executablePath, env: { PATH: process.env['PATH'], HOME: directory } })
}

/** A shopper who is about to do something. `act` resolves when the page shows its result. */
export type Shopper = { readonly page: Page; readonly act: () => Promise<unknown> }

/** Opens a product, and returns a check that `host` has served all requests so far. */
async function visit(browser: Browser, host: Host, javaScriptEnabled = true) {
  const page = await newPage(browser, { javaScriptEnabled })
  const nodes = new Set<string>()
  page.on('response', (response) => {
    const node = response.headers()['souk-node']
    if (node !== undefined) nodes.add(node)
  })
  const response = await page.goto(productUrl)
  assert.equal((await response?.serverAddr())?.ipAddress, host.address)
  if (javaScriptEnabled) await page.evaluate('navigator.serviceWorker.ready.then(() => true)')
  return { page, checkHost: () => assert.deepEqual([...nodes], [host.name]) }
}

/** Returns a shopper who has filled in the checkout at `host`, and places the order next. */
export async function prepareOrder(browser: Browser, host: Host): Promise<Shopper> {
  const { page, checkHost } = await visit(browser, host)
  const email = createEmail()
  await page.click('#add')
  await page.click('.added a[href="/checkout"]')
  await fillIn(page, '.checkout', { ...ada, email })
  await page.waitForSelector('form.checkout:not(.updating)')
  checkHost()
  const act = async (): Promise<void> => {
    await page.click('#order')
    await page.waitForSelector('#order[data-status=placed]')
    confirmedAtMs.set(email, performance.now())
  }
  return { page, act }
}

async function openSearch(page: Page): Promise<void> {
  await page.goto(`${shop}/?q=copper`, { waitUntil: 'domcontentloaded' })
  await page.waitForSelector('.product-card')
}

/** Returns a shopper who has open connections to `host`, and opens another page next. */
export async function prepareBrowsing(browser: Browser, host: Host, hasScripts: boolean): Promise<Shopper> {
  const { page, checkHost } = await visit(browser, host, hasScripts)
  checkHost()
  return { page, act: () => openSearch(page) }
}

/** Returns a shopper who has not been to the shop yet. */
export async function prepareArrival(browser: Browser): Promise<Shopper> {
  const page = await newPage(browser)
  return { page, act: () => openSearch(page) }
}

/** Lets a shopper act, and returns the wait and what went wrong on the screen, or null. */
export async function observe({ page, act }: Shopper): Promise<{ waitMs: number; problem: string | null }> {
  page.setDefaultTimeout(patienceMs)
  const startMs = performance.now()
  const error = await act().then(() => null, String)
  const waitMs = performance.now() - startMs
  // A page can't be read while it navigates.
  const notice = page
    .locator('[role=alert]:visible, .problem')
    .allInnerTexts()
    .then(
      (texts) => texts.join(' ').trim(),
      () => '',
    )
  const shown = await Promise.race([notice, sleep(1_000, '')])
  await page.context().close()
  return { waitMs, problem: shown || (error && (/net::\w+/.exec(error)?.[0] ?? 'still loading')) }
}

/** Sends a write, and retries it as docs/extending/api/basics.md says. */
async function post(url: string, token: string | null, body: object | null, signal: AbortSignal) {
  const headers = {
    'idempotency-key': randomUUID(),
    ...(body && { 'content-type': 'application/json' }),
    ...(token !== null && { authorization: `Bearer ${token}` }),
  }
  for (; ; await sleep(orderPauseMs, null, { signal })) {
    const request = { method: 'POST', headers, body: body && JSON.stringify(body), signal }
    const response = await fetch(url, request).catch(() => null)
    const text = await response?.text().catch(() => undefined)
    if (response === null || text === undefined || response.status === 202 || response.status >= 500) continue
    assert(response.ok, `${url}: ${text}`)
    return JSON.parse(text) as { token: string; hash: string }
  }
}

/** Places an order through the API of the shop at `base`, and returns its email address. */
export async function placeOrder(base: string, signal = AbortSignal.timeout(patienceMs)): Promise<string> {
  const email = createEmail()
  const { token } = await post(`${base}/api/guests`, null, null, signal)
  const { hash } = await post(`${base}/api/cart/items`, token, { sku: 'LMP-TBL-COP-S', quantity: 1 }, signal)
  await post(`${base}/api/orders`, token, { hash, contact: { ...ada, email } }, signal)
  return email
}

/**
 * Places one order after the other through the API while `task` runs. Returns the longest time without an
 * order.
 */
export async function orderDuring(task: () => Promise<unknown>, base = shop): Promise<number> {
  const controller = new AbortController()
  const { signal } = controller
  let lastMs = performance.now()
  let gapMs = 0
  const order = async (): Promise<never> => {
    for (; ; await sleep(orderPauseMs, null, { signal })) {
      const email = await placeOrder(base, signal)
      gapMs = Math.max(gapMs, performance.now() - lastMs)
      confirmedAtMs.set(email, (lastMs = performance.now()))
    }
  }
  await Promise.race([task(), order()]).finally(() => controller.abort())
  return Math.max(gapMs, performance.now() - lastMs)
}

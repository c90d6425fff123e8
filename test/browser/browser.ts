/**
 * Launches a real browser for tests. npm installs none. Set `SOUK_CHROMIUM` for one that is not on `PATH`.
 */

import { existsSync } from 'node:fs'
import { chromium as launcher, type Browser, type BrowserContextOptions, type Page } from 'playwright-core'
import { findProgram, installCommand, type Requirement } from '#test/harness/requirements.ts'
import { startSlowNetwork } from './slow-network.ts'

/** The path of the browser. */
export const executablePath =
  process.env['SOUK_CHROMIUM'] ??
  // The headless shell takes half the CPU time of the full browser.
  findProgram('chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome') ??
  '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome'

/** Requires Chromium or Google Chrome. */
export const chromium: Requirement = {
  name: 'Chromium',
  isMet: existsSync(executablePath),
  remedy: installCommand('chromium-headless-shell', 'google-chrome'),
}

/** Longer than a test needs for its next step, so that steps overlap with requests as they do on a phone. */
const latencyMs = Number(process.env['SOUK_LATENCY_MS'] ?? 40)

/** Starts the browser, headless and behind a network that delays every response. The caller closes it. */
export async function launchBrowser(): Promise<Browser> {
  const network = await startSlowNetwork(latencyMs)
  const browser = await launcher.launch({
    executablePath,
    proxy: { server: network.url, bypass: '<-loopback>' },
  })
  return browser.on('disconnected', () => network.close())
}

/** Longer than an election on a busy machine, and than the service worker's retries. */
const stepTimeoutMs = 20_000

/**
 * Playwright clicks as soon as an element is visible. If the page's scripts have not run by then, the browser
 * submits the form itself, and the test takes another path. Playwright retries a click that does not reach
 * its element.
 */
const blockPointerUntilScriptsRun = `{
  const sheet = new CSSStyleSheet()
  sheet.replaceSync('* { pointer-events: none !important }')
  document.adoptedStyleSheets = [sheet]
  addEventListener('DOMContentLoaded', () => (document.adoptedStyleSheets = []))
}`

/**
 * Opens a page for a new visitor. Clicks and taps wait for the scripts of each page. Keys and reads don't, so
 * call `waitForLoadState` before those.
 */
export async function newPage(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  const context = await browser.newContext(options)
  context.setDefaultTimeout(stepTimeoutMs)
  if (options.javaScriptEnabled !== false) await context.addInitScript(blockPointerUntilScriptsRun)
  return await context.newPage()
}

/** Opens the shop for a new visitor, with the service worker active. */
export async function openShop(browser: Browser, url: string): Promise<Page> {
  const page = await newPage(browser)
  await page.goto(url)
  await page.evaluate('navigator.serviceWorker.ready.then(() => true)')
  return page
}

type Fields = { readonly [name: string]: string }

/**
 * Fills in the fields of a form by their names, after the page has loaded. It unfolds those that are folded.
 */
export async function fillIn(page: Page, form: string, fields: Fields): Promise<void> {
  for (const [name, value] of Object.entries(fields)) {
    const field = page.locator(`${form} [name=${name}]`)
    await field.waitFor({ state: 'attached' })
    await page.waitForLoadState()
    const folded = page.locator(`${form} details:not([open]):has([name=${name}]) > summary`)
    for (const summary of await folded.all()) await summary.click()
    if (await field.evaluate((control) => control.matches('select'))) await field.selectOption(value)
    else await field.fill(value)
  }
}

/** Opens the header's control for the language and the currency, and follows its `link`. */
export async function switchTo(page: Page, link: string): Promise<void> {
  if (!(await page.isVisible(link))) await page.click('.localization summary')
  await page.click(link)
}

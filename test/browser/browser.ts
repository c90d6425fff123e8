/** A real browser for tests. npm installs none; `SOUK_CHROMIUM` names one that is not on `PATH`. */
import { existsSync } from 'node:fs'
import type { Browser, Page } from 'playwright-core'
import { chromium as launcher } from 'playwright-core'
import { findProgram, installCommand } from '../harness/requirements.ts'
import type { Requirement } from '../harness/requirements.ts'
import { startSlowNetwork } from './slow-network.ts'

const executablePath =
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

/** Longer than an election on a busy machine, and than the pages themselves ask again. */
const stepTimeoutMs = 20_000

/** A new visitor's page, with the worker that all pages after the first one have. */
export async function openShop(browser: Browser, url: string): Promise<Page> {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(stepTimeoutMs)
  await page.goto(url)
  await page.evaluate('navigator.serviceWorker.ready.then(() => true)')
  return page
}

type Fields = { readonly [name: string]: string }

/** Into the fields of a form, by their names. */
export async function fillIn(page: Page, form: string, fields: Fields): Promise<void> {
  for (const [name, value] of Object.entries(fields)) {
    const field = page.locator(`${form} [name=${name}]`)
    if (name === 'country') await field.selectOption(value)
    else await field.fill(value)
  }
}

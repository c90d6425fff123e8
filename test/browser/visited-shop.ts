/** A shop over a fake cluster for the tests of one `describe`, and visits to it in a real browser. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, onTestFinished } from 'vitest'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { root } from '../repository/sources.ts'
import { adminToken, asAdmin, ask, openShop } from '../worlds/shop.ts'
import type { Door, Shop, ShopOptions } from '../worlds/shop.ts'
import { launchBrowser, newPage } from './browser.ts'

export const sampleCatalog = join(root, 'scripts/sample-catalog.csv')

export async function importSample(door: Door): Promise<void> {
  const headers = { ...asAdmin, 'content-type': 'text/csv' }
  await ask(door, '/api/admin/import', { headers, body: new Uint8Array(readFileSync(sampleCatalog)) })
}

export type Visit = {
  readonly page: Page
  /** Errors of scripts, and what the security policy refused. */
  readonly wrong: string[]
}
type VisitedShop = {
  readonly door: Door
  readonly url: string
  visit(options?: BrowserContextOptions): Promise<Visit>
}

/** Opens the shop before the tests and closes it after them. */
export function visitedShop(
  stock: (door: Door) => Promise<unknown>,
  nodes = 1,
  http: ShopOptions['http'] = {},
): VisitedShop {
  let shop: Shop
  let browser: Browser
  let baseURL: string
  beforeAll(async () => {
    shop = await openShop({ nodes, http })
    await stock(shop.door)
    const { port } = await shop.door.door.listen('127.0.0.1', 0)
    baseURL = `http://127.0.0.1:${port}`
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    await shop.close()
  })
  return {
    get door() {
      return shop.door
    },
    get url() {
      return baseURL
    },
    async visit(options = {}) {
      const page = await newPage(browser, { ...options, baseURL })
      onTestFinished(() => page.context().close())
      const wrong: string[] = []
      page.on('pageerror', (error) => wrong.push(error.message))
      page.on('console', (message) => message.type() === 'error' && wrong.push(message.text()))
      return { page, wrong }
    },
  }
}

/** `name`: what the history of changes calls the visitor. */
export async function enterOffice(page: Page, name = ''): Promise<void> {
  await page.goto('/admin')
  await page.fill('input[name=token]', adminToken)
  await page.fill('input[name=name]', name)
  await page.click('article button')
  await page.waitForURL(/\/admin$/)
}

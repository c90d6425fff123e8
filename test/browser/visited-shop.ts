import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { afterAll, beforeAll, onTestFinished } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  adminToken,
  asAdmin,
  fetchFrom,
  openShop,
  type TestNode,
  type TestShop,
  type ShopOptions,
} from '#test/fixtures/shop.ts'
import { root } from '#test/repository/sources.ts'
import { launchBrowser, newPage } from './browser.ts'

export const sampleCatalog = join(root, 'cli/local/sample/catalog.csv')

export async function importSample(app: TestNode): Promise<void> {
  const headers = { ...asAdmin, 'content-type': 'text/csv' }
  await fetchFrom(app, '/api/admin/import', { headers, body: new Uint8Array(readFileSync(sampleCatalog)) })
}

/** A browser page that has opened the shop. */
export type Visit = {
  readonly page: Page
  /** Script errors and CSP violations. */
  readonly errors: string[]
}
type VisitedShop = {
  readonly app: TestNode
  readonly cluster: TestShop['cluster']
  readonly url: string
  visit(options?: BrowserContextOptions): Promise<Visit>
}

/** Starts a shop on a fake cluster before the tests of a `describe`, and stops it after them. */
export function visitedShop(
  stock: (app: TestNode) => Promise<unknown>,
  nodes = 1,
  http: ShopOptions['http'] = {},
  nodeConfig: ShopOptions['nodeConfig'] = {},
  gateways: ShopOptions['gateways'] = [],
): VisitedShop {
  let shop: TestShop
  let browser: Browser
  let baseURL: string
  beforeAll(async () => {
    shop = await openShop({ nodes, http, nodeConfig, gateways })
    await stock(shop.app)
    const { port } = await listenLocally(shop.app.app)
    baseURL = `http://127.0.0.1:${port}`
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    await shop.close()
  })
  return {
    get app() {
      return shop.app
    },
    get cluster() {
      return shop.cluster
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
      return { page, errors: wrong }
    },
  }
}

/** Logs in to the admin. `name` is recorded in the change history. */
export async function logInToAdmin(page: Page, name = ''): Promise<void> {
  await page.goto('/admin/login?with=token')
  await page.fill('input[name=token]', adminToken)
  await page.fill('input[name=name]', name)
  await page.click('article button')
  await page.waitForURL(/\/admin$/)
}

/** Shoppers behind an nginx that caches, as a CDN does. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { setStock } from '#test/fixtures/checkout.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { claimBasePort, type BasePort } from '#test/fixtures/ports.ts'
import { asAdmin, fetchFrom, lamp, openShop, stock, type TestShop } from '#test/fixtures/shop.ts'
import { WebClient } from '#test/fixtures/web-client.ts'
import { needs } from '#test/harness/requirements.ts'
import { nginx, type Balancer } from './shipped-balancers.ts'

const sharedPaths = ['/', '/products', '/products?q=lamp', '/products/lamp', '/collections']
const privatePaths = ['/cart', '/checkout', '/account', '/orders', '/register', '/api/cart', '/api/session']

describe('behind a caching nginx', needs(...nginx.requirements), () => {
  let shop: TestShop
  let ports: BasePort
  let balancer: Balancer
  let client: WebClient
  beforeAll(async () => {
    shop = await openShop({ nodes: 3 })
    await stock(shop.app)
    await waitForCatalog()
    ports = await claimBasePort()
    const servers = await Promise.all(shop.apps.map(({ app }) => listenLocally(app)))
    const nodes = servers.map(({ port }) => `127.0.0.1:${port}`)
    balancer = await nginx.start({ nodes, port: ports.port + 1, plainPort: ports.port + 2, caches: true })
    client = new WebClient(balancer.address)
  })
  afterAll(async () => {
    client?.close()
    await balancer?.close()
    await ports?.release()
    await shop?.close()
  })

  async function waitForCatalog(): Promise<void> {
    for (const { node } of shop.apps) await node.catalog.catchUp()
  }

  /** Returns a browser without JavaScript, which follows no redirect. */
  function createBrowser() {
    const cookies = new Map<string, string>()
    const open = async (path: string, form?: { [name: string]: string }) => {
      const headers = { accept: 'text/html', cookie: [...cookies].map((pair) => pair.join('=')).join('; ') }
      const post = { ...headers, 'content-type': 'application/x-www-form-urlencoded' }
      const body = new URLSearchParams(form).toString()
      const response = await client.request(
        path,
        form ? { method: 'POST', headers: post, body } : { headers },
      )
      for (const line of response.headers['set-cookie'] ?? []) {
        const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? []
        cookies.set(name, value)
      }
      return response
    }
    return { cookies, open }
  }

  test('catalog pages come from the cache, and no shopper gets another shopper’s private page, session cookie or form key', async () => {
    const browsers = ['Ada', 'Grace', 'Guest'].map((name) => ({ name, ...createBrowser() }))
    for (const [at, { name, open, cookies }] of browsers.entries()) {
      const account = { name: `${name} Example`, email: `${name}@example.org`, password: 'correct horse' }
      if (name !== 'Guest') await open('/register', account)
      expect(cookies.has('souk_account')).toBe(name !== 'Guest')
      // The second is a retry.
      for (let count = 0; count < 2; count += 1)
        expect((await open('/cart/items', { sku: 'LAMP', quantity: String(at + 1) })).status).toBe(303)
    }
    for (const path of sharedPaths) {
      const responses = []
      for (const { open } of [...browsers, createBrowser()]) responses.push(await open(path))
      const statuses = responses.map(({ headers }) => headers['cache-status'])
      expect(statuses, path).toEqual(['MISS', 'REVALIDATED', 'REVALIDATED', 'REVALIDATED'])
      for (const { status, headers, text } of responses) {
        expect(status).toBe(200)
        expect(headers['set-cookie']).toBeUndefined()
        expect(headers['souk-home']).toBeUndefined()
        expect(text).not.toMatch(/Ada|Grace|name="key"/)
      }
    }
    const keys = []
    for (const [at, { name, open, cookies }] of browsers.entries()) {
      const session = cookies.get('souk_session')
      const others = browsers.filter((one) => one.name !== name).map((one) => `${one.name}( Example|@)`)
      for (const path of privatePaths) {
        const { status, headers, text } = await open(path)
        expect(status, path).toBeLessThan(400)
        expect(headers['cache-status']).toBe('MISS')
        expect(text).not.toMatch(new RegExp(others.join('|'), 'i'))
        keys.push(...Array.from(text.matchAll(/name="key" value="([^"]+)"/g), ([, key]) => key))
      }
      expect(cookies.get('souk_session')).toEqual(session)
      expect(cookies.get('souk_items')).toEqual(String(at + 1))
    }
    expect(keys.length).toBeGreaterThan(2 * browsers.length)
    expect(new Set(keys).size).toBe(keys.length)
  })

  test('cached pages show a price change or a sold-out product on the next request', async () => {
    const { open } = createBrowser()
    const expectEverywhere = async (text: string): Promise<void> => {
      for (const path of sharedPaths.slice(0, -1)) expect((await open(path)).text).toContain(text)
    }
    await expectEverywhere('$129.99')
    const json = { ...lamp, variants: [{ sku: 'LAMP', price: { amount: 777, currency: 'USD' } }] }
    await fetchFrom(shop.app, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json })
    await waitForCatalog()
    await expectEverywhere('$7.77')
    await setStock(shop.app.node, 'LAMP', 0)
    const isKnown = (app: TestShop['app']) =>
      fetchFrom(app, '/api/products/lamp').then(({ text }) => text.includes('"available":false'))
    for (const app of shop.apps) await expect.poll(() => isKnown(app)).toBe(true)
    await expectEverywhere('Sold out')
  })

  test('a repeated request for a stylesheet is served from the cache without reaching a node', async () => {
    const { open } = createBrowser()
    const [styles = ''] = /\/assets\/shop-\w+\.css/.exec((await open('/login')).text) ?? []
    const responses = [await open(styles), await open(styles)]
    expect(responses.map(({ headers }) => headers['cache-status'])).toEqual(['MISS', 'HIT'])
  })
})

/**
 * Rate limits for clients without an API key. No budget here refills during a test, so no test depends on
 * timing.
 */

import { get } from 'node:http'
import { describe, expect, test, vi } from 'vitest'
import type { ServedRoute } from '#http/core/routes/options.ts'
import { computeBudgets, type Budgets } from '#http/core/server/rate-limits/budgets.ts'
import { RateLimiter } from '#http/core/server/rate-limits/rate-limiter.ts'
import type { Rate } from '#http/core/server/rate-limits/token-buckets.ts'
import { trustedProxies } from '#server/flags/flag-values.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  asAdmin,
  fetchFrom,
  silent,
  startShop,
  stockedShop,
  type TestResponse,
  type TestRequest,
  type TestNode,
  type ShopOptions,
} from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import type { UserId } from '#util/ids.ts'

const from = '203.0.113.1'
const asBrowser = { accept: 'text/html' }
const formType = 'application/x-www-form-urlencoded'

const only = (burst: number): Rate => ({ perSecond: 1e-6, burst })

function withBudgets(budgets: Partial<Budgets>, http: ShopOptions['http'] = {}): ShopOptions {
  return { http: { ...http, budgets } }
}

async function newGuest(app: TestNode): Promise<string> {
  return String((await fetchFrom(app, '/api/guests', { method: 'POST' })).json['token'])
}

async function addShirt(app: TestNode, token: string): Promise<TestResponse> {
  return await fetchFrom(app, '/api/cart/items', { token, from, json: { sku: 'SHIRT-S', quantity: 1 } })
}

async function order(
  app: TestNode,
  token: string,
  key: string,
  more: TestRequest = {},
): Promise<TestResponse> {
  const headers = { 'idempotency-key': key, ...more.headers }
  return await fetchFrom(app, '/api/orders', { token, from, json: { hash: '*' }, ...more, headers })
}

function expectLimited({ status, headers }: TestResponse): void {
  expect(status).toBe(429)
  expect(Number(headers.get('retry-after'))).toBeGreaterThan(0)
}

describe('routes', () => {
  const fill = (path: string): string => path.replaceAll(/\{\w+\}/g, 'x')
  const toName = ({ recorder }: ServedRoute): string => `${recorder.method} ${recorder.path}`
  const listCosts = ({ app }: TestNode) =>
    new Map(
      app.routes
        .filter(({ spec }) => spec.cost !== 'free' || spec.permission === undefined)
        .map((route) => [toName(route), route.spec.cost]),
    )

  test('every route either declares a rate limit cost or requires staff credentials', async () => {
    const { app } = await startShop()
    const routes = app.app.routes.map(toName)
    const routeCosts = listCosts(app)
    const token = await newGuest(app)
    const undeclared = routes.filter((route) => !routeCosts.has(route))
    expect(undeclared).toContain('GET /api/admin/orders')
    for (const route of undeclared) {
      const [method = '', path = ''] = route.split(' ')
      const { status, headers, json } = await fetchFrom(app, fill(path), { method, token })
      const isForStaff =
        headers.get('location')?.startsWith('/admin/login') ??
        (status === 403 && json['detail'] === 'this requires staff credentials')
      expect({ route, isForStaff }).toEqual({ route, isForStaff: true })
    }
  })

  test('every route except the health probes returns 429 once the client’s time budget is used up', async () => {
    const address = { address: only(1) }
    const { app } = await startShop(
      withBudgets({ search: address, shop: address, files: address, system: address }),
    )
    for (const path of ['/', '/cart', '/robots.txt', '/problems']) await fetchFrom(app, path, { from })
    const served: string[] = []
    for (const route of listCosts(app).keys()) {
      const [method = '', path = ''] = route.split(' ')
      const response = await fetchFrom(app, fill(path), { method, from, headers: asBrowser })
      const type = path.startsWith('/api/') ? 'json' : 'html'
      const { status, headers } = response
      if (
        status !== 429 ||
        !headers.has('retry-after') ||
        headers.get('content-type')?.includes(type) !== true
      )
        served.push(route)
    }
    expect(served).toEqual(['GET /healthz', 'GET /readyz', 'GET /statusz'])
    expectLimited(await fetchFrom(app, '/healthz', { from, headers: { 'souk-catalog-version': '99' } }))
    expect((await fetchFrom(app, '/api/cluster', { from, headers: asAdmin })).status).toBe(200)
    expect((await fetchFrom(app, '/cart', { from: '203.0.113.2' })).status).toBe(200)
  })

  test('cached searches are rate-limited too, without blocking the client from the rest of the shop', async () => {
    const { app } = await stockedShop(withBudgets({ search: { address: only(1) } }))
    const { port } = await listenLocally(app.app)
    const status = (path: string): Promise<number | undefined> =>
      new Promise((resolve, reject) => {
        get({ host: '127.0.0.1', port, path, agent: false }, (response) =>
          resolve(response.resume().statusCode),
        ).on('error', reject)
      })
    expect(await status('/api/products?q=linen')).toBe(200)
    expect(await status('/api/products?q=shirt')).toBe(429)
    expect(await status('/cart')).toBe(200)
  })

  test('a shopper’s cart changes are rate-limited, and ordering again counts each line as a change', async () => {
    const { app } = await stockedShop(withBudgets({ cartChanges: { shopper: only(3) } }))
    const token = await newGuest(app)
    await addShirt(app, token)
    const id = String((await order(app, token, 'key')).json['id'])
    expect(
      (await fetchFrom(app, `/orders/${id}/again`, { token, body: 'key=k', type: formType })).status,
    ).toBe(303)
    expectLimited(await addShirt(app, token))
    expect((await addShirt(app, await newGuest(app))).status).toBe(200)
  })
})

describe('a flood of searches', () => {
  test('during a flood of searches from many IP addresses, the node yields to the event loop after each slow search', async () => {
    const { app } = await stockedShop()
    const { search } = app.node
    const products = search.products.bind(search)
    const steps: string[] = []
    vi.spyOn(search, 'products').mockImplementation((query) => {
      steps.push('search')
      setImmediate(() => steps.push('turn'))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 55)
      return products(query)
    })
    const responses = await Promise.all(
      [1, 2, 3, 4].map((host) =>
        fetchFrom(app, `/api/products?q=linen&limit=${host}`, { from: `203.0.113.${host}` }),
      ),
    )
    expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 200])
    expect(steps.indexOf('turn')).toBeGreaterThan(0)
    expect(steps.indexOf('turn')).toBeLessThan(3)
  })
})

describe('orders', () => {
  test('a shopper is limited to 20 refused orders in a row, even without per-IP limits', async () => {
    const refusedOrders = {
      shopper: { ...(computeBudgets(1_000_000).refusedOrders.shopper as Rate), perSecond: 1e-6 },
    }
    const { app } = await stockedShop(withBudgets({ refusedOrders }))
    const token = await newGuest(app)
    expect((await order(app, token, 'before')).status).toBe(409)
    await addShirt(app, token)
    expect((await order(app, token, 'placed')).status).toBe(201)
    for (let key = 0; key < 20; key += 1) expect((await order(app, token, `key-${key}`)).status).toBe(409)
    expectLimited(await order(app, token, 'one-more'))
    expect((await order(app, token, 'key-3')).json['type']).toBe('/problems/empty-cart')
    expect((await fetchFrom(app, '/api/admin/orders', { headers: asAdmin })).json['items']).toHaveLength(22)
  })

  test('new guests in one IPv6 network share its rate limit for orders, also behind a proxy', async () => {
    const http = { trustedProxies: trustedProxies.parse(from) }
    const { app } = await stockedShop(withBudgets({ orders: { address: only(2) } }, http))
    const statuses: number[] = []
    for (const address of ['2001:db8:0:1::1', '2001:db8:0:2::2', '2001:db8:0:3::3', '2001:db8:1::1'])
      statuses.push(
        (await order(app, await newGuest(app), 'key', { headers: { 'x-forwarded-for': address } })).status,
      )
    expect(statuses).toEqual([409, 409, 429, 409])
  })

  test('retrying an order returns its outcome at any node, even after the rate limit for orders is used up', async () => {
    const { apps } = await stockedShop({ nodes: 2, ...withBudgets({ orders: { shopper: only(1) } }) })
    const [one, other] = apps as [TestNode, TestNode]
    const token = await newGuest(one)
    await addShirt(one, token)
    const placed = await Promise.all([order(one, token, 'key'), order(one, token, 'key')])
    await order(other, token, 'uses-it-up')
    for (const app of apps) {
      expectLimited(await order(app, token, 'new'))
      placed.push(await order(app, token, 'key'))
    }
    // On a busy machine the first responses may be 202.
    expect(placed.filter(({ status }) => status !== 201 && status !== 202)).toEqual([])
    expect(new Set(placed.map(({ json }) => json['id'])).size).toBe(1)
  })

  test('a rate-limited checkout shows the form again with the shopper’s input and the same idempotency key', async () => {
    const { app } = await stockedShop(withBudgets({ orders: { shopper: only(1) } }))
    const token = await newGuest(app)
    await order(app, token, 'uses-it-up')
    await addShirt(app, token)
    const body = new URLSearchParams({ ...ada, key: 'the-key', hash: '*' }).toString()
    const page = await fetchFrom(app, '/checkout', { token, from, body, type: formType, headers: asBrowser })
    expectLimited(page)
    for (const text of ['Please wait a minute', 'value="the-key"', ada.email])
      expect(page.text).toContain(text)
  })
})

describe.each([
  ['by default', 1_000],
  ['with the launcher', 1_000_000],
])('the rate limits %s', (_name, shoppers) => {
  function newLimiter(): { limiter: RateLimiter; clock: { nowMs: number } } {
    const clock = { nowMs: 0 }
    return { limiter: new RateLimiter(computeBudgets(shoppers), silent, () => clock.nowMs), clock }
  }
  const client = { address: from }

  /**
   * Returns the fraction of a minute that one client can use for searches with these durations, repeated in a
   * cycle.
   */
  function floodShare(timesMs: readonly number[]): number {
    const { limiter, clock } = newLimiter()
    let busyMs = 0
    for (let count = 0; clock.nowMs < 60_000; count += 1) {
      const tookMs = timesMs[count % timesMs.length] as number
      clock.nowMs += limiter.waitMs('search', client)
      limiter.measure('search', client, () => (clock.nowMs += tookMs))
      busyMs += tookMs
    }
    return busyMs / clock.nowMs
  }

  test('the rate limits let a flood of slow searches from one IP address use only a fifth of the event loop’s time', () => {
    expect(floodShare([56])).toBeCloseTo(0.2, 1)
  })

  test('the rate limit for fast searches scales with --shoppers-per-address, even if the OS delays some of them', () => {
    expect(floodShare([0.5, 0.5, 0.5, 0.5, 7])).toBeCloseTo(shoppers === 1_000 ? 0.2 : 1, 1)
  })

  test('repeatedly reading an 800 kB page, such as a cart with 500 lines, uses up the rate limit', () => {
    const { limiter } = newLimiter()
    for (let count = 0; count < 200; count += 1) limiter.chargeResponse('shop', client, 800_000)
    expect(limiter.waitMs('shop', client)).toBeGreaterThan(0)
  })

  test.each([
    ['orders', 100],
    ['cartChanges', 1_000],
    ['accountChanges', 50],
  ] as const)('the rate limit “%s” applies to each shopper separately', (budget, burst) => {
    const { limiter } = newLimiter()
    const shopper = { ...client, user: 'guest' as UserId }
    limiter.charge(budget, shopper, burst - 1)
    expect(limiter.waitMs(budget, shopper)).toBe(0)
    limiter.charge(budget, shopper, 1)
    expect(limiter.waitMs(budget, shopper)).toBeGreaterThan(0)
    expect(limiter.waitMs(budget, { ...client, user: 'another' as UserId })).toBe(0)
  })

  test('a stall of the process is not charged to a client’s rate limit', () => {
    const { limiter, clock } = newLimiter()
    limiter.measure('search', client, () => (clock.nowMs += 30_000))
    expect(limiter.waitMs('search', client)).toBe(0)
  })
})

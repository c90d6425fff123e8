/** Shared routes are rendered once for each change that affects them, and hold nothing about the visitor. */

import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { RateLimiter } from '#http/core/server/rate-limits/rate-limiter.ts'
import { cacheSizeBytesMax, ResponseCache } from '#http/core/server/response-cache.ts'
import { configure, setStock, shippingRate } from '#test/fixtures/checkout.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  asAdmin,
  createTestNode,
  fetchFrom,
  lamp,
  shirt,
  stockedShop,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { cases } from '#test/harness/settings.ts'
import { noPrimary } from '#util/timing.ts'

const paths = [
  '/',
  '/products',
  '/products?q=linen',
  '/products?q=flax',
  '/products?q=lampen',
  '/products?available=true',
  '/products?option=size:s&option=size:m',
  '/api/products?facets=true&option=Size:S&available=true',
  '/suggestions?q=l',
  '/products/shirt',
  '/products/lamp',
  '/products/rug',
  '/pages/terms',
  '/assets/worker.js',
  '/collections',
  '/collections/cheap',
  '/api/collections',
  '/api/collections/cheap/products',
  '/api/products?facets=true',
  '/api/products/shirt',
  '/api/categories',
  '/api/home',
  '/api/suggestions?q=lin',
]

async function put(app: TestNode, path: string, json: object): Promise<void> {
  const headers = { ...asAdmin, ...(path.includes('/') ? {} : { 'if-match': '*' }) }
  const response = await fetchFrom(app, `/api/admin/${path}`, { method: 'PUT', headers, json })
  expect(response.status, path).toEqual(expect.toBeOneOf([200, 201]))
}

const priced = (sku: string, amount: number) => [{ sku, price: { amount, currency: 'USD' } }]
const pick = <T>(values: readonly T[], number: number): T => values[number % values.length] as T

/** Each changes one thing that pages show. The number chooses the new value. */
const changes: ((app: TestNode, number: number) => Promise<unknown>)[] = [
  (app, number) => put(app, 'products/lamp', { ...lamp, variants: priced('LAMP', 4_000 + 1_000 * number) }),
  (app, number) => put(app, 'products/shirt', { ...shirt, status: pick(['active', 'draft'], number) }),
  (app, number) =>
    put(app, 'products/rug', {
      title: pick(['Linen Rug', 'Area Rug'], number),
      category: `rugs ${number}`,
      images: [{ src: `https://images.example/${number}.jpg`, alt: '' }],
      variants: priced('RUG', 100),
    }),
  (app) => fetchFrom(app, '/api/admin/products/rug', { method: 'DELETE', headers: asAdmin }),
  ({ node }, number) => setStock(node, 'LAMP', pick([0, 1, 9], number)),
  ({ node }, number) => setStock(node, pick(['SHIRT-S', 'SHIRT-M'], number), number >> 1),
  (app, number) => put(app, 'shop', { name: `Shop ${number}`, locale: pick(['en', 'de'], number) }),
  (app, number) => put(app, 'shop', { accent: pick(['#113355', '#553311'], number) }),
  ({ node }, number) =>
    configure(node, { pricesIncludeTax: number % 2 === 0, shippingRates: [shippingRate('Post', number)] }),
  (app, number) =>
    put(app, 'collections/cheap', {
      title: 'Cheap',
      published: number > 0,
      filter: { maxPrice: 2_000 * number },
    }),
  (app, number) => put(app, 'home', { heading: `Welcome ${number}` }),
  (app, number) =>
    put(app, 'pages', { pages: [{ name: 'terms', title: 'Terms', text: `Version ${number}` }] }),
  (app, number) =>
    put(app, 'legal', { pages: {}, withdrawalFunction: pick(['on', 'off'], number), withdrawalDays: 14 }),
  (app, number) => put(app, 'synonyms', { groups: [['flax', pick(['linen', 'brass'], number)]] }),
]

async function readMetric(app: TestNode, name: string): Promise<number> {
  const { text } = await fetchFrom(app, '/metrics')
  return Number(new RegExp(`^souk_http_cache_${name} (\\d+)$`, 'm').exec(text)?.[1])
}

test('after any sequence of changes, each cached response equals a freshly rendered one', async () => {
  const { app } = await stockedShop()
  const { port } = await listenLocally(app.app)
  const expectCurrent = async (): Promise<void> => {
    const fresh = createTestNode(app.host)
    for (const path of paths) {
      const cached = await fetch(`http://127.0.0.1:${port}${path}`)
      const rendered = await fetchFrom(fresh, path)
      expect(cached.status, path).toEqual(rendered.status)
      expect(await cached.text(), path).toEqual(rendered.text)
    }
    await fresh.app.close()
  }
  const step = fc.tuple(fc.constantFrom(...changes), fc.nat(3))
  const eachTwice = changes.flatMap((change) => [[change, 1] as const, [change, 2] as const])
  await expectCurrent()
  for (const [change, number] of [...eachTwice, ...(await fc.sample(step, { numRuns: cases(100) }))]) {
    await change(app, number)
    await expectCurrent()
  }
  expect(await readMetric(app, 'hits_total')).toBeGreaterThan(paths.length * changes.length)
})

test('after a change, only the cached pages that show it are rendered again, and the others keep their ETags', async () => {
  const { app } = await stockedShop()
  const pages = ['/products/shirt', '/products/lamp', '/products?q=linen', '/products?q=brass', '/products']
  const etags = new Map<string, string>()
  const listRendered = async (): Promise<string[]> => {
    const rendered = []
    for (const path of pages) {
      const before = await readMetric(app, 'misses_total')
      const response = await fetchFrom(app, path, { headers: { 'if-none-match': etags.get(path) ?? '"0"' } })
      const isRendered = (await readMetric(app, 'misses_total')) > before
      expect(response.status, path).toEqual(isRendered ? 200 : 304)
      etags.set(path, response.headers.get('etag') ?? '')
      if (isRendered) rendered.push(path)
    }
    return rendered
  }
  expect(await listRendered()).toEqual(pages)
  expect(await listRendered()).toEqual([])
  await put(app, 'products/lamp', { ...lamp, variants: priced('LAMP', 5) })
  expect(await listRendered()).toEqual(['/products/lamp', '/products?q=brass', '/products'])
  await setStock(app.node, 'SHIRT-M', 0)
  expect(await listRendered()).toEqual(['/products/shirt'])
  await setStock(app.node, 'SHIRT-S', 0)
  expect(await listRendered()).toEqual(['/products/shirt', '/products?q=linen', '/products'])
  await put(app, 'synonyms', { groups: [['sofa', 'couch']] })
  expect(await listRendered()).toEqual([])
  await put(app, 'shop', { name: 'Renamed' })
  expect(await listRendered()).toEqual(pages)
})

test('a logged-in shopper gets the same cached pages as everybody else, and the account’s name travels in a cookie', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.post('/register', { name: 'Zoë <b>', email: 'zoe@example.org', password: 'correct horse' })
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  expect(shopper.text).toContain('Zoë &lt;b&gt;')
  expect(shopper.cookie('souk_account')).toBe(encodeURIComponent('Zoë <b>'))
  const cookie = shopper.cookieHeader
  for (const path of ['/', '/products?q=linen', '/products/lamp', '/collections', '/suggestions?q=l']) {
    const headers = { cookie, 'hx-request': 'true', 'accept-language': 'de' }
    const own = await fetchFrom(app, `http://other.example${path}`, { headers })
    const anybodys = await fetchFrom(createTestNode(app.host), path)
    expect(own.status).toBe(200)
    expect([...own.headers]).toEqual([...anybodys.headers])
    expect(own.text).toEqual(anybodys.text)
  }
  // After a logout on another device, the next private page removes the name.
  await fetchFrom(app, '/account/logout', {
    headers: { cookie },
    body: '',
    type: 'application/x-www-form-urlencoded',
  })
  await shopper.open('/cart')
  expect(shopper.cookie('souk_account')).toBeUndefined()
})

test('a crawler neither grows the cache beyond its limit nor evicts a page', async () => {
  const { app } = await stockedShop()
  await put(app, 'products/lamp', { ...lamp, description: 'word '.repeat(12_000) })
  await fetchFrom(app, '/products/shirt')
  for (let number = 0; number < 1.2 * (cacheSizeBytesMax / 60_000); number += 1)
    await fetchFrom(app, `/products/lamp?visit=${number}`)
  const sizeBytes = await readMetric(app, 'size_bytes')
  expect(sizeBytes).toBeGreaterThan(0.9 * cacheSizeBytesMax)
  expect(sizeBytes).toBeLessThanOrEqual(cacheSizeBytesMax)
  const before = await readMetric(app, 'misses_total')
  await fetchFrom(app, '/products/shirt')
  // The full cache admits a page that is requested twice.
  for (let count = 0; count < 4; count += 1) await fetchFrom(app, '/products/lamp')
  expect(await readMetric(app, 'misses_total')).toBe(before + 2)
  expect(await readMetric(app, 'size_bytes')).toBeLessThanOrEqual(cacheSizeBytesMax)
})

test('requests for many generated placeholder images evict no page from the cache', async () => {
  const { app } = await stockedShop()
  await fetchFrom(app, '/products/shirt')
  // An entry takes at least 3,000 bytes, and a full cache admits it on its second request.
  for (let count = 0; count < 2 * (cacheSizeBytesMax / 3_000); count += 1)
    await fetchFrom(app, `/drawings/${count >> 1}.svg`)
  const before = await readMetric(app, 'misses_total')
  await fetchFrom(app, '/products/shirt')
  expect(await readMetric(app, 'misses_total')).toBe(before)
})

test('a cache hit is charged to the rate limit for files, and to its route’s limit once that is used up', async () => {
  const once = { address: { perSecond: 1e-6, burst: 1 } }
  const { app } = await stockedShop({ http: { budgets: { search: once, files: once } } })
  const { port } = await listenLocally(app.app)
  const statuses = []
  for (let count = 0; count < 3; count += 1) statuses.push((await fetch(`http://127.0.0.1:${port}/`)).status)
  expect(statuses).toEqual([200, 200, 429])
})

test('a response for a very long Host is not cached, because the entry would keep the whole URL in memory', async () => {
  const { app } = await stockedShop()
  const response = await fetchFrom(
    app,
    `http://${'a'.repeat(15_000)}/api/suggestions?q=a-text-of-some-length`,
  )
  expect(response.status).toBe(200)
  expect(await readMetric(app, 'size_bytes')).toBe(0)
})

test('the cookie with the account’s name is left unchanged if the shopper’s profile fails to load', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.post('/register', { name: 'Ada', email: 'ada@example.org', password: 'correct horse' })
  vi.spyOn(app.node.users, 'describe').mockRejectedValue(noPrimary('there is an election'))
  expect((await shopper.open('/cart')).status).toBe(200)
  expect(shopper.cookie('souk_account')).toBe('Ada')
})

test('rendering the list of collections counts against the client’s rate limit', async () => {
  const { app } = await stockedShop()
  await put(app, 'collections/cheap', { title: 'Cheap', filter: { maxPrice: 2_000 } })
  await fetchFrom(app, '/collections')
  const measure = vi.spyOn(RateLimiter.prototype, 'measure')
  const respond = vi.spyOn(ResponseCache.prototype, 'respond')
  onTestFinished(() => void vi.restoreAllMocks())
  let wasRunning = false
  respond.mockImplementationOnce(() => {
    wasRunning = measure.mock.results.at(-1)?.type === 'incomplete'
    return new Response()
  })
  await fetchFrom(app, '/collections?visit=2')
  expect(wasRunning).toBe(true)
})

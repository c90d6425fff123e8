/** The response cache must match the router's responses and never serve stale data. */

import { request } from 'node:http'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { HttpServer } from '#http/core/server/server.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  asAdmin,
  fetchFrom,
  openShop,
  lamp,
  stock,
  type TestNode,
  type TestShop,
} from '#test/fixtures/shop.ts'

type Got = { status: number; headers: { [name: string]: unknown }; text: string }

describe('the response cache', () => {
  let shop: TestShop
  let app: TestNode
  let server: HttpServer
  beforeAll(async () => {
    shop = await openShop()
    app = shop.app
    await stock(app)
    server = await listenLocally(app.app)
  })
  afterAll(async () => await shop.close())

  const get = (path: string, headers: { [name: string]: string } = {}, method = 'GET'): Promise<Got> =>
    new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port: server.port, path, headers, method, agent: false }
      const outgoing = request(options, (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('end', () => {
          const { date: _date, connection: _connection, 'keep-alive': _keep, ...kept } = response.headers
          resolve({ status: response.statusCode ?? 0, headers: kept, text: Buffer.concat(chunks).toString() })
        })
      })
      outgoing.on('error', reject)
      outgoing.end()
    })

  test.each([
    '/',
    '/?q=linen',
    '/products/shirt?option1=M',
    '/products/secret',
    '/suggestions?q=lin',
    '/drawings/placeholder.svg',
    '/assets/worker.js',
    '/api/products',
    '/api/products?',
    '/api/products?q=linen&limit=1',
    '/api/products?q=linen+shirt&sort=price&facets=true',
    '/api/products?vendor=Loom%20Street&vendor=other',
    '/api/products?category=caf%C3%A9',
    '/api/products?minPrice=100&maxPrice=9000&unknown=1',
    '/api/products?limit=0',
    '/api/products?q=%00',
    '/api/products?q=%ff',
    '/api/products?q=%zz',
    '/api/products?__proto__=1&constructor=2',
    '/api/products?limit=1&limit=0',
    '/api/products?q',
    '/api/products?cursor=nonsense',
    '/api/products?&&limit=2',
    '/api/products/lamp',
    '/api/products/secret',
    '/api/products/nothing',
    '/api/products/l%61mp',
    '/api/products/LAMP',
    '/api/products/lamp/',
    '/api/products/lamp?x=1',
    '/api/products/',
    '/api/productsx',
  ])(
    'the cached response for %s equals the router’s response on the first, second and third request',
    async (path) => {
      const routed = await fetchFrom(app, path)
      const own = new Set(['date', 'content-length'])
      // The server adds these two to whatever the router or the cache returns.
      const policy = routed.headers.get('content-security-policy')?.split('; ') ?? []
      const expected = {
        ...Object.fromEntries([...routed.headers].filter(([name]) => !own.has(name))),
        'x-content-type-options': 'nosniff',
        'content-security-policy': [...new Set(policy).add("frame-ancestors 'none'")].join('; '),
      }
      for (let time = 0; time < 3; time += 1) {
        const { status, headers, text } = await get(path)
        const { 'content-length': length, ...others } = headers
        expect(status).toEqual(routed.status)
        expect(text).toEqual(routed.text)
        expect(Number(length)).toBe(Buffer.byteLength(routed.text))
        expect(others).toEqual(expected)
      }
    },
  )

  test('the response cache answers conditional requests, and leaves unknown catalog versions and other methods to the router', async () => {
    for (let time = 0; time < 3; time += 1) {
      const { headers } = await get('/api/products/lamp', { 'souk-catalog-version': '1' })
      expect((await get('/api/products/lamp', { 'if-none-match': String(headers['etag']) })).status).toBe(304)
      expect((await get('/api/products/lamp', { 'souk-catalog-version': '999' })).status).toBe(503)
      expect((await get('/api/products/lamp', { 'souk-catalog-version': 'x' })).status).toBe(400)
      expect((await get('/api/products/lamp', {}, 'HEAD')).text).toBe('')
      expect((await get('/api/products/lamp', {}, 'POST')).status).toBe(405)
    }
  })

  test('a catalog change takes effect on cached responses immediately', async () => {
    const list = '/api/products?sort=price'
    for (let amount = 500; amount < 505; amount += 1) {
      for (let time = 0; time < 3; time += 1) await get(list)
      const json = { ...lamp, variants: [{ sku: 'LAMP', price: { amount, currency: 'USD' } }] }
      await fetchFrom(app, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json })
      expect((await get(list)).text).toContain(`"amount":${amount}`)
      expect((await get('/api/products/lamp')).text).toContain(`"amount":${amount}`)
    }
  })

  test('a cache hit counts toward the same route metric as a request that the router serves', async () => {
    const count = async (): Promise<number> => {
      const { text } = await get('/metrics')
      const line = text
        .split('\n')
        .filter((one) => one.includes('seconds_count{method="GET",route="/api/products",status="200"}'))
      expect(line).toHaveLength(1)
      return Number(line[0]?.split(' ').at(-1))
    }
    const before = await count()
    await get('/api/products?limit=1')
    await fetchFrom(app, '/api/products?limit=1')
    expect(await count()).toBe(before + 2)
  })
})

/**
 * CORS opens the store API to the configured origins, and nothing else. storefront.test.ts covers it in a
 * browser.
 */

import { beforeAll, expect, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { shareStockedShop } from '#test/fixtures/shop.ts'

const origin = 'https://store.example'
const preflight = { 'access-control-request-method': 'POST' }

const getShop = shareStockedShop({ http: { corsOrigins: [origin] } })
let port: number

beforeAll(async () => {
  port = (await listenLocally(getShop().app.app)).port
})

const get = (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${port}${path}`, init)

test('an allowed origin passes the preflight and can read the exposed headers, without cookies', async () => {
  const response = await get('/api/cart/items', { method: 'OPTIONS', headers: { origin, ...preflight } })
  expect(response.status).toBe(204)
  expect(response.headers.get('access-control-allow-origin')).toEqual(origin)
  expect(response.headers.get('access-control-allow-headers')).toContain('Authorization')
  const paths = ['/api/products', '/api/products/lamp', '/api/products/none', '/api/cart']
  for (const path of paths) {
    const { headers } = await get(path, { headers: { origin } })
    expect(headers.get('access-control-allow-origin'), path).toEqual(origin)
    expect(headers.get('access-control-expose-headers'), path).toContain('Souk-Node')
    expect(headers.has('access-control-allow-credentials'), path).toBe(false)
  }
})

test('the preflight succeeds for every store endpoint', async () => {
  const { paths } = (await (await get('/openapi.json')).json()) as { paths: object }
  const forShoppers = Object.keys(paths).filter((path) => /^\/api\/(?!admin|cluster)/.test(path))
  expect(forShoppers).toContain('/api/password-resets/finish')
  for (const path of forShoppers) {
    expect((await get(path, { method: 'OPTIONS', headers: { origin, ...preflight } })).status, path).toBe(204)
  }
})

test.each([
  ['another site', 'https://evil.example', '/api/cart/items'],
  ['a part of its name', 'https://a.store.example', '/api/cart/items'],
  ['no site at all', 'null', '/api/cart/items'],
  ['the administration', origin, '/api/admin/orders'],
  ['the administration, written in another way', origin, '/api/%61dmin/orders'],
  ['the cluster', origin, '/api/cluster'],
  ['pages', origin, '/cart'],
])('CORS headers are withheld for a disallowed origin or path: %s', async (_, from, path) => {
  const response = await get(path, { method: 'OPTIONS', headers: { origin: from, ...preflight } })
  const read = await get(path, { headers: { origin: from } })
  for (const { headers } of [response, read]) expect(headers.has('access-control-allow-origin')).toBe(false)
})

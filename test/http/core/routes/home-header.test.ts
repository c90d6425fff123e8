/** Any node serves any shopper and names the home server. The session token appears only in the cookie. */

import { BlockList } from 'node:net'
import { beforeEach, describe, expect, test } from 'vitest'
import {
  asAdmin,
  fetchFrom,
  guest,
  startShop,
  stockedShop,
  type TestResponse,
  type TestRequest,
  type TestShop,
} from '#test/fixtures/shop.ts'
import { SoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'

const item = { sku: 'LAMP', quantity: 1 }
const browser = { accept: 'text/html', 'sec-fetch-site': 'same-origin' }
const type = 'application/x-www-form-urlencoded'

let shop: TestShop
let token: string
let user: string
beforeEach(async () => {
  shop = await stockedShop({ nodes: 3 })
  const [, n2 = shop.app] = shop.apps
  let home = ''
  while (home !== 'n2') ({ token, user, home } = await guest(n2))
})

/** Sends the request to each node, and checks the Souk-Node and Souk-Home headers of each response. */
async function atEachNode(path: string, options: TestRequest = {}): Promise<TestResponse[]> {
  const responses: TestResponse[] = []
  for (const app of shop.apps) {
    const response = await fetchFrom(app, path, { token, ...options })
    const { headers } = response
    expect(headers.get('souk-node'), path).toEqual(app.node.self.node)
    expect(headers.get('souk-home'), path).toBe('n2 http://n2.test')
    responses.push(response)
  }
  return responses
}

const statuses = (responses: readonly TestResponse[]): number[] => responses.map(({ status }) => status)

describe('every node', () => {
  test('every node serves a shopper, whichever node is the shopper’s home server', async () => {
    expect(statuses(await atEachNode('/api/cart/items', { json: item }))).toEqual([200, 200, 200])
    for (const { json } of await atEachNode('/api/cart'))
      expect(json).toMatchObject({ user, items: [{ sku: 'LAMP', quantity: 3 }], home: { node: 'n2' } })
    const key = { 'idempotency-key': 'once' }
    const orders = await atEachNode('/api/orders', { json: { hash: '*' }, headers: key })
    expect(statuses(orders)).toEqual([201, 201, 201])
    const order = String(orders[0]?.json['id'])
    expect(orders.map(({ json }) => json['id'])).toEqual([order, order, order])
    for (const path of ['/api/orders', `/api/orders/${order}`, '/api/session'])
      expect(statuses(await atEachNode(path))).toEqual([200, 200, 200])
  })

  test('every node finds the shopper’s home server by the hint in the session token, without a lookup', async () => {
    shop.cluster.sent.length = 0
    await atEachNode('/api/cart')
    expect(shop.cluster.sent.filter(({ request }) => request.kind === 'home-lookup')).toEqual([])
  })

  test('every node names the shopper’s home server in error responses too', async () => {
    const unknown = { json: { sku: 'NOTHING', quantity: 1 } }
    expect(statuses(await atEachNode('/api/cart/items', unknown))).toEqual([404, 404, 404])
    expect(statuses(await atEachNode('/api/cart/items', { body: '{', type: 'application/json' }))).toEqual([
      400, 400, 400,
    ])
    expect(statuses(await atEachNode('/api/orders/o0'))).toEqual([404, 404, 404])
    const place = async () => await Promise.reject(new SoukError('outcome-unknown', 'no answer'))
    for (const { node } of shop.apps) Object.assign(node.orders, { place })
    const order = { json: { hash: '*' }, headers: { 'idempotency-key': 'once' } }
    expect(statuses(await atEachNode('/api/orders', order))).toEqual([504, 504, 504])
  })

  test.each(['GET /api/cart', 'PUT /api/cart/items/LAMP', 'POST /api/orders', 'GET /api/events'])(
    'every node refuses %s without a shopper’s session',
    async (endpoint) => {
      const [method = '', path = ''] = endpoint.split(' ')
      for (const app of shop.apps) {
        const admin = await fetchFrom(app, path, { method, headers: asAdmin })
        const nobody = await fetchFrom(app, path, { method })
        expect(admin.status).toBe(403)
        expect(nobody.status).toBe(401)
        expect(nobody.headers.get('souk-home')).toBeNull()
      }
    },
  )

  test('no node processes a request before it has the catalog version that the request asks for', async () => {
    const headers = { 'souk-catalog-version': '99' }
    for (const app of shop.apps)
      expect((await fetchFrom(app, '/api/cart/items', { token, json: item, headers })).status).toBe(503)
    for (const { node } of shop.apps) expect(node.carts.localView(user as UserId)).toBeNull()
  })

  test('every node serves pages and forms without redirecting to another node', async () => {
    const headers = { ...browser, cookie: `souk_session=${token}` }
    for (const app of shop.apps) {
      const added = await fetchFrom(app, '/cart/items', { body: 'sku=LAMP&quantity=1&key=k', type, headers })
      expect(added.status).toBe(303)
      expect(added.headers.get('location')).toBe('/cart')
      expect(added.headers.get('souk-home')).toBe('n2 http://n2.test')
      const cart = await fetchFrom(app, '/cart', { headers })
      expect(cart.status).toBe(200)
      expect(cart.headers.get('souk-home')).toBe('n2 http://n2.test')
      expect(cart.text).toContain('Brass Lamp')
    }
  })
})

describe('a session', () => {
  test('the session token is stored in a host-only, HttpOnly cookie', async () => {
    const { app: n1 } = shop
    const { headers } = await fetchFrom(n1, '/api/guests', { method: 'POST' })
    const [, ...attributes] = (headers.get('set-cookie') ?? '').split('; ')
    expect(attributes.toSorted()).toEqual(['HttpOnly', 'Max-Age=2592000', 'Path=/', 'SameSite=Lax'])
  })

  test('the session cookie is Secure when the shopper uses TLS', async () => {
    const trustedProxies = new BlockList()
    trustedProxies.addAddress('10.0.0.1')
    const { app } = await startShop({ http: { trustedProxies } })
    const cookieBy = async (scheme: string): Promise<string | null> => {
      const headers = { 'x-forwarded-proto': scheme }
      const response = await fetchFrom(app, '/api/guests', { method: 'POST', headers, from: '10.0.0.1' })
      return response.headers.get('set-cookie')
    }
    expect(await cookieBy('https')).toMatch(/; Secure(;|$)/)
    expect(await cookieBy('http')).not.toContain('Secure')
  })

  test('the session token never appears in a URL', async () => {
    const headers = { ...browser, cookie: `souk_session=${token}` }
    const form = { body: 'sku=LAMP&quantity=1&key=k', type, headers }
    for (const app of shop.apps) {
      for (const response of [
        await fetchFrom(app, '/cart/items', form),
        await fetchFrom(app, '/cart/change', { ...form, headers: { ...headers, 'hx-request': 'true' } }),
        await fetchFrom(app, '/cart', { headers }),
        await fetchFrom(app, '/orders', { headers }),
        await fetchFrom(app, '/account', { headers }),
        await fetchFrom(app, '/login?next=/cart', { headers }),
      ]) {
        const sent = [response.text, ...response.headers.values()].join('\n')
        expect(sent).not.toContain(token)
        expect(response.headers.get('location') ?? '/').toMatch(/^\//)
      }
      expect((await fetchFrom(app, `/api/cart?souk_session=${token}`)).status).toBe(401)
    }
  })
})

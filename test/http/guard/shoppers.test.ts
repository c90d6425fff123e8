/** Any node answers any shopper, says who the home is, and puts the session nowhere but into the cookie. */
import { BlockList } from 'node:net'
import { beforeEach, describe, expect, test } from 'vitest'
import { Fault } from '../../../node/kit/faults.ts'
import type { UserId } from '../../../node/kit/ids.ts'
import { asAdmin, ask, guest, startShop, stockedShop } from '../../worlds/shop.ts'
import type { Answered, Ask, Shop } from '../../worlds/shop.ts'

const item = { sku: 'LAMP', quantity: 1 }
const browser = { accept: 'text/html', 'sec-fetch-site': 'same-origin' }
const type = 'application/x-www-form-urlencoded'

let shop: Shop
let token: string
let user: string
beforeEach(async () => {
  shop = await stockedShop({ nodes: 3 })
  const { door: n1 } = shop
  let home = ''
  while (home !== 'n2') ({ token, user, home } = await guest(n1))
})

/** The answer of each node, checked for the node that answered and the shopper's home. */
async function atEachNode(path: string, options: Ask = {}): Promise<Answered[]> {
  const answers: Answered[] = []
  for (const door of shop.doors) {
    const answer = await ask(door, path, { token, ...options })
    const { headers } = answer
    expect([path, headers.get('souk-node'), headers.get('souk-home')]).toEqual([
      path,
      door.replica.self.node,
      'n2 http://n2.test',
    ])
    answers.push(answer)
  }
  return answers
}

const statuses = (answers: readonly Answered[]): number[] => answers.map(({ status }) => status)

describe('every node', () => {
  test('does what a shopper asks, wherever the home is', async () => {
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

  test('names the home in refusals, too', async () => {
    const unknown = { json: { sku: 'NOTHING', quantity: 1 } }
    expect(statuses(await atEachNode('/api/cart/items', unknown))).toEqual([404, 404, 404])
    expect(statuses(await atEachNode('/api/cart/items', { body: '{', type: 'application/json' }))).toEqual([
      400, 400, 400,
    ])
    expect(statuses(await atEachNode('/api/orders/o0'))).toEqual([404, 404, 404])
    const place = async () => await Promise.reject(new Fault('outcome-unknown', 'no answer'))
    for (const { replica } of shop.doors) Object.assign(replica.orders, { place })
    const order = { json: { hash: '*' }, headers: { 'idempotency-key': 'once' } }
    expect(statuses(await atEachNode('/api/orders', order))).toEqual([504, 504, 504])
  })

  test.each(['GET /api/cart', 'PUT /api/cart/items/LAMP', 'POST /api/orders', 'GET /api/events'])(
    'refuses %s without a session',
    async (endpoint) => {
      const [method = '', path = ''] = endpoint.split(' ')
      for (const door of shop.doors) {
        const admin = await ask(door, path, { method, headers: asAdmin })
        const nobody = await ask(door, path, { method })
        expect([admin.status, nobody.status, nobody.headers.get('souk-home')]).toEqual([403, 401, null])
      }
    },
  )

  test('does nothing before it has the catalog that the shopper saw', async () => {
    const headers = { 'souk-catalog-version': '99' }
    for (const door of shop.doors)
      expect((await ask(door, '/api/cart/items', { token, json: item, headers })).status).toBe(503)
    for (const { replica } of shop.doors) expect(replica.carts.localView(user as UserId)).toBeNull()
  })

  test('shows the pages and takes the forms, and sends the browser nowhere else', async () => {
    const headers = { ...browser, cookie: `souk_session=${token}` }
    for (const door of shop.doors) {
      const added = await ask(door, '/cart/items', { body: 'sku=LAMP&quantity=1&key=k', type, headers })
      expect([added.status, added.headers.get('location'), added.headers.get('souk-home')]).toEqual([
        303,
        '/cart',
        'n2 http://n2.test',
      ])
      const cart = await ask(door, '/cart', { headers })
      expect([cart.status, cart.headers.get('souk-home')]).toEqual([200, 'n2 http://n2.test'])
      expect(cart.text).toContain('Brass Lamp')
    }
  })
})

describe('a session', () => {
  test('is a cookie that only this host gets, and no script', async () => {
    const { door: n1 } = shop
    const { headers } = await ask(n1, '/api/guests', { method: 'POST' })
    const [, ...attributes] = (headers.get('set-cookie') ?? '').split('; ')
    expect(attributes.toSorted()).toEqual(['HttpOnly', 'Max-Age=2592000', 'Path=/', 'SameSite=Lax'])
  })

  test('is Secure when the shopper came by TLS', async () => {
    const trustedProxies = new BlockList()
    trustedProxies.addAddress('10.0.0.1')
    const { door } = await startShop({ http: { trustedProxies } })
    const cookieBy = async (scheme: string): Promise<string | null> => {
      const headers = { 'x-forwarded-proto': scheme }
      const answer = await ask(door, '/api/guests', { method: 'POST', headers, from: '10.0.0.1' })
      return answer.headers.get('set-cookie')
    }
    expect(await cookieBy('https')).toMatch(/; Secure(;|$)/)
    expect(await cookieBy('http')).not.toContain('Secure')
  })

  test('never stands in an address', async () => {
    const headers = { ...browser, cookie: `souk_session=${token}` }
    const form = { body: 'sku=LAMP&quantity=1&key=k', type, headers }
    for (const door of shop.doors) {
      for (const answer of [
        await ask(door, '/cart/items', form),
        await ask(door, '/cart/change', { ...form, headers: { ...headers, 'hx-request': 'true' } }),
        await ask(door, '/cart', { headers }),
        await ask(door, '/orders', { headers }),
        await ask(door, '/account', { headers }),
        await ask(door, '/log-on?next=/cart', { headers }),
      ]) {
        const sent = [answer.text, ...answer.headers.values()].join('\n')
        expect(sent).not.toContain(token)
        expect(answer.headers.get('location') ?? '/').toMatch(/^\//)
      }
      expect((await ask(door, `/api/cart?souk_session=${token}`)).status).toBe(401)
    }
  })
})

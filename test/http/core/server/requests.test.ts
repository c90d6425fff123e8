/** The log line, the metrics and the cost of each request. */

import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { TrieRouter } from 'hono/router/trie-router'
import { expect, onTestFinished, test, vi } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  asAdmin,
  fetchFrom,
  guest,
  signer,
  startShop,
  stockedShop,
  type TestRequest,
  type TestNode,
  type TestShop,
} from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'

const traceId = '4bf92f3577b34da6a3ce929d0e0e4736'
const from = '192.0.2.1'

async function debug(app: TestNode): Promise<void> {
  const request = { method: 'PUT', headers: asAdmin, json: { level: 'debug' } }
  expect((await fetchFrom(app, '/api/admin/log-level', request)).status).toBe(200)
}

const findLines = ({ logged }: TestShop): object[] =>
  logged.filter(({ message }) => message === 'served a request').map(({ data }) => data)

test('at level debug, each request is logged with its trace id and without personal data', async () => {
  const shop = await stockedShop({ nodes: 2 })
  const [first, second] = shop.apps as [TestNode, TestNode]
  const { token, home } = await guest(first)
  const away = home === 'n1' ? second : first
  const headers = { traceparent: `00-${traceId}-00f067aa0ba902b7-01` }
  const add: TestRequest = { token, headers, from, json: { sku: 'LAMP', quantity: 1 } }
  await fetchFrom(away, '/api/cart/items', add)
  expect(findLines(shop)).toEqual([])
  await debug(away)
  shop.cluster.sent.length = 0
  const receivedAtHome = vi.spyOn(shop.cluster.host(home).parts.logger, 'debug')
  await fetchFrom(away, '/api/cart/items', add)
  await fetchFrom(away, '/nothing/personal?note=personal')
  const about = { method: 'POST', route: '/api/cart/items', status: 200, trace: traceId, home }
  expect(findLines(shop)).toEqual([
    { ...about, durationMs: expect.any(Number) as number },
    expect.objectContaining({ method: '*', route: '*', status: 404 }),
  ])
  expect(JSON.stringify(shop.logged)).not.toMatch(new RegExp(`personal|${token}`))
  const passedOn = shop.cluster.sent.filter(({ request }) => request.kind === 'cart-change')
  expect(passedOn).toMatchObject([{ request: { trace: headers.traceparent } }])
  const atHome = expect.objectContaining({ kind: 'cart-change', trace: traceId }) as object
  expect(receivedAtHome).toHaveBeenCalledWith(atHome, 'served a forwarded request')
})

test('a repeated add-to-cart request skips the route search, the token’s signature check and creating a Headers object', async () => {
  const { app } = await stockedShop()
  const { port } = await listenLocally(app.app)
  const { token } = await guest(app)
  const add = async (): Promise<IncomingMessage> => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const options = {
      host: '127.0.0.1',
      port,
      method: 'POST',
      path: '/api/cart/items',
      headers,
      agent: false,
    }
    const sent = httpRequest(options).end(JSON.stringify({ sku: 'LAMP', quantity: 1 }))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return response.resume()
  }
  onTestFinished(() => void vi.restoreAllMocks())
  const verify = vi.spyOn(signer, 'verify')
  await add()
  const spies = [verify, vi.spyOn(TrieRouter.prototype, 'match'), vi.spyOn(Headers.prototype, 'set')]
  const { statusCode, headers } = await add()
  expect(statusCode).toBe(200)
  expect(headers['souk-home']).toBe('n1 http://n1.test')
  expect(spies.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0])
})

test('an unexpected error is logged with the route pattern, not the URL', async () => {
  const { app, logged } = await startShop()
  const fail = (): never => {
    throw new TypeError('broken')
  }
  app.node.orders.get = fail
  app.node.webhooks.find = fail
  const id = `o${'1'.repeat(32)}`
  expect((await fetchFrom(app, `/api/admin/orders/${id}`, { headers: asAdmin })).status).toBe(500)
  expect((await (await AdminClient.at(app)).get('/admin/webhooks/personal?more=personal')).status).toBe(500)
  const lines = logged.filter(({ level }) => level === 'error')
  expect(lines).toMatchObject([
    { data: { method: 'GET', route: '/api/admin/orders/{id}' } },
    { data: { method: 'GET', route: '/admin/webhooks/{name}' } },
  ])
  expect(JSON.stringify(lines)).not.toMatch(new RegExp(`personal|${id}`))
})

test.each([
  [`00-${traceId}-00f067aa0ba902b7-01`, true],
  ['a later version, which may go on', true, `01-${traceId}-00f067aa0ba902b7-01-more`],
  ['more than version 00 has', false, `00-${traceId}-00f067aa0ba902b7-01-more`],
  ['a version that can not be', false, `ff-${traceId}-00f067aa0ba902b7-01`],
  ['capital letters', false, `00-${traceId.toUpperCase()}-00f067aa0ba902b7-01`],
  ['no trace', false, `00-${'0'.repeat(32)}-00f067aa0ba902b7-01`],
  ['no parent', false, `00-${traceId}-0000000000000000-01`],
  ['two headers', false, `00-${traceId}-00f067aa0ba902b7-01, 00-${traceId}-00f067aa0ba902b7-01`],
])(
  'a request’s trace id is taken from its traceparent header only if that is valid: %s',
  async (name, isGood, traceparent = name) => {
    const shop = await startShop()
    await debug(shop.app)
    await fetchFrom(shop.app, '/healthz', { from, headers: { traceparent } })
    const { trace } = findLines(shop).at(-1) as { trace: string }
    expect(trace).toMatch(/^[0-9a-f]{32}$/)
    expect(trace === traceId).toBe(isGood)
  },
)

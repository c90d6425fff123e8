// @module-tag quick

/** Cross-cutting HTTP behavior: errors, methods, bodies, cluster endpoints, metrics, OpenAPI and sockets. */

import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, expect, test, vi } from 'vitest'
import { importSizeBytesMax } from '#http/core/csv/limits.ts'
import { problemKinds } from '#http/core/routes/problems.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom, guest, shareStockedShop, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { errorCodes, SoukError } from '#util/errors.ts'

const getShop = shareStockedShop()

describe('problems', () => {
  test.each(errorCodes)('the error code %s has a documentation page', async (code) => {
    const { app } = getShop()
    const page = await fetchFrom(app, `/problems/${code}`)
    expect(page.status).toBe(200)
    expect(page.text).toContain(problemKinds[code].title)
  })

  test('each error code has its documented status', () => {
    const byStatus = Map.groupBy(errorCodes, (code) => problemKinds[code].status)
    expect(byStatus.get(409)).toEqual([
      'price-changed',
      'total-changed',
      'out-of-stock',
      'unpaid-limit',
      'not-shippable',
      'discount-invalid',
      'gift-card-changed',
      'credit-limit',
      'not-for-sale',
      'cart-changed',
      'already-sold',
      'empty-cart',
      'conflict',
      'needs-confirmation',
      'email-taken',
    ])
    expect(byStatus.get(503)).toEqual([
      'no-primary',
      'no-home',
      'behind',
      'unhealthy',
      'overloaded',
      'disk-full',
      'storage-failed',
    ])
    expect(problemKinds['outcome-unknown'].status).toBe(504)
    expect(problemKinds['key-reused'].status).toBe(422)
  })

  test('an unknown path gets 404, and an unsupported method gets 405 with an Allow header', async () => {
    const { app } = getShop()
    for (const path of [
      '/nothing',
      '/api/nothing',
      '/api',
      '/problems/nothing',
      '/assets/nothing',
      '/api/products/',
    ])
      expect((await fetchFrom(app, path)).json).toMatchObject({ type: '/problems/not-found', status: 404 })
    const wrong = await fetchFrom(app, '/api/products', { method: 'DELETE' })
    expect(wrong.status).toBe(405)
    expect(wrong.headers.get('allow')).toBe('GET, HEAD')
    expect((await fetchFrom(app, '/api/cart/items/X', { method: 'POST' })).headers.get('allow')).toBe(
      'PUT, DELETE',
    )
    expect((await fetchFrom(app, '/api/orders', { method: 'OPTIONS' })).headers.get('allow')).toBe(
      'GET, POST, HEAD',
    )
    expect((await fetchFrom(app, '/api/products', { method: 'BREW' })).status).toBe(405)
  })

  test('an error response includes the extra data of the node’s error, and a 503 has Retry-After', async () => {
    const { app } = await stockedShop()
    const failWith = (error: SoukError): void => {
      app.node.catalog.change = async () => await Promise.reject(error)
    }
    const json = { title: 'X', variants: [{ sku: 'X', price: { amount: 1, currency: 'USD' } }] }
    const put = async () =>
      await fetchFrom(app, '/api/admin/products/x', { method: 'PUT', headers: asAdmin, json })
    const data = { type: 'no', term: 3 }
    failWith(new SoukError('no-primary', 'there is no primary', data, { retryAfterSeconds: 0.2 }))
    const response = await put()
    expect(response.status).toBe(503)
    expect(response.headers.get('retry-after')).toBe('1')
    expect(response.json).toMatchObject({
      type: '/problems/no-primary',
      term: 3,
      detail: 'there is no primary',
    })
    failWith(new SoukError('outcome-unknown', 'no answer'))
    expect((await put()).status).toBe(504)
  })

  test('an unexpected error is logged with a request id and reveals no detail', async () => {
    const { app, logged } = await stockedShop()
    vi.spyOn(app.node.search, 'products').mockImplementation(() => {
      throw new TypeError('a secret detail')
    })
    const { status, json, text: body } = await fetchFrom(app, '/api/products?q=hidden')
    expect(status).toBe(500)
    expect(json['type']).toBe('/problems/internal')
    expect(body).not.toContain('secret')
    expect(logged).toMatchObject([
      { level: 'error', data: { requestId: json['requestId'], route: '/api/products' } },
    ])
    expect(JSON.stringify(logged)).not.toContain('hidden')
  })
})

describe('bodies', () => {
  const bad: [string, string][] = [
    ['not JSON', '{"sku":'],
    ['an empty body', ''],
    ['__proto__', '{"__proto__":{"sku":"LAMP"},"sku":"LAMP","quantity":1}'],
    ['deeply nested JSON', `{"sku":"LAMP","quantity":1,"x":${'['.repeat(5000)}${']'.repeat(5000)}}`],
    ['a lone surrogate', '{"sku":"\\ud800","quantity":1}'],
    ['NUL', '{"sku":"a\\u0000","quantity":1}'],
    ['a huge number', '{"sku":"LAMP","quantity":1e999}'],
    ['a string', '"x"'],
  ]
  test.each(bad)('a malformed JSON body gets 400: %s', async (_name, body) => {
    const { app } = getShop()
    const { token } = await guest(app)
    const response = await fetchFrom(app, '/api/cart/items', {
      method: 'POST',
      token,
      body,
      type: 'application/json',
    })
    expect(response.status).toBe(400)
    expect(response.json['type']).toBe('/problems/invalid-request')
  })

  test('a request body with invalid UTF-8 gets 400', async () => {
    const { app } = getShop()
    const body = new Uint8Array([0x7b, 0xff, 0x7d])
    expect((await fetchFrom(app, '/api/session', { body, type: 'application/json' })).status).toBe(400)
  })

  test('a request body is limited to 64 kB', async () => {
    const { app } = getShop()
    const body = `{"x":"${'a'.repeat(64 * 1024)}"}`
    const response = await fetchFrom(app, '/api/session', { body, type: 'application/json' })
    expect(response.status).toBe(413)
    expect(response.json['type']).toBe('/problems/too-large')
    const declared = { 'content-length': String(importSizeBytesMax + 1) }
    const file = { body: 'Handle\n', type: 'text/csv', headers: { ...asAdmin, ...declared } }
    expect((await fetchFrom(app, '/api/admin/import', file)).status).toBe(413)
  })

  test('a body that is not JSON gets 415, and a request without a body needs no content type', async () => {
    const { app } = getShop()
    for (const type of ['text/plain', 'application/x-www-form-urlencoded', 'application/jsonx'])
      expect((await fetchFrom(app, '/api/session', { body: '{}', type })).status).toBe(415)
    expect(
      (await fetchFrom(app, '/api/session', { body: '{}', type: 'Application/JSON; charset=utf-8' })).status,
    ).toBe(400)
    expect((await fetchFrom(app, '/api/guests', { method: 'POST' })).status).toBe(201)
    expect((await fetchFrom(app, '/api/guests', { json: {} })).status).toBe(201)
  })
})

describe('the cluster', () => {
  test('reading the cluster status needs no authentication', async () => {
    const { app } = await stockedShop()
    const { json } = await fetchFrom(app, '/api/cluster')
    expect(json).toMatchObject({
      node: 'n1',
      term: 1,
      primary: { node: 'n1' },
      settled: true,
      members: [{ node: 'n1' }],
    })
  })

  test('an administrator can transfer the primary role to the best voter or to a named one', async () => {
    const { app } = await startShop({ nodes: 3 })
    const admin = { headers: asAdmin }
    const primary = '/api/admin/cluster/primary'
    const { term, primary: before } = app.node.cluster.view()
    const { json } = await fetchFrom(app, primary, { method: 'POST', ...admin })
    expect(json['node'] === before?.node).toBe(false)
    expect(json['term']).toEqual(term + 1)
    const toFirst = { json: { node: 'n1' }, ...admin }
    await expect.poll(async () => (await fetchFrom(app, primary, toFirst)).status).toBe(200)
    expect((await fetchFrom(app, primary, { json: { node: 'n9' }, ...admin })).status).toBe(404)
    expect((await fetchFrom(app, primary, { json: { node: '../x' }, ...admin })).status).toBe(400)
    expect((await fetchFrom(app, primary, { method: 'POST' })).status).toBe(401)
  })

  test('an administrator can update and remove a cluster member', async () => {
    const { app } = await startShop({ nodes: 3 })
    const admin = { headers: asAdmin }
    const member = '/api/admin/cluster/members/n2'
    const patch = async (json: unknown, path = member) =>
      await fetchFrom(app, path, { method: 'PATCH', json, ...admin })
    expect((await patch({ draining: true, capacity: 2 })).json).toMatchObject({ draining: true, capacity: 2 })
    for (const json of [{}, { draining: 'yes' }, { capacity: -1 }])
      expect((await patch(json)).status).toBe(400)
    expect((await patch({ draining: true }, '/api/admin/cluster/members/n9')).status).toBe(404)
    expect((await fetchFrom(app, member, { method: 'DELETE', ...admin })).status).toBe(204)
    expect((await fetchFrom(app, member, { method: 'DELETE', ...admin })).status).toBe(404)
  })

  test('/readyz fails with the reason if the node is not ready, and with ?orders also if orders are waiting', async () => {
    const { app } = await stockedShop()
    expect((await fetchFrom(app, '/healthz')).status).toBe(200)
    expect((await fetchFrom(app, '/readyz')).status).toBe(200)
    expect((await fetchFrom(app, '/readyz?orders')).status).toBe(200)
    const sentence = 'Orders are waiting: 1 of 3 voters is alive. Start n2 or n3.'
    const { cluster } = app.node
    const condition = { state: 'waiting', sentence, remedy: null, troubles: [] } as const
    cluster.health = () => condition
    expect((await fetchFrom(app, '/readyz')).status).toBe(200)
    for (const query of ['?orders', '?orders=1']) {
      const waiting = await fetchFrom(app, `/readyz${query}`)
      expect(waiting.status).toBe(503)
      expect(waiting.json['detail']).toEqual(sentence)
    }
    cluster.ready = () => ({ ready: false, reason: 'not a member yet', isRemoved: false })
    const unready = await fetchFrom(app, '/readyz')
    expect(unready.status).toBe(503)
    expect(unready.headers.get('retry-after')).toBe('1')
    expect(unready.json['detail']).toContain('not a member yet')
    expect((await fetchFrom(app, '/readyz?orders')).json['type']).toBe('/problems/behind')
  })

  test('/metrics has the metrics of the node, of HTTP requests and of the process', async () => {
    const { app } = await startShop()
    await fetchFrom(app, '/healthz')
    const metrics = await fetchFrom(app, '/metrics')
    expect(metrics.headers.get('content-type')).toContain('text/plain')
    expect(metrics.text).toContain('souk_requests_passed_on_total 0')
    expect(metrics.text).toMatch(
      /souk_http_request_duration_seconds_count\{method="GET",route="\/healthz",status="200"\} 1/,
    )
    expect(metrics.text).toContain('process_resident_memory_bytes')
  })

  test('an administrator changes the log level', async () => {
    const { app } = await startShop()
    const path = '/api/admin/log-level'
    const put = async (json: unknown, headers = asAdmin as { [name: string]: string }) =>
      (await fetchFrom(app, path, { method: 'PUT', headers, json })).status
    expect(await put({ level: 'warn' })).toBe(200)
    expect((await fetchFrom(app, path, { headers: asAdmin })).json).toEqual({ level: 'warn' })
    expect(await put({ level: 'loud' })).toBe(400)
    expect(await put({ level: 'debug' }, {})).toBe(401)
    expect((await fetchFrom(app, path, { headers: asAdmin })).json).toEqual({ level: 'warn' })
  })

  test('the OpenAPI document lists all the core routes of the API', async () => {
    const { app } = getShop()
    const { json } = await fetchFrom(app, '/openapi.json')
    expect(json['openapi']).toBe('3.1.0')
    const routes = Object.entries(json['paths'] ?? {}).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
    )
    for (const wanted of [
      'GET /api/products',
      'GET /api/products/{handle}',
      'GET /api/categories',
      'POST /api/guests',
      'POST /api/accounts',
      'POST /api/session',
      'GET /api/session',
      'DELETE /api/session',
      'GET /api/cart',
      'POST /api/cart/items',
      'PUT /api/cart/items/{variant}',
      'DELETE /api/cart/items/{variant}',
      'DELETE /api/cart',
      'POST /api/orders',
      'GET /api/orders',
      'GET /api/orders/{id}',
      'POST /api/orders/{id}/cancel',
      'GET /api/events',
      'GET /api/admin/products',
      'PUT /api/admin/products/{handle}',
      'PATCH /api/admin/products/{handle}',
      'DELETE /api/admin/products/{handle}',
      'POST /api/admin/import',
      'GET /api/admin/export',
      'GET /api/admin/orders',
      'GET /api/admin/orders/export',
      'PATCH /api/admin/orders/{id}',
      'GET /api/admin/carts/{user}',
      'GET /api/cluster',
      'GET /api/cluster/events',
      'POST /api/admin/cluster/primary',
      'PATCH /api/admin/cluster/members/{node}',
      'DELETE /api/admin/cluster/members/{node}',
      'GET /healthz',
      'GET /readyz',
      'GET /metrics',
    ])
      expect(routes).toContain(wanted)
    const schemas = Object.keys(json['components']?.['schemas'] ?? {})
    expect(schemas).toEqual(
      expect.arrayContaining(['Cart', 'Order', 'Product', 'Session', 'Cluster', 'Problem']),
    )
    const { text } = await fetchFrom(app, '/docs')
    expect(text).toContain('/api/cart/items')
    expect(text).toContain('<code>account.password-forgotten</code> has')
  })

  test('every link in the table of contents of /docs leads to a heading', async () => {
    const { app } = await startShop()
    const { text } = await fetchFrom(app, '/docs')
    const contents = /aria-label="Contents"[^]*?<\/nav>/.exec(text)![0]
    const targets = Array.from(contents.matchAll(/href="#([^"]+)"/g), ([, id]) => id)
    expect(targets).toEqual(Array.from(text.matchAll(/<h[23] id="([^"]+)"/g), ([, id]) => id))
    expect(targets).toContain('administration-orders')
  })

  test('every response has the node name and the catalog version', async () => {
    const { app } = getShop()
    const paths = ['/', '/cart', '/assets/shop.css', '/drawings/x.svg', '/docs', '/openapi.json', '/metrics']
    for (const path of [
      ...paths,
      '/nothing',
      '/api/cart',
      '/api/admin/export',
      '/orders',
      '/admin',
      '/cluster',
    ]) {
      const { headers } = await fetchFrom(app, path)
      expect(headers.get('souk-node'), path).toBe('n1')
      expect(headers.get('souk-catalog-version'), path).toBe('3')
    }
  })
})

test('a client that disconnects in the middle of its body causes no server error', async () => {
  const { app } = getShop()
  const broken = new ReadableStream<Uint8Array>({
    pull: (controller) => controller.error(Object.assign(new Error('aborted'), { code: 'ECONNRESET' })),
  })
  const headers = { 'content-type': 'application/json' }
  const init = { method: 'POST', headers, body: broken, duplex: 'half' } as const
  const response = await app.app.fetch(new Request(`${app.url}/api/guests`, init))
  expect(response.status).toBe(400)
})

describe('sockets', () => {
  test('a real socket serves requests, rejects invalid ones with problem details, and closes without hanging', async () => {
    const { app } = await stockedShop()
    const server = await listenLocally(app.app)
    const base = `http://127.0.0.1:${server.port}`
    const response = await fetch(`${base}/api/products`)
    expect(response.status).toBe(200)
    expect(response.headers.get('souk-node')).toBe('n1')
    await response.body?.cancel()
    const missing = await fetch(`${base}/nothing`)
    expect(missing.status).toBe(404)
    expect(missing.headers.get('souk-catalog-version')).toBe('3')
    await missing.body?.cancel()
    const raw = async (request: string): Promise<string> => {
      const socket = connect(server.port, '127.0.0.1')
      socket.write(request)
      return await text(socket)
    }
    const garbage = await raw('NOT HTTP\r\n\r\n')
    expect(garbage).toMatch(/^HTTP\/1\.1 400 [\s\S]*Souk-Node: n1[\s\S]*problems\/invalid-request/)
    const host = await raw('GET / HTTP/1.1\r\nHost: a b\r\nConnection: close\r\n\r\n')
    expect(host).toMatch(/^HTTP\/1\.1 400 /)
    expect(host).toMatch(/souk-node: n1/i)
    expect(host).toContain('/problems/invalid-request')
    const none = await raw('GET /healthz HTTP/1.1\r\nConnection: close\r\n\r\n')
    expect(none).toMatch(/^HTTP\/1\.1 400 /)
    expect(none).toMatch(/souk-node: n1/i)
    expect(await raw('GET /healthz HTTP/1.0\r\n\r\n')).toMatch(/^HTTP\/1\.1 200 /)
    const events = await fetch(`${base}/api/cluster/events`, {
      headers: { accept: 'text/event-stream' },
    })
    await app.app.close()
    expect(await events.text()).toContain('is the primary')
    await expect(fetch(base)).rejects.toThrow('fetch failed')
  })
})

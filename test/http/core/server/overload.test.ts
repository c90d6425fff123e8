/** Load shedding: which requests an overloaded node rejects, and which it never does. */

import { once } from 'node:events'
import { BlockList, connect } from 'node:net'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { ClientIpResolver } from '#http/core/server/client-ip.ts'
import {
  requestsInFlightMax,
  tickBudgetMs,
  tickRequestsMin,
  LoadShedder,
} from '#http/core/server/load-shedder.ts'
import { RequestMetrics } from '#http/core/server/metrics.ts'
import type { HttpServer } from '#http/core/server/server.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { startShop, stockedShop, type TestShop } from '#test/fixtures/shop.ts'

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

describe('the load shedder', () => {
  let nowMs = 0
  let load: LoadShedder
  beforeEach(async () => {
    const { node } = (await startShop()).app
    const quiet = () => undefined
    const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet }
    const clientIps = new ClientIpResolver(
      { trustedProxies: new BlockList(), isPublicUrlSecure: false },
      logger,
    )
    load = new LoadShedder({ node, metrics: new RequestMetrics(node), clientIps, logger }, () => nowMs)
  })

  /** Simulates `count` requests in the current tick, and asserts that none is shed. */
  const find = (count: number): void => {
    for (let left = count; left > 0; left -= 1) expect(load.shouldShed('/api/cart')).toBe(false)
  }

  test('the load shedder admits requests until an event loop tick exceeds its time budget, and starts over at the next tick', async () => {
    find(tickRequestsMin)
    nowMs += tickBudgetMs
    expect(load.shouldShed('/api/cart')).toBe(false)
    nowMs += 1
    expect(load.shouldShed('/api/cart')).toBe(true)
    await nextTurn()
    // Neither the length of the previous tick nor the time since then matters.
    nowMs += 10 * tickBudgetMs
    expect(load.shouldShed('/api/cart')).toBe(false)
  })

  test('the load shedder rejects nothing in a long event loop tick that has only a few requests', () => {
    find(tickRequestsMin - 1)
    nowMs += 10 * tickBudgetMs
    expect(load.shouldShed('/api/cart')).toBe(false)
    expect(load.shouldShed('/api/cart')).toBe(true)
  })

  test('the load shedder limits the number of requests in flight', async () => {
    const responses = Array.from({ length: requestsInFlightMax }, () => Promise.withResolvers<string>())
    const counted = responses.map(({ promise }) => load.count(promise))
    expect(load.inFlight).toEqual(requestsInFlightMax)
    expect(load.shouldShed('/api/orders')).toBe(true)
    responses[0]?.resolve('one is answered')
    expect(await counted[0]).toBe('one is answered')
    expect(load.shouldShed('/api/orders')).toBe(false)
    responses[1]?.reject(new Error('and one fails'))
    await expect(counted[1]).rejects.toThrow('and one fails')
    expect(load.inFlight).toBe(requestsInFlightMax - 2)
  })

  test.each([
    ['/healthz', false],
    ['/readyz', false],
    ['/metrics', false],
    ['/cluster', false],
    ['/api/cluster', false],
    ['/api/cluster?x=1', false],
    ['/api/cluster/events', false],
    ['/api/admin/cluster/primary', false],
    ['/api/admin/cluster/members/n2?x', false],
    ['/admin/login', false],
    ['/admin/log-on', false],
    ['/healthzz', true],
    ['/api/cluster/', true],
    ['/api/admin/products?status=/healthz', true],
    ['/api/products', true],
    ['/', true],
    ['', true],
  ])('an overloaded node may reject a request for “%s”: %s', (url, canBe) => {
    find(tickRequestsMin)
    nowMs += tickBudgetMs + 1
    expect(load.shouldShed(url)).toBe(canBe)
  })
})

describe('an overloaded node', () => {
  let shop: TestShop
  let server: HttpServer
  beforeEach(async () => {
    shop = await stockedShop()
    server = await listenLocally(shop.app.app)
  })
  afterEach(async () => {
    vi.restoreAllMocks()
    await shop.apps[0]?.app.close()
  })

  /**
   * Pipelines the requests, so that one tick reads them all. Resolves to the responses when the connection
   * closes.
   */
  async function pipelined(...requests: string[]): Promise<string[]> {
    const socket = connect(server.port, '127.0.0.1')
    let text = ''
    socket.setEncoding('utf8').on('data', (chunk: string) => (text += chunk))
    socket.write(requests.join(''))
    await once(socket, 'close')
    return text.split(/(?=HTTP\/1\.1 \d{3} )/)
  }
  const get = (path: string, ...headers: string[]): string =>
    `${[`GET ${path} HTTP/1.1`, 'Host: shop.example', ...headers].join('\r\n')}\r\n\r\n`
  const letIn = Array.from({ length: tickRequestsMin }, () => get('/api/categories'))
  const statuses = (responses: string[]): string[] => responses.map((response) => response.slice(9, 12))

  /** Advances the clock on every read, so that a tick admits only its minimum of requests. */
  function slowDown(): void {
    let nowMs = 0
    vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 2 * tickBudgetMs))
  }

  test('an overloaded node serves the admitted requests and rejects the rest with 503, without closing the connection', async () => {
    slowDown()
    const post =
      'POST /api/cart/items HTTP/1.1\r\nHost: shop.example\r\n' +
      'Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}'
    const responses = await pipelined(
      ...letIn,
      post,
      get('/api/collections'),
      get('/api/categories'),
      get('/healthz'),
      get('/api/cluster'),
      get('/api/products?q=linen'),
      get('/orders', 'Accept: text/html', 'Connection: close'),
    )
    const after = responses.slice(letIn.length)
    expect(new Set(statuses(responses.slice(0, letIn.length)))).toEqual(new Set(['200']))
    // The categories are cached by now, and a hit costs no more than a rejection.
    expect(statuses(after)).toEqual(['503', '503', '200', '200', '200', '503', '503'])
    const [refused = ''] = after
    const [head = '', body = ''] = refused.split('\r\n\r\n')
    expect(head).toMatch(/\r\nContent-Type: application\/problem\+json\r\n/)
    expect(head).toMatch(/\r\nRetry-After: [1-9]\d*\r\n/)
    expect(head).toMatch(/\r\nSouk-Node: n1\r\nSouk-Catalog-Version: 3\r\n/)
    expect(JSON.parse(body)).toMatchObject({ type: '/problems/overloaded', status: 503 })
    expect(responses.at(-1)).toMatch(/\r\nContent-Type: text\/html; charset=utf-8\r\n/)
    expect(responses.at(-1)).toMatch(/\r\nRetry-After: [1-9]\d*\r\n/)
    vi.restoreAllMocks()
    const [metrics] = await pipelined(get('/metrics', 'Connection: close'))
    expect(metrics).toContain('souk_http_problems_total{problem="overloaded"} 4')
    expect(metrics).toContain('request_duration_seconds_count{method="*",route="refused",status="503"} 4')
    expect(metrics).toMatch(/souk_http_requests_in_flight 0\n/)
    expect(shop.logged.filter(({ message }) => message.includes('overloaded'))).toHaveLength(1)
  })

  test('an overloaded node still serves cached responses', async () => {
    const path = '/api/products/lamp'
    // A response is cached from its second request on.
    await pipelined(get(path), get(path), get(path, 'Connection: close'))
    slowDown()
    const responses = await pipelined(...letIn, get(path), get('/api/products/shirt', 'Connection: close'))
    expect(statuses(responses).slice(letIn.length)).toEqual(['200', '503'])
  })
})

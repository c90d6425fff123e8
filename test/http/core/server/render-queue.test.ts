/** Rendering yields to other work, fairly by client, in a bounded queue. */

import { once } from 'node:events'
import { connect } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  RenderQueue,
  waitingMax,
  waitMsMax,
  yieldTicks,
  type Admission,
} from '#http/core/server/render-queue.ts'
import { trustedProxies } from '#server/flags/flag-values.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'

describe('the render queue', () => {
  /** Returns a queue that has just admitted a request. A rendering takes 2 ms, and is recorded in `steps`. */
  function createBusyQueue() {
    const clock = { nowMs: 0 }
    const queue = new RenderQueue(() => clock.nowMs)
    const steps: string[] = []
    const request = async (client: string, hasLeft = () => false): Promise<Admission> => {
      const admission = (await queue.enter(client, hasLeft)) ?? 'admitted'
      if (admission !== 'admitted') return admission
      // An error page is rendered several microtasks later.
      for (let count = 0; count < 10; count += 1) await Promise.resolve()
      clock.nowMs += 2
      steps.push(client)
      return admission
    }
    const flood = (client: string, length: number) =>
      Promise.all(Array.from({ length }, () => request(client)))
    expect(queue.enter('first', () => false)).toBeNull()
    return { clock, queue, steps, request, flood }
  }

  test('the render queue admits a request at once when it is idle again', async () => {
    const { queue, flood } = createBusyQueue()
    await flood('crawler', 2)
    for (let ticks = 0; ticks <= yieldTicks; ticks += 1) await setImmediate()
    expect(queue.enter('shopper', () => false)).toBeNull()
  })

  test('the render queue leaves several event loop ticks to other work between two pages', async () => {
    const { steps, request, flood } = createBusyQueue()
    const first = request('crawler')
    const rest = flood('crawler', 20)
    await first
    for (let ticks = 1; ticks < yieldTicks; ticks += 1) await setImmediate()
    expect(steps).toHaveLength(1)
    await rest
  })

  test.each([
    [20, 5],
    [1_000, 25],
  ])('after each %i ms of other work, the render queue renders %i pages', async (workMs, pages) => {
    const { clock, steps, flood } = createBusyQueue()
    const flooding = flood('crawler', 100)
    for (const slices of [1, 2, 3]) {
      clock.nowMs += workMs
      await setImmediate()
      expect(steps).toHaveLength(slices * pages)
    }
    await flooding
  })

  test('the render queue serves clients round robin', async () => {
    const { steps, flood } = createBusyQueue()
    await Promise.all([flood('crawler', 200), flood('shopper', 2)])
    expect(steps.slice(0, 5)).toEqual(['crawler', 'shopper', 'crawler', 'shopper', 'crawler'])
  })

  test('a full render queue rejects the newest requests of the client that has the most', async () => {
    const { queue, request, flood } = createBusyQueue()
    const crawler = flood('crawler', waitingMax + 1)
    const shopper = request('shopper')
    expect(queue.size).toBe(waitingMax)
    expect(await shopper).toBe('admitted')
    expect((await crawler).slice(-3)).toEqual(['admitted', 'overloaded', 'overloaded'])
  })

  test('the render queue stays within its size limit, however many clients there are', async () => {
    const { request } = createBusyQueue()
    const all = await Promise.all(Array.from({ length: waitingMax + 1 }, (_, client) => request(`${client}`)))
    expect(all.indexOf('overloaded')).toBe(waitingMax)
  })

  test('the render queue rejects a request that has waited too long', async () => {
    const { clock, request } = createBusyQueue()
    const waiting = request('shopper')
    clock.nowMs += waitMsMax + 1
    expect(await waiting).toBe('overloaded')
  })
})

describe('a crawled node', () => {
  const proxy = '192.0.2.1'
  const accept = 'text/html'
  const readMetric = async (app: TestNode, name: string): Promise<number> =>
    Number(new RegExp(`^souk_http_${name} (\\d+)`, 'm').exec((await fetchFrom(app, '/metrics')).text)?.[1])

  test('a busy node queues pages, the sitemap and unknown URLs, but not carts, checkouts, files or probes', async () => {
    const { app } = await stockedShop()
    const defers = async (path: string): Promise<boolean> => {
      const spy = vi.spyOn(RenderQueue.prototype, 'enter')
      await fetchFrom(app, path, { headers: { accept } })
      const isDeferred = spy.mock.calls.length > 0
      spy.mockRestore()
      return isDeferred
    }
    const deferred = [
      '/',
      '/products/lamp',
      '/suggestions?q=la',
      '/api/products',
      '/sitemap.xml',
      '/login',
      '/x',
    ]
    for (const path of [...deferred, '/cart', '/api/cart', '/checkout', '/drawings/x.svg', '/readyz']) {
      expect(await defers(path), path).toEqual(deferred.includes(path))
    }
    const searches = app.app.routes.filter(
      ({ spec }) => spec.cost !== 'free' && spec.cost.budget === 'search',
    )
    expect(new Set(searches.map(({ spec }) => spec.isDeferrable))).toEqual(new Set([true]))
  })

  test('a crawler that fills the render queue from one IPv6 /48 does not delay another client behind the same proxy', async () => {
    const { app } = await stockedShop({ http: { trustedProxies: trustedProxies.parse(proxy) } })
    const served: string[] = []
    const get = async (path: string, address: string) => {
      const response = await fetchFrom(app, path, {
        from: proxy,
        headers: { accept, 'x-forwarded-for': address },
      })
      if (response.status === 200) served.push(path)
      return response
    }
    const missesBefore = await readMetric(app, 'cache_misses_total')
    const crawler = Array.from({ length: waitingMax + 2 }, (_, number) =>
      get(
        number === 0 ? '/products/shirt' : '/products/lamp',
        `2001:db8:0:${(number % 256).toString(16)}00::1`,
      ),
    )
    const responses = await Promise.all([...crawler, get('/api/products/lamp', '2001:db8:1::1')])
    expect(served.indexOf('/api/products/lamp')).toBeOneOf([1, 2, 3])
    const shed = responses.filter(({ status }) => status === 503)
    expect(shed).toHaveLength(2)
    for (const { headers } of shed) expect(headers.has('retry-after')).toBe(true)
    expect((await readMetric(app, 'cache_misses_total')) - missesBefore).toBe(3)
  })

  test('a busy node does not render the pipelined requests of a client that has disconnected', async () => {
    const { app } = await stockedShop()
    const { port } = await listenLocally(app.app)
    onTestFinished(() => app.app.close())
    const socket = connect(port, '127.0.0.1').resume()
    const count = 60
    const requests = Array.from({ length: count }, (_, ref) => `GET /products/lamp?ref=${ref} HTTP/1.1`)
    socket.end(requests.map((line) => `${line}\r\nHost: shop.example\r\n\r\n`).join(''))
    await once(socket, 'close')
    await expect.poll(() => readMetric(app, 'requests_deferred')).toBe(0)
    const rendered = await readMetric(app, 'cache_misses_total')
    expect(rendered).toBeLessThan(count / 2)
    const abandoned = 'request_duration_seconds_count\\{.*status="499"\\}'
    expect(await readMetric(app, abandoned)).toBe(count - rendered)
  })
})

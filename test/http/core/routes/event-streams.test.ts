import { describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  heartbeatMs,
  replayEventsMax,
  replayLengthMax,
  replayLifetimeMs,
  sessionCheckMs,
  streamQueueSizeBytesMax,
  Channel,
  ChannelRegistry,
  StreamRegistry,
} from '#http/core/routes/event-streams.ts'
import { computeIpLimits } from '#http/core/server/rate-limits/ip-limits.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { asAdmin, fetchFrom, guest, startShop, stockedShop, type TestNode } from '#test/fixtures/shop.ts'

const listener = { kind: 'guest', address: '192.0.2.1', subject: 'u', isAuthorized: () => true } as const
const nothing = (): void => undefined

type Reader = {
  next(): Promise<string>
  /** Resolves to the next event that matches. */
  until(fits: RegExp): Promise<string>
  cancel(): Promise<void>
}

function createReader(body: ReadableStream<Uint8Array>): Reader {
  const reader = body.getReader()
  const next = async (): Promise<string> =>
    Buffer.from((await reader.read()).value ?? Buffer.from('the end')).toString()
  return {
    next,
    until: async (fits) => {
      let frame = await next()
      while (!fits.test(frame)) {
        if (frame === 'the end') throw new Error(`the stream ended without ${fits.source}`)
        frame = await next()
      }
      return frame
    },
    cancel: async () => await reader.cancel(),
  }
}

async function open({ app, url }: TestNode, path: string, headers = {}): Promise<Reader> {
  const response = await app.fetch(new Request(`${url}${path}`, { headers }))
  expect(response.status).toBe(200)
  expect(response.headers.get('content-type')).toBe('text/event-stream')
  expect(response.headers.get('souk-node')).toBe('n1')
  return createReader(response.body as ReadableStream<Uint8Array>)
}

const bearer = (token: string): { authorization: string } => ({ authorization: `Bearer ${token}` })

describe('streams', () => {
  test('event streams send a keep-alive every 15 s, and close soon after their session ends', async () => {
    vi.useFakeTimers()
    try {
      const streams = new StreamRegistry(computeIpLimits(1_000))
      let good = true
      const ended = vi.fn<() => void>()
      const stream = streams.open({ ...listener, isAuthorized: () => good }, ended)
      const reader = createReader(stream.body)
      await vi.advanceTimersByTimeAsync(heartbeatMs)
      expect(await reader.next()).toBe(': alive\n\n')
      good = false
      await vi.advanceTimersByTimeAsync(sessionCheckMs)
      expect(await reader.next()).toBe('the end')
      expect(ended.mock.calls.length).toBe(1)
      expect(streams.size).toBe(0)
      expect(vi.getTimerCount()).toBe(0)
    } finally {
      vi.useRealTimers()
    }
  })

  test('a client that reads its event stream too slowly is disconnected', () => {
    const streams = new StreamRegistry(computeIpLimits(1_000))
    const stream = streams.open(listener, nothing)
    const data = 'x'.repeat(streamQueueSizeBytesMax)
    stream.send({ id: null, event: 'cart', data })
    expect(streams.size).toBe(1)
    stream.send({ id: null, event: 'cart', data })
    expect(streams.size).toBe(0)
  })

  test('an event channel replays the events after a given id, or returns null if they are no longer buffered', () => {
    const channel = new Channel()
    const first = channel.newest
    for (let count = 0; count < replayEventsMax; count += 1) channel.publish('cart', String(count))
    expect(channel.since(first)).toHaveLength(replayEventsMax)
    expect(channel.since(channel.newest)).toEqual([])
    channel.publish('cart', 'one more')
    expect(channel.since(first)).toBeNull()
    for (const id of ['', 'x', `${first}9999`, first.replace('-', '-x')]) expect(channel.since(id)).toBeNull()
  })

  test('an event channel buffers fewer events if they are large, but always buffers the newest', () => {
    const channel = new Channel()
    const data = 'x'.repeat(replayLengthMax / 2)
    const ids = [0, 1, 2, 3].map(() => {
      channel.publish('cart', data)
      return channel.newest
    })
    expect(ids.map((id) => channel.since(id)?.length)).toEqual([undefined, 2, 1, 0])
    channel.publish('cart', data.repeat(3))
    expect(channel.since(ids[3] as string)).toHaveLength(1)
  })

  test('an event channel is not evicted while its stream is opening', () => {
    let nowMs = 0
    const channels = new ChannelRegistry(() => nowMs)
    const stop = vi.fn<() => void>()
    const channel = channels.get('u', () => stop)
    nowMs = replayLifetimeMs
    expect(channels.get('u', () => stop)).toBe(channel)
    nowMs += 1
    channels.touch('other')
    expect(stop).not.toHaveBeenCalled()
  })

  test('event channels without listeners are evicted after a while', () => {
    let nowMs = 0
    const channels = new ChannelRegistry(() => nowMs)
    const stop = vi.fn<() => void>()
    channels.get('u', () => stop)
    nowMs = replayLifetimeMs + 1
    channels.touch('other')
    expect(stop).toHaveBeenCalledTimes(1)
  })
})

test('a shopper’s event stream closes within a second of a logout at any node', async () => {
  const { apps } = await startShop({ nodes: 2 })
  const [n1, n2] = apps as [TestNode, TestNode]
  const { token } = await guest(n1)
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const events = await open(n1, '/api/events', bearer(token))
  expect(await events.next()).toContain('event: cart')
  await fetchFrom(n2, '/api/session', { method: 'DELETE', token })
  // The accounts module tests how soon a revocation arrives, in simulated time.
  await until('n1 knows', async () => (await fetchFrom(n1, '/api/session', { token })).status === 401)
  vi.advanceTimersByTime(sessionCheckMs)
  expect(await events.until(/^the end$/)).toBe('the end')
  expect(sessionCheckMs).toBeLessThan(1_000)
})

test('a shopper’s event stream continues when the shopper moves to another home server', async () => {
  const { apps } = await stockedShop({ nodes: 2 })
  const [n1, n2] = apps as [TestNode, TestNode]
  const { token, home } = await guest(n1)
  const events = await open(n1, '/api/events', bearer(token))
  expect(await events.next()).toContain('event: cart')
  const json = { draining: true }
  await fetchFrom(n1, `/api/admin/cluster/members/${home}`, { method: 'PATCH', headers: asAdmin, json })
  const next = home === 'n1' ? 'n2' : 'n1'
  await vi.waitFor(async () => {
    const { headers } = await fetchFrom(n2, '/api/cart', { token })
    expect(headers.get('souk-home')).toContain(next)
  }, 10_000)
  await fetchFrom(n2, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 7 } })
  await events.until(new RegExp(`event: cart\n.*"quantity":7.*"home":{"node":"${next}"`))
})

describe('events', () => {
  const parseId = (frame: string): string => /^id: (.*)$/m.exec(frame)?.[1] ?? ''

  test("a shopper's stream sends a cart snapshot, live events, and missed events on reconnect", async () => {
    const { app } = await stockedShop()
    const { token } = await guest(app)
    const headers = bearer(token)
    const stream = await open(app, '/api/events', headers)
    expect(await stream.next()).toMatch(/^id: \w+-0\nevent: cart\ndata: \{"user":.*"items":\[\]/)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const change = await stream.until(/"items":\[{"id":"[^"]+","variant":"[^"]+","sku":"LAMP"/)
    await stream.cancel()
    await fetchFrom(app, '/api/orders', { token, json: { hash: '*' }, headers: { 'idempotency-key': 'k' } })
    const again = await open(app, '/api/events', { ...headers, 'last-event-id': parseId(change) })
    await again.until(/event: order\ndata: .*"status":"placed"/)
    await again.cancel()
    const unknown = await open(app, '/api/events', { ...headers, 'last-event-id': 'other-7' })
    expect(await unknown.next()).toContain('event: cart')
    await unknown.cancel()
  })

  test('the cluster stream sends events, and closes when the node stops', async () => {
    const { app } = await stockedShop()
    const events = app.host.parts.clusterEvents
    const tell = (sentence: string): void => events.record({ kind: 'trouble', node: 'n1', sentence })
    tell('The first.')
    const headers = { accept: 'text/event-stream' }
    const stream = await open(app, '/api/cluster/events', headers)
    const first = await stream.until(/"sentence":"The first\."/)
    tell('The second.')
    expect(await stream.next()).toContain('"sentence":"The second."')
    const since = await open(app, '/api/cluster/events', { ...headers, 'last-event-id': parseId(first) })
    expect(await since.next()).toContain('"sentence":"The second."')
    const { json } = await fetchFrom(app, `/api/cluster/events?after=${parseId(first)}`)
    expect(json['items']).toEqual([
      { at: expect.any(String), kind: 'trouble', node: 'n1', sentence: 'The second.' },
    ])
    const newest = await fetchFrom(app, '/api/cluster/events?limit=1')
    expect(newest.json).toEqual(json)
    await app.app.close()
    expect(await stream.next()).toBe('the end')
    expect((await fetchFrom(app, '/api/cluster/events', { headers })).status).toBe(503)
  })

  test('a user can open only a limited number of event streams, and a HEAD request opens none', async () => {
    const { app } = await stockedShop()
    const { token } = await guest(app)
    const headers = bearer(token)
    for (let count = 0; count < 20; count += 1)
      expect((await fetchFrom(app, '/api/events', { method: 'HEAD', headers })).status).toBe(200)
    const streams = []
    for (let count = 0; count < 16; count += 1) streams.push(await open(app, '/api/events', headers))
    const refused = await fetchFrom(app, '/api/events', { headers })
    expect(refused.status).toBe(429)
    expect(refused.headers.get('retry-after')).toBe('60')
    for (const stream of streams) await stream.cancel()
    const free = await open(app, '/api/events', headers)
    await free.cancel()
  })
})

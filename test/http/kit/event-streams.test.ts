import { describe, expect, test, vi } from 'vitest'
import { addressLimits } from '../../../http/guard/address-limits.ts'
import {
  heartbeatMs,
  replayEventsMax,
  replayLengthMax,
  replayLifetimeMs,
  sessionCheckMs,
  streamQueueSizeBytesMax,
} from '../../../http/kit/limits.ts'
import { Channel, Channels, Streams } from '../../../http/kit/event-streams.ts'
import { asAdmin, ask, guest, startShop, stockedShop } from '../../worlds/shop.ts'
import type { Door } from '../../worlds/shop.ts'

const listener = { kind: 'guest', address: '192.0.2.1', subject: 'u', isGood: () => true } as const
const nothing = (): void => undefined

type Reader = {
  next(): Promise<string>
  /** The first that fits, of those that are to come. */
  until(fits: RegExp): Promise<string>
  cancel(): Promise<void>
}

function readerOf(body: ReadableStream<Uint8Array>): Reader {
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

async function open({ door, url }: Door, path: string, headers = {}): Promise<Reader> {
  const response = await door.fetch(new Request(`${url}${path}`, { headers }))
  expect([response.status, response.headers.get('content-type')]).toEqual([200, 'text/event-stream'])
  expect(response.headers.get('souk-node')).toBe('n1')
  return readerOf(response.body as ReadableStream<Uint8Array>)
}

const bearer = (token: string): { authorization: string } => ({ authorization: `Bearer ${token}` })

describe('streams', () => {
  test('have a heartbeat of 15 s, and end soon after their session', async () => {
    vi.useFakeTimers()
    try {
      const streams = new Streams(addressLimits(1_000))
      let good = true
      const ended = vi.fn<() => void>()
      const stream = streams.open({ ...listener, isGood: () => good }, ended)
      const reader = readerOf(stream.body)
      await vi.advanceTimersByTimeAsync(heartbeatMs)
      expect(await reader.next()).toBe(': alive\n\n')
      good = false
      await vi.advanceTimersByTimeAsync(sessionCheckMs)
      expect(await reader.next()).toBe('the end')
      expect([ended.mock.calls.length, streams.size, vi.getTimerCount()]).toEqual([1, 0, 0])
    } finally {
      vi.useRealTimers()
    }
  })

  test('a client that reads too slowly is cut off', () => {
    const streams = new Streams(addressLimits(1_000))
    const stream = streams.open(listener, nothing)
    const data = 'x'.repeat(streamQueueSizeBytesMax)
    stream.send({ id: null, event: 'cart', data })
    expect(streams.size).toBe(1)
    stream.send({ id: null, event: 'cart', data })
    expect(streams.size).toBe(0)
  })

  test('a channel remembers a few events, and says when it can’t tell', () => {
    const channel = new Channel()
    const first = channel.newest
    for (let count = 0; count < replayEventsMax; count += 1) channel.publish('cart', String(count))
    expect(channel.since(first)).toHaveLength(replayEventsMax)
    expect(channel.since(channel.newest)).toEqual([])
    channel.publish('cart', 'one more')
    expect(channel.since(first)).toBeNull()
    for (const id of ['', 'x', `${first}9999`, first.replace('-', '-x')]) expect(channel.since(id)).toBeNull()
  })

  test('a channel remembers less of large events, and always the newest', () => {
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

  test('a channel stays while a stream that asked for it begins', () => {
    let nowMs = 0
    const channels = new Channels(() => nowMs)
    const stop = vi.fn<() => void>()
    const channel = channels.get('u', () => stop)
    nowMs = replayLifetimeMs
    expect(channels.get('u', () => stop)).toBe(channel)
    nowMs += 1
    channels.touched('other')
    expect(stop).not.toHaveBeenCalled()
  })

  test('channels without streams are forgotten after a while', () => {
    let nowMs = 0
    const channels = new Channels(() => nowMs)
    const stop = vi.fn<() => void>()
    channels.get('u', () => stop)
    nowMs = replayLifetimeMs + 1
    channels.touched('other')
    expect(stop).toHaveBeenCalledTimes(1)
  })
})

test('the stream of a session that was logged off, at any node, ends within a second', async () => {
  const { doors } = await startShop({ nodes: 2 })
  const [n1, n2] = doors as [Door, Door]
  const { token } = await guest(n1)
  const events = await open(n1, '/api/events', bearer(token))
  expect(await events.next()).toContain('event: cart')
  await ask(n2, '/api/session', { method: 'DELETE', token })
  const beganAtMs = performance.now()
  await events.until(/^the end$/)
  expect(performance.now() - beganAtMs).toBeLessThan(2 * sessionCheckMs)
})

test('the stream of a user who gets another home goes on', async () => {
  const { doors } = await stockedShop({ nodes: 2 })
  const [n1, n2] = doors as [Door, Door]
  const { token, home } = await guest(n1)
  const events = await open(n1, '/api/events', bearer(token))
  expect(await events.next()).toContain('event: cart')
  const json = { draining: true }
  await ask(n1, `/api/admin/cluster/members/${home}`, { method: 'PATCH', headers: asAdmin, json })
  const next = home === 'n1' ? 'n2' : 'n1'
  await vi.waitFor(async () => {
    const { headers } = await ask(n2, '/api/cart', { token })
    expect(headers.get('souk-home')).toContain(next)
  }, 10_000)
  await ask(n2, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 7 } })
  await events.until(new RegExp(`event: cart\n.*"quantity":7.*"home":{"node":"${next}"`))
})

describe('events', () => {
  const idOf = (frame: string): string => /^id: (.*)$/m.exec(frame)?.[1] ?? ''

  test('the cart as it is, then what happens, and what was missed', async () => {
    const { door } = await stockedShop()
    const { token } = await guest(door)
    const headers = bearer(token)
    const stream = await open(door, '/api/events', headers)
    expect(await stream.next()).toMatch(/^id: \w+-0\nevent: cart\ndata: \{"user":.*"items":\[\]/)
    await ask(door, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const change = await stream.until(/"items":\[{"sku":"LAMP"/)
    await stream.cancel()
    await ask(door, '/api/orders', { token, json: { hash: '*' }, headers: { 'idempotency-key': 'k' } })
    const again = await open(door, '/api/events', { ...headers, 'last-event-id': idOf(change) })
    await again.until(/event: order\ndata: .*"status":"placed"/)
    await again.cancel()
    const unknown = await open(door, '/api/events', { ...headers, 'last-event-id': 'other-7' })
    expect(await unknown.next()).toContain('event: cart')
    await unknown.cancel()
  })

  test('of the cluster; ended when the node stops', async () => {
    const { door } = await stockedShop()
    const events = door.host.parts.clusterEvents
    const tell = (sentence: string): void => events.tell({ kind: 'trouble', node: 'n1', sentence })
    tell('The first.')
    const headers = { accept: 'text/event-stream' }
    const stream = await open(door, '/api/cluster/events', headers)
    const first = await stream.until(/"sentence":"The first\."/)
    tell('The second.')
    expect(await stream.next()).toContain('"sentence":"The second."')
    const since = await open(door, '/api/cluster/events', { ...headers, 'last-event-id': idOf(first) })
    expect(await since.next()).toContain('"sentence":"The second."')
    const { json } = await ask(door, `/api/cluster/events?after=${idOf(first)}`)
    expect(json['items']).toEqual([
      { at: expect.any(String), kind: 'trouble', node: 'n1', sentence: 'The second.' },
    ])
    const newest = await ask(door, '/api/cluster/events?limit=1')
    expect(newest.json).toEqual(json)
    await door.door.close()
    expect(await stream.next()).toBe('the end')
    expect((await ask(door, '/api/cluster/events', { headers })).status).toBe(503)
  })

  test('a user has a bounded number of streams, and HEAD opens none', async () => {
    const { door } = await stockedShop()
    const { token } = await guest(door)
    const headers = bearer(token)
    for (let count = 0; count < 20; count += 1)
      expect((await ask(door, '/api/events', { method: 'HEAD', headers })).status).toBe(200)
    const streams = []
    for (let count = 0; count < 16; count += 1) streams.push(await open(door, '/api/events', headers))
    const refused = await ask(door, '/api/events', { headers })
    expect([refused.status, refused.headers.get('retry-after')]).toEqual([429, '60'])
    for (const stream of streams) await stream.cancel()
    const free = await open(door, '/api/events', headers)
    await free.cancel()
  })
})

/** Deliberately slow clients (Slowloris) over real sockets must not affect other clients. */

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import type { HttpOptions } from '#http/core/context.ts'
import { defaultTimeouts } from '#http/core/limits.ts'
import { ConnectionLimiter } from '#http/core/server/connection-limiter.ts'
import type { HttpServer } from '#http/core/server/server.ts'
import { trustedProxies } from '#server/flags/flag-values.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  adminToken,
  asAdmin,
  fetchFrom,
  lamp,
  stockedShop,
  type TestNode,
  type TestShop,
} from '#test/fixtures/shop.ts'
import { hourMs } from '#util/durations.ts'

/**
 * Bodies and responses time out by `nowMs`, which only the tests advance. Node.js times the headers itself,
 * so that timeout is out of reach, except in its own test.
 */
const timeouts = { ...defaultTimeouts, headersMs: hourMs, lingerMs: 100, checkIntervalMs: 10 }

let nowMs = 0
let shop: TestShop
let server: HttpServer
const sockets: Socket[] = []
const app = (): TestNode => shop.app

async function open(http: Partial<HttpOptions>): Promise<void> {
  shop = await stockedShop({ http: { timeouts, monotonicMs: () => nowMs, ...http } })
  server = await listenLocally(app().app)
}
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy()
  await app().app.close()
})

/** Sends raw bytes, and collects the server's output until the connection closes or is reset. */
function send(request: string): { socket: Socket; response: Promise<string> } {
  const socket = connect(server.port, '127.0.0.1')
  socket.write(request)
  sockets.push(socket)
  socket.on('error', () => undefined)
  let response = ''
  socket.setEncoding('utf8').on('data', (chunk: string) => (response += chunk))
  return { socket, response: new Promise((resolve) => socket.once('close', () => resolve(response))) }
}
const head = (path: string, sizeBytes: number, ...more: string[]): string =>
  [
    `POST ${path} HTTP/1.1`,
    'Host: shop.example',
    'Content-Type: application/json',
    `Content-Length: ${sizeBytes}`,
    ...more,
    '\r\n',
  ].join('\r\n')
const becomeGuest = async (): Promise<number> => {
  const response = await send(`${head('/api/guests', 2, 'Connection: close')}{}`).response
  return Number(response.slice(9, 12))
}
/** Reads an HTTP metric by its suffix: `connections` for `souk_http_connections`. */
async function metric(name: string): Promise<number> {
  const { text: metrics } = await fetchFrom(app(), '/metrics')
  return Number(new RegExp(`^souk_http_${name} (\\d+)$`, 'm').exec(metrics)?.[1])
}
async function untilMetric(name: string, wanted: number): Promise<void> {
  await expect.poll(async () => [name, await metric(name)]).toEqual([name, wanted])
}

/** Creates a product whose description has 100,000 characters. */
async function putLarge(number: number, character = 'x'): Promise<void> {
  const variants = lamp.variants.map((variant) => ({ ...variant, sku: `LARGE-${number}` }))
  const json = { ...lamp, variants, description: character.repeat(100_000) }
  const path = `/api/admin/products/large-${number}`
  expect((await fetchFrom(app(), path, { method: 'PUT', headers: asAdmin, json })).status).toBe(200)
}

/** Advances the time, and waits until the server has checked its timeouts. */
async function advance(durationMs: number): Promise<void> {
  const sweep = vi.spyOn(ConnectionLimiter.prototype, 'sweep')
  onTestFinished(() => sweep.mockRestore())
  sweep.mockClear()
  nowMs += durationMs
  await expect.poll(() => sweep.mock.calls.length, { interval: timeouts.checkIntervalMs }).toBeGreaterThan(0)
}

/** Sends a chunk on each connection, and waits until the server has read all that was sent. */
async function deliver(clients: readonly { socket: Socket }[], chunk: string): Promise<void> {
  for (const { socket } of clients) socket.write(chunk)
  const sentBytes = sockets.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0)
  await untilMetric('received_bytes_total', sentBytes)
}

test('a request whose body arrives very slowly does not count as in flight, and times out', async () => {
  await open({})
  const slow = Array.from({ length: 100 }, () => send(`${head('/api/session', 60_000)}{`))
  await untilMetric('bodies_coming', slow.length)
  expect(await metric('requests_in_flight')).toBe(0)
  expect(await becomeGuest()).toBe(201)
  for (let count = 0; count < 4; count += 1) {
    await advance(timeouts.bodyMs / 4)
    await deliver(slow, ' ')
  }
  expect(await metric('bodies_coming')).toBe(slow.length)
  await advance(1)
  expect(await metric('bodies_coming')).toBe(0)
  const responses = await Promise.all(slow.map(({ response }) => response))
  for (const response of responses) {
    expect(response).toMatch(/^HTTP\/1\.1 408 Request Timeout\r\n/)
    expect(response).toContain('/problems/too-slow')
  }
  expect(shop.logged.filter(({ level }) => level === 'warn')).toMatchObject([
    { data: { count: 1, address: '127.0.0.1' } },
  ])
})

test('a request with an unfinished body of the maximum size does not count as in flight', async () => {
  await open({})
  const sizeBytes = 64 * 1024
  const chunked = head('/api/session', 0).replace('Content-Length: 0', 'Transfer-Encoding: chunked')
  const request = `${chunked}${sizeBytes.toString(16)}\r\n${' '.repeat(sizeBytes)}\r\n`
  const full = send(request)
  await untilMetric('received_bytes_total', request.length)
  expect(await metric('bodies_coming')).toBe(1)
  expect(await metric('requests_in_flight')).toBe(0)
  // One more byte exceeds the limit, and is rejected immediately.
  full.socket.write('1\r\n \r\n')
  expect(await full.response).toMatch(/^HTTP\/1\.1 413 /)
})

test('a body that arrives in two parts is read whole', async () => {
  await open({})
  const { socket, response } = send(`${head('/api/guests', 2, 'Connection: close')}{`)
  await untilMetric('bodies_coming', 1)
  socket.write('}')
  expect(await response).toMatch(/^HTTP\/1.1 201 /)
})

test('unfinished request bodies are limited per IP address, but a body that arrives with its headers is exempt', async () => {
  // The limit is half the number of shoppers.
  await open({ shoppersPerAddress: 4 })
  const slow = [send(head('/api/session', 9)), send(head('/api/session', 9))]
  await untilMetric('bodies_coming', 2)
  expect(await send(head('/api/session', 9)).response).toMatch(/^HTTP\/1\.1 429 [\s\S]*too-many-requests/)
  expect(await becomeGuest()).toBe(201)
  slow[0]?.socket.write('{"a":"b"}')
  await untilMetric('bodies_coming', 1)
  const late = send(head('/api/guests', 2, 'Connection: close'))
  await untilMetric('bodies_coming', 2)
  late.socket.write('{}')
  expect(await late.response).toMatch(/^HTTP\/1\.1 201 /)
})

test('a large body is streamed to the app, and an aborted body logs no error', async () => {
  await open({})
  const lines = Array.from({ length: 3_000 }, (_, index) =>
    JSON.stringify({ handle: `p-${index}`, title: 'x'.repeat(60) }),
  )
  const body = lines.join('\n')
  const headers = { authorization: `Bearer ${adminToken}`, 'content-type': 'application/jsonl' }
  const url = `http://127.0.0.1:${server.port}/api/admin/import?dryRun=true`
  const response = await fetch(url, { method: 'POST', headers, body })
  expect(response.status).toBe(200)
  expect(body.length).toBeGreaterThan(200_000)
  expect(await response.json()).toMatchObject({ created: 0 })
  const { socket } = send(`${head('/api/session', 100)}{`)
  await untilMetric('bodies_coming', 1)
  socket.destroy()
  await untilMetric('bodies_coming', 0)
  expect(await metric('requests_in_flight')).toBe(0)
  expect(await becomeGuest()).toBe(201)
  expect(shop.logged.filter(({ level }) => level === 'error')).toEqual([])
})

test('an import may exceed the body timeout while it keeps the minimum throughput', async () => {
  await open({ timeouts: { ...timeouts, importWindowMs: timeouts.bodyMs } })
  const path = '/api/admin/import?dryRun=true'
  const importHead = (sizeBytes: number): string =>
    head(path, sizeBytes, `Authorization: Bearer ${adminToken}`, 'Connection: close').replace(
      'application/json',
      'application/jsonl',
    )
  const slow = send(importHead(100_000))
  await untilMetric('bodies_coming', 1)
  await deliver([slow], ' ')
  await advance(timeouts.bodyMs)
  expect(await slow.response).toMatch(/^HTTP\/1\.1 408 /)
  // Each chunk is the minimum for one window.
  const chunk = `${' '.repeat((timeouts.importBytesPerSecondMin * timeouts.bodyMs) / 1_000 - 1)}\n`
  const chunks = 5
  const steady = send(importHead(chunk.length * chunks))
  await untilMetric('bodies_coming', 1)
  for (let count = 1; count < chunks; count += 1) {
    await deliver([steady], chunk)
    await advance(timeouts.bodyMs)
  }
  steady.socket.write(chunk)
  expect(await steady.response).toMatch(/^HTTP\/1\.1 200 /)
})

test('incomplete headers time out', async () => {
  await open({ timeouts: { ...timeouts, headersMs: 100 } })
  const { socket, response } = send('GET / HTTP/1.1\r\nHost: shop.exa')
  expect(await response).toBe('')
  expect(socket.destroyed).toBe(true)
  expect(await send('').response).toBe('')
})

test('a client that never reads its responses is disconnected', async () => {
  await open({})
  await putLarge(0)
  // Without a `data` listener, the socket reads nothing.
  const socket = connect(server.port, '127.0.0.1')
  sockets.push(socket)
  socket.write('GET /api/products/large-0 HTTP/1.1\r\nHost: shop.example\r\n\r\n'.repeat(120))
  const readLog = async (): Promise<string | undefined> => {
    await advance(hourMs)
    return shop.logged.at(-1)?.message
  }
  await expect.poll(readLog).toContain('did not read the responses')
})

test('a slow reader gets the whole response, even if it is a single write', async () => {
  await open({})
  // More than the kernel's socket buffers hold. A page is limited in characters, so each takes three bytes.
  for (let number = 0; number < 34; number += 1) await putLarge(number, '€')
  const socket = connect(server.port, '127.0.0.1')
  sockets.push(socket)
  socket.write('GET /api/products?limit=200 HTTP/1.1\r\nHost: shop.example\r\nConnection: close\r\n\r\n')
  await once(socket, 'readable')
  // The first check may still see progress.
  for (let count = 0; count < 3; count += 1) await advance(2 * timeouts.responseMs)
  expect((await buffer(socket)).length).toBeGreaterThan(10_000_000)
})

test('connections are limited per IP address, except for a trusted proxy', async () => {
  await open({ shoppersPerAddress: 3, trustedProxies: trustedProxies.parse('127.0.0.2') })
  const idle = [send(''), send(''), send('')]
  await Promise.all(idle.map(({ socket }) => once(socket, 'connect')))
  expect(await send('GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n').response).toBe('')
  expect(shop.logged.at(-1)).toMatchObject({ level: 'warn', data: { address: '127.0.0.1' } })
  const other = Array.from({ length: 5 }, () => {
    const socket = connect({ port: server.port, host: '127.0.0.1', localAddress: '127.0.0.2' })
    sockets.push(socket)
    return socket
  })
  await Promise.all(other.map((socket) => once(socket, 'connect')))
  other.at(-1)?.write('GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n')
  expect(await text(other.at(-1) as Socket)).toMatch(/^HTTP\/1\.1 200 /)
  await untilMetric('connections', idle.length + other.length - 1)
  idle[0]?.socket.destroy()
  await untilMetric('connections', idle.length + other.length - 2)
  expect(await send('GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n').response).toMatch(
    / 200 /,
  )
})

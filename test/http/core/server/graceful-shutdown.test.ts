/** Graceful shutdown, as clients on keep-alive connections see it. */

import { once } from 'node:events'
import { Agent, createServer, request, type IncomingMessage, type ServerResponse } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { defaultTimeouts } from '#http/core/limits.ts'
import { ClientIpResolver } from '#http/core/server/client-ip.ts'
import { ConnectionLimiter } from '#http/core/server/connection-limiter.ts'
import { GracefulShutdown, createResponseClass } from '#http/core/server/graceful-shutdown.ts'
import { trustedProxies } from '#server/flags/flag-values.ts'

const quiet = (): void => undefined
const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet }

type Setup = {
  readonly closing: GracefulShutdown
  readonly connections: ConnectionLimiter
  readonly port: number
  readonly send: (path: string) => Promise<IncomingMessage>
  readonly close: () => Promise<void>
}

/** Starts a server and a client with one connection. `handler` receives each request. */
async function setUp(handler: (response: ServerResponse) => void): Promise<Setup> {
  const clientIps = new ClientIpResolver(
    { trustedProxies: trustedProxies.parse('192.0.2.1'), isPublicUrlSecure: false },
    logger,
  )
  const connections = new ConnectionLimiter({ clientIps, logger }, 100, defaultTimeouts, () =>
    performance.now(),
  )
  const closing = new GracefulShutdown()
  const server = createServer(
    { ServerResponse: createResponseClass(closing, (_, headers = {}) => headers) },
    (_request, response) => handler(response),
  )
  server.on('connection', (socket) => connections.add(socket))
  server.on('connection', (socket) => closing.track(socket))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => agent.destroy())
  const send = async (path: string): Promise<IncomingMessage> => {
    const [response] = (await once(request({ port, path, agent }).end(), 'response')) as [IncomingMessage]
    await once(response.resume(), 'end')
    return response
  }
  return { closing, connections, port, send, close: async () => await closing.close(server) }
}

test('during a shutdown, the next request on an open connection is served with Connection: close', async () => {
  const { connections, send, close } = await setUp((response) => response.end('yes'))
  expect((await send('/one')).headers.connection).toBe('keep-alive')
  const closed = close()
  const last = await send('/two')
  expect(last.statusCode).toBe(200)
  expect(last.headers.connection).toBe('close')
  await closed
  expect(connections.size).toBe(0)
})

test('a request that arrived before the shutdown also gets Connection: close', async () => {
  const waiting = Promise.withResolvers<ServerResponse>()
  const { closing, send, close } = await setUp(waiting.resolve)
  const pending = send('/slow')
  const response = await waiting.promise
  closing.leave()
  response.end('yes')
  expect((await pending).headers.connection).toBe('close')
  await close()
})

test('a connection that never sent a request does not delay the shutdown', async () => {
  const { connections, port, close } = await setUp((response) => response.end())
  const silent = connect(port, '127.0.0.1')
  await once(silent, 'connect')
  await expect.poll(() => connections.size, { timeout: 10_000 }).toBe(1)
  const ended = once(silent.resume(), 'close')
  await close()
  await ended
})

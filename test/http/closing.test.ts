/** A closing node, as clients on open connections see it. */
import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { Closing, responsesOf } from '../../http/closing.ts'
import { Clients } from '../../http/guard/clients.ts'
import { Connections } from '../../http/guard/connections.ts'
import { patience } from '../../http/kit/limits.ts'
import { trustedProxies } from '../../node/process/trusted-proxies.ts'

const quiet = (): void => undefined
const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet }

type Place = {
  readonly closing: Closing
  readonly connections: Connections
  readonly port: number
  readonly ask: (path: string) => Promise<IncomingMessage>
  readonly close: () => Promise<void>
}

/** A server with one client, which has one connection. `answer` is called with each request. */
async function place(answer: (response: ServerResponse) => void): Promise<Place> {
  const clients = new Clients(
    { trustedProxies: trustedProxies.parse('192.0.2.1'), isPublicUrlSecure: false },
    logger,
  )
  const connections = new Connections({ clients, logger }, 100, patience)
  const closing = new Closing(connections)
  const server = createServer({ ServerResponse: responsesOf(closing) }, (_request, response) =>
    answer(response),
  )
  server.on('connection', (socket) => connections.add(socket))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => agent.destroy())
  const ask = async (path: string): Promise<IncomingMessage> => {
    const [response] = (await once(request({ port, path, agent }).end(), 'response')) as [IncomingMessage]
    await once(response.resume(), 'end')
    return response
  }
  return { closing, connections, port, ask, close: async () => await closing.close(server) }
}

test('a client with more to ask is answered once more, and told to go elsewhere', async () => {
  const { connections, ask, close } = await place((response) => response.end('yes'))
  expect((await ask('/one')).headers.connection).toBe('keep-alive')
  const closed = close()
  const last = await ask('/two')
  expect([last.statusCode, last.headers.connection]).toEqual([200, 'close'])
  await closed
  expect(connections.size).toBe(0)
})

test('so is one whose request came before', async () => {
  const waiting = Promise.withResolvers<ServerResponse>()
  const { closing, ask, close } = await place(waiting.resolve)
  const asked = ask('/slow')
  const response = await waiting.promise
  closing.leave()
  response.end('yes')
  expect((await asked).headers.connection).toBe('close')
  await close()
})

test('a connection on which nothing was asked holds nobody up', async () => {
  const { connections, port, close } = await place((response) => response.end())
  const silent = connect(port, '127.0.0.1')
  await once(silent, 'connect')
  await expect.poll(() => connections.size, { timeout: 10_000 }).toBe(1)
  const ended = once(silent.resume(), 'close')
  await close()
  await ended
})

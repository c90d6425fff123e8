// @module-tag deadlines

/**
 * The port that the nodes of one machine share: which nodes serve it, and what a client sees when one stops.
 */

import { once } from 'node:events'
import { createServer, request, type IncomingMessage } from 'node:http'
import { connect, createServer as createNetServer, type Server } from 'node:net'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { HttpServer } from '#http/core/server/server.ts'
import { SharedPort, pollIntervalMs, type Address } from '#http/core/server/shared-port.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { startShop, type TestNode, type TestShop } from '#test/fixtures/shop.ts'
import { linux, needs } from '#test/harness/requirements.ts'

const canShare = linux.isMet

type Machine = {
  shop: TestShop
  apps: TestNode[]
  address: Address
  share: (app: TestNode) => Promise<HttpServer>
}

/** Nodes of one machine, with a free port to share. */
async function machine(reusePort: boolean, nodes: number): Promise<Machine> {
  const base = await claimBasePort()
  const shop = await startShop({ nodes })
  const address = { host: '127.0.0.1', port: base.port }
  onTestFinished(async () => {
    await Promise.all(shop.apps.map(async ({ app }) => await app.close()))
    await base.release()
  })
  const share = async ({ app }: TestNode): Promise<HttpServer> => {
    const server = await listenLocally(app)
    server.share(address, reusePort)
    return server
  }
  return { shop, apps: shop.apps, address, share }
}

/** Returns the node that responds on a new connection, or the error code if none does. */
async function probe({ port }: Address): Promise<string> {
  const outgoing = request({ host: '127.0.0.1', port, path: '/healthz', agent: false }).end()
  try {
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
    response.resume()
    return String(response.headers['souk-node'])
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code)
  }
}

async function probeMany(address: Address, count: number): Promise<string[]> {
  const names = await Promise.all(Array.from({ length: count }, async () => await probe(address)))
  return [...new Set(names)].sort()
}

describe('with SO_REUSEPORT', needs(linux), () => {
  test('all ready nodes of a machine serve the shared port', async () => {
    const { apps, address, share } = await machine(true, 3)
    const [n1, , n3] = apps as [TestNode, TestNode, TestNode]
    const { cluster } = n3.node
    const ready = cluster.ready.bind(cluster)
    cluster.ready = () => ({ ready: false, reason: 'starting', isRemoved: false })
    for (const app of apps) await share(app)
    await until('both respond', async () => (await probeMany(address, 40)).join() === 'n1,n2')
    cluster.ready = ready
    await until('all respond', async () => (await probeMany(address, 40)).join() === 'n1,n2,n3')
    await n1.app.close()
    expect(await probeMany(address, 40)).toEqual(['n2', 'n3'])
  })

  test('a removed node closes its connections at the shared port, also that of an event stream', async () => {
    const { apps, address, share } = await machine(true, 1)
    await share(apps[0]!)
    await until('it responds', async () => (await probe(address)) === 'n1')
    const closed = await Promise.all(
      ['/healthz', '/api/cluster/events'].map(async (path) => {
        const socket = connect(address.port, address.host)
        socket.write(`GET ${path} HTTP/1.1\r\nHost: shop.test\r\n\r\n`)
        expect(String((await once(socket, 'data'))[0])).toMatch(/^HTTP\/1.1 200/)
        return { socket: socket.resume() }
      }),
    )
    apps[0]!.node.cluster.ready = () => ({ ready: false, reason: 'was removed', isRemoved: true })
    await until('both are closed', () => closed.every(({ socket }) => socket.closed), 20_000)
    expect(await probe(address)).toBe('ECONNREFUSED')
  })
})

test('close() resolves only when the port is closed, also on a second call', async () => {
  const base = await claimBasePort()
  onTestFinished(base.release)
  const listeners: Server[] = []
  const createListener = (): Server => {
    const listener = createNetServer()
    listeners.push(listener)
    return listener
  }
  const quiet = (): void => undefined
  const port = new SharedPort({
    address: { host: '127.0.0.1', port: base.port },
    createListener,
    isReady: () => true,
    isRemoved: () => false,
    closeIdleConnections: quiet,
    logger: { debug: quiet, info: quiet, warn: quiet, error: quiet },
    reusePort: false,
  })
  port.start()
  await until('it listens', () => listeners[0]?.listening)
  void port.close()
  await port.close()
  expect(listeners.map(({ listening }) => listening)).toEqual([false])
})

describe('without SO_REUSEPORT', () => {
  test('another node takes over the shared port when the listening node stops, and logs that', async () => {
    const { shop, apps, address, share } = await machine(false, 2)
    const [n1, n2] = apps as [TestNode, TestNode]
    await share(n1)
    await until('n1 serves', async () => (await probe(address)) === 'n1')
    await share(n2)
    await until('n2 has seen it', () => shop.logged.some(({ message }) => message.includes('takes over')))
    expect(await probeMany(address, 10)).toEqual(['n1'])
    // The first poll after the port is free must take it.
    const polls = vi.spyOn(SharedPort.prototype, 'start')
    onTestFinished(() => polls.mockRestore())
    await n1.app.close()
    polls.mockClear()
    await until('a poll of n2 has ended', () => polls.mock.calls.length >= 2)
    expect(await probe(address)).toBe('n2')
    expect(pollIntervalMs).toBeLessThan(1_000)
  })

  test('if another program holds the shared port, the nodes log that once and keep running', async () => {
    const { shop, apps, address, share } = await machine(canShare, 1)
    const foreignServer = createServer((_request, response) => response.end('hello')).listen(
      address.port,
      '127.0.0.1',
    )
    await once(foreignServer, 'listening')
    const own = await share(apps[0] as TestNode)
    const warnings = (): object[] => shop.logged.filter(({ message }) => message.includes('another process'))
    await until('it is named', () => warnings().length > 0)
    expect(await probe(own)).toBe('n1')
    foreignServer.close()
    await until('n1 serves', async () => (await probe(address)) === 'n1')
    expect(warnings()).toMatchObject([{ level: 'warn', data: { shop: `127.0.0.1:${address.port}` } }])
  })
})

/** The address that the nodes of one machine have together: who answers there, and what a client sees when one ends. */
import { createServer, request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { createServer as createNetServer } from 'node:net'
import type { Server } from 'node:net'
import { once } from 'node:events'
import { describe, expect, onTestFinished, test } from 'vitest'
import { SharedPort } from '../../http/shared-port.ts'
import type { Address } from '../../http/shared-port.ts'
import type { HttpServer } from '../../http/server.ts'
import { until } from '../worlds/real-cluster.ts'
import { startShop } from '../worlds/shop.ts'
import type { Door, Shop } from '../worlds/shop.ts'
import { claimBasePort } from '../worlds/ports.ts'
import { linux, needs } from '../harness/requirements.ts'

const canShare = linux.isMet

type Machine = {
  shop: Shop
  doors: Door[]
  address: Address
  share: (door: Door) => Promise<HttpServer>
}

/** Nodes of one machine, with a free port to share. */
async function machine(reusePort: boolean, nodes: number): Promise<Machine> {
  const base = await claimBasePort()
  const shop = await startShop({ nodes })
  const address = { host: '127.0.0.1', port: base.port }
  onTestFinished(async () => {
    await Promise.all(shop.doors.map(async ({ door }) => await door.close()))
    await base.release()
  })
  const share = async ({ door }: Door): Promise<HttpServer> => {
    const server = await door.listen('127.0.0.1', 0)
    server.share(address, reusePort)
    return server
  }
  return { shop, doors: shop.doors, address, share }
}

/** The server that answers a request on a new connection; the error's code when none does. */
async function answering({ port }: Address): Promise<string> {
  const asked = request({ host: '127.0.0.1', port, path: '/healthz', agent: false }).end()
  try {
    const [answer] = (await once(asked, 'response')) as [IncomingMessage]
    answer.resume()
    return String(answer.headers['souk-node'])
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code)
  }
}

async function answeringNow(address: Address, count: number): Promise<string[]> {
  const names = await Promise.all(Array.from({ length: count }, async () => await answering(address)))
  return [...new Set(names)].sort()
}

describe('where several may listen', needs(linux), () => {
  test('all nodes that are ready serve the address', async () => {
    const { doors, address, share } = await machine(true, 3)
    const [n1, , n3] = doors as [Door, Door, Door]
    const { cluster } = n3.replica
    const ready = cluster.ready.bind(cluster)
    cluster.ready = () => ({ ready: false, reason: 'starting' })
    for (const door of doors) await share(door)
    await until('both answer', async () => (await answeringNow(address, 40)).join() === 'n1,n2')
    cluster.ready = ready
    await until('all answer', async () => (await answeringNow(address, 40)).join() === 'n1,n2,n3')
    await n1.door.close()
    expect(await answeringNow(address, 40)).toEqual(['n2', 'n3'])
  })
})

test('whoever closes it waits until the port is closed, also the second time', async () => {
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
    logger: { debug: quiet, info: quiet, warn: quiet, error: quiet },
    reusePort: false,
  })
  port.start()
  await until('it listens', () => listeners[0]?.listening)
  void port.close()
  await port.close()
  expect(listeners.map(({ listening }) => listening)).toEqual([false])
})

describe('where only one may listen', () => {
  test('another takes over when it ends, and says so', async () => {
    const { shop, doors, address, share } = await machine(false, 2)
    const [n1, n2] = doors as [Door, Door]
    await share(n1)
    await until('n1 serves', async () => (await answering(address)) === 'n1')
    await share(n2)
    await until('n2 has seen it', () => shop.logged.some(({ message }) => message.includes('takes over')))
    expect(await answeringNow(address, 10)).toEqual(['n1'])
    const beganMs = performance.now()
    await n1.door.close()
    await until('n2 serves', async () => (await answering(address)) === 'n2')
    expect(performance.now() - beganMs).toBeLessThan(1_000)
  })

  test('another program there is named once, and stops nobody', async () => {
    const { shop, doors, address, share } = await machine(canShare, 1)
    const stranger = createServer((_request, response) => response.end('hello')).listen(
      address.port,
      '127.0.0.1',
    )
    await once(stranger, 'listening')
    const own = await share(doors[0] as Door)
    const warnings = (): object[] => shop.logged.filter(({ message }) => message.includes('another program'))
    await until('it is named', () => warnings().length > 0)
    expect(await answering(own)).toBe('n1')
    stranger.close()
    await until('n1 serves', async () => (await answering(address)) === 'n1')
    expect(warnings()).toMatchObject([{ level: 'warn', data: { shop: `127.0.0.1:${address.port}` } }])
  })
})

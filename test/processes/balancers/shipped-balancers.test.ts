/** nginx and HAProxy with the files of deploy/: which requests they retry, and which they never do. */
import { once } from 'node:events'
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import { pictureUploadSizeBytesMax } from '../../../http/kit/limits.ts'
import { claimBasePort } from '../../worlds/ports.ts'
import type { BasePort } from '../../worlds/ports.ts'
import { ScriptedNodes } from './scripted-nodes.ts'
import { shippedBalancers } from './shipped-balancers.ts'
import type { Balancer } from './shipped-balancers.ts'
import { WebClient, shopHost } from '../../worlds/web-client.ts'
import type { WebRequest } from '../../worlds/web-client.ts'
import { needs } from '../../harness/requirements.ts'

const key = { 'idempotency-key': 'one-order' }
const json = { 'content-type': 'application/json' }
const form = { 'content-type': 'application/x-www-form-urlencoded' }
const order: WebRequest = { method: 'POST', headers: { ...json, ...key }, body: '{"hash":"*"}' }
const withoutKey: WebRequest = { method: 'POST', headers: json, body: '{"sku":"LAMP"}' }

for (const shipped of shippedBalancers) {
  describe(`${shipped.name} with the file of deploy/`, needs(...shipped.requirements), () => {
    const nodes = new ScriptedNodes()
    let ports: BasePort
    let balancer: Balancer
    let client: WebClient
    beforeAll(async () => {
      ports = await claimBasePort()
      const places = { port: ports.port + 1, plainPort: ports.port + 2 }
      balancer = await shipped.start({ nodes: await nodes.open(), ...places })
      client = new WebClient(balancer.address)
    })
    afterEach(() => nodes.notReady.clear())
    afterAll(async () => {
      client?.close()
      await balancer?.close()
      await nodes.close()
      await ports.release()
    })
    /** The status of the answer, and how many nodes had the request. */
    const outcome = async (request: WebRequest): Promise<[status: number | 'unknown', nodes: number]> => {
      // Of a kept connection HAProxy passes on that it broke.
      const status = await client.ask('/api/orders', request).then(
        (answer) => (answer.status === 502 ? 'unknown' : answer.status),
        () => 'unknown' as const,
      )
      for (const { body } of nodes.received) expect(body).toBe(request.body ?? '')
      return [status, new Set(nodes.received.map(({ node }) => node)).size]
    }

    test('everybody comes to HTTPS, and the nodes hear who asks', async () => {
      const plain = new WebClient(balancer.plain)
      const { status, headers } = await plain.ask('/cart?a=b', { method: 'POST', body: 'c' })
      plain.close()
      expect([status, headers.location]).toEqual([308, `https://${shopHost}/cart?a=b`])
      nodes.expect()
      await client.ask('/', { headers: { 'x-forwarded-for': '1.1.1.1', 'x-forwarded-proto': 'http' } })
      expect(nodes.received).toMatchObject([
        {
          headers: {
            host: shopHost,
            'x-forwarded-for': '1.1.1.1, 127.0.0.1',
            'x-forwarded-proto': 'https',
          },
        },
      ])
    })

    test('shoppers get neither metrics nor the console, however they write the address', async () => {
      const plain = ['/metrics', '/cluster', '/api/cluster', '/api/cluster/events?after=1']
      const disguised = ['/%6detrics', '/api/../metrics', '/./metrics', '/api/%2e%2e/metrics', '/%63luster/']
      const readOtherwise = ['/a%2Fb/../metrics', '/api/cluster//../history', '/metrics#x']
      for (const path of [...plain, ...disguised, ...readOtherwise]) {
        nodes.expect()
        const { status } = await client.ask(path)
        expect([path, [400, 403].includes(status), nodes.received]).toEqual([path, true, []])
      }
      expect((await client.ask('/products/cluster-of-lamps')).status).toBe(200)
    })

    test('what a node did not do is done by another one, whatever it is', async () => {
      for (const request of [{}, order, withoutKey, { ...order, method: 'PATCH' }, { method: 'DELETE' }]) {
        nodes.expect('busy')
        expect(await outcome(request)).toEqual([200, 2])
      }
    })

    test('when the connection breaks, only what can be done twice is sent twice', async () => {
      const posted = { method: 'POST', headers: form, body: 'key=k&sku=LAMP' }
      for (const request of [{}, order, { ...order, pauseMs: 50 }, posted]) {
        nodes.expect('break')
        expect(await outcome(request)).toEqual([200, 2])
      }
      nodes.expect('break')
      expect(await outcome(withoutKey)).toEqual(['unknown', 1])
    })

    test('when all nodes have too much to do, the client hears from them when to come again', async () => {
      for (const request of [{}, order, withoutKey]) {
        nodes.expect('busy', 'busy', 'busy', 'busy')
        const { status, headers, text: body } = await client.ask('/api/cart', request)
        expect([status, headers['retry-after'], body]).toEqual([503, '2', expect.stringContaining('is busy')])
      }
      // Nobody is taken for dead.
      nodes.expect()
      expect(await Promise.all([1, 2, 3, 4, 5, 6].map(async () => (await client.ask('/')).status))).toEqual(
        Array.from({ length: 6 }, () => 200),
      )
    })

    test('events come at once, and large imports and pictures come through', async () => {
      nodes.expect((_request, response) => {
        response.writeHead(200, { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' })
        response.write('data: 1\n\n')
      })
      const stream = await client.open('/api/events')
      expect(String((await once(stream, 'data'))[0])).toBe('data: 1\n\n')
      stream.destroy()
      const body = 'x'.repeat(pictureUploadSizeBytesMax)
      for (const path of ['/api/admin/import', '/api/admin/pictures', '/admin/pictures?index=0']) {
        nodes.expect()
        const { status } = await client.ask(path, { method: 'POST', body })
        expect([path, status, nodes.received[0]?.body.length]).toEqual([path, 200, body.length])
      }
    })

    test('a node that is gone costs nobody a request', async () => {
      await nodes.stop('a')
      nodes.expect()
      // By these the balancer notices that its open connections are gone: a read may be sent again, a change may not.
      for (let count = 0; count < 12; count += 1) expect((await client.ask('/')).status).toBe(200)
      for (let count = 0; count < 6; count += 1) {
        nodes.expect()
        expect((await client.ask('/', withoutKey)).status).toBe(200)
      }
    })

    // Open source nginx has no active health checks.
    if (shipped.name !== 'HAProxy') return
    test('a node that is not ready gets no requests', async () => {
      nodes.notReady.add('b')
      await vi.waitFor(async () => {
        nodes.expect()
        for (let count = 0; count < 3; count += 1) await client.ask('/')
        expect(nodes.received.map(({ node }) => node)).toEqual(['c', 'c', 'c'])
      }, 10_000)
    })
  })
}

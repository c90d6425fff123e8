// @module-tag deadlines

/** Nodes connect over IPv4, IPv6, and names that have addresses of both families. */

import { once } from 'node:events'
import { createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { DnsResolver, type Lookup } from '#node/core/network/address.ts'
import { dialTimeoutMs } from '#node/core/network/libp2p-node.ts'
import { findListenHosts } from '#node/core/network/listen.ts'
import { watchTimers } from '#test/fixtures/timers.ts'
import { needs } from '#test/harness/requirements.ts'
import { Libp2pFixture, freePort } from './libp2p-fixture.ts'

const hosts: { readonly [name: string]: readonly string[] } = {
  'dual.test': ['::1', '127.0.0.1'],
  'six.test': ['::1'],
  // No machine has the second address (RFC 3849).
  'half.test': ['127.0.0.1', '2001:db8::1'],
}
const lookUp: Lookup = async (host) =>
  (hosts[host] ?? []).map((address) => ({ address, family: address.includes(':') ? 6 : 4 }))

const hasIPv6 = Object.values(networkInterfaces()).some((list) =>
  list?.some(({ address }) => address === '::1'),
)

let fixture: Libp2pFixture
beforeEach(() => {
  fixture = new Libp2pFixture()
})
afterEach(() => fixture.close())

describe('with IPv6', needs({ name: 'IPv6', isMet: hasIPv6, remedy: null }), () => {
  test.each([
    ['dual.test', 'dual.test', ['127.0.0.1', '[::1]']],
    ['six.test', 'six.test', ['[::1]']],
    ['[::1]', 'dual.test', ['[::1]']],
    ['127.0.0.1', 'dual.test', ['127.0.0.1']],
    ['[::]', '127.0.0.1', ['[::]']],
    ['[::]', '[::1]', ['[::]']],
  ])('a node that listens at %s is reached at %s', async (listenHost, dialHost, boundHosts) => {
    const port = await freePort('::')
    const node = await fixture.node({ listen: `${listenHost}:${port}`, lookUp })
    const { transport } = await fixture.node({ lookUp })
    const address = `${dialHost}:${port}`
    expect(node.log.find(({ message }) => message === 'accepting peers')?.data).toEqual({
      bound: boundHosts.map((host) => `${host}:${port}`),
    })
    expect((await transport.dial(address, 30_000)).id).toBe(node.id)
    expect(await transport.probe(address)).not.toBe('refused')
  })

  test('a member is reached at its second address when the first one times out', async () => {
    const port = await freePort('::')
    const silent = createServer((socket) => socket.on('error', () => undefined).resume())
    onTestFinished(() => void silent.close())
    await once(silent.listen(port, '127.0.0.1'), 'listening')
    const { id } = await fixture.node({ listen: `[::1]:${port}` })
    const { transport } = await fixture.node({ lookUp })
    const timers = watchTimers()
    silent.once('connection', () => timers.expire(dialTimeoutMs))
    transport.setPeers([{ id, p2p: `dual.test:${port}` }])
    await fixture.until(() => transport.connected().length === 1, 'it is connected')
    expect(transport.connected()[0]?.id).toBe(id)
  })

  test('a node recognizes itself behind a name with two addresses', async () => {
    const { transport, p2p } = await fixture.node({ listen: `dual.test:${await freePort('::')}`, lookUp })
    await expect(transport.dial(p2p, 30_000)).rejects.toMatchObject({ data: { self: true } })
  })
})

test('a node listens only on those addresses of a host name that the machine has, and an unknown name is an error', async () => {
  const names = new DnsResolver({ timer: () => () => undefined }, lookUp)
  expect(await findListenHosts('half.test', names)).toEqual(['127.0.0.1'])
  await expect(findListenHosts('unknown.test', names)).rejects.toThrow('unknown.test does not resolve')
})

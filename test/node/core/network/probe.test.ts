// @module-tag deadlines

/** Which TCP probe results prove that a process is gone. */

import { once } from 'node:events'
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { DnsResolver } from '#node/core/network/address.ts'
import { probe } from '#node/core/network/probe.ts'

const names = new DnsResolver({ timer: () => () => undefined })

const servers: Server[] = []
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
})

async function listening(onConnection: (socket: Socket, server: Server) => void): Promise<string> {
  const server = createServer((socket) => {
    // An unread socket stays open after the other side has closed it.
    socket.on('error', () => undefined).resume()
    onConnection(socket, server)
  })
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('a stall of this process does not make a running peer look absent', async () => {
  const address = await listening(() => undefined)
  const probing = probe(address, names)
  // From here the event loop runs its timers before it polls the socket.
  const stall = (): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 520)
  setImmediate(stall)
  expect(await probing).toBe('unresponsive')
})

test('a port that responds to the greeting is open', async () => {
  expect(await probe(await listening((socket) => socket.write('nonce')), names)).toBe('open')
})

test('a port without a listener is refused', async () => {
  const address = await listening(() => undefined)
  servers[0]?.close()
  expect(await probe(address, names)).toBe('refused')
})

test('a connection reset by a dying process is retried', async () => {
  for (const endsAfter of [1, 2, 3]) {
    let connections = 0
    const address = await listening((socket, server) => {
      connections += 1
      if (connections === endsAfter) server.close()
      socket.resetAndDestroy()
    })
    expect(await probe(address, names)).toBe('refused')
    expect(connections).toBe(endsAfter)
  }
})

test('a port that accepts but never responds is neither open nor refused', async () => {
  expect(await probe(await listening(() => undefined), names)).toBe('unresponsive')
})

/**
 * A SOCKS5 proxy (RFC 1928) that delays all that servers send. Unlike request interception, it also covers
 * service workers.
 */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'

const noAuthentication = Buffer.from([5, 0])
const reply = (code: number): Buffer => Buffer.from([5, code, 0, 1, 0, 0, 0, 0, 0, 0])
const succeeded = reply(0)
const connectionRefused = reply(5)

/** Browsers send the host as a name, also when it is an IP address. */
function parseTarget(request: Buffer): { host: string; port: number } {
  const isIpv4 = request[3] === 1
  const host = isIpv4 ? request.subarray(4, 8).join('.') : request.subarray(5, -2).toString()
  // Browsers resolve such names by themselves, but not every system does.
  return {
    host: host.endsWith('.localhost') ? '127.0.0.1' : host,
    port: request.readUInt16BE(request.length - 2),
  }
}

function relay(client: Socket, request: Buffer, latencyMs: number): void {
  const server = connect({ ...parseTarget(request), noDelay: true })
  let isConnected = false
  let delivered: Promise<unknown> = Promise.resolve()
  const deliver = (step: () => void): void => {
    delivered = Promise.all([delivered, setTimeout(latencyMs)]).then(step)
  }
  server.once('connect', () => {
    isConnected = true
    client.write(succeeded)
    client.pipe(server)
  })
  server.on('data', (bytes) => deliver(() => client.write(bytes)))
  // The close that follows an error ends the client's connection.
  server.on('error', () => {})
  server.once('close', () => (isConnected ? deliver(() => client.end()) : client.end(connectionRefused)))
  client.once('close', () => server.destroy())
}

/** Starts the proxy on a free port. Its connections end with those of its clients. */
export async function startSlowNetwork(latencyMs: number): Promise<{ url: string; close(): void }> {
  const proxy = createServer({ noDelay: true }, (client) => {
    client.on('error', () => client.destroy())
    client.once('data', () => {
      client.write(noAuthentication)
      client.once('data', (request: Buffer) => relay(client, request, latencyMs))
    })
  })
  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening')
  return {
    url: `socks5://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    close: () => void proxy.close(),
  }
}

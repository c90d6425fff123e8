import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, isIPv6, type Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import ipaddr from 'ipaddr.js'
import type { Address } from '#node/core/network/address.ts'
import type { ZoneAnswer } from '#node/ops/balancer/port.ts'
import { getErrorMessage } from '#util/errors.ts'
import { packetSizeBytesMax, respond, type Channel } from './respond.ts'

/** The limits of a name server. A network is an IPv4 /24 or an IPv6 /56. */
export const nameServerLimits = {
  /** Further queries over UDP get a truncated response. A resolver asks about once in ten seconds. */
  queriesPerNetworkAndSecond: 200,
  /** Queries over UDP from further networks get a truncated response in that second. */
  networksPerSecond: 20_000,
  connectionsPerNetwork: 32,
  /** A further connection replaces the oldest, so that idle connections can't keep resolvers out. */
  connections: 512,
  queriesPerConnection: 100,
  connectionMs: 10_000,
  /** Further responses are not delayed. */
  delayedResponses: 2_000,
}
/**
 * How long an uncertain answer is held back, so that resolvers prefer the name servers that answer at once.
 * A longer delay makes lookups at the last survivor fail. Unbound then takes the survivor for as slow as the
 * dead hosts, and retries those for up to 11 seconds with a delay of 600 ms, but for 5 seconds with this one.
 */
export const uncertainDelayMs = 200

function toNetwork(address: string): string {
  if (!address.includes(':')) return address.slice(0, address.lastIndexOf('.'))
  return ipaddr.IPv6.parse(address.replace(/%.*/, '')).toByteArray().slice(0, 7).join()
}

/**
 * Returns the IP addresses to bind for a listen address. A wildcard becomes the addresses of the interfaces,
 * without loopback. That leaves 127.0.0.53 to systemd-resolved, and makes each response come from the address
 * to which its query was sent.
 */
export function listDnsHosts(host: string): string[] {
  if (host !== '::' && host !== '0.0.0.0') return [host]
  return Object.values(networkInterfaces())
    .flatMap((all = []) => all.map(({ address }) => address))
    .filter((address) => host === '::' || !isIPv6(address))
    .filter((address) => !['loopback', 'linkLocal'].includes(ipaddr.parse(address).range()))
}

/** Serves one zone over UDP and TCP. */
export class NameServer {
  /** What the server answers. While it is null, queries get no response. */
  answer: ZoneAnswer | null = null
  /** A function for each bound IP address that closes its sockets. */
  readonly #closers = new Map<string, () => void>()
  /** The open TCP connections with their networks, oldest first. */
  readonly #connections = new Map<Socket, string>()
  #window = { second: 0, counts: new Map<string, number>() }
  #delayedCount = 0

  /**
   * Listens at exactly these IP addresses. Returns the reason for each address that can't be bound. A later
   * call tries those again.
   */
  async listen(hosts: readonly string[], port: number): Promise<Map<string, string>> {
    for (const [host, close] of this.#closers)
      if (!hosts.includes(host) && this.#closers.delete(host)) close()
    const failures = new Map<string, string>()
    for (const host of hosts.filter((one) => !this.#closers.has(one)))
      await this.#bind({ host, port }).catch((error: unknown) => failures.set(host, getErrorMessage(error)))
    return failures
  }

  /** Closes all ports and connections. */
  close(): void {
    for (const close of this.#closers.values()) close()
    this.#closers.clear()
    for (const socket of this.#connections.keys()) socket.destroy()
  }

  async #bind({ host, port }: Address): Promise<void> {
    const udp = createSocket(isIPv6(host) ? 'udp6' : 'udp4', (message, from) => {
      if (from.port === 0) return
      const channel = this.#isWithinLimit(from.address) ? 'udp' : 'limited-udp'
      this.#respond(message, channel, (response) => isOpen && udp.send(response, from.port, from.address))
    })
    const tcp = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket))
    let isOpen = true
    const close = (): void => {
      isOpen = false
      udp.close()
      tcp.close()
    }
    // A failure to send or to accept concerns one client, which asks again or asks another host.
    for (const socket of [udp, tcp]) socket.on('error', () => undefined)
    try {
      await once(udp.bind(port, host), 'listening')
      await once(tcp.listen(port, host), 'listening')
    } catch (error) {
      close()
      throw error
    }
    this.#closers.set(host, close)
  }

  #isWithinLimit(address: string): boolean {
    const second = Math.floor(performance.now() / 1_000)
    if (second !== this.#window.second) this.#window = { second, counts: new Map() }
    const { counts } = this.#window
    const network = toNetwork(address)
    const count = (counts.get(network) ?? 0) + 1
    if (count === 1 && counts.size >= nameServerLimits.networksPerSecond) return false
    counts.set(network, count)
    return count <= nameServerLimits.queriesPerNetworkAndSecond
  }

  #respond(message: Buffer, channel: Channel, send: (response: Buffer) => unknown): void {
    const response = this.answer && respond(message, this.answer, channel)
    if (response === null) return
    if (!this.answer?.isUncertain || this.#delayedCount >= nameServerLimits.delayedResponses)
      return void send(response)
    this.#delayedCount += 1
    setTimeout(() => {
      this.#delayedCount -= 1
      send(response)
    }, uncertainDelayMs).unref()
  }

  /** Serves a connection. Each message on it follows its length in two bytes (RFC 7766). */
  #accept(socket: Socket): void {
    socket.on('error', () => socket.destroy())
    const network = toNetwork(socket.remoteAddress ?? '')
    const all = [...this.#connections.keys()]
    const neighbors = all.filter((other) => this.#connections.get(other) === network)
    if (neighbors.length >= nameServerLimits.connectionsPerNetwork) this.#drop(neighbors[0]!)
    else if (all.length >= nameServerLimits.connections) this.#drop(all[0]!)
    this.#connections.set(socket, network)
    const timer = setTimeout(() => socket.destroy(), nameServerLimits.connectionMs).unref()
    socket.on('close', () => {
      clearTimeout(timer)
      this.#connections.delete(socket)
    })
    // A client may close its side after its last query. Close this side after the delayed responses.
    socket.on('end', () => setTimeout(() => socket.end(), this.answer?.isUncertain ? uncertainDelayMs : 0))
    let received = Buffer.alloc(0)
    let queriesCount = 0
    socket.on('data', (bytes: Buffer) => {
      received = Buffer.concat([received, bytes])
      while (received.length >= 2) {
        const sizeBytes = received.readUInt16BE(0)
        if (sizeBytes > packetSizeBytesMax || queriesCount >= nameServerLimits.queriesPerConnection)
          return this.#drop(socket)
        if (received.length < 2 + sizeBytes) return
        queriesCount += 1
        this.#respond(received.subarray(2, 2 + sizeBytes), 'tcp', (response) =>
          socket.write(Buffer.concat([Buffer.of(response.length >> 8, response.length & 0xff), response])),
        )
        received = received.subarray(2 + sizeBytes)
      }
    })
  }

  #drop(socket: Socket): void {
    this.#connections.delete(socket)
    socket.destroy()
  }
}

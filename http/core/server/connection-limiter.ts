import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { createThrottledLog, type Timeouts } from '#http/core/limits.ts'
import type { Logger } from '#util/clock.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import type { ClientIpResolver } from './client-ip.ts'

/** The limit of open HTTP connections per node. Each takes about 10 kB of memory. */
export const connectionsMax = 10_000
/**
 * How many connections are reserved for operators on this machine. They are never closed to make room for new
 * connections, and proxies can't use them.
 */
const operatorConnectionsMax = 100
const loopbackAddresses = ['127.0.0.1', '::ffff:127.0.0.1', '::1']

type SendProgress = { sentBytes: number; sinceMs: number }
/**
 * The connections of one IP address: how many it has, and those that may be closed for new ones, oldest
 * first.
 */
type Holder = { count: number; readonly closable: Set<Socket> }
type Traffic = { readonly receivedBytes: number; readonly sentBytes: number }

/**
 * Returns the bytes that the socket has passed to the kernel. `bytesWritten` alone includes those still
 * buffered.
 */
function countSentBytes({ bytesWritten, writableLength }: Socket): number {
  return bytesWritten - writableLength
}

function addTraffic({ receivedBytes, sentBytes }: Traffic, socket: Socket): Traffic {
  return { receivedBytes: receivedBytes + socket.bytesRead, sentBytes: sentBytes + countSentBytes(socket) }
}

/**
 * Limits open connections per IP address and per node, and closes connections whose client stops reading.
 * When the node is at its limit, it closes a connection of the IP address that has the most.
 */
export class ConnectionLimiter {
  readonly #clientIps: ClientIpResolver
  readonly #perAddressMax: number
  readonly #timeouts: Timeouts
  readonly #monotonicMs: () => number
  readonly #open = new Set<Socket>()
  /** The connections by IP address. All trusted proxies share one entry, under the empty key. */
  readonly #holders = new Map<string, Holder>()
  readonly #ofOperator = new Set<Socket>()
  readonly #output = new Map<Socket, SendProgress>()
  #closedTraffic: Traffic = { receivedBytes: 0, sentBytes: 0 }
  readonly #log: ThrottledLog

  constructor(
    { clientIps, logger }: { clientIps: ClientIpResolver; logger: Logger },
    perAddressMax: number,
    timeouts: Timeouts,
    monotonicMs: () => number,
  ) {
    this.#clientIps = clientIps
    this.#perAddressMax = perAddressMax
    this.#timeouts = timeouts
    this.#monotonicMs = monotonicMs
    this.#log = createThrottledLog(logger, monotonicMs)
  }

  get size(): number {
    return this.#open.size
  }

  /** The bytes received and sent since the node started. */
  get traffic(): Traffic {
    return [...this.#open].reduce(addTraffic, this.#closedTraffic)
  }

  /**
   * Tracks a new connection, or destroys it if its IP address, or all trusted proxies together, are at their
   * limit.
   */
  add(socket: Socket): void {
    const { remoteAddress = '' } = socket
    const address = this.#clientIps.resolve({ headers: {}, socket: { remoteAddress } })
    const isProxy = this.#clientIps.isProxy(remoteAddress)
    const key = isProxy ? '' : address
    const holder = this.#holders.get(key) ?? { count: 0, closable: new Set() }
    const isAtLimit =
      holder.count >= (isProxy ? connectionsMax - operatorConnectionsMax : this.#perAddressMax)
    // Decide whether this connection takes one of the slots reserved for operators. A loopback connection
    // normally does. But if loopback is also a trusted proxy, it takes such a slot only once the proxies'
    // slots are used up. If it then turns out to come from the proxy, `admit` closes it at its first request.
    const isOperator =
      loopbackAddresses.includes(remoteAddress) &&
      this.#ofOperator.size < operatorConnectionsMax &&
      (isProxy ? isAtLimit : !isAtLimit)
    if (isAtLimit && !isOperator) return this.#reject(socket, address, isProxy)
    this.#holders.set(key, holder)
    holder.count += 1
    if (isOperator) this.#ofOperator.add(socket)
    // Never close a proxy's connection to make room, because it carries the requests of many shoppers.
    else if (!isProxy) holder.closable.add(socket)
    this.#open.add(socket)
    this.watchOutput(socket)
    socket.once('close', () => this.#forget(socket, key))
    if (this.#open.size > connectionsMax) this.#makeRoom()
  }

  /**
   * Returns whether to serve a request. If a proxied request arrives on a connection reserved for operators,
   * it closes that connection and returns false.
   */
  admit({ socket, headers }: IncomingMessage): boolean {
    if (!this.#ofOperator.has(socket) || headers['x-forwarded-for'] === undefined) return true
    const { remoteAddress = '' } = socket
    if (!this.#clientIps.isProxy(remoteAddress)) return true
    this.#reject(socket, remoteAddress, true)
    return false
  }

  #reject(socket: Socket, address: string, isProxy: boolean): void {
    const whose = isProxy ? 'the trusted proxies are at their' : 'their IP address is at its'
    this.#log.log('warn', { address }, `rejected connections: ${whose} limit`)
    socket.destroy()
  }

  /**
   * Closes the oldest connection of the IP address that has the most. A closable connection always exists,
   * because proxies and operators together can't exceed the node's limit.
   */
  #makeRoom(): void {
    let largest = { address: '', connections: 0 }
    for (const [address, { closable }] of this.#holders)
      if (closable.size > largest.connections) largest = { address, connections: closable.size }
    const [oldest] = this.#holders.get(largest.address)!.closable
    this.#log.log('warn', largest, 'closed connections to make room: the node is at its limit')
    // Stop counting the connection now. Its `close` event comes later, and more connections may be accepted
    // before then.
    this.#forget(oldest!, largest.address)
    oldest!.destroy()
  }

  #forget(socket: Socket, key: string): void {
    if (!this.#open.delete(socket)) return
    this.#closedTraffic = addTraffic(this.#closedTraffic, socket)
    this.#ofOperator.delete(socket)
    const holder = this.#holders.get(key)!
    holder.closable.delete(socket)
    holder.count -= 1
    if (holder.count === 0) this.#holders.delete(key)
  }

  /**
   * Makes `sweep` monitor a socket's output. Call it for a TLS socket too, because its pending output is not
   * visible on the underlying TCP socket.
   */
  watchOutput(socket: Socket): void {
    this.#output.set(socket, { sentBytes: 0, sinceMs: this.#monotonicMs() })
    socket.once('close', () => this.#output.delete(socket))
  }

  /** Closes connections whose pending output has made no progress for too long. Call it periodically. */
  sweep(): void {
    const nowMs = this.#monotonicMs()
    for (const [socket, sending] of this.#output) {
      const { writableLength } = socket
      const sentBytes = countSentBytes(socket)
      if (writableLength === 0 || sentBytes !== sending.sentBytes) {
        sending.sentBytes = sentBytes
        sending.sinceMs = nowMs
      } else if (nowMs - sending.sinceMs > this.#allowedMs(writableLength)) {
        const address = this.#clientIps.resolve({ headers: {}, socket })
        this.#log.log('warn', { address }, 'closed connections: their clients did not read the responses')
        socket.destroy()
      }
    }
  }

  closeAll(): void {
    for (const socket of this.#open) socket.destroy()
  }

  #allowedMs(sizeBytes: number): number {
    const { responseMs, responseBytesPerSecondMin } = this.#timeouts
    return responseMs + (sizeBytes / responseBytesPerSecondMin) * 1_000
  }
}

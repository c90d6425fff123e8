import type { Socket } from 'node:net'
import type { Logger } from '../../../node/util/clock.ts'
import { ThrottledLog } from '../../../node/util/throttled-log.ts'
import { throttledLogIntervalMs, type Timeouts } from '../limits.ts'
import type { ClientIpResolver } from './client-ip.ts'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'

/** The limit of open HTTP connections per node. Each takes about 10 kB of memory. */
const connectionsMax = 10_000

type SendProgress = { sentBytes: number; sinceMs: number }
type Traffic = { readonly receivedBytes: number; readonly sentBytes: number }

/** Returns the bytes that the socket has passed to the kernel. `bytesWritten` alone includes those still buffered. */
function countSentBytes({ bytesWritten, writableLength }: Socket): number {
  return bytesWritten - writableLength
}

function addTraffic({ receivedBytes, sentBytes }: Traffic, socket: Socket): Traffic {
  return { receivedBytes: receivedBytes + socket.bytesRead, sentBytes: sentBytes + countSentBytes(socket) }
}

/** Limits open connections per IP address and per node, and closes connections whose client stops reading. */
export class ConnectionLimiter {
  readonly #clientIps: ClientIpResolver
  readonly #slots: ConcurrencyLimiter
  readonly #timeouts: Timeouts
  readonly #monotonicMs: () => number
  readonly #open = new Set<Socket>()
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
    this.#slots = new ConcurrencyLimiter(perAddressMax)
    this.#timeouts = timeouts
    this.#monotonicMs = monotonicMs
    this.#log = new ThrottledLog(logger, throttledLogIntervalMs, monotonicMs)
  }

  get size(): number {
    return this.#open.size
  }

  /** The bytes received and sent since the node started. */
  get traffic(): Traffic {
    return [...this.#open].reduce(addTraffic, this.#closedTraffic)
  }

  /** Tracks a new connection, or destroys it at the per-node or per-IP limit. Trusted proxies have no per-IP limit. */
  add(socket: Socket): void {
    if (this.#open.size >= connectionsMax) {
      socket.destroy()
      return
    }
    const { remoteAddress } = socket
    const address = this.#clientIps.resolve({ headers: {}, socket: { remoteAddress } })
    const isProxy = this.#clientIps.isProxy(remoteAddress)
    if (!isProxy && !this.#slots.tryAcquire(address)) {
      this.#log.log('warn', { address }, 'rejected connections: their IP address is at its limit')
      socket.destroy()
      return
    }
    this.#open.add(socket)
    this.watchOutput(socket)
    socket.once('close', () => {
      this.#open.delete(socket)
      this.#closedTraffic = addTraffic(this.#closedTraffic, socket)
      if (!isProxy) this.#slots.release(address)
    })
  }

  /** Includes a socket in `sweep`. A TLS socket needs this call, because its output does not show in the connection below it. */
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

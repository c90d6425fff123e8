import type { IncomingMessage, ServerResponse } from 'node:http'
import { createThrottledLog, type Timeouts } from '#http/core/limits.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import type { ClientIpResolver } from './client-ip.ts'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'
import { StaticError, type StaticErrorContext } from './static-errors.ts'

type Dependencies = StaticErrorContext & { readonly clientIps: ClientIpResolver; readonly logger: Logger }

type PendingBody = {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly address: string
  readonly isUpload: boolean
  /** Whether the request was passed to the app, which reads the rest of the body. */
  isDispatched: boolean
  /**
   * When the current window for measuring throughput began. `bytesRead` is the socket's byte count at that
   * time.
   */
  sinceMs: number
  bytesRead: number
}

/**
 * `handler` serves a request once its body has arrived. `isUpload` returns true for a request with a large
 * body, which must sustain a minimum throughput instead of meeting a fixed timeout.
 */
type Receiver = {
  readonly handler: (request: IncomingMessage, response: ServerResponse) => void
  readonly isUpload: (request: IncomingMessage) => boolean
}

const tooMany = new StaticError(
  new SoukError('too-many-requests', 'too many unfinished requests from this IP address'),
  'Try again in a moment.',
)
const tooSlow = new StaticError(
  new SoukError('too-slow', 'the body did not arrive in time; nothing was done'),
  'Try again with a better connection.',
)

/** Returns whether the request's headers announce a body. */
export function hasBody({ headers }: IncomingMessage): boolean {
  return (headers['content-length'] ?? '0') !== '0' || headers['transfer-encoding'] !== undefined
}

function isComplete(request: IncomingMessage): boolean {
  return request.complete || request.readableLength >= Number(request.headers['content-length'] ?? Infinity)
}

/** Returns whether the request's buffer is full, so that Node has paused reading (backpressure). */
function isFull(request: IncomingMessage): boolean {
  return request.readableLength >= request.readableHighWaterMark
}

/**
 * Holds a request back until its body has arrived, so that slow senders do not count toward the limit of
 * requests in flight. Times out slow bodies.
 */
export class BodyBuffer {
  readonly #context: Dependencies
  readonly #slots: ConcurrencyLimiter
  readonly #timeouts: Timeouts
  readonly #monotonicMs: () => number
  readonly #log: ThrottledLog
  readonly #pending = new Set<PendingBody>()

  constructor(context: Dependencies, perAddressMax: number, timeouts: Timeouts, monotonicMs: () => number) {
    this.#context = context
    this.#slots = new ConcurrencyLimiter(perAddressMax)
    this.#timeouts = timeouts
    this.#monotonicMs = monotonicMs
    this.#log = createThrottledLog(context.logger, monotonicMs)
  }

  get size(): number {
    return this.#pending.size
  }

  /** Calls the receiver when the body is complete or fills the stream's buffer. */
  receive(request: IncomingMessage, response: ServerResponse, receiver: Receiver): void {
    // Wait one tick before checking for the body. Most bodies arrive together with the headers, and Node has
    // parsed them by then.
    process.nextTick(() => {
      if (isComplete(request)) receiver.handler(request, response)
      else if (!request.destroyed) this.#wait(request, response, receiver)
    })
  }

  #wait(request: IncomingMessage, response: ServerResponse, receiver: Receiver): void {
    const address = this.#context.clientIps.resolve(request)
    if (!this.#slots.tryAcquire(address)) return this.#reject(request, response, tooMany)
    const isUpload = receiver.isUpload(request)
    const { bytesRead } = request.socket
    const times = { sinceMs: this.#monotonicMs(), bytesRead }
    const body: PendingBody = { request, response, address, isUpload, isDispatched: false, ...times }
    const onReadable = (): void => {
      if (!isComplete(request) && !isFull(request)) return
      request.off('readable', onReadable)
      if (isComplete(request)) this.#end(body)
      body.isDispatched = true
      receiver.handler(request, response)
    }
    this.#pending.add(body)
    request.on('readable', onReadable)
    request.once('close', () => this.#end(body))
  }

  #end(body: PendingBody): void {
    if (this.#pending.delete(body)) this.#slots.release(body.address)
  }

  /** Aborts requests whose body arrives too slowly. Call it periodically. */
  sweep(): void {
    const nowMs = this.#monotonicMs()
    for (const body of this.#pending) {
      if (body.request.complete) this.#end(body)
      else if (this.#isTooSlow(body, nowMs)) this.#abort(body)
    }
  }

  #isTooSlow(body: PendingBody, nowMs: number): boolean {
    const { request, isUpload, sinceMs } = body
    const { bodyMs, importWindowMs, importBytesPerSecondMin } = this.#timeouts
    if (!isUpload) return nowMs - sinceMs > bodyMs
    if (nowMs - sinceMs < importWindowMs) return false
    const { bytesRead } = request.socket
    const isSlow = bytesRead - body.bytesRead < (importBytesPerSecondMin * importWindowMs) / 1_000
    body.sinceMs = nowMs
    body.bytesRead = bytesRead
    // Do not time out a request whose buffer is full, because then this node is slow, not the client.
    return isSlow && !isFull(request)
  }

  #abort(body: PendingBody): void {
    const { request, response, address, isDispatched } = body
    this.#end(body)
    this.#log.log('warn', { address }, 'aborted requests whose bodies arrived too slowly')
    if (isDispatched || response.headersSent) request.socket.destroy()
    else this.#reject(request, response, tooSlow)
  }

  /** Sends the error and discards the body. The connection stays open if the body ends within `lingerMs`. */
  #reject(request: IncomingMessage, response: ServerResponse, error: StaticError): void {
    error.send(this.#context, request, response)
    request.removeAllListeners('readable').resume()
    setTimeout(() => {
      if (!request.complete) request.socket.destroy()
    }, this.#timeouts.lingerMs).unref()
  }
}

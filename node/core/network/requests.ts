import type { z } from 'zod'
import type { CancelTimer } from '#util/clock.ts'
import type { Environment } from '#util/environment.ts'
import { SoukError } from '#util/errors.ts'
import { compiled } from '#util/id-schemas.ts'
import { errorFromWire, formatIssues, type WireError, type RawRequest } from './frames.ts'
import type { Pipe } from './pipe.ts'

/**
 * Maximum outstanding requests per link, about one second of peak load. Further requests fail with
 * `overloaded`.
 */
const pendingRequestsMax = 4_096
/**
 * The longest that a request's timeout is extended while bytes keep arriving. The limit is needed because
 * those bytes may belong to other requests.
 */
const extendedTimeoutMsMax = 180_000

type PendingRequestsOptions = Pick<Environment, 'clock' | 'logger'>

type PendingRequest = {
  kind: string
  responseSchema: z.ZodType
  resolve: (value: unknown) => void
  reject: (error: SoukError) => void
  cancelTimer: CancelTimer
}

/** Creates an error for a request that was never sent, so that the caller can safely retry elsewhere. */
export function notSentError(code: 'internal' | 'overloaded' | 'too-large', message: string): SoukError {
  const options = code === 'overloaded' ? { retryAfterSeconds: 1 } : {}
  return new SoukError(code, message, { notSent: true }, options)
}

/** Matches responses to the outstanding requests of one link and enforces their timeouts. */
export class PendingRequests {
  readonly #options: PendingRequestsOptions
  readonly #pipe: Pipe
  readonly #pending = new Map<number, PendingRequest>()
  #nextId = 1
  #progressCount = 0

  constructor(options: PendingRequestsOptions, pipe: Pipe) {
    this.#options = options
    this.#pipe = pipe
  }

  /**
   * Sends a request.
   * @throws The peer's error, a `notSentError`, or `outcome-unknown` on a timeout.
   */
  send(request: RawRequest, responseSchema: z.ZodType, timeoutMs: number): Promise<unknown> {
    if (this.#pending.size >= pendingRequestsMax)
      return Promise.reject(notSentError('overloaded', 'too many outstanding requests to this peer'))
    const id = this.#nextId++
    const { kind } = request
    const result = this.#pipe.send({ kind: 'request', id, request })
    if (result === 'closed') return Promise.reject(notSentError('internal', 'the peer is not connected'))
    if (result === 'full')
      return Promise.reject(notSentError('overloaded', 'the send queue to the peer is full'))
    if (result === 'too-large')
      return Promise.reject(notSentError(result, `${kind} does not fit into a frame`))
    return new Promise((resolve, reject) => {
      const wait = (waitedMs: number): void => {
        const progressBefore = this.#progressCount
        const cancelTimer = this.#options.clock.timer(timeoutMs, () => {
          const isAdvancing = this.#progressCount > progressBefore
          if (isAdvancing && waitedMs < extendedTimeoutMsMax) return wait(waitedMs + timeoutMs)
          this.#pending.delete(id)
          reject(new SoukError('outcome-unknown', `no response to ${kind} within ${waitedMs} ms`))
        })
        this.#pending.set(id, { kind, responseSchema, resolve, reject, cancelTimer })
      }
      wait(timeoutMs)
    })
  }

  /**
   * Records that part of a large frame has been transferred. Each outstanding request then gets another full
   * timeout when its current one expires.
   */
  onProgress(): void {
    this.#progressCount += 1
  }

  /** Validates a response and settles its request. Responses that arrive after the timeout are ignored. */
  onResponse(id: number, value: unknown): void {
    const pending = this.#take(id)
    if (pending === null) return
    const parsed = compiled(pending.responseSchema).safeParse(value)
    if (parsed.success) return pending.resolve(parsed.data)
    const reason = formatIssues(parsed.error)
    // Log a warning, because if all members send this malformed response, the caller's retries can never
    // succeed.
    this.#options.logger.warn({ request: pending.kind, reason }, 'a peer sent a malformed response')
    pending.reject(
      new SoukError('outcome-unknown', `the response to ${pending.kind} is malformed: ${reason}`),
    )
  }

  onError(id: number, error: WireError): void {
    this.#take(id)?.reject(errorFromWire(error))
  }

  /** Fails all outstanding requests with `outcome-unknown` after the link broke. */
  closeAll(): void {
    for (const { kind, reject, cancelTimer } of this.#pending.values()) {
      cancelTimer()
      reject(new SoukError('outcome-unknown', `the connection broke before the response to ${kind}`))
    }
    this.#pending.clear()
  }

  #take(id: number): PendingRequest | null {
    const pending = this.#pending.get(id)
    if (pending === undefined) return null
    this.#pending.delete(id)
    pending.cancelTimer()
    return pending
  }
}

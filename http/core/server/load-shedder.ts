import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Context } from 'hono'
import { monotonicNowMs, createThrottledLog } from '#http/core/limits.ts'
import { getIncoming } from '#http/core/routes/input.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import { type ClientIpResolver, toSite } from './client-ip.ts'
import { RenderQueue } from './render-queue.ts'
import { StaticError, type StaticErrorContext } from './static-errors.ts'

/**
 * How long one event loop tick serves new requests before it rejects the rest with 503. In this time it can
 * serve several hundred requests, whose writes share one disk flush.
 */
export const tickBudgetMs = 150
/**
 * The number of requests that each event loop tick serves in any case, even if the tick has exceeded
 * `tickBudgetMs`.
 */
export const tickRequestsMin = 64
/**
 * The most requests that may wait for the disk or another member at once. Each takes about 20 kB of memory.
 */
export const requestsInFlightMax = 2_000

/** The paths that load shedding never rejects, because operators need them during an overload. */
const exemptPaths = [
  /^\/(healthz|readyz|statusz|metrics|cluster|api\/cluster(\/events|\/history)?)(\?|$)/,
  /^\/(api\/)?admin\/(cluster\/[^?]*|log-level|login|log-on)(\?|$)/,
]

const overloaded = new StaticError(
  new SoukError('overloaded', 'this server is overloaded; nothing was changed'),
  'Try again in a moment.',
)

/** The status that metrics and logs show for a request whose client has disconnected, as in nginx. */
const abandonedStatus = 499

type Dependencies = StaticErrorContext & { readonly clientIps: ClientIpResolver; readonly logger: Logger }

/**
 * Protects an overloaded node. It queues page rendering behind carts and orders, and rejects excess requests
 * with 503 `overloaded`.
 */
export class LoadShedder {
  readonly #deps: Dependencies
  readonly #renders: RenderQueue
  readonly #log: ThrottledLog
  readonly #nowMs: () => number
  #isInTick = false
  #tickBeganMs = 0
  #requestsInTick = 0
  #inFlight = 0

  /** @param nowMs A monotonic clock, in milliseconds. */
  constructor(deps: Dependencies, nowMs = monotonicNowMs) {
    this.#deps = deps
    this.#renders = new RenderQueue(nowMs)
    this.#log = createThrottledLog(deps.logger, nowMs)
    this.#nowMs = nowMs
  }

  /** The number of requests whose response has not begun. */
  get inFlight(): number {
    return this.#inFlight
  }

  /** The number of requests that wait to be rendered. */
  get deferred(): number {
    return this.#renders.size
  }

  /**
   * Returns whether to reject the request. Call it once per request, before any other work. Each event loop
   * tick reads all requests that arrived during the previous tick, serves them for `tickBudgetMs`, and sheds
   * the rest.
   */
  shouldShed(url: string): boolean {
    if (!this.#isInTick) this.#beginTick()
    this.#requestsInTick += 1
    const isLate = this.#requestsInTick > tickRequestsMin && this.#nowMs() - this.#tickBeganMs > tickBudgetMs
    return (isLate || this.#inFlight >= requestsInFlightMax) && !exemptPaths.some((path) => path.test(url))
  }

  #beginTick(): void {
    this.#isInTick = true
    this.#requestsInTick = 0
    this.#tickBeganMs = this.#nowMs()
    // Mark the end of the tick with `setImmediate`, which runs after all ready sockets have been read.
    setImmediate(() => (this.#isInTick = false))
  }

  /** Counts a request as in flight until `response` settles. */
  async count<T>(response: Promise<T>): Promise<T> {
    this.#inFlight += 1
    try {
      return await response
    } finally {
      this.#inFlight -= 1
    }
  }

  /** Calls `render` when the `RenderQueue` admits the request. Responds with 503 if it is shed. */
  defer(
    context: Context,
    render: (context: Context) => Response | Promise<Response>,
  ): Response | Promise<Response> {
    const incoming = getIncoming(context)
    const client = toSite(this.#deps.clientIps.resolve(incoming))
    const waiting = this.#renders.enter(client, () => incoming?.socket.writable === false)
    if (waiting === null) return render(context)
    return waiting.then((admission) => {
      if (admission === 'admitted') return render(context)
      if (admission === 'abandoned') return new Response(null, { status: abandonedStatus })
      this.#warn()
      return overloaded.toResponse(this.#deps, context.req.header('accept'))
    })
  }

  reject(request: IncomingMessage, response: ServerResponse): void {
    overloaded.send(this.#deps, request, response)
    this.#warn()
  }

  #warn(): void {
    this.#log.log(
      'warn',
      { inFlight: this.#inFlight, deferred: this.deferred },
      'shedding load: more requests arrive than this node can serve (503 overloaded)',
    )
  }
}

/**
 * Reads the time from the `Date` headers of the services that a node calls anyway: payment providers, the
 * bucket, the CA, webhooks and the monitor. Nothing else can show that all hosts have the same wrong time.
 */

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ClientRequest, IncomingMessage } from 'node:http'
import type { Clock } from '#util/clock.ts'
import { dayMs } from '#util/durations.ts'

type FetchRequest = { readonly origin: string; readonly method: string; readonly headers: readonly unknown[] }
type Reading = { readonly dateMs: number; readonly leadMs: number; readonly atMs: number }

const servicesMax = 32
/**
 * A response that takes longer than this is ignored. It may have waited while this process was paused, so its
 * date is unreliable.
 */
const responseMsMax = 10_000

/** Returns a header from a list in which names and values alternate. */
function findHeader(headers: readonly unknown[], name: string): string | undefined {
  const index = headers.findIndex((one, at) => at % 2 === 0 && String(one).toLowerCase() === name)
  return index < 0 ? undefined : String(headers[index + 1])
}

/** Observes the requests of `fetch` and `node:http` in this thread, including those of libraries. */
export class ServiceClocks {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
  readonly #sentAtMs = new WeakMap<object, number>()
  /** The latest reading of each service, by host, oldest first. */
  readonly #readings = new Map<string, Reading>()
  readonly #listeners = Object.entries({
    'undici:request:create': (message: unknown) => {
      const { request } = message as { request: FetchRequest }
      this.#onRequest(request, findHeader(request.headers, 'authorization') !== undefined)
    },
    'undici:request:headers': (message: unknown) => {
      const { request, response } = message as { request: FetchRequest; response: { headers: unknown } }
      if (Array.isArray(response.headers))
        this.#onResponse(request, request.origin, findHeader(response.headers, 'date'))
    },
    'http.client.request.start': (message: unknown) => {
      const { request } = message as { request: ClientRequest }
      this.#onRequest(request, request.hasHeader('authorization'))
    },
    'http.client.response.finish': (message: unknown) => {
      const { request, response } = message as { request: ClientRequest; response: IncomingMessage }
      this.#onResponse(request, request.host, response.headers.date)
    },
  })

  constructor(clock: Pick<Clock, 'monotonicMs' | 'wallMs'>) {
    this.#clock = clock
    for (const [channel, listener] of this.#listeners) subscribe(channel, listener)
  }

  close(): void {
    for (const [channel, listener] of this.#listeners) unsubscribe(channel, listener)
  }

  /**
   * Returns how far this host's wall clock is ahead of each service that has responded within a day. If the
   * wall clock has been corrected since the last response, the result shows that immediately. If it has
   * jumped further off, the result shows that only after the next response, because a machine that wakes from
   * suspension shows a similar, harmless jump.
   */
  readLeadsMs(): number[] {
    const nowMs = this.#clock.monotonicMs()
    const wallMs = this.#clock.wallMs()
    const readings = [...this.#readings.values()].filter(({ atMs }) => nowMs - atMs < dayMs)
    const newestLeadMs = readings.at(-1)?.leadMs ?? 0
    return readings.map(({ dateMs, atMs }) => {
      const leadMs = wallMs - (dateMs + nowMs - atMs)
      return Math.abs(leadMs) < Math.abs(newestLeadMs) ? leadMs : newestLeadMs
    })
  }

  /**
   * Starts timing a request if it is authenticated or a POST. Other requests, such as image downloads, are
   * ignored, because they may go to anybody's server or to a cache.
   */
  #onRequest(request: { readonly method: string }, isAuthorized: boolean): void {
    if (isAuthorized || request.method === 'POST') this.#sentAtMs.set(request, this.#clock.monotonicMs())
  }

  #onResponse(request: object, host: string, date = ''): void {
    const atMs = this.#clock.monotonicMs()
    const dateMs = Date.parse(date)
    if (Number.isNaN(dateMs) || atMs - (this.#sentAtMs.get(request) ?? -Infinity) > responseMsMax) return
    this.#readings.delete(host)
    this.#readings.set(host, { dateMs, leadMs: this.#clock.wallMs() - dateMs, atMs })
    if (this.#readings.size > servicesMax) this.#readings.delete(this.#readings.keys().next().value!)
  }
}

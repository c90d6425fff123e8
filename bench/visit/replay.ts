/** Replays a recorded visit with other choices, and checks every response. */

import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { getHeader, type Response } from '#bench/http.ts'
import { decodeBody, findPhotos, readForm } from './pages.ts'
import { address, type Choices, type Exchange, type Recording } from './recorder.ts'

/** A browser opens this many connections to a server. */
const connections = 6
/** The service worker repeats a request that got 503 or 504. */
const retries = { max: 10, pauseMs: 500 }
const photoSizeBytesMin = 100

/** What the replays at one cluster have sent. */
export type Traffic = { requests: number; photos: number; retries: number }

/** Returns the text of a response that may be compressed. */
export function readText(response: Response): string {
  return decodeBody(Buffer.from(response.body, 'latin1'), getHeader(response, 'content-encoding'))
}

const isFile = ({ path }: Exchange): boolean => /^\/(assets|drawings|pictures)\//.test(path)

/** One visitor, whose requests each go to a random node, as behind a load balancer. */
export class Replay {
  readonly #cluster: Cluster
  readonly #recording: Recording
  readonly #traffic: Traffic
  /** The node that gets all requests. Without one, each request goes to a random node, as behind a balancer. */
  readonly #url: string | undefined
  readonly #cookies = new Map<string, string>()
  /** The paths and the search texts of this visit, by those of the recording. */
  readonly #replacements: Map<string, string>
  /** The latest HTML, and the latest that had a form for each action. */
  #html = ''
  readonly #formPages = new Map<string, string>()

  constructor(cluster: Cluster, recording: Recording, traffic: Traffic, choices: Choices, url?: string) {
    this.#cluster = cluster
    this.#url = url
    this.#recording = recording
    this.#traffic = traffic
    const list = ({ collection, q, products }: Choices) => [collection, q.slice(0, 3), q, ...products]
    const chosen = list(choices)
    this.#replacements = new Map(list(recording.choices).map((recorded, at) => [recorded, chosen[at] ?? '']))
  }

  /** @throws If a status differs from the recorded one, the cart is wrong, or the order is not placed. */
  async run(checksOut: boolean): Promise<void> {
    for (const step of this.#recording.browsing) await this.#replayStep(step)
    if (this.#html.match(/<li\s[^>]*\bid="item-/g)?.length !== 1)
      throw new Error('a cart does not have exactly one item')
    if (!checksOut) return
    for (const step of this.#recording.checkout) await this.#replayStep(step)
    if (!/data-status="(placed|pending)"/.test(this.#html)) throw new Error('an order was not accepted')
  }

  async #replayStep(step: readonly Exchange[]): Promise<void> {
    for (const exchange of step) if (!isFile(exchange)) await this.#load(exchange)
    const photos = findPhotos(this.#html)
    const files = step.filter(isFile).values()
    const loadFiles = async (): Promise<void> => {
      for (const exchange of files) {
        // A page with fewer photos than the recorded one causes fewer requests.
        const path = exchange.photo === undefined ? exchange.path : photos[exchange.photo]
        if (path === undefined) continue
        const { body } = await this.#send(exchange, path)
        if (!path.startsWith('/pictures/')) continue
        this.#traffic.photos += 1
        if (body.length < photoSizeBytesMin) throw new Error(`${path} is too short`)
      }
    }
    await Promise.all(Array.from({ length: connections }, loadFiles))
  }

  async #load(exchange: Exchange): Promise<void> {
    const url = new URL(this.#replacements.get(exchange.path) ?? exchange.path, 'http://shop')
    const q = this.#replacements.get(url.searchParams.get('q') ?? '')
    if (q !== undefined) url.searchParams.set('q', q)
    const form = exchange.method === 'POST' ? this.#fillForm(url.pathname, exchange) : undefined
    const response = await this.#send(exchange, url.pathname + url.search, form)
    const location = getHeader(response, 'location') ?? getHeader(response, 'hx-redirect')
    if (exchange.location !== undefined) this.#replacements.set(exchange.location, location ?? '')
    if (getHeader(response, 'content-type')?.startsWith('text/html') !== true) return
    this.#html = readText(response)
    for (const action of ['/cart/items', '/checkout'])
      if (this.#html.includes(`action="${action}"`)) this.#formPages.set(action, this.#html)
  }

  #fillForm(action: string, { body }: Exchange): string {
    const shown = readForm(this.#formPages.get(action) ?? '', action)
    // The page's script makes the idempotency key of an addition.
    if (action === '/cart/items') return String(new URLSearchParams({ ...shown, key: randomUUID() }))
    const recorded = Object.fromEntries(new URLSearchParams(body))
    const typed = Object.entries(recorded).filter(([name]) => name in address || !(name in shown))
    return String(new URLSearchParams({ ...shown, ...Object.fromEntries(typed) }))
  }

  async #send(exchange: Exchange, path: string, body?: string, attempt = 0): Promise<Response> {
    const url = this.#url ?? this.#cluster.randomUrl()
    const headers = { ...exchange.headers }
    if ('origin' in headers) headers['origin'] = url
    if (this.#cookies.size > 0)
      headers['cookie'] = [...this.#cookies].map((pair) => pair.join('=')).join('; ')
    const response = await this.#cluster.http.send(url, path, { method: exchange.method, headers, body })
    this.#traffic.requests += 1
    for (const [, name = '', value = ''] of response.head.matchAll(/\r\nset-cookie: ([^=]+)=([^;\r]*)/gi))
      this.#cookies.set(name, value)
    if (response.status === exchange.status) return response
    if (![503, 504].includes(response.status) || attempt === retries.max)
      throw new Error(
        `${exchange.method} ${url}${path} responded with ${response.status}, not ${exchange.status}`,
      )
    this.#traffic.retries += 1
    await sleep(retries.pauseMs)
    return await this.#send(exchange, path, body, attempt + 1)
  }
}

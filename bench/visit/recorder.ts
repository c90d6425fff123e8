/**
 * Records what Chromium sends during one visit. A proxy sees the requests of the service worker too, and no
 * cache hits.
 */

import { once } from 'node:events'
import { createServer, request as forward, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { chromium, type Page } from 'playwright-core'
import { address as shippingAddress } from '#bench/shop.ts'
import { executablePath, fillIn, newPage } from '#test/browser/browser.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { decodeBody, findPhotos } from './pages.ts'

/** A request of the browser, and what the shop responded. */
export type Exchange = {
  readonly method: string
  readonly path: string
  readonly headers: { readonly [name: string]: string }
  readonly body: string
  status: number
  /** Where the response sent the browser next. */
  location?: string | undefined
  /** For a photo, its position among the photo URLs of the latest page. */
  readonly photo?: number | undefined
}

/** What a visitor chooses. A replay puts other choices in the place of the recorded ones. */
export type Choices = {
  readonly collection: string
  /** The search text, of which the first three letters get suggestions too. */
  readonly q: string
  readonly products: readonly string[]
}

/** The requests of each step of a visit, and of the checkout that some visits add. */
export type Recording = {
  readonly choices: Choices
  readonly browsing: readonly (readonly Exchange[])[]
  readonly checkout: readonly (readonly Exchange[])[]
}

/** What the visitor types into the checkout. */
export const address = { ...shippingAddress, email: 'ada@example.com', name: 'Ada Example' }

/**
 * A step ends after this long without a request. The browser checks for a new service worker a second after a
 * page has loaded.
 */
const quietMs = 1_500
/** The replay's client sets these itself. */
const ownHeaders = new Set(['host', 'connection', 'proxy-connection', 'content-length', 'cookie'])

class RecordingProxy {
  readonly server = createServer((request, response) => {
    this.#pending += 1
    void this.#relay(request, response)
      .catch(() => response.destroy())
      .finally(() => {
        this.#pending -= 1
        this.#activeAtMs = performance.now()
      })
  })
  readonly #origin: string
  #exchanges: Exchange[] = []
  #photos: string[] = []
  #pending = 0
  #activeAtMs = 0

  constructor(origin: string) {
    this.#origin = origin
  }

  /** Returns the requests that `act` causes. */
  async record(act: () => Promise<unknown>): Promise<Exchange[]> {
    await act()
    this.#activeAtMs = performance.now()
    await until(
      'the browser is quiet',
      async () => this.#pending === 0 && performance.now() - this.#activeAtMs > quietMs,
    )
    return this.#exchanges.splice(0)
  }

  async #relay(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', url = '', headers } = request
    // Chromium also calls its maker.
    if (!url.startsWith(`${this.#origin}/`)) return void response.destroy()
    const path = url.slice(this.#origin.length)
    const body = await buffer(request)
    const kept = Object.entries(headers).filter(([name]) => !ownHeaders.has(name))
    const exchange: Exchange = {
      method,
      path,
      headers: Object.fromEntries(kept.map(([name, value]) => [name, String(value)])),
      body: body.toString(),
      status: 0,
      photo: this.#photos.includes(path) ? this.#photos.indexOf(path) : undefined,
    }
    this.#exchanges.push(exchange)
    const [answer] = (await once(forward(url, { method, headers }).end(body), 'response')) as [
      IncomingMessage,
    ]
    const bytes = await buffer(answer)
    exchange.status = answer.statusCode ?? 0
    exchange.location = answer.headers.location ?? answer.headers['hx-redirect']?.toString()
    if (answer.headers['content-type']?.startsWith('text/html') === true)
      this.#photos = findPhotos(decodeBody(bytes, answer.headers['content-encoding']))
    response.writeHead(exchange.status, answer.rawHeaders).end(bytes)
  }
}

function listSteps(page: Page, { collection, q, products }: Choices) {
  const open = (path: string) => () => page.goto(path, { referer: page.url() })
  const box = page.getByRole('combobox', { name: 'Search' })
  const type = (text: string) => () => Promise.all([page.waitForResponse(/suggestions/), box.fill(text)])
  return {
    browsing: [
      () => page.goto('/'),
      open(collection),
      type(q.slice(0, 3)),
      type(q),
      () => Promise.all([page.waitForURL(/\?q=/), box.press('Enter')]),
      ...products.map(open),
      () => page.click('#add').then(() => page.waitForSelector('.added')),
      open('/cart'),
    ],
    checkout: [
      open('/checkout'),
      () => fillIn(page, '.checkout', address),
      () => page.click('#order').then(() => page.waitForSelector('#order[data-status=placed]')),
    ],
  }
}

/** Visits the shop at `url` in a desktop window with an empty cache, and places an order. */
export async function recordVisit(url: string, choices: Choices): Promise<Recording> {
  const proxy = new RecordingProxy(url)
  await using server = proxy.server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  await using browser = await chromium.launch({
    executablePath,
    proxy: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, bypass: '<-loopback>' },
  })
  const steps = listSteps(await newPage(browser, { baseURL: url }), choices)
  const recording = { choices, browsing: [] as Exchange[][], checkout: [] as Exchange[][] }
  for (const part of ['browsing', 'checkout'] as const)
    for (const act of steps[part]) recording[part].push(await proxy.record(act))
  return recording
}

import type { IncomingMessage, ServerResponse } from 'node:http'
import { isSoukError } from '../../../node/util/errors.ts'
import type { AppContext } from '../context.ts'
import type { ServedRoute, CacheableJson, RouteFacts } from '../routes/facts.ts'
import { negotiateEncoding, isWorthCompressing, compressFast, type Encoding } from './compression.ts'
import { logResponse } from './requests.ts'
import { parseTraceparent } from './trace.ts'

const entriesMax = 4_096
/** The cache's size limit, counting only uncompressed bodies. A list of 24 products is about 20 kB, or 3 kB compressed. */
const cacheSizeBytesMax = 48 * 1024 * 1024
/** Responses for longer URLs are not cached, because such URLs are rarely requested twice. */
const urlLengthMax = 512
/** The most URLs that are remembered as requested before. A response is cached only on its URL's second request. */
const seenMax = 8_192

type CachedResponse = {
  readonly body: Buffer
  readonly headers: readonly string[]
  /** The compressed copies by encoding. Null if the body is sent uncompressed, because it is small or has an ETag. */
  readonly variants: Map<Encoding, CachedResponse> | null
}

/** A route with `cached`. `pattern` matches its URLs, and captures the parameter and the query. */
type CachedRoute = ServedRoute & { readonly pattern: RegExp }

/** An LRU cache that serves the routes that declare `cached`, bypassing Hono. */
export class ResponseCache {
  readonly #shop: AppContext
  readonly #routes: readonly CachedRoute[]
  /** The cached responses by URL, least recently used first. */
  readonly #entries = new Map<string, CachedResponse>()
  readonly #seen = new Set<string>()
  #sizeBytes = 0
  /** The state of the catalog and of availability when the cache was filled. Any change clears the cache. */
  #generation = -1
  #version = -1
  #currencyDigits = -1
  #availabilityIndex = -1

  constructor(shop: AppContext) {
    this.#shop = shop
    this.#routes = shop.routes.flatMap((route) => {
      if (route.cached === undefined) return []
      const [start = '', parameter] = route.recorder.path.split('{')
      const end = parameter === undefined ? /()(?:\?(.*))?$/ : /([\w.-]+)$/
      return { ...route, pattern: new RegExp(`^${RegExp.escape(start)}${end.source}`) }
    })
  }

  /** Serves the request and returns true, or returns false to leave it to the router. `cachedOnly` serves only hits. */
  serve(request: IncomingMessage, response: ServerResponse, cachedOnly = false): boolean {
    const { method, url = '', headers } = request
    const route = method === 'GET' ? this.#routes.find(({ pattern }) => pattern.test(url)) : undefined
    if (route === undefined) return false
    if (headers['if-none-match'] !== undefined || headers['expect'] !== undefined) return false
    if (headers['content-length'] !== undefined && headers['content-length'] !== '0') return false
    const startMs = performance.now()
    this.#invalidateIfStale()
    if (!this.#hasVersion(headers['souk-catalog-version'])) return false
    const found = cachedOnly ? this.#lookup(url) : (this.#lookup(url) ?? this.#load(route, request, url))
    if (found === null) return false
    const encoded = selectVariant(found, headers['accept-encoding'])
    response.writeHead(200, encoded.headers as string[])
    response.end(encoded.body)
    const durationMs = performance.now() - startMs
    route.recorder.observe(200, durationMs)
    if (this.#shop.logger.level === 'debug') {
      const trace = parseTraceparent(headers['traceparent'])
      logResponse(this.#shop, route.recorder, { status: 200, durationMs, trace })
    }
    return true
  }

  #invalidateIfStale(): void {
    const { catalog, stock } = this.#shop.node
    const availabilityIndex = stock.availabilityIndex()
    const generation = catalog.generation()
    const version = catalog.version()
    const { digits } = catalog.currency()
    if (
      generation === this.#generation &&
      version === this.#version &&
      digits === this.#currencyDigits &&
      availabilityIndex === this.#availabilityIndex
    )
      return
    this.#entries.clear()
    this.#sizeBytes = 0
    this.#generation = generation
    this.#version = version
    this.#currencyDigits = digits
    this.#availabilityIndex = availabilityIndex
  }

  #hasVersion(wanted: string | string[] | undefined): boolean {
    if (wanted === undefined) return true
    return typeof wanted === 'string' && /^\d{1,15}$/.test(wanted) && Number(wanted) <= this.#version
  }

  #lookup(url: string): CachedResponse | null {
    const cached = this.#entries.get(url)
    if (cached === undefined) return null
    this.#entries.delete(url)
    this.#entries.set(url, cached)
    return cached
  }

  /**
   * Builds the response on a cache miss. Returns null to leave the request to the router, for example if the client is rate
   * limited or this event loop tick has no time left for searches.
   */
  #load(route: CachedRoute, request: IncomingMessage, url: string): CachedResponse | null {
    const { limiter, clientIps, searches } = this.#shop
    const budget = route.spec.cost === 'free' ? 'shop' : route.spec.cost.budget
    const client = { address: clientIps.resolve(request) }
    if (searches.isFull || limiter.waitMs(budget, client) > 0) return null
    const built = limiter.measure(budget, client, () => searches.runNow(() => this.#build(route, url)))
    limiter.chargeResponse(budget, client, built?.body.length ?? 0)
    if (built !== null && url.length <= urlLengthMax) this.#admit(url, built)
    return built
  }

  /** Returns null for an invalid request, whose error the router reports. */
  #build({ pattern, cached, spec }: CachedRoute, url: string): CachedResponse | null {
    const [, parameter = '', text = ''] = pattern.exec(url) ?? []
    try {
      const query = parseQuery(text)
      const json = query && cached?.(parameter, query)
      return json ? this.#toEntry(json, spec) : null
    } catch (error) {
      if (isSoukError(error) || error instanceof URIError) return null
      throw error
    }
  }

  #toEntry({ text, etag }: CacheableJson, { cacheControl = 'no-store' }: RouteFacts): CachedResponse {
    const body = Buffer.from(text)
    const fixed = ['Content-Type', 'application/json', 'Cache-Control', cacheControl]
    const more = etag === undefined ? [] : ['ETag', etag]
    const own = ['Souk-Node', this.#shop.node.self.node, 'Souk-Catalog-Version', String(this.#version)]
    const isCompressible = more.length === 0 && isWorthCompressing(body)
    const varied = isCompressible ? ['Vary', 'Accept-Encoding'] : []
    const all = [...fixed, ...more, ...own, ...varied, 'Content-Length', String(body.length)]
    return { body, headers: all, variants: isCompressible ? new Map() : null }
  }

  /** Caches a response only on the second request for its URL, so that a crawler cannot flush the cache. */
  #admit(url: string, entry: CachedResponse): void {
    if (!this.#seen.has(url)) {
      if (this.#seen.size >= seenMax) this.#seen.clear()
      this.#seen.add(url)
      return
    }
    this.#entries.set(url, entry)
    this.#sizeBytes += entry.body.length
    for (const [oldest, { body }] of this.#entries) {
      if (this.#entries.size <= entriesMax && this.#sizeBytes <= cacheSizeBytesMax) return
      this.#entries.delete(oldest)
      this.#sizeBytes -= body.length
    }
  }
}

/** Returns the variant for the client's Accept-Encoding, compressing on first use. */
function selectVariant(entry: CachedResponse, accepted: string | string[] | undefined): CachedResponse {
  const encoding = entry.variants === null ? null : negotiateEncoding(accepted)
  if (encoding === null) return entry
  const cached = entry.variants?.get(encoding)
  if (cached !== undefined) return cached
  const body = compressFast(entry.body, encoding)
  const headers = [...entry.headers.slice(0, -1), String(body.length), 'Content-Encoding', encoding]
  const compressed = { body, headers, variants: null }
  entry.variants?.set(encoding, compressed)
  return compressed
}

/** Parses a query string as the router does. Returns null for a repeated parameter. @throws URIError */
function parseQuery(text: string): { [name: string]: string } | null {
  const query: { [name: string]: string } = {}
  if (text === '') return query
  for (const pair of text.split('&')) {
    const at = pair.indexOf('=')
    const [name, value] = at < 0 ? [pair, ''] : [pair.slice(0, at), pair.slice(at + 1)]
    if (name in query) return null
    query[name] = /[%+]/.test(value) ? decodeURIComponent(value.replaceAll('+', ' ')) : value
  }
  return query
}

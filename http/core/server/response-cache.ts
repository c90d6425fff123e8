/**
 * Caches the responses that are the same for every visitor. An entry stays valid as long as the data that it
 * was rendered from is unchanged.
 */

import { hash } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Context } from 'hono'
import { readCurrencyCookie } from '#http/core/auth/cookies.ts'
import { getIncoming, matchesEtag, readHeader, type Incoming } from '#http/core/routes/input.ts'
import { type ServedRoute, getServedRoute } from '#http/core/routes/options.ts'
import type { HeaderList } from '#http/core/routes/responses.ts'
import type { NodeApi } from '#node/api.ts'
import { SizedCache } from '#util/cache-budget.ts'
import { LruMap } from '#util/lru.ts'
import { ReadSet } from '#util/read-set.ts'
import type { ClientIpResolver } from './client-ip.ts'
import { type Encoding, compressFast, isWorthCompressing, negotiateEncoding } from './compression.ts'
import { addNodeHeaders } from './node-headers.ts'
import type { RateLimiter } from './rate-limits/rate-limiter.ts'

/** The size limit of the cached texts, and separately of the cached files. A page takes about 10 kB. */
export const cacheSizeBytesMax = 16 * 1024 * 1024
/** Larger responses are not cached, because one would evict hundreds of others. */
const entrySizeBytesMax = 1024 * 1024
/** The memory that an entry takes besides its body. */
const entryOverheadBytes = 3_000
/** The memory that an entry takes for each data read that it depends on. */
const readSizeBytes = 100
/**
 * Responses for longer URLs are not cached, because such URLs are rarely requested twice. The length includes
 * the host name, because a cache entry may retain a substring of the URL, and V8 then keeps the whole URL in
 * memory.
 */
const urlLengthMax = 512
/**
 * A full cache stores a response only when its URL is requested a second time. This is how many URLs it
 * remembers for that purpose.
 */
const refusedMax = 8_192

/**
 * A successful response that can be cached (a "representation" in RFC 9110, section 3.2). It must depend only
 * on its URL, on the visitor's currency cookie, and on data whose reads the cache tracks.
 */
export type Representation = {
  readonly type: string
  /**
   * A string body is compressed and gets an ETag, unless `headers` already has an ETag. Bytes are sent as
   * they are.
   */
  readonly body: string | Uint8Array<ArrayBuffer>
  /** The content encoding of `body`, if it is already compressed. */
  readonly encoding?: Encoding | null
  /** The default Cache-Control is the route's. */
  readonly headers?: Readonly<HeaderList>
}

/**
 * Creates a representation for a client that accepts `encoding`. A Response, such as a redirect, is sent and
 * not cached.
 */
type Render = (encoding: Encoding | null) => Representation | Response | Promise<Representation>

type Entry = {
  readonly route: ServedRoute
  readonly reads: ReadSet
  /**
   * The body. A string is converted to bytes only if the entry is stored, because allocating buffers makes V8
   * run full garbage collections sooner.
   */
  readonly body: Representation['body']
  /** The headers that describe the body, which a 304 omits. */
  readonly contentHeaders: HeaderList
  readonly headers: HeaderList
}

type Dependencies = {
  readonly node: NodeApi
  readonly clientIps: ClientIpResolver
  readonly limiter: RateLimiter
}

function toEntry(
  route: ServedRoute,
  reads: ReadSet,
  given: Representation,
  accepted: Encoding | null,
): Entry {
  const headers: HeaderList = { ...given.headers }
  headers['Cache-Control'] ??= route.spec.cacheControl ?? 'no-store'
  let { body, encoding = null } = given
  const vary = headers['Vary']
  if (typeof body === 'string' && headers['ETag'] === undefined) {
    // Use a hash of the uncompressed text as a weak ETag, so that it is the same on every node and for every
    // encoding (RFC 9110, section 8.8.1).
    const tag = hash('sha256', body, 'base64url').slice(0, 22)
    headers['ETag'] = `W/"${tag}"`
    // Tell shop.js the ETag of a page that varies by cookie, in a comment at its end. After Back, the
    // browser's cache can't tell it, because the stored page is hidden or replaced once a cookie has changed.
    if (vary !== undefined && given.type.startsWith('text/html')) body += `<!--${tag}-->`
    if (isWorthCompressing(body)) {
      headers['Vary'] = vary === undefined ? 'Accept-Encoding' : `Accept-Encoding, ${vary}`
      encoding = accepted
    }
    if (encoding !== null) body = compressFast(body, encoding, 'cached')
  }
  const length = String(Buffer.byteLength(body))
  const contentHeaders: HeaderList = { 'Content-Type': given.type, 'Content-Length': length }
  if (encoding !== null) contentHeaders['Content-Encoding'] = encoding
  return { route, reads, body, contentHeaders, headers }
}

/**
 * The one cache of a node for pages, API responses, assets and images. `README.md` in `http/` has the design.
 */
export class ResponseCache {
  /** How many requests got a cached response, and for how many one was rendered. */
  readonly counts = { hits: 0, misses: 0 }
  readonly #deps: Dependencies
  readonly #rendered = new SizedCache<string, Entry>(cacheSizeBytesMax)
  /**
   * A separate cache for files (the routes on the `files` rate limit), so that photos and other cheap
   * responses can't evict pages.
   */
  readonly #files = new SizedCache<string, Entry>(cacheSizeBytesMax)
  readonly #refused = new LruMap<string, true>(refusedMax)

  constructor(deps: Dependencies) {
    this.#deps = deps
  }

  get sizeBytes(): number {
    return this.#rendered.size + this.#files.size
  }

  /**
   * Serves a request without the router, if its response is cached and none of the data sources that it read
   * has changed. Returns the route, or null if the request is left to the router.
   */
  serve(request: IncomingMessage, response: ServerResponse): ServedRoute | null {
    const { node, clientIps, limiter } = this.#deps
    const { method, url = '', headers } = request
    if (method !== 'GET') return null
    const key = toKey(url, negotiateEncoding(headers['accept-encoding']))
    const entry = this.#find(key, this.#toVisitorKey(key, headers.cookie, request))
    if (entry === undefined || !entry.reads.isUnchanged()) return null
    if (headers['expect'] !== undefined || (headers['content-length'] ?? '0') !== '0') return null
    const wanted = headers['souk-catalog-version']
    if (wanted !== undefined && !(/^\d+$/.test(String(wanted)) && Number(wanted) <= node.catalog.version()))
      return null
    // Charge a cache hit to the `files` rate limit, whatever its route, because it is as cheap as a file. A
    // client that has used up its search budget then still gets cached pages.
    const client = { address: clientIps.resolve(request) }
    if (limiter.waitMs('files', client) > 0) return null
    const { cost } = entry.route.spec
    limiter.charge('files', client, cost === 'free' ? 0 : cost.ms)
    this.counts.hits += 1
    const reply = this.#toReply(entry, headers['if-none-match'])
    response.writeHead(reply.status, reply.headers).end(reply.body)
    return entry.route
  }

  /**
   * Responds from the cache if the cached response is still valid, which it checks by repeating the data
   * reads that were made to render it. Otherwise it renders the response, and caches it.
   */
  respond(context: Context, render: Render): Response | Promise<Response> {
    const encoding = negotiateEncoding(readHeader(context, 'accept-encoding'))
    const { url } = context.req
    const key = toKey(url.slice(url.indexOf('/', 'https://'.length)), encoding)
    const send = (entry: Entry): Response => {
      const { body, ...init } = this.#toReply(entry, readHeader(context, 'if-none-match'))
      return new Response(body, init)
    }
    const visitorKey = this.#toVisitorKey(key, readHeader(context, 'cookie'), getIncoming(context))
    const cached = this.#find(key, visitorKey)
    if (cached?.reads.verify() === true) {
      this.counts.hits += 1
      return send(cached)
    }
    this.counts.misses += 1
    this.#rendered.delete(visitorKey)
    this.#files.delete(key)
    const reads = new ReadSet()
    const store = (representation: Representation): Response => {
      const entry = toEntry(getServedRoute(context), reads, representation, encoding)
      const { cost } = entry.route.spec
      const isFile = cost !== 'free' && cost.budget === 'files'
      if (url.length <= urlLengthMax)
        this.#admit(isFile ? this.#files : this.#rendered, isFile ? key : visitorKey, entry)
      return send(entry)
    }
    const result = reads.record(() => render(encoding))
    if (result instanceof Response) return result
    return result instanceof Promise ? result.then(store) : store(result)
  }

  #find(key: string, visitorKey: string): Entry | undefined {
    return this.#files.get(key) ?? this.#rendered.get(visitorKey)
  }

  /**
   * Returns the key of a response that is not a file, which includes the visitor's currency. A page whose URL
   * names a currency sets the cookie, whose attributes depend on whether the request is secure.
   */
  #toVisitorKey(key: string, cookies: string | undefined, incoming: Incoming | undefined): string {
    const isSecure = key.includes('currency=') && this.#deps.clientIps.isSecure(incoming)
    return `${readCurrencyCookie(cookies) ?? ''}${isSecure ? '!' : ''}${key}`
  }

  /**
   * Stores an entry. A full cache does so only when the URL is requested a second time, so that a crawler,
   * which requests each URL once, evicts nothing.
   */
  #admit(entries: SizedCache<string, Entry>, key: string, entry: Entry): void {
    const sizeBytes = Buffer.byteLength(entry.body) + entryOverheadBytes + entry.reads.size * readSizeBytes
    if (sizeBytes > entrySizeBytesMax) return
    if (entries.size + sizeBytes > cacheSizeBytesMax && this.#refused.get(key) === undefined)
      return this.#refused.set(key, true)
    const bytes = typeof entry.body === 'string' ? Buffer.from(entry.body) : entry.body
    // Copy the bytes if they are a slice of a larger buffer, which the cache would otherwise keep in memory.
    const body = bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes)
    entries.set(key, { ...entry, body }, sizeBytes)
  }

  #toReply(entry: Entry, ifNoneMatch: string | undefined) {
    const isUnchanged = matchesEtag(ifNoneMatch, entry.headers['ETag'])
    const headers = isUnchanged ? { ...entry.headers } : { ...entry.headers, ...entry.contentHeaders }
    addNodeHeaders(this.#deps.node, headers)
    return isUnchanged
      ? { status: 304, headers, body: undefined }
      : { status: 200, headers, body: entry.body }
  }
}

function toKey(url: string, encoding: Encoding | null): string {
  return `${encoding} ${url}`
}

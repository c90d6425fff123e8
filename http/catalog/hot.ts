/** Answers the two most frequent reads, a list of products and one product, without the framework. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { isFault } from '../../node/kit/faults.ts'
import { parseHandle } from '../../node/kit/ids.ts'
import { encodingOf, isWorthPacking, packQuickly } from '../kit/compression.ts'
import type { Encoding } from '../kit/compression.ts'
import { checkQuery } from '../kit/input.ts'
import type { Route } from '../kit/metrics.ts'
import { traceOf } from '../kit/trace.ts'
import { serializeProduct } from '../kit/views.ts'
import { logAnswer } from '../requests.ts'
import { isActive, listText, revalidate, versionOf } from './routes.ts'
import { productsQuery } from '../kit/schemas.ts'
import type { Shop } from '../shop.ts'

const listPath = '/api/products'
const productPath = '/api/products/'

/** Answers kept. */
const answersMax = 4_096
/** Their total size, without their packed copies. A list of 24 products has some 20 kB, packed 3 kB. */
const answersSizeBytesMax = 48 * 1024 * 1024
/** Longer addresses are hardly asked for twice. */
const addressLengthMax = 512
/** Addresses that were asked for once. */
const seenMax = 8_192

type Answer = {
  readonly body: Buffer
  readonly headers: readonly string[]
  /** For clients that unpack. Null for a small one, and for one with an ETag, which would need another for each encoding. */
  readonly packed: Map<Encoding, Answer> | null
}

export class HotAnswers {
  readonly #shop: Shop
  readonly #lists: Route
  readonly #products: Route
  /** The least recently used first. */
  readonly #answers = new Map<string, Answer>()
  readonly #seen = new Set<string>()
  #sizeBytes = 0
  /** Of the catalog that the answers come from. */
  #generation = -1
  #version = -1
  #currencyDigits = -1
  #versionText = ''

  constructor(shop: Shop) {
    this.#shop = shop
    this.#lists = shop.metrics.route('GET', listPath)
    this.#products = shop.metrics.route('GET', `${productPath}{handle}`)
  }

  /** False for a request that the routes must answer. With `onlyKept`, only kept answers are given. */
  serve(request: IncomingMessage, response: ServerResponse, onlyKept = false): boolean {
    const { method, url, headers } = request
    if (method !== 'GET' || url === undefined || !url.startsWith(listPath)) return false
    if (headers['if-none-match'] !== undefined || headers['expect'] !== undefined) return false
    if (headers['content-length'] !== undefined && headers['content-length'] !== '0') return false
    const beganMs = performance.now()
    this.#forgetOld()
    if (!this.#hasVersion(headers['souk-catalog-version'])) return false
    const found = onlyKept ? this.#kept(url) : (this.#kept(url) ?? this.#fresh(request, url))
    if (found === null) return false
    const answer = packedFor(found, headers['accept-encoding'])
    response.writeHead(200, answer.headers as string[])
    response.end(answer.body)
    const route = url.charCodeAt(listPath.length) === 0x2f ? this.#products : this.#lists
    const durationMs = performance.now() - beganMs
    route.answered(200, durationMs)
    if (this.#shop.logger.level === 'debug')
      logAnswer(this.#shop, route, { status: 200, durationMs, trace: traceOf(headers['traceparent']) })
    return true
  }

  #forgetOld(): void {
    const { catalog } = this.#shop.replica
    const generation = catalog.generation()
    const version = catalog.version()
    const { digits } = catalog.currency()
    if (generation === this.#generation && version === this.#version && digits === this.#currencyDigits)
      return
    this.#answers.clear()
    this.#sizeBytes = 0
    this.#generation = generation
    this.#version = version
    this.#currencyDigits = digits
    this.#versionText = String(version)
  }

  #hasVersion(wanted: string | string[] | undefined): boolean {
    if (wanted === undefined) return true
    return typeof wanted === 'string' && /^\d{1,15}$/.test(wanted) && Number(wanted) <= this.#version
  }

  #kept(url: string): Answer | null {
    const known = this.#answers.get(url)
    if (known === undefined) return null
    this.#answers.delete(url)
    this.#answers.set(url, known)
    return known
  }

  /** Null also when the client has used up its budget, or has to wait for its turn: the route sees to both. */
  #fresh(request: IncomingMessage, url: string): Answer | null {
    const { limiter, clients, searches, replica } = this.#shop
    const budget = url.startsWith(productPath) ? 'shop' : 'search'
    const client = { address: clients.addressOf(request) }
    if (replica.catalog.preparingLists() !== null) return null
    if (searches.isFull || limiter.waitMs(budget, client) > 0) return null
    const made = limiter.measure(budget, client, () => searches.runNow(() => this.#make(url)))
    limiter.chargeResponse(budget, client, made?.body.length ?? 0)
    if (made !== null && url.length <= addressLengthMax) this.#keep(url, made)
    return made
  }

  /** Null when the routes must answer. */
  #make(url: string): Answer | null {
    try {
      if (url.startsWith(productPath)) return this.#product(url.slice(productPath.length))
      if (url.length === listPath.length) return this.#list('')
      return url[listPath.length] === '?' ? this.#list(url.slice(listPath.length + 1)) : null
    } catch (error) {
      if (isFault(error) || error instanceof URIError) return null
      throw error
    }
  }

  #list(text: string): Answer | null {
    const query = queryOf(text)
    if (query === null) return null
    const { catalog } = this.#shop.replica
    return this.#of(listText(catalog, checkQuery(query, productsQuery), 'active'), [])
  }

  #product(name: string): Answer | null {
    if (!/^[\w.-]+$/.test(name)) return null
    const { catalog } = this.#shop.replica
    const text = catalog.productJson(parseHandle(name))
    if (text === null || !isActive(text)) return null
    return this.#of(serializeProduct(text, catalog.currency()), ['ETag', `"${versionOf(text)}"`])
  }

  #of(text: string, more: readonly string[]): Answer {
    const body = Buffer.from(text)
    const fixed = ['Content-Type', 'application/json', 'Cache-Control', revalidate['Cache-Control']]
    const own = ['Souk-Node', this.#shop.replica.self.node, 'Souk-Catalog-Version', this.#versionText]
    const isPackable = more.length === 0 && isWorthPacking(body)
    const varied = isPackable ? ['Vary', 'Accept-Encoding'] : []
    const all = [...fixed, ...more, ...own, ...varied, 'Content-Length', String(body.length)]
    return { body, headers: all, packed: isPackable ? new Map() : null }
  }

  /** Only from the second time on: a crawler asks for everything once. */
  #keep(url: string, answer: Answer): void {
    if (!this.#seen.has(url)) {
      if (this.#seen.size >= seenMax) this.#seen.clear()
      this.#seen.add(url)
      return
    }
    this.#answers.set(url, answer)
    this.#sizeBytes += answer.body.length
    for (const [oldest, { body }] of this.#answers) {
      if (this.#answers.size <= answersMax && this.#sizeBytes <= answersSizeBytesMax) return
      this.#answers.delete(oldest)
      this.#sizeBytes -= body.length
    }
  }
}

/** Packed once for each encoding, while the answer is kept. */
function packedFor(answer: Answer, accepted: string | string[] | undefined): Answer {
  const encoding = answer.packed === null ? null : encodingOf(accepted)
  if (encoding === null) return answer
  const known = answer.packed?.get(encoding)
  if (known !== undefined) return known
  const body = packQuickly(answer.body, encoding)
  const headers = [...answer.headers.slice(0, -1), String(body.length), 'Content-Encoding', encoding]
  const packed = { body, headers, packed: null }
  answer.packed?.set(encoding, packed)
  return packed
}

/** The query as the routes read it. Null for an unknown or repeated name, which they refuse. Throws URIError. */
function queryOf(text: string): { [name: string]: string } | null {
  const query: { [name: string]: string } = {}
  if (text === '') return query
  for (const pair of text.split('&')) {
    const at = pair.indexOf('=')
    const [name, value] = at < 0 ? [pair, ''] : [pair.slice(0, at), pair.slice(at + 1)]
    if (!Object.hasOwn(productsQuery.shape, name) || name in query) return null
    query[name] = /[%+]/.test(value) ? decodeURIComponent(value.replaceAll('+', ' ')) : value
  }
  return query
}

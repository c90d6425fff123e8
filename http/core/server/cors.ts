import type { IncomingMessage, ServerResponse } from 'node:http'

/** How long browsers may cache a preflight response. */
const maxAgeSeconds = 86_400

const preflightHeaders = {
  'Access-Control-Allow-Methods': 'GET, POST, PUT, PATCH, DELETE',
  'Access-Control-Allow-Headers':
    'Authorization, Content-Type, Idempotency-Key, If-Match, ' +
    'If-None-Match, Last-Event-ID, Souk-Catalog-Version, traceparent',
  'Access-Control-Max-Age': String(maxAgeSeconds),
}
const exposedHeaders =
  'ETag, Location, Retry-After, Souk-Cart-Acks, Souk-Catalog-Version, Souk-Home, Souk-Node, Souk-Stale'

/** Returns the first path segment after `/api/`, such as `products`. It is not percent-decoded. */
function parseResource(url: string): string | undefined {
  return /^\/api\/([a-z-]+)(?=[/?]|$)/.exec(url)?.[1]
}

/**
 * Implements CORS for the store API. Cross-origin clients must use bearer tokens, because cookies are never
 * allowed.
 */
export class Cors {
  readonly #origins: ReadonlySet<string>
  readonly #resources: ReadonlySet<string | undefined>

  /**
   * `origins` are the allowed origins, spelled as in the Origin header. `paths` are the endpoints they may
   * call.
   */
  constructor(origins: readonly string[], paths: readonly string[]) {
    this.#origins = new Set(origins)
    this.#resources = new Set(paths.map(parseResource).filter((resource) => resource !== undefined))
  }

  /**
   * Sets the CORS headers. Responds to a preflight request and returns true. Returns false for any other
   * request. `Vary: Origin` is unnecessary, because caches must revalidate every API response.
   */
  handle({ headers, method, url = '' }: IncomingMessage, response: ServerResponse): boolean {
    const { origin } = headers
    if (origin === undefined || !this.#origins.has(origin) || !this.#resources.has(parseResource(url)))
      return false
    response.setHeader('Access-Control-Allow-Origin', origin)
    if (method !== 'OPTIONS') {
      response.setHeader('Access-Control-Expose-Headers', exposedHeaders)
      return false
    }
    response.writeHead(204, preflightHeaders).end()
    return true
  }
}

import type { Context } from 'hono'
import { generateCookie, getCookie } from 'hono/cookie'
import type { CookieOptions } from 'hono/utils/cookie'
import { getIncoming } from '#http/core/routes/input.ts'
import type { ClientIpResolver } from '#http/core/server/client-ip.ts'

const hostPrefix = '__Host-'

/** The cookie with the currency that a visitor has chosen. */
export const currencyCookie = 'souk_currency'

/** The cookie with the number of items in the cart, which a script shows in the header. */
export const itemCountCookieName = 'souk_items'

/**
 * Returns the code in the `currencyCookie` of a Cookie header. Pages and the keys of the response cache must
 * both use this function, or a header that they read differently would poison the cache. The cookie also
 * counts without its prefix, because any link can choose a currency anyway.
 */
export function readCurrencyCookie(header = ''): string | undefined {
  return (/__Host-souk_currency=([A-Z]{3})/.exec(header) ?? /souk_currency=([A-Z]{3})/.exec(header))?.[1]
}

/**
 * Reads and creates all cookies. Callers pass names without a prefix. Over HTTPS, this class adds the prefix
 * `__Host-`, and ignores cookies that lack it. Browsers accept a `__Host-` cookie only from this exact host
 * and for the path `/`, so neither a sibling subdomain nor a longer path can override it.
 */
export class Cookies {
  readonly #clientIps: ClientIpResolver

  constructor(clientIps: ClientIpResolver) {
    this.#clientIps = clientIps
  }

  read(context: Context, name: string): string | undefined {
    return getCookie(context, this.#getPrefix(context) + name)
  }

  /** Returns the names of the request's cookies that begin with `start`. Browsers send the oldest first. */
  listNames(context: Context, start: string): string[] {
    const prefix = this.#getPrefix(context)
    return Object.keys(getCookie(context))
      .filter((name) => name.startsWith(prefix + start))
      .map((name) => name.slice(prefix.length))
  }

  /** Returns a Set-Cookie value, which is HttpOnly by default. `path` applies only without HTTPS. */
  create(context: Context, name: string, value: string, options: CookieOptions): string {
    const prefix = this.#getPrefix(context)
    const secure = prefix === '' ? {} : { secure: true, path: '/' }
    return generateCookie(prefix + name, value, { httpOnly: true, path: '/', ...options, ...secure })
  }

  #getPrefix(context: Context): string {
    return this.#clientIps.isSecure(getIncoming(context)) ? hostPrefix : ''
  }
}

/** Adds a `Set-Cookie` header for each of the `cookies`, and returns the response. */
export function withCookies(response: Response, cookies: readonly string[] = []): Response {
  for (const cookie of cookies) response.headers.append('Set-Cookie', cookie)
  return response
}

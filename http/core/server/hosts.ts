/** Distinguishes requests to the admin's host name (`--admin-url`) from requests to the storefront's. */

import type { Context } from 'hono'
import { getIncoming } from '#http/core/routes/input.ts'

/**
 * Which site a request's host name belongs to. `both` means that the storefront and the admin are served.
 * That applies to every request if there is no `--admin-url`. It also applies to requests for a node's own
 * address, so that operators can reach the admin even if the admin's DNS name or certificate fails.
 */
type Side = 'admin' | 'storefront' | 'both'

const adminPages = /^\/admin(\/|$)/
const consolePage = /^\/cluster$/
/**
 * The paths outside /admin that are also served at the admin's host, because admin pages and tools need them.
 * None of them runs a merchant's script.
 */
const usedByAdmin = /^\/(api|assets|pictures|drawings|cluster|metrics|docs|problems)(\/|$)/
const systemFiles = /^\/(openapi\.json|healthz|readyz|statusz)$/

/** Returns the name in a Host header or a TLS handshake, without a port or a final dot. */
export function toName(host: string): string {
  return host.toLowerCase().replace(/\.?(:\d+)?$/, '')
}

/** The hosts of the storefront and the admin. */
export class Hosts {
  /** Null without `--admin-url`. */
  readonly adminUrl: string | null
  /** The link from an admin page to the storefront's home page. */
  readonly homeHref: string
  readonly #shopUrl: string
  readonly #shopName: string
  readonly #adminName: string | null

  constructor(shopUrl: string, adminUrl: string | null) {
    this.adminUrl = adminUrl
    this.homeHref = adminUrl === null ? '/' : `${shopUrl}/`
    this.#shopUrl = shopUrl
    this.#shopName = toName(new URL(shopUrl).host)
    this.#adminName = adminUrl === null ? null : toName(new URL(adminUrl).host)
  }

  /** Returns whether a Host header names the admin's own host. */
  isAdmin(host = ''): boolean {
    return this.#adminName !== null && toName(host) === this.#adminName
  }

  findSide(context: Context): Side {
    if (this.#adminName === null) return 'both'
    const name = toName(new URL(context.req.url).host)
    if (name === this.#adminName) return 'admin'
    // A request for an unknown host name counts as the storefront if it came over TLS or through a proxy.
    // Shoppers may be using that name, so the merchant's third-party scripts may run under it. Serving the
    // admin there would expose it to those scripts.
    const isPublic =
      name === this.#shopName ||
      getIncoming(context)?.socket.encrypted === true ||
      context.req.header('x-forwarded-for') !== undefined
    return isPublic ? 'storefront' : 'both'
  }

  /**
   * Returns the URL to redirect to if the request belongs to the other host (admin or storefront), or else
   * null.
   */
  findRedirect(context: Context): string | null {
    const side = this.findSide(context)
    if (side === 'both') return null
    const { path, method, url } = context.req
    const { pathname, search } = new URL(url)
    // A GET or HEAD request is redirected to the same path on the other host. Any other request, such as a
    // form submission, is redirected to the other host's start page, so that one host can never trigger an
    // action on the other.
    const isRead = method === 'GET' || method === 'HEAD'
    if (side === 'storefront') {
      const isConsole = consolePage.test(path) && context.req.header('authorization') === undefined
      if (!adminPages.test(path) && !isConsole) return null
      return this.adminUrl + (isRead ? pathname + search : '/admin')
    }
    if (adminPages.test(path) || usedByAdmin.test(path) || systemFiles.test(path)) return null
    if (pathname + search === '/') return '/admin'
    return this.#shopUrl + (isRead ? pathname + search : '/')
  }
}

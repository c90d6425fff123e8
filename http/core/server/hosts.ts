/** Tells the admin's host (`--admin-url`) from the storefront's. */

import type { Context } from 'hono'
import { getIncoming } from '#http/core/routes/input.ts'

/**
 * Where a request has arrived. `both` is any host of a shop without `--admin-url`, and a node's own address,
 * which stays open for operators in case the admin's name or certificate fails.
 */
type Side = 'admin' | 'storefront' | 'both'

const adminPages = /^\/admin(\/|$)/
const consolePage = /^\/cluster$/
/** What the admin's pages and tools use. None of it runs a merchant's script. */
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
    // Any other name under which a proxy or `--https` serves shoppers runs snippets too.
    const isPublic =
      name === this.#shopName ||
      getIncoming(context)?.socket.encrypted === true ||
      context.req.header('x-forwarded-for') !== undefined
    return isPublic ? 'storefront' : 'both'
  }

  /** Returns the URL at the other host if this one does not serve the request, or else null. */
  findRedirect(context: Context): string | null {
    const side = this.findSide(context)
    if (side === 'both') return null
    const { path, method, url } = context.req
    const { pathname, search } = new URL(url)
    // A form is never passed on, so the other host acts on nothing that this one has sent.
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

/**
 * Finds where a URL without a page leads: to another spelling of it, by the table of redirects, or by a
 * standard URL.
 */

import type { Context } from 'hono'
import { isTrackingParameter, toCanonicalPath } from '../../../node/shop/redirects/redirect.ts'
import type { Handle } from '../../../node/util/ids.ts'
import type { AppContext, AppRequest, OldUrls, SharedContext } from '../../core/context.ts'
import { withSecurityHeaders } from '../../core/routes/page.ts'
import { admit } from '../../core/server/rate-limits/metering.ts'
import { countBrokenLink } from './broken-links.ts'
import { toSourcePath } from './input.ts'
import {
  findLivePage,
  hasForeignVariant,
  isPublished,
  isReserved,
  listSegments,
  localOrigin,
  toLocalUrl,
} from './live-pages.ts'
import { isOldHomeUrl, listStandardTargets } from './standard-urls.ts'

/** The most URLs that one request tries. A loop ends here, as a 404. */
const stepsMax = 50
/** A longer URL has no redirect, even with each character escaped. */
const hrefLengthMax = 4_096
const lookupCost = { budget: 'shop', ms: 1 } as const

function addParameters(url: URL, parameters: Iterable<[string, string]>): URL {
  const own = new Set(url.searchParams.keys())
  const added = new URLSearchParams([...parameters].filter(([name]) => !own.has(name)))
  if (added.size > 0) url.search += `${url.search === '' ? '' : '&'}${added.toString()}`
  return url
}

/** The search for the target of one request. It follows chains, so that the visitor gets one redirect. */
class Resolution {
  readonly #request: AppRequest
  readonly #start: string
  #steps = 0

  constructor(request: AppRequest, start: URL) {
    this.#request = request
    this.#start = start.pathname + (start.searchParams.size === 0 ? '' : `?${start.searchParams.toString()}`)
  }

  async resolve(url: URL): Promise<URL | null> {
    const { shop } = this.#request
    if (url.origin !== localOrigin) return url
    if ((this.#steps += 1) > stepsMax) return null
    const live = isOldHomeUrl(url) ? null : findLivePage(shop, url)
    if (live !== null) return live.split('#')[0] === this.#start ? null : toLocalUrl(live)
    const target = this.#findTarget(url)
    if (target !== null) {
      const found = await this.resolve(target)
      // As in a browser, a target without a fragment inherits it (RFC 9110, section 10.2.2).
      if (found?.hash === '') found.hash = target.hash
      // A proxy may serve a path that Souk lacks. But the handle of a draft is not public yet.
      const isHidden = isPublished(shop, listSegments(target)) === false
      const isEnd = this.#steps <= stepsMax && !isHidden && this.#findTarget(target) === null
      return found ?? (isEnd && !target.pathname.startsWith('//') ? target : null)
    }
    for await (const href of listStandardTargets(this.#request, url)) {
      const found = href === url.pathname + url.search ? null : await this.resolve(toLocalUrl(href))
      if (found !== null) return found
    }
    return null
  }

  /**
   * A redirect for the path with its query comes first. One for the path alone passes the query on, within
   * the shop.
   */
  #findTarget(url: URL): URL | null {
    const { shop, context } = this.#request
    const { redirects } = shop.node
    const find = (source: URL): URL | null => {
      // A command that changes a handle folds only ASCII letters.
      const target =
        redirects.findTarget(toSourcePath(source)) ??
        redirects.findTarget(toCanonicalPath(source.pathname + source.search))
      const parsed = target === null ? null : URL.parse(target, localOrigin)
      const isOwnHost = parsed?.host === new URL(context.req.url).host
      return isOwnHost ? toLocalUrl(parsed.href.slice(parsed.origin.length)) : parsed
    }
    const exact = find(url)
    if (exact !== null || url.search === '') return exact
    const target = find(toLocalUrl(url.pathname))
    return target?.origin === localOrigin ? addParameters(target, url.searchParams) : target
  }
}

/**
 * Returns the Location for a local URL that has no page, or null.
 * @throws `too-many-requests`
 */
export async function findLocation(request: AppRequest, href: string): Promise<string | null> {
  const url = toLocalUrl(href)
  const tracking = [...url.searchParams].filter(([name]) => isTrackingParameter(name))
  url.search = new URLSearchParams(
    [...url.searchParams].filter(([name]) => !isTrackingParameter(name)),
  ).toString()
  const target = await new Resolution(request, url).resolve(url)
  if (target === null) return null
  addParameters(target, tracking)
  return target.origin === localOrigin ? target.href.slice(localOrigin.length) : target.href
}

function isOld({ node }: SharedContext, { req }: Context): boolean {
  if (!req.url.includes('?')) return false
  const url = new URL(req.url)
  if (url.pathname === '/') return isOldHomeUrl(url)
  const [kind, handle] = listSegments(url)
  if (kind !== 'products' || handle === undefined || !url.searchParams.has('variant')) return false
  const product = node.catalog.product(handle as Handle)
  return product !== null && hasForeignVariant(product, url.searchParams)
}

async function redirect(shop: AppContext, context: Context): Promise<Response | null> {
  const { pathname, search } = new URL(context.req.url)
  const href = pathname + search
  if (
    !['GET', 'HEAD'].includes(context.req.method) ||
    isReserved(context.req.path) ||
    href.length > hrefLengthMax
  )
    return null
  admit(shop, context, lookupCost)
  const location = await findLocation({ shop, context }, href)
  if (location === null) {
    countBrokenLink(shop, context, toLocalUrl(href))
    return null
  }
  // Browsers and CDNs would keep a 301 for ever, although staff can change it, and a page can return.
  const response = shop.responses.empty(301, { Location: location, 'Cache-Control': 'no-store' })
  return withSecurityHeaders(context, response)
}

/** Redirects old URLs, and counts the others. */
export const oldUrls: OldUrls = { isOld, redirect }

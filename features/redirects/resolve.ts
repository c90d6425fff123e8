/**
 * Finds the redirect target for a URL that has no page. It tries other spellings of the URL, then the
 * redirects table, and then the standard URLs of Shopify and WooCommerce.
 */

import type { Context } from 'hono'
import type { AppContext, AppRequest, OldUrls, SharedContext } from '#http/core/context.ts'
import { inLanguage, languageProviders } from '#http/core/languages.ts'
import { withSecurityHeaders } from '#http/core/routes/page.ts'
import { admit } from '#http/core/server/rate-limits/metering.ts'
import type { Handle } from '#util/ids.ts'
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
import { isTrackingParameter, toCanonicalPath } from './node/redirect.ts'
import { redirectsOf } from './service.ts'
import { isOldHomeUrl, listStandardTargets, type Lookup } from './standard-urls.ts'

/**
 * The maximum number of URLs that one request tries. A redirect loop reaches this limit, and results in a
 * 404.
 */
const stepsMax = 50
/** Longer URLs are not looked up. They can't match a stored redirect, even allowing for percent-encoding. */
const hrefLengthMax = 4_096
const lookupCost = { budget: 'shop', ms: 1 } as const

function addParameters(url: URL, parameters: Iterable<[string, string]>): URL {
  const own = new Set(url.searchParams.keys())
  const added = new URLSearchParams([...parameters].filter(([name]) => !own.has(name)))
  if (added.size > 0) url.search += `${url.search === '' ? '' : '&'}${added.toString()}`
  return url
}

/**
 * Splits a local URL into its language and the URL without that language's prefix. A URL without a prefix
 * inherits the language of the URL that has led to it, so that a chain of redirects stays in one language.
 */
function splitLanguage(inherited: AppContext, url: URL): { language: AppContext; bare: URL } {
  const split = languageProviders.list(inherited)[0]?.splitPath(inherited, url.pathname)
  if (!split) return { language: inherited, bare: url }
  return {
    language: inLanguage(inherited, split.locale),
    bare: toLocalUrl(split.path + url.search + url.hash),
  }
}

/**
 * Returns the targets of the stored redirects that match a URL, the most specific first. The URL's query is
 * passed on to a target within the shop, unless the redirect's source path itself includes a query.
 *
 * For `/fr/old`, the redirects from `/fr/old` precede those from `/old`, and both lead to French pages.
 */
function listTargets({ shop, context }: Lookup, url: URL, inherited: AppContext): URL[] {
  const { language, bare } = splitLanguage(inherited, url)
  // Look up two spellings. Redirects that staff enter are stored with all letters lowercased, but the
  // automatic redirect for a renamed handle has only its ASCII letters lowercased.
  const spellings = new Set(
    [url, bare].flatMap((one) => [toSourcePath(one), toCanonicalPath(one.pathname + one.search)]),
  )
  return [...spellings]
    .flatMap((spelling) => redirectsOf(shop).match(spelling))
    .flatMap(({ path, target }) => {
      const parsed = URL.parse(target, localOrigin)
      if (parsed === null) return []
      const isOwnHost = context !== undefined && parsed.host === new URL(context.req.url).host
      if (!isOwnHost && parsed.origin !== localOrigin) return parsed
      const local = toLocalUrl(language.i18n.toPath(parsed.href.slice(parsed.origin.length)))
      // Skip a redirect that only removes the prefix, such as from `/fr/products/mug` to `/products/mug`.
      // It dates from before the language was published, and would now lead to its own source.
      if (url !== bare && local.pathname === url.pathname && !path.includes('?')) return []
      return path.includes('?') ? local : addParameters(local, url.searchParams)
    })
}

/**
 * Returns the page that the URL `first` leads to, or null. It follows a chain of redirects to its end, so
 * that the visitor is redirected only once.
 * @param isMissing Set if `first` has returned 404. It is then never accepted as a target, because it would
 * redirect to itself. If no target has a page in Souk, the first target is returned anyway, because a reverse
 * proxy in front of Souk may serve that path.
 */
async function followRedirects(request: Lookup, first: URL, isMissing: boolean): Promise<URL | null> {
  const query = first.searchParams.toString()
  const start = isMissing ? first.pathname + (query && `?${query}`) : null
  let steps = 0
  let missingTarget: URL | null = null

  async function resolve(url: URL, inherited: AppContext): Promise<URL | null> {
    if (url.origin !== localOrigin) return url
    if ((steps += 1) > stepsMax) return null
    const { language, bare } = splitLanguage(inherited, url)
    const page = isOldHomeUrl(bare) ? null : findLivePage(language, bare)
    const live = page && language.i18n.toPath(page)
    if (live !== null) return live.split('#')[0] === start ? null : toLocalUrl(live)
    for (const target of listTargets(request, url, language)) {
      const found = await resolve(target, language)
      // As in a browser, a target without a fragment inherits it (RFC 9110, section 10.2.2).
      if (found?.hash === '') found.hash = target.hash
      if (found !== null) return found
      if (missingTarget?.hash === '') missingTarget.hash = target.hash
      // Don't fall back to a target that is an unpublished product or collection, because the redirect would
      // reveal its handle.
      const isHidden = isPublished(language, listSegments(splitLanguage(language, target).bare)) === false
      const isEnd = steps <= stepsMax && !isHidden && listTargets(request, target, language).length === 0
      if (isEnd && !target.pathname.startsWith('//')) missingTarget ??= target
    }
    for await (const href of listStandardTargets(request, bare)) {
      const target = toLocalUrl(language.i18n.toPath(href))
      const found = href === bare.pathname + bare.search ? null : await resolve(target, language)
      if (found !== null) return found
    }
    return null
  }

  return (await resolve(first, request.shop)) ?? (isMissing ? missingTarget : null)
}

/** Returns whether a local URL has a page, or leads to one. */
export async function leadsToPage(shop: AppContext, href: string): Promise<boolean> {
  return (await followRedirects({ shop }, toLocalUrl(href), false)) !== null
}

/**
 * Returns the Location for a local URL that has no page, or null.
 * @throws `too-many-requests`
 */
export async function findLocation(request: AppRequest, href: string): Promise<string | null> {
  const url = toLocalUrl(href)
  const { tracking = [], others = [] } = Object.groupBy(url.searchParams, ([name]) =>
    isTrackingParameter(name) ? 'tracking' : 'others',
  )
  url.search = new URLSearchParams(others).toString()
  const target = await followRedirects(request, url, true)
  if (target === null) return null
  addParameters(target, tracking)
  return target.origin === localOrigin ? target.href.slice(localOrigin.length) : target.href
}

function isOld({ node }: SharedContext, { req }: Context): boolean {
  if (!req.url.includes('?')) return false
  // Take the path from `req.path`, which lacks the prefix of a language.
  const url = toLocalUrl(req.path + new URL(req.url).search)
  if (url.pathname === '/') return isOldHomeUrl(url)
  const [kind, handle] = listSegments(url)
  if (kind !== 'products' || handle === undefined || !url.searchParams.has('variant')) return false
  const product = node.catalog.product(handle as Handle)
  return product !== null && hasForeignVariant(product, url.searchParams)
}

function hasRedirect(shop: SharedContext, href: string): boolean {
  const url = toLocalUrl(href)
  // `SharedContext` leaves out the services of modules, because most of their reads are not tracked.
  const { has } = redirectsOf(shop as AppContext)
  return has(toSourcePath(url)) || has(toCanonicalPath(url.pathname + url.search))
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
  // Forbid caching of the redirect. Browsers and CDNs would otherwise cache a 301 forever, although staff can
  // change the redirect or publish a page at its URL.
  const response = shop.responses.empty(301, { Location: location, 'Cache-Control': 'no-store' })
  return withSecurityHeaders(context, response)
}

/**
 * The hooks by which the web server redirects old URLs. A URL without a redirect is counted as a broken link.
 */
export const oldUrls: OldUrls = { isOld, hasRedirect, findLocation, redirect }

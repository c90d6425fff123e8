/** Chooses the 404s that are worth a redirect. Anybody can send these URLs. */

import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import { toSourcePath } from './input.ts'
import { listSegments, toLocalUrl } from './live-pages.ts'
import { redirectsModule } from './node/module.ts'
import { isLocale, isPrivatePath } from './standard-urls.ts'

/**
 * A page's path has words, and at most the extension of a document. This leaves out e-mail addresses, markup
 * and files.
 */
const pagePath = /^(?:\/(?:[\p{L}\p{M}\p{N}_,+~™®-]|%20)+)+(?:\.(?:html?|pdf))?$/u
const probedPrefix = /\/(?:wp-|cgi-bin|phpmyadmin|phpinfo|actuator|administrator|xmlrpc|_)/
const probedFirstSegment = /^\/(?:wp|wordpress|vendor|owa|graphql|server-status|cdn|cdn-cgi|apps)(?:\/|$)/
/** What scanners look for. */
const probe = new RegExp(`${probedPrefix.source}|${probedFirstSegment.source}`)
/** A long number, or a long run of letters with digits, may be a token, an order or a telephone number. */
const identifier = /\d{9}|[\da-f]{8}-[\da-f]{4}-|(?<![a-z\d])(?=[a-z]*\d)[a-z\d]{16}|[a-z]{40}/
/** Slugs are in lower case, or capitalized by words. */
const mixedCase = /(?:[a-z\d][A-Z].*){3}/

/**
 * Returns the path under which a URL is counted, or null if it is noise, or may say something about a person.
 */
function toCountedPath(url: URL): string | null {
  if (url.pathname === '/')
    return (
      /^\?(?:post_type=product&)?((?:p|page_id)=\d{1,8})(?:&|$)/.exec(url.search)?.[1]?.replace(/^/, '/?') ??
      null
    )
  const path = toSourcePath(toLocalUrl(url.pathname))
  if (!pagePath.test(path) || probe.test(path) || identifier.test(path)) return null
  const segments = listSegments(url)
  const unprefixed = segments
    .slice(isLocale(segments[0]) ? 1 : 0)
    .join('/')
    .toLowerCase()
  return isPrivatePath(unprefixed) || segments.some((segment) => mixedCase.test(segment)) ? null : path
}

/** Counts a request that was not found, in this node's memory. */
export function countBrokenLink(shop: AppContext, context: Context, url: URL): void {
  // Count only page loads. A missing image is not a broken link, and a theme's CSS could leak a private
  // page's values through an image's URL.
  if ((context.req.header('sec-fetch-dest') ?? 'document') !== 'document') return
  const path = url.pathname.length > 1_000 ? null : toCountedPath(url)
  if (path !== null)
    shop.node
      .servicesOf(redirectsModule)
      .brokenLinks.count(path, computeClientId(shop.signer, shop.clientIps.of(context)))
}

/**
 * Decides which 404s to count as broken links that may deserve a redirect. The URLs are untrusted, since
 * anybody can request any URL.
 */

import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import { toSourcePath } from './input.ts'
import { listSegments, toLocalUrl } from './live-pages.ts'
import { redirectsModule } from './node/module.ts'
import { isLocale, isPrivatePath } from './standard-urls.ts'

/**
 * Matches paths that look like pages: words, with no extension other than `.htm`, `.html` or `.pdf`. This
 * excludes email addresses, markup and asset files.
 */
const pagePath = /^(?:\/(?:[\p{L}\p{M}\p{N}_,+~™®-]|%20)+)+(?:\.(?:html?|pdf))?$/u
const probedPrefix = /\/(?:wp-|cgi-bin|phpmyadmin|phpinfo|actuator|administrator|xmlrpc|_)/
const probedFirstSegment = /^\/(?:wp|wordpress|vendor|owa|graphql|server-status|cdn|cdn-cgi|apps)(?:\/|$)/
/** Matches the paths that vulnerability scanners probe. */
const probe = new RegExp(`${probedPrefix.source}|${probedFirstSegment.source}`)
/**
 * Matches a long number, a UUID or a long run of letters and digits. Such a path is not counted, because it
 * may contain a token, an order id or a phone number.
 */
const identifier = /\d{9}|[\da-f]{8}-[\da-f]{4}-|(?<![a-z\d])(?=[a-z]*\d)[a-z\d]{16}|[a-z]{40}/
/**
 * Matches randomly mixed case, which suggests a token. Real slugs are lowercase, or capitalize whole words.
 */
const mixedCase = /(?:[a-z\d][A-Z].*){3}/

/**
 * Returns the path under which a URL is counted as a broken link, or null if the URL is noise or may contain
 * personal data.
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
  // Count only page loads. A missing image is not a broken link. Its URL may also be sensitive: a malicious
  // theme's CSS could put values from a private page into an image URL, which the list of broken links would
  // then show.
  if ((context.req.header('sec-fetch-dest') ?? 'document') !== 'document') return
  const path = url.pathname.length > 1_000 ? null : toCountedPath(url)
  if (path !== null)
    shop.node
      .servicesOf(redirectsModule)
      .brokenLinks.count(path, computeClientId(shop.signer, shop.clientIps.of(context)))
}

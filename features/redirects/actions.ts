import { setImmediate } from 'node:timers/promises'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import type { Columns } from '#http/core/csv/report.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { formatCsvPages } from '#http/core/routes/responses.ts'
import { requireFound } from '#util/errors.ts'
import { findLivePage, toLocalUrl } from './live-pages.ts'
import { redirectsModule } from './node/module.ts'
import type { BrokenLink, Redirect } from './node/redirect.ts'
import { findLocation } from './resolve.ts'
import { redirectsOf } from './service.ts'
import { isOldHomeUrl } from './standard-urls.ts'

/** How many broken links are listed. */
const listedMax = 100
/** How many of the most frequent 404 paths are checked to fill the list of broken links. */
const examinedMax = 1_000
const exportPageSize = 500

/**
 * Returns the redirect whose id is in the request's path.
 * @throws `not-found`
 */
export function requireRedirect({ shop, context }: AppRequest): Redirect {
  return requireFound(redirectsOf(shop).get(pathParameter(context, 'id')), 'there is no such redirect')
}

/**
 * Returns whether the shop has a page at `path`. A redirect from such a path has no effect, because pages
 * take precedence.
 */
export function isShadowed(shop: AppContext, path: string): boolean {
  const url = toLocalUrl(path)
  return !isOldHomeUrl(url) && findLivePage(shop, url) !== null
}

/**
 * Returns the paths that most often caused a 404 across the cluster, leaving out those that now have a page
 * or a redirect.
 */
export async function listBrokenLinks(request: AppRequest): Promise<BrokenLink[]> {
  const { shop } = request
  const links: BrokenLink[] = []
  for (const link of (await shop.node.servicesOf(redirectsModule).brokenLinks.list()).slice(0, examinedMax)) {
    if (!isShadowed(shop, link.path) && (await findLocation(request, link.path)) === null) links.push(link)
    if (links.length === listedMax) break
    await setImmediate()
  }
  return links
}

const columns: Columns<Redirect> = {
  'Redirect from': ({ path }) => path,
  'Redirect to': ({ target }) => target,
}

/** Responds with all redirects in Shopify's format. */
export async function exportRedirects({ shop, context }: AppRequest): Promise<Response> {
  const read = (cursor?: string) => redirectsOf(shop).list({ cursor, limit: exportPageSize })
  const texts = formatCsvPages(await read(), read, ({ path }) => path, columns)
  return shop.responses.file(context, 'redirects', 'csv', texts)
}

/** Tells whether the shop has a page at a URL, without rendering it. */

import type { AppContext, SharedContext } from '#http/core/context.ts'
import { isForOperators } from '#http/core/routes/audience.ts'
import type { Route } from '#http/core/routes/serve.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Handle } from '#util/ids.ts'
import { normalizeUnicode } from '#util/unicode.ts'
import { findBySlug } from './slugs.ts'

/** A placeholder origin, used to parse the shop's own paths as URLs. */
export const localOrigin = 'http://shop.invalid'

/**
 * Parses a path with its query. A path that begins with `//` is still treated as a path, and never as a host.
 */
export function toLocalUrl(href: string): URL {
  return new URL(localOrigin + href)
}

/** Returns the decoded segments of a path that are not empty. */
export function listSegments({ pathname }: URL): string[] {
  const decode = (segment: string): string =>
    new URLSearchParams(`s=${segment.replace(/[+&]/g, encodeURIComponent)}`).get('s')!
  return pathname.split('/').filter(Boolean).map(decode)
}

/** Returns whether a path belongs to the admin, the API or the node's files, which are never redirected. */
export function isReserved(path: string): boolean {
  return isForOperators(path) || /^\/(?:api|assets|pictures|drawings|\.well-known)(?:\/|$)/.test(path)
}

/**
 * Returns whether a product URL's `variant` parameter looks like a Shopify variant id that the product
 * doesn't have. Shopify's export omits those ids, so Souk can't map them to its own variants.
 */
export function hasForeignVariant({ variants }: Product, query: URLSearchParams): boolean {
  const id = query.get('variant') ?? ''
  return /^\d{6,}$/.test(id) && variants.every((variant) => variant.id !== id)
}

/**
 * Converts the variant parameters in an old product URL's query to Souk's. It removes a Shopify variant id,
 * and replaces WooCommerce parameters such as `attribute_pa_color=blue` with the matching variant's id.
 */
function translateVariant(product: Product, given: URLSearchParams): URLSearchParams {
  const query = new URLSearchParams([...given].filter(([name]) => !name.startsWith('attribute_')))
  if (hasForeignVariant(product, given)) query.delete('variant')
  const wanted = [...given].filter(([name]) => name.startsWith('attribute_')).slice(0, 5)
  const values = wanted.flatMap(
    ([, slug]) =>
      findBySlug(
        product.options.flatMap((option) => option.values),
        slug,
        (value) => [value],
      ) ?? [],
  )
  const variant = product.variants.find(({ options }) =>
    values.every((value) => Object.values(options).includes(value)),
  )
  if (values.length > 0 && variant !== undefined) query.set('variant', variant.id)
  return query
}

/**
 * Returns whether the product, collection or content page at a path is visible to shoppers, or undefined if
 * it doesn't exist. The second argument is the path's segments.
 */
export function isPublished(
  { node }: SharedContext,
  [kind, handle = '']: readonly string[],
): boolean | undefined {
  if (kind === 'collections') return node.collections.find(handle)?.published
  if (kind === 'pages') return node.content.isPublished(handle)
  const product = kind === 'products' ? node.catalog.product(handle as Handle) : null
  return product ? product.status === 'active' : undefined
}

/**
 * Asks the route that serves a path whether its page exists, by calling the route's `hasPage`. Returns
 * undefined if no matching route has one.
 */
function askRoute(shop: AppContext, segments: readonly string[]): boolean | undefined {
  for (const { spec } of shop.routes) {
    const { method, path, hasPage: ask } = spec as Route
    if (method !== 'get' || ask === undefined) continue
    const parts = path.split('/').slice(1)
    if (parts.length !== segments.length) continue
    if (!parts.every((part, index) => part.startsWith(':') || part === segments[index])) continue
    const params = parts.flatMap((part, index) =>
      part.startsWith(':') ? [[part.slice(1), segments[index]]] : [],
    )
    return ask(shop, Object.fromEntries(params) as Record<string, string>)
  }
  return undefined
}

function hasPage(shop: AppContext, segments: readonly string[], path: string): boolean {
  if (isReserved(path) || shop.app.router.match('GET', path)[0].length === 0) return false
  if (!/^\/(?:products|collections|pages)\//.test(path) || path.startsWith('/collections/all/'))
    return askRoute(shop, segments) ?? true
  return isPublished(shop, segments) === true
}

/**
 * Returns the URL of an existing page that matches `url`, ignoring case, extra slashes, and the variant
 * parameters of Shopify and WooCommerce. Returns null if there is no such page.
 */
export function findLivePage(shop: AppContext, url: URL): string | null {
  const given = listSegments(url)
  for (const segments of [given, given.map((segment) => normalizeUnicode(segment, 'NFC').toLowerCase())]) {
    const path = `/${segments.map(encodeURIComponent).join('/').replaceAll('%2B', '+')}`
    if (!hasPage(shop, segments, path)) continue
    const product = segments[0] === 'products' && shop.node.catalog.product((segments[1] ?? '') as Handle)
    const query = product ? translateVariant(product, url.searchParams) : url.searchParams
    return `${path}${query.size === 0 ? '' : `?${query.toString()}`}${url.hash}`
  }
  return null
}

/** Tells whether the shop has a page at a URL, without rendering it. */

import type { AppContext, SharedContext } from '#http/core/context.ts'
import { isForOperators } from '#http/core/routes/audience.ts'
import type { Route } from '#http/core/routes/serve.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Handle } from '#util/ids.ts'
import { normalizeUnicode } from '#util/unicode.ts'
import { findBySlug } from './slugs.ts'

/** Stands in for the shop's origin. */
export const localOrigin = 'http://shop.invalid'

/** Parses a path with its query. Leading slashes never name a host. */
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
 * Returns whether a product's URL has the id that Shopify gave a variant. Its export has no ids, so Souk
 * can't know them.
 */
export function hasForeignVariant({ variants }: Product, query: URLSearchParams): boolean {
  const id = query.get('variant') ?? ''
  return /^\d{6,}$/.test(id) && variants.every((variant) => variant.id !== id)
}

/** Drops Shopify's variant id, and selects the variant that WooCommerce's `attribute_pa_color=blue` names. */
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
 * Returns whether shoppers see the product, collection or page that a path names. Undefined if there is none.
 */
export function isPublished(
  { node }: SharedContext,
  [kind, handle = '']: readonly string[],
): boolean | undefined {
  if (kind === 'collections') return node.collections.find(handle)?.published
  if (kind === 'pages') return node.content.findPage(handle) === null ? undefined : true
  const product = kind === 'products' ? node.catalog.product(handle as Handle) : null
  return product === null ? undefined : product.status === 'active'
}

/** Returns what the route that serves a path says about its page, or undefined if it has no `hasPage`. */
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
 * Returns the URL of the page that differs from `url` at most by case, slashes and another shop's variant.
 * Null if there is none.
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

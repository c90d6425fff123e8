import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { listLanguages } from '#http/core/languages.ts'
import type { PublicRouteOptions } from '#http/core/routes/options.ts'
import { type Page, publicFile } from '#http/core/routes/page.ts'
import { markCompressible } from '#http/core/server/compression.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { escapeHtml, toQueryString } from '#http/core/ui/format.ts'
import { countProducts } from '#http/shop/catalog/actions.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import { sitemapPaths } from '#http/shop/catalog/slots.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import { notFound } from '#util/errors.ts'

/**
 * The URLs per sitemap file. The protocol allows 50,000, but a smaller file renders in a few milliseconds.
 */
const urlsPerPage = 10_000

/** Private pages and fragments that crawlers should skip. */
const disallowedPaths = [
  '/admin',
  '/cluster',
  '/api/',
  '/cart',
  '/checkout',
  '/discount/',
  '/orders',
  '/find-order',
  '/suggestions',
  '/account',
  '/login',
  '/register',
  '/forgot',
  '/new-password',
] as const

/** The parameters that search, filter or sort a list. `from` and `to` are the typed prices. */
const filterParameters = [
  ...Object.keys(productsQuery.shape).filter((name) => !['limit', 'cursor', 'category'].includes(name)),
  'from',
  'to',
]

/**
 * The robots.txt patterns (RFC 9309) that block searches and filtered lists, which have endless combinations.
 * Crawlers still reach every product through categories, collections and their following pages.
 */
const disallowedLists = [
  ...['/', '/products', '/collections/*'].flatMap((path) =>
    filterParameters.map((name) => `${path}?*${name}=`),
  ),
  '/collections/*?*category=',
  '/collections/*/*+',
]

/** Returns the configured public URL, or else the origin of the request. */
export function getBaseUrl({ publicUrl }: AppContext, context: Context): string {
  return publicUrl ?? new URL(context.req.url).origin
}

function renderSitemapXml(kind: 'urlset' | 'sitemapindex', urls: readonly string[]): string {
  const item = kind === 'urlset' ? 'url' : 'sitemap'
  const items = urls.map((url) => `<${item}><loc>${escapeHtml(url)}</loc></${item}>`)
  const xmlns = 'http://www.sitemaps.org/schemas/sitemap/0.9'
  const declaration = '<?xml version="1.0" encoding="UTF-8"?>'
  return `${declaration}\n<${kind} xmlns="${xmlns}">\n${items.join('\n')}\n</${kind}>\n`
}

/**
 * Renders one page of the sitemap's product URLs. Page 1 also lists the home page, collections, categories
 * and content pages.
 */
function sitemapPage(shop: AppContext, base: string, page: number): string {
  const { search } = shop.node
  const first = (page - 1) * urlsPerPage
  const products = search.activeHandles(first, urlsPerPage)
  if (products.length === 0 && page > 1) throw notFound('the sitemap has no such page')
  const categories = search.categories().filter(({ name }) => name !== '')
  const others = [
    '/',
    '/products',
    ...sitemapPaths.list(shop).flatMap(({ list }) => list(shop)),
    ...categories.map(({ name }) => `/products${toQueryString({ category: name })}`),
    ...shop.node.content.pages.map(contentPageHref),
  ]
  const paths = [...(page > 1 ? [] : others), ...products.map((handle) => productPath(handle))]
  return renderSitemapXml(
    'urlset',
    paths.map((path) => base + shop.i18n.toPath(path)),
  )
}

function sitemap(shop: AppContext, context: Context): string {
  const base = getBaseUrl(shop, context)
  const page = context.req.query('page')
  if (page !== undefined) {
    if (!/^[1-9]\d{0,5}$/.test(page)) throw notFound('the sitemap has no such page')
    return sitemapPage(shop, base, Number(page))
  }
  const total = countProducts(shop, { status: 'active' })
  const length = Math.max(1, Math.ceil(total / urlsPerPage))
  // `/sitemap.xml` covers all languages, and `/fr/sitemap.xml` only French.
  const urls = (shop.inOwnLanguage ? [shop] : listLanguages(shop)).flatMap(({ i18n }) =>
    Array.from({ length: length }, (_, index) => base + i18n.toPath(`/sitemap.xml?page=${index + 1}`)),
  )
  return urls.length === 1 ? sitemapPage(shop, base, 1) : renderSitemapXml('sitemapindex', urls)
}

function robots(shop: AppContext, context: Context): string {
  const paths = listLanguages(shop).flatMap(({ i18n }) =>
    [...disallowedPaths, ...disallowedLists].map(i18n.toPath),
  )
  const rules = [...new Set(paths)].map((path) => `Disallow: ${path}\n`).join('')
  // A copy of the shop (a cluster restored for testing) omits the sitemap, but doesn't block crawlers. They
  // must be able to fetch its pages to see the `noindex` on them.
  if (shop.node.isCopy()) return `User-agent: *\n${rules}`
  return `User-agent: *\n${rules}\nSitemap: ${getBaseUrl(shop, context)}/sitemap.xml\n`
}

function textFile(path: string, options: PublicRouteOptions, type: string, render: typeof sitemap): Page {
  return publicFile(path, { ...options, cacheControl: 'public, max-age=3600' }, (shop, context) => {
    const headers = { 'Content-Type': `${type}; charset=utf-8`, Vary: 'Accept-Encoding' }
    const body = render(shop, context)
    return markCompressible(shop.responses.raw(body, 200, headers), body)
  })
}

/**
 * The files for search engines. The sitemap becomes a sitemap index for a large catalog, or for several
 * languages.
 */
export const searchEngineFiles = [
  textFile('/sitemap.xml', { cost: costs.search, isDeferrable: true }, 'application/xml', sitemap),
  textFile('/robots.txt', { cost: costs.file }, 'text/plain', robots),
]

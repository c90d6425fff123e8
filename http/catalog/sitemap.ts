/** Tells search engines what is here: /robots.txt, and /sitemap.xml with a page for each part of a large catalog. */
import type { Context } from 'hono'
import { Fault } from '../../node/kit/faults.ts'
import { ownPageHref } from '../brand/own-page.ts'
import { queryText } from '../page/format.ts'
import { packable } from '../kit/compression.ts'
import { serve } from '../requests.ts'
import type { Shop } from '../shop.ts'

/** Search engines take 50,000. These take a few milliseconds. */
const addressesPerPage = 10_000

/** Pages that are a visitor's own, or make no sense without a click. */
const closed = [
  '/admin',
  '/cluster',
  '/api/',
  '/cart',
  '/checkout',
  '/orders',
  '/find-order',
  '/suggestions',
  '/account',
  '/log-on',
  '/register',
  '/forgot',
  '/new-password',
] as const

/** The address of the shop, or the one under which the search engine has found it. */
function baseOf({ publicUrl }: Shop, context: Context): string {
  return publicUrl ?? new URL(context.req.url).origin
}

function activeCount({ replica }: Shop): number {
  return replica.catalog.products({ status: 'active', sort: 'title', limit: 1 }).total
}

const escapes: { readonly [character: string]: string } = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }

function listOf(kind: 'urlset' | 'sitemapindex', addresses: readonly string[]): string {
  const item = kind === 'urlset' ? 'url' : 'sitemap'
  const items = addresses.map(
    (address) =>
      `<${item}><loc>${address.replace(/[&<>]/g, (character) => escapes[character] ?? '')}</loc></${item}>`,
  )
  const xmlns = 'http://www.sitemaps.org/schemas/sitemap/0.9'
  return `<?xml version="1.0" encoding="UTF-8"?>\n<${kind} xmlns="${xmlns}">\n${items.join('\n')}\n</${kind}>\n`
}

/** The first page has the home page, the categories and the merchant's own pages too. */
function sitemapPage(shop: Shop, base: string, page: number): string {
  const { catalog } = shop.replica
  const first = (page - 1) * addressesPerPage
  const products = catalog.activeHandles(first, addressesPerPage)
  if (products.length === 0 && page > 1) throw new Fault('not-found', 'the sitemap has no such page')
  const categories = catalog.categories().filter(({ name }) => name !== '')
  const others = [
    '/',
    ...categories.map(({ name }) => `/${queryText({ category: name })}`),
    ...shop.look.pages.map(ownPageHref),
  ]
  const more = page > 1 ? [] : others.map((path) => base + path)
  const links = products.map((handle) => `${base}/products/${encodeURIComponent(handle)}`)
  return listOf('urlset', [...more, ...links])
}

function sitemap(shop: Shop, context: Context): string {
  const base = baseOf(shop, context)
  const page = context.req.query('page')
  if (page !== undefined) {
    if (!/^[1-9]\d{0,5}$/.test(page)) throw new Fault('not-found', 'the sitemap has no such page')
    return sitemapPage(shop, base, Number(page))
  }
  const pages = Math.ceil(activeCount(shop) / addressesPerPage)
  if (pages <= 1) return sitemapPage(shop, base, 1)
  const addresses = Array.from({ length: pages }, (_, index) => `${base}/sitemap.xml?page=${index + 1}`)
  return listOf('sitemapindex', addresses)
}

export function searchEngineRoutes(shop: Shop): void {
  const text = (path: string, type: string, make: (context: Context) => string): void =>
    serve(shop, 'get', path, (context) => {
      const headers = {
        'Content-Type': type,
        'Cache-Control': 'public, max-age=3600',
        Vary: 'Accept-Encoding',
      }
      const made = make(context)
      return packable(shop.answers.raw(made, 200, headers), made)
    })
  text('/sitemap.xml', 'application/xml; charset=utf-8', (context) => sitemap(shop, context))
  text('/robots.txt', 'text/plain; charset=utf-8', (context) =>
    [
      'User-agent: *',
      ...closed.map((path) => `Disallow: ${path}`),
      '',
      `Sitemap: ${baseOf(shop, context)}/sitemap.xml`,
      '',
    ].join('\n'),
  )
}

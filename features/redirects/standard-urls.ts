/**
 * Maps the standard URLs of Shopify and WooCommerce shops to the corresponding pages in Souk, so that they
 * need no stored redirects.
 */

import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { findRelatedLanguage } from '#http/core/languages.ts'
import { collectionPath } from '#http/core/paths.ts'
import { isForOperators } from '#http/core/routes/audience.ts'
import { admit } from '#http/core/server/rate-limits/metering.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { parseProducts } from '#http/shop/catalog/actions.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import type { LegalPageKind } from '#node/shop/content/legal.ts'
import { findLivePage, listSegments, toLocalUrl } from './live-pages.ts'
import { toCanonicalPath } from './node/redirect.ts'
import { redirectsOf } from './service.ts'
import { findBySlug, listSpellings } from './slugs.ts'

/**
 * The context of a lookup. `context` is the HTTP request, which is rate-limited. It is absent when an import
 * does the lookup.
 */
export type Lookup = { readonly shop: AppContext; readonly context?: Context }

/** Local URLs to try in order. A candidate may itself be an old URL that needs further resolving. */
type Candidates = AsyncGenerator<string>

/** Matches a path that begins with one of these segments, and whose further segments match `rest`. */
function under(bases: string, rest = ''): RegExp {
  return new RegExp(`^(?:${bases.replaceAll(' ', '|')})${rest}$`)
}

const any = '(?:/.+)?'
// WooCommerce translates its URL prefixes and the slugs of its built-in pages, so each of these lists has the
// common translations.
const shopBases = 'shop store laden boutique tienda negozio winkel loja sklep butik obchod'
const carts =
  'cart basket warenkorb panier carrito carrello winkelwagen winkelmand carrinho koszyk varukorg kurv'
const checkouts =
  'checkout checkouts kasse commander commande finalizar-compra pagamento cassa afrekenen zamowienie kassan'
const accounts =
  'account my-account mein-konto mon-compte mi-cuenta mio-account il-mio-account mijn-account ' +
  'minha-conta moje-konto mitt-konto min-konto'
const productUrl = under(`product produkt produit producto prodotto produto ${shopBases}`, '/.+')
const categoryUrl = under(
  'product-category produkt-kategorie produktkategorie categorie-produit categoria-producto ' +
    'categoria-prodotto product-categorie categoria-produto kategoria-produktu produkt-kategori ' +
    `vare-kategori ${shopBases}`,
  '/.+',
)
const tagUrl = under(
  'product-tag produkt-schlagwort produkt-tag etiquette-produit etiqueta-producto tag-prodotto ' +
    'produto-tag tag-produktu produkt-tagg vare-tag',
  '/[^/]+',
)
const brandUrl = under('brand marke marque marca merk', '/[^/]+')

/**
 * The old URLs that map to a fixed page. The first match wins. The query is dropped, because it may contain a
 * token.
 */
const fixedPages: readonly (readonly [pattern: RegExp, target: string])[] = [
  [under(carts, any), '/cart'],
  [
    under(checkouts, '/(?:order-received|order-pay|bestellung-erhalten|commande-recue)(?:/.+)?'),
    '/find-order',
  ],
  [/^\d+\/orders\/.+$/, '/find-order'],
  [under(`${checkouts} \\d+/checkouts`, any), '/checkout'],
  [under(accounts, `/(?:recover|reset|activate|lost-password|passwort-vergessen)${any}`), '/forgot'],
  [under(accounts, `/(?:orders|view-order|bestellungen)${any}`), '/orders'],
  [under('account/login customer_authentication customer_identity', any), '/login'],
  [/^account\/register$/, '/register'],
  [under(accounts, any), '/account'],
  [/^collections\/frontpage$/, '/'],
  [/^(?:sitemap_\w+|wp-sitemap[\w-]*|(?:product\w*|page)-sitemap\d*)\.xml$/, '/sitemap.xml'],
]

/** The legal texts by their names at Shopify, at WordPress, and in its German plugins. */
const legalPages: readonly (readonly [pattern: RegExp, kind: LegalPageKind])[] = [
  [under('legal-notice contact-information impressum mentions-legales aviso-legal'), 'imprint'],
  [under('terms-of-service terms-and-conditions agb cgv'), 'terms'],
  [under('privacy-policy datenschutz datenschutzerklaerung politique-de-confidentialite'), 'privacy'],
  [
    under('refund-policy refund_returns widerruf widerrufsbelehrung rueckerstattung_rueckgaben'),
    'withdrawal',
  ],
  [under('shipping-policy versandarten'), 'shipping'],
]

/**
 * The query parameters by which WordPress selects a page at `/` or `/index.php`, as in `/?product=mug`. Each
 * maps to a function that returns the equivalent URL.
 */
const wordPressParameters = new Map<string, (value: string) => string>([
  ['s', (q) => `/products${toQueryString({ q })}`],
  ['product', (slug) => `/product/${encodeURIComponent(slug)}`],
  ['product_cat', (slug) => `/product-category/${encodeURIComponent(slug)}`],
  ['product_tag', (slug) => `/product-tag/${encodeURIComponent(slug)}`],
  ['pagename', (slug) => `/pages/${encodeURIComponent(slug)}`],
  // WordPress ids can only be resolved through the redirects table, so reduce these URLs to the form that is
  // stored there, such as `/?p=42`.
  ['p', (p) => `/${toQueryString({ p })}`],
  ['page_id', (id) => `/${toQueryString({ page_id: id })}`],
  ['post_type', (type) => (type === 'product' ? '/products' : `/${toQueryString({ post_type: type })}`)],
])

/**
 * Translates a WordPress query such as `?product=mug` to the equivalent URL. Returns undefined if the query
 * has none of WordPress's parameters.
 */
function translateHomeQuery(query: URLSearchParams): string | undefined {
  for (const [name, translate] of wordPressParameters) {
    const value = query.get(name)
    if (value === null || ((name === 'p' || name === 'page_id') && !/^\d+$/.test(value))) continue
    return translate(value)
  }
  return undefined
}

/**
 * Returns whether a URL has the home page's path, but selects another page with a WordPress query, such as
 * `/?p=42`.
 */
export function isOldHomeUrl(url: URL): boolean {
  return listSegments(url).length === 0 && translateHomeQuery(url.searchParams) !== undefined
}

const languageNames = new Intl.DisplayNames('en', { type: 'language', fallback: 'none' })

/** Returns whether a segment is a locale, such as `de`, `en-ca` or `zh-hans`. */
export function isLocale(segment = ''): boolean {
  return (
    /^[a-z]{2}(?:-(?:[a-z]{2}|han[st]|419|intl?))?$/.test(segment) &&
    languageNames.of(segment.slice(0, 2)) !== undefined
  )
}

/**
 * Returns the product's slug if a lowercase path has the form of a product URL of Souk, Shopify or
 * WooCommerce, and otherwise undefined.
 */
export function findProductSlug(path: string): string | undefined {
  const segments = path.split('/').filter(Boolean)
  const local = segments.slice(isLocale(segments[0]) ? 1 : 0).join('/')
  const isProduct = /^(?:collections\/[^/]+\/)?products\/[^/]+$/.test(local) || productUrl.test(local)
  return isProduct ? segments.at(-1) : undefined
}

/** The most categories that are compared with a slug. */
const namesMax = 1_000
const listCost = { budget: 'search', ms: 3 } as const

/**
 * Yields the URL of a filtered product list, such as `/products?tag=Summer`, for each of the `facets` that
 * has a value matching the slug.
 */
async function* listFiltered(
  { shop, context }: Lookup,
  slug: string,
  facets: readonly ('category' | 'tag' | 'vendor')[],
): Candidates {
  const { search } = shop.node
  if (context !== undefined && !isForOperators(context.req.path)) admit(shop, context, listCost)
  await search.preparingLists()
  const all = { status: 'active', sort: 'title', limit: 1 } as const
  for (const facet of facets) {
    const counts = facet === 'category' ? search.categories().slice(0, namesMax) : search.facets(all)[facet]
    const names = counts.map((count) => count.name)
    // The tag facet lists only the most frequent tags. To find a rarer tag, search for a product that has it.
    const listRare = (): string[] =>
      [...new Set([slug, listSpellings(slug).at(-1)!])]
        .flatMap((handle) => parseProducts(search.products({ ...all, tagHandles: [handle] })))
        .flatMap(({ tags }) => tags)
    const find = (among: readonly string[]) => findBySlug(among, slug, (name) => [name])
    const found = find(names) ?? (facet === 'tag' ? find(listRare()) : undefined)
    if (found !== undefined) yield `/products${toQueryString({ [facet]: found })}`
  }
}

/**
 * Yields the candidates for `/collections/SLUG`. Shopify's export has no collections, so if the merchant has
 * not recreated this one, it falls back to the products with a category, tag or vendor of the same name.
 */
async function* listCollections(request: Lookup, slug: string, query: URLSearchParams): Candidates {
  const { collections } = request.shop.node
  const { q } = Object.fromEntries(query)
  if (slug === 'all') return yield `/products?${query.toString()}`
  if (slug === 'vendors') return yield `/products${toQueryString({ vendor: q })}`
  if (slug === 'types') return yield `/products${toQueryString({ category: q })}`
  const found = findBySlug(collections.all, slug, ({ handle, title }) => [handle, title])
  if (found === undefined) yield* listFiltered(request, slug, ['category', 'tag', 'vendor'])
  else if (found.published) yield collectionPath(found)
}

/**
 * Returns the candidates for `/collections/HANDLE/TAGS` if no collection has that handle. If the handle
 * redirects to another collection, the tags are appended to that collection's URL.
 */
function listTagged({ shop }: Lookup, handle: string, tags: string, search: string): string[] {
  if (handle === 'all' || shop.node.collections.find(handle) !== null) return []
  const path = collectionPath({ handle })
  const target = redirectsOf(shop).findTarget(toCanonicalPath(path)) ?? ''
  const isCollection = /^\/collections\/[^/?#]+$/.test(target)
  return isCollection ? [`${target}/${encodeURIComponent(tags)}${search}`, path] : [path]
}

function findContentPage({ shop: { node } }: Lookup, slug: string): string[] {
  const kind = legalPages.find(([pattern]) => pattern.test(slug))?.[1]
  const page =
    findBySlug(node.content.pages, slug, ({ name, title }) => [name, title]) ??
    (kind && node.content.findLegalPage(kind))
  return page ? [contentPageHref(page)] : []
}

/**
 * Yields the Souk URLs that a Shopify or WooCommerce URL may correspond to, best first.
 * @throws `too-many-requests`
 */
export async function* listStandardTargets(request: Lookup, url: URL): Candidates {
  const { search, searchParams: query } = url
  const segments = listSegments(url).map((segment) => segment.toLowerCase())
  const [base, slug = ''] = segments
  const last = segments.at(-1) ?? ''
  const path = segments.join('/')
  const join = (some: readonly string[]): string => `/${some.map(encodeURIComponent).join('/')}`
  if (segments.length === 0)
    return yield* [translateHomeQuery(query)].filter((target) => target !== undefined)
  if (/(?:^|\/)(?:page|seite)\/\d+$/.test(path)) return yield join(segments.slice(0, -2)) + search
  const isWordPress = segments.length > 1 || search === '' || translateHomeQuery(query) !== undefined
  // If the shop has French only for Switzerland, `/fr/cart` leads to `/fr-ch/cart`.
  const related = isLocale(base) ? findRelatedLanguage(request.shop, base!) : undefined
  if (related?.inOwnLanguage) yield join([related.i18n.locale.toLowerCase(), ...segments.slice(1)]) + search
  if ((base === 'index.php' && isWordPress) || isLocale(base)) yield join(segments.slice(1)) + search
  const fixed = fixedPages.find(([pattern]) => pattern.test(path))
  if (fixed !== undefined) return yield fixed[1]
  if (base === 'search' && segments.length <= 2)
    return yield `/products${toQueryString({ q: query.get('q') ?? slug })}`
  if (under(shopBases).test(path))
    return yield* [translateHomeQuery(query), '/products'].filter((target) => target !== undefined)
  if (/^collections\/[^/]+\/products\/[^/]+$/.test(path) || productUrl.test(path))
    yield productPath(listSegments(url).at(-1)!) + search
  if (base === 'products' && segments.length === 2)
    yield* listSpellings(slug.replaceAll('_', '-'))
      .map((handle) => productPath(handle) + search)
      .filter((href) => findLivePage(request.shop, toLocalUrl(href)) !== null)
  else if (categoryUrl.test(path)) yield collectionPath({ handle: last })
  else if (tagUrl.test(path)) yield* listFiltered(request, slug, ['tag'])
  else if (brandUrl.test(path)) yield* listFiltered(request, slug, ['vendor', 'tag'])
  else if (base === 'collections' && segments.length === 2) yield* listCollections(request, slug, query)
  else if (base === 'collections' && segments.length === 3) yield* listTagged(request, slug, last, search)
  else if (base === 'pages' && segments.length === 2) yield* findContentPage(request, slug)
  // Finally, try the last segment as a content page. WordPress serves pages at the root (`/about`) or below a
  // parent page (`/company/about`).
  else if (segments.length <= 3 && !productUrl.test(path)) yield contentPageHref({ name: last })
}

const privatePaths = under('orders new-password \\d+', '/.+')

/**
 * Returns whether a path, given without its first slash, belongs to a shopper's private pages, such as an
 * order or a password reset. Such a path may contain a secret token.
 */
export function isPrivatePath(path: string): boolean {
  return privatePaths.test(path) && !/^\d{4}\//.test(path)
}

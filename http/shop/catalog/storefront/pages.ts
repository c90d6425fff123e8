/** The storefront's product list and search, served from the local replica of the catalog. */

import { html } from 'hono/html'
import type { z } from 'zod'
import type { SharedContext } from '#http/core/context.ts'
import { getCurrency, hasSeveralCurrencies } from '#http/core/currencies.ts'
import { listLimitDefault, listLimitMax, queryTextLengthMax } from '#http/core/limits.ts'
import { collectionPath } from '#http/core/paths.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { sharedPage, type SharedVisit } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import {
  alert,
  buttonLink,
  hidden,
  itemList,
  notice,
  paragraph,
  select,
  smallText,
  submitButton,
  textLink,
} from '#http/core/ui/components.ts'
import { toQueryString, type QueryValues } from '#http/core/ui/format.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import {
  countProducts,
  toScopedQuery,
  toProductQuery,
  requirePathProduct,
  listShownProducts,
} from '#http/shop/catalog/actions.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import { convertQuery, findAddedTax } from '#http/shop/catalog/shown-prices.ts'
import type { Collection } from '#node/shop/collections/collection.ts'
import { priceVariant, findHighestPrice, findLowestPrice } from '#node/shop/currency/prices.ts'
import {
  optionValuesMax,
  type FacetCount,
  type ProductPage,
  type ProductQuery,
  type ProductSort,
} from '#node/shop/search/product-query.ts'
import { descending } from '#util/comparators.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { priceAmountMax } from '#util/money.ts'
import { truncate } from '#util/unicode.ts'
import { card } from './card.ts'
import { describeCorrection } from './correction.ts'
import {
  activeFilters,
  facetPanel,
  removalLink,
  correctPriceBounds,
  parseTypedFilters,
  toFilter,
  toFilterHref,
  type FacetPanel,
} from './filters.ts'
import { activeOptionFilters, excessParameter, optionFilters } from './option-filters.ts'
import { listShippingLink } from './price-notes.ts'
import { productPage } from './product-page.ts'
import { createFilterTranslator, withEqualValues } from './translated-filters.ts'

/**
 * How many cards at the top of a list load their photos with high priority. Two cards are one row on a phone,
 * and are visible without scrolling on any screen.
 */
const topCardsCount = 2

const suggestedCategoriesMax = 12

/** htmx attributes that replace only the list of products, leaving the rest of the page in place. */
const swaps = html`hx-target="#results" hx-select="#results" hx-swap="outerMorph"`

/** Returns the htmx attributes of a form that updates the list whenever one of its controls changes. */
function submitsOnChange(path: string): Html {
  return html`hx-get="${path}" autocomplete="off" hx-trigger="change" hx-sync="#results:replace" ${swaps}
  hx-push-url="true"`
}

function sortForm({ i18n, path, filter }: FacetPanel, chosen: ProductSort, isManual: boolean): Html {
  const { sort: _sort, ...rest } = filter
  const isSearch = String(rest['q'] ?? '').trim() !== ''
  const sorts = [
    ['', i18n.t(isSearch ? 'catalog.best' : 'catalog.featured')],
    ['title', i18n.t('catalog.byTitle')],
    ['price', i18n.t('catalog.cheapest')],
    ['-price', i18n.t('catalog.dearest')],
    ['newest', i18n.t('catalog.newest')],
  ] as const
  const label = i18n.t('catalog.sort')
  const offered = isSearch || isManual ? sorts : sorts.slice(1)
  return html`<form class="sort inline" action="${path}" ${submitsOnChange(path)}>
    ${hidden(rest)}
    <label class="inline muted"><span>${label}</span> ${select('sort', label, offered, chosen)}</label>
    <noscript>${submitButton(i18n.t('catalog.go'))}</noscript>
  </form>`
}

/**
 * Renders the "Show more" link. It reloads the product list with a higher `limit`, so that the Back button
 * restores the scroll position. At the maximum `limit`, the link leads to the next page by cursor instead.
 */
function pagination(
  panel: FacetPanel,
  { next, total, items }: ProductPage,
  { limit, cursor }: ProductQuery,
): Html | '' {
  const { i18n } = panel
  if (next === null && cursor === undefined && total <= listLimitDefault) return ''
  const isLong = limit >= listLimitMax
  const more = isLong
    ? { cursor: next ?? '' }
    : { cursor, limit: String(Math.min(listLimitMax, limit + listLimitDefault)) }
  const count = i18n.t('catalog.shown', { shown: items.length, total })
  const href = toFilterHref(panel, more)
  const link = html`<a
    role="button"
    class="next"
    href="${href}${!isLong && `#product-${items.length}`}"
    ${!isLong && html`hx-get="${href}" hx-sync="#results:abort" ${swaps} hx-replace-url="true"`}
    >${i18n.t(isLong ? 'catalog.next' : 'catalog.more')}</a
  >`
  return html`<nav class="pages show-more">
    ${cursor === undefined ? html`<span>${count}</span>` : textLink(toFilterHref(panel), i18n.t('catalog.first'))}
    ${next !== null && link}
  </nav>`
}

/** Renders links to the largest categories. */
function categoryLinks(i18n: I18n, categories: readonly FacetCount[]): Html {
  const most = categories.toSorted(descending(({ count }) => count)).slice(0, suggestedCategoriesMax)
  const link = ({ name, count }: FacetCount): Html =>
    html`<a href="/products${toQueryString({ category: name })}"
      >${i18n.translate(name, 'category')} ${smallText(count)}</a
    >`
  return itemList(most.map(link), 'suggested chips plain-list breakable')
}

/** Renders the empty state: a link to the list at `path` without filters, and suggested categories. */
function noResults(shop: SharedContext, query: ProductQuery, { i18n, path, filter }: FacetPanel): Html {
  const { q, scope, tagHandles, sort } = query
  const total = countProducts(shop, { ...omitUndefined({ q, scope }), nearest: true, status: 'active', sort })
  const isFiltered = Object.keys(filter).some((name) => name !== 'q' && name !== 'sort')
  const isTooNarrow = total > 0 && (isFiltered || tagHandles !== undefined)
  const message = q === undefined ? i18n.t('catalog.empty') : i18n.t('catalog.none', { q })
  const everywhere = i18n.t('catalog.everywhere', { count: total })
  const clearFilters = paragraph(buttonLink(path + toQueryString({ q }), everywhere))
  const categories = shop.node.search.categories()
  return html`<div class="empty-state">
    ${paragraph(isTooNarrow ? i18n.t('catalog.noneFiltered') : message)} ${isTooNarrow && clearFilters}
    ${categories.length > 0 && [paragraph(i18n.t('catalog.tips')), categoryLinks(i18n, categories)]}
  </div>`
}

/** While the search index is being built, a page of results reloads itself after this time. */
const partialRefreshSeconds = 3

/**
 * Returns the validated query of a list, and its filters for use in links. A mistyped price is left out, and so
 * is whatever exceeds the limits of the search and of the filters. `problems` tell the shopper.
 * @throws `invalid-request`
 */
function readListQuery({ shop, query: given, queries }: SharedVisit) {
  const currency = getCurrency(shop)
  const selected = ['option', excessParameter].flatMap((name) => queries?.[name] ?? [])
  const option = [...new Set(selected)].filter(Boolean)
  const options = option.length > 0 && { option: option.slice(0, optionValuesMax) }
  const { q: typed = '' } = given
  const q = truncate(typed, queryTextLengthMax)
  const { params, isPriceInvalid } = parseTypedFilters({ ...correctPriceBounds(given), q }, currency)
  const { i18n } = shop
  const problems = [
    isPriceInvalid && i18n.t('catalog.priceInvalid'),
    option.length > optionValuesMax && i18n.t('catalog.filtersCut', { max: optionValuesMax }),
    q.length < typed.length && i18n.t('catalog.searchCut', { max: queryTextLengthMax }),
  ].filter((problem) => problem !== false)
  const query = checkQuery({ ...params, ...options }, productsQuery)
  // A link's bounds are in the currency that it names, or else in the shop's own. So the merchant's link to
  // gifts under €50 keeps its meaning in every currency. Typed prices are in the currency of the page. A switch
  // to another currency or language names the currency that it comes from as `pricesIn`.
  const own = shop.node.currency.own()
  const linked = given['currency']?.toUpperCase() === currency.code ? currency : own
  const source = shop.node.currency.findOffered(given['pricesIn'] ?? '') ?? linked
  for (const name of ['minPrice', 'maxPrice'] as const) {
    if (!given[name] || source.code === currency.code) continue
    const price = (name === 'minPrice' ? findLowestPrice : findHighestPrice)(query[name]!, {
      currency: source,
    })
    // The lower bound is rounded down like a gift card's price, so that a card at that bound stays in the list.
    query[name] = Math.min(
      priceVariant({ price, isGiftCard: name === 'minPrice' }, { currency }),
      priceAmountMax,
    )
  }
  const named = (query.minPrice ?? query.maxPrice) !== undefined &&
    shop.currencyCode && { currency: currency.code }
  const filter: QueryValues = { ...toFilter(query), ...options, ...named }
  return { query, filter, problems }
}

/** Returns the query with which a list shows the same products in another currency or language. */
function toSwitchQuery({ shop, query }: SharedVisit, filter: QueryValues): string {
  const hasBounds = (filter['minPrice'] ?? filter['maxPrice']) !== undefined
  const pricesIn = hasBounds && hasSeveralCurrencies(shop) ? getCurrency(shop).code : undefined
  return toQueryString({ ...filter, limit: query['limit'], pricesIn })
}

/** Returns the catalog's query for a list, which filters and sorts by the prices that the list shows. */
function toListQuery(
  shop: SharedContext,
  collection: Collection | null,
  query: z.output<typeof productsQuery>,
  tagHandles: string[],
): ProductQuery {
  const wanted = {
    ...(collection ? toScopedQuery(collection, query) : toProductQuery(query, 'active')),
    addedTax: findAddedTax(shop),
    ...(tagHandles.length > 0 && { tagHandles }),
    nearest: true,
  }
  return withEqualValues(shop, convertQuery(shop, wanted))
}

/**
 * Renders the parts of a filterable product list, for a collection or (if that is null) the whole catalog.
 * `tagHandles` are the tags in a URL such as `/collections/sale/red+wool`.
 */
export function productList(visit: SharedVisit, collection: Collection | null, tagHandles: string[] = []) {
  const { shop } = visit
  const { i18n, node, currencyCode } = shop
  const { search } = node
  const currency = getCurrency(shop)
  const { query, filter, problems } = readListQuery(visit)
  const wanted = toListQuery(shop, collection, query, tagHandles)
  const translate = createFilterTranslator(shop, wanted)
  const found = search.products(wanted)
  const listPath = collection ? collectionPath(collection) : '/products'
  const tags = tagHandles.map(encodeURIComponent).join('+')
  const tagsPath = `${collectionPath(collection ?? { handle: 'all' })}/${tags}`
  const path = tagHandles.length === 0 ? listPath : tagsPath
  const panel = { path, filter, total: found.total, currency, currencyCode, i18n, translate }
  const withoutTags = { ...panel, path: listPath }
  const pathFilters = tagHandles.length === 0 ? [] : [removalLink(withoutTags, {}, tagHandles.join(' + '))]
  const q = query.q?.trim() ?? ''
  const topic = collection?.title ?? query.category ?? query.tag
  const topicContext = collection ? 'collection' : query.category === undefined ? 'tag' : 'category'
  const named = topic === undefined ? query.vendor : translate(topic, topicContext)
  const title = q === '' ? (named ?? i18n.t('catalog.title')) : i18n.t('catalog.quoted', { q })
  const correction = describeCorrection(i18n, q, found.nearest)
  const products = listShownProducts(node, found)
  const heading = html`<h1 class="results-head">
    ${q === '' ? html`<span class="name">${title}</span>` : title}
  </h1>`
  const options = optionFilters(shop, panel, wanted, query, submitsOnChange(path))
  const skipLink =
    found.total > 0 && html`<a class="skip-filters" href="#product-0">${i18n.t('catalog.skip')}</a>`
  const cards = products.map(
    (product, index) => html`<li id="product-${index}">${card(shop, product, index < topCardsCount)}</li>`,
  )
  const switchQuery = toSwitchQuery(visit, filter)
  const isPartial = found.nearest?.fits === 'partial'
  const isEmpty = found.total === 0 && !isPartial
  const results = html`<section class="facets" aria-label="${i18n.t('catalog.filters')}">
      ${skipLink}
      <div class="chips">${options} ${facetPanel(panel, search.facets(wanted))}</div>
    </section>
    ${activeFilters(panel, [...activeOptionFilters(panel, query), ...pathFilters])}
    ${correction !== '' && notice(correction)} ${problems.length > 0 && alert(problems.join(' '))}
    <div class="results-bar spread" data-switch-query="${switchQuery}">
      <span class="nowrap" id="result-count" aria-live="polite"
        >${i18n.t('catalog.count', { count: found.total })}</span
      >
      ${found.total !== 0 && sortForm(panel, wanted.sort, collection?.sort === 'manual')}
    </div>
    ${isEmpty && noResults(shop, wanted, withoutTags)}
    <ul class="product-grid plain-list">
      ${cards}
    </ul>
    ${found.total !== 0 && [pagination(panel, found, wanted), listShippingLink(shop)]}`
  // Only whole lists and categories are indexed by search engines, not searches or other filters.
  const isWhole =
    Object.keys(filter).every((name) => name === 'category' && collection === null) && path === listPath
  const isIndexable = isWhole && query.cursor === undefined
  const headers = {
    ...(!isWhole && { 'X-Robots-Tag': 'noindex, nofollow' }),
    ...(isPartial && { Refresh: String(partialRefreshSeconds) }),
  }
  const canonical = isIndexable && { canonical: toFilterHref(panel) }
  const menuPath = (collection !== null || (q === '' && named === undefined)) && { menuPath: listPath }
  // Only the first page of results reports a search to the merchant's analytics, so that a search counts once.
  const event = { name: 'search', params: { search_term: q, results: found.total } }
  const tracked = q !== '' && query.cursor === undefined && !isPartial && { snippetData: { event } }
  const view = { title, q, headers, href: path + switchQuery, ...canonical, ...menuPath, ...tracked }
  return { view, heading, results, products }
}

/** Renders the list of all products, or the results of a search. */
export function browse(visit: SharedVisit, tagHandles: string[] = []): View {
  const { view, heading, results } = productList(visit, null, tagHandles)
  return { ...view, body: html`<section id="results">${heading} ${results}</section>` }
}

/** The product list and the page of a product. */
export const catalogPages = [
  sharedPage('/products', { cost: costs.search, search: 'nearest' }, browse),
  sharedPage(
    '/products/:handle',
    { cost: costs.local, prepare: ({ shop }) => shop.node.search.preparingRelated() },
    (visit) => productPage(visit, requirePathProduct(visit.shop, visit.params)),
  ),
]

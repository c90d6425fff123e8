/** Facet filters for product lists, shared by the storefront and the admin UI. */

import type { z } from '@hono/zod-openapi'
import { mapValues } from 'es-toolkit/object'
import { html, raw } from 'hono/html'
import { hidden, itemList, paragraph, smallText } from '#http/core/ui/components.ts'
import { toQueryString, type QueryValues } from '#http/core/ui/format.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { formatAmount } from '#http/core/ui/forms/numbers.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { readAmount } from '#http/core/values/amounts.ts'
import { isRefusal, type Written } from '#http/core/values/numbers.ts'
import type { productsQuery } from '#http/shop/catalog/schemas.ts'
import type { FacetCount, ProductFacets } from '#node/shop/search/product-query.ts'
import type { Currency } from '#util/currencies.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { priceAmountMax } from '#util/money.ts'
import type { Translate } from '#util/text-contexts.ts'

/** What the facet menus need to render their links. */
export type FacetPanel = {
  readonly path: string
  readonly filter: QueryValues
  /** The number of products in the list. */
  readonly total: number
  readonly currency: Currency
  /** The code of `currency` if it is not the shop's own. Links with price bounds name it. */
  readonly currencyCode?: string | undefined
  readonly i18n: I18n
  /** The locale of the price inputs, if it is not that of `i18n`. */
  readonly locale?: string
  /** Translates the names of categories, tags and options. */
  readonly translate: Translate
}
type Facet = 'category' | 'vendor' | 'tag'

/** Returns the filters of a query, without pagination and options, for use in links. */
export function toFilter(query: z.output<typeof productsQuery>): FormValues {
  const {
    limit: _limit,
    cursor: _cursor,
    facets: _facets,
    nearest: _nearest,
    option: _option,
    ...filters
  } = query
  return mapValues(omitUndefined(filters), String)
}

/**
 * Returns the non-empty query parameters, with the typed prices `from` and `to` converted to minor units. It
 * leaves out both typed prices if one is mistyped, such as `abc` or `-5`. A range from 70 to 20 is read as
 * 20 to 70.
 */
export function parseTypedFilters(query: FormValues, currency: Currency) {
  const { from, to, ...params } = Object.fromEntries(
    Object.entries(query).filter(([name]) => query[name] !== ''),
  )
  const [low, high] = [from, to].map((text) => (text === undefined ? text : parseTypedPrice(text, currency)))
  if (low === null || high === null) return { params, isPriceInvalid: true }
  if (low !== undefined) params['minPrice'] = String(Math.min(low, high ?? low))
  if (high !== undefined) params['maxPrice'] = String(Math.max(high, low ?? high))
  return { params, isPriceInvalid: false }
}

/**
 * Corrects the bounds `minPrice` and `maxPrice` of a URL like typed prices: it lowers them to the highest
 * price that a product can have, and swaps a reversed range. Any other text stays as it is.
 */
export function correctPriceBounds(query: FormValues): FormValues {
  const names = ['minPrice', 'maxPrice'].filter((name) => /^\d+$/.test(query[name] ?? ''))
  const bounds = names.map((name) => Math.min(Number(query[name]), priceAmountMax)).toSorted((a, b) => a - b)
  return { ...query, ...Object.fromEntries(names.map((name, index) => [name, String(bounds[index])])) }
}

/**
 * Converts a typed price to minor units, and lowers it to the highest price that a product can have. Accepts both
 * `€1,000.50` and `1.000,50 €`, but no other currency.
 */
function parseTypedPrice(text: string, currency: Currency): number | null {
  // A filter changes nothing and shows its bounds, so `1.000` gets its usual reading without a question.
  const written: Written = { text: text.trim(), settle: (_, usual) => usual?.reading }
  const read = readAmount(written, currency, { max: Number.MAX_SAFE_INTEGER })
  return isRefusal(read) ? null : Math.min(read.amount, priceAmountMax)
}

/** Returns the URL of the list with a `change` to its filters. An empty value removes a filter. */
export function toFilterHref({ path, filter }: FacetPanel, change: QueryValues = {}): string {
  return path + toQueryString({ ...filter, ...change })
}

/** Renders a link that toggles a filter value. */
function filterLink(panel: FacetPanel, change: FormValues, label: string, count?: number): Html {
  const isCurrent = Object.entries(change).every(([name, value]) => (panel.filter[name] ?? '') === value)
  const href = toFilterHref(panel, isCurrent ? mapValues(change, () => '') : change)
  // Mark the link as `nofollow`, unless it leads to the whole catalog or a whole category. Those are the only
  // filtered lists that search engines should index.
  const isIndexed = /^\/products(\?category=[^&]*)?$/.test(href)
  return html`<a
    href="${href}"
    ${!isIndexed && raw('rel="nofollow"')}
    ${isCurrent && raw('aria-current="true"')}
  >
    <span>${label}</span>${count !== undefined && smallText(count)}
  </a>`
}

/**
 * Renders a collapsed filter menu, which keyboard users can skip. All menus share a `name`, so only one is
 * open.
 */
export function facetMenu(id: string, title: string, content: Html, chosenCount = 0): Html {
  return html`<details class="facet" name="facet" id="facet-${id}">
    <summary><span>${title}</span>${chosenCount !== 0 && smallText(chosenCount)}</summary>
    <div class="choices popup">${content}</div>
  </details>`
}

/** Returns whether selecting one of a facet's values would shorten the list. */
export function canNarrow({ total }: FacetPanel, values: readonly { readonly count: number }[]): boolean {
  return values.some(({ count }) => count < total)
}

/**
 * Returns the text of a filter's value in the shopper's language. A vendor is a name, and so has no
 * translation.
 */
function toLabel({ translate }: FacetPanel, filter: string, value: string): string {
  return filter === 'category' || filter === 'tag' ? translate(value, filter) : value
}

function namesMenu(panel: FacetPanel, name: Facet, counts: readonly FacetCount[]): Html | '' {
  if (panel.filter[name] === undefined && !canNarrow(panel, counts)) return ''
  const any = filterLink(panel, { [name]: '' }, panel.i18n.t('catalog.any'))
  const links = counts.map(({ name: value, count }) =>
    filterLink(panel, { [name]: value }, toLabel(panel, name, value), count),
  )
  return facetMenu(name, panel.i18n.t(`catalog.${name}`), itemList([any, ...links], 'plain-list'))
}

function priceMenu(panel: FacetPanel, price: ProductFacets['price']): Html | '' {
  const { path, currency, currencyCode = '', i18n, locale = i18n.locale } = panel
  const { minPrice, maxPrice, ...others } = panel.filter
  if ((minPrice ?? maxPrice) === undefined && (price === null || price.min === price.max || panel.total < 2))
    return ''
  const bands = (price?.bands ?? []).map(({ count, ...band }) => {
    const from = i18n.money(band.minPrice, currency.code)
    const to = i18n.money(band.maxPrice, currency.code)
    const range = { minPrice: String(band.minPrice), maxPrice: String(band.maxPrice), currency: currencyCode }
    return filterLink(panel, range, from === to ? from : `${from} – ${to}`, count)
  })
  const field = (name: string, label: string, placeholder: string, amount: QueryValues[string]): Html =>
    html`<input
      name="${name}"
      inputmode="decimal"
      placeholder="${placeholder}"
      aria-label="${label}"
      value="${amount === undefined ? '' : formatAmount(Number(amount), locale, currency.digits)}"
    />`
  const form = html`<form class="price-range" method="get" action="${path}">
    ${hidden(others)} ${field('from', i18n.t('catalog.priceFrom'), i18n.t('catalog.from'), minPrice)}
    ${field('to', i18n.t('catalog.priceTo'), i18n.t('catalog.to'), maxPrice)}
    <button class="secondary outline">${i18n.t('catalog.go')}</button>
  </form>`
  return facetMenu('price', i18n.t('catalog.price'), html`${itemList(bands, 'plain-list')} ${form}`)
}

/**
 * Renders the category, price, vendor and tag menus. A menu is omitted if it is not in use and none of its
 * choices would narrow the list.
 */
export function facetPanel(panel: FacetPanel, facets: ProductFacets): Html {
  return html`${namesMenu(panel, 'category', facets.category)} ${priceMenu(panel, facets.price)}
  ${namesMenu(panel, 'vendor', facets.vendor)} ${namesMenu(panel, 'tag', facets.tag)}`
}

function priceRange({ filter: { minPrice, maxPrice }, currency, i18n }: FacetPanel): string | undefined {
  const money = (amount: QueryValues[string]): string => i18n.money(Number(amount), currency.code)
  if (minPrice === undefined)
    return maxPrice === undefined ? undefined : i18n.t('catalog.upTo', { price: money(maxPrice) })
  if (maxPrice === undefined) return i18n.t('catalog.over', { price: money(minPrice) })
  return `${money(minPrice)} – ${money(maxPrice)}`
}

/** Renders an active filter as a link to the list without it. `change` removes the filter. */
export function removalLink(panel: FacetPanel, change: QueryValues, text: string): Html {
  return html`<a
    href="${toFilterHref(panel, change)}"
    rel="nofollow"
    aria-label="${panel.i18n.t('catalog.without', { choice: text })}"
    >${text} ×</a
  > `
}

/** Renders the active filters, each as a link that removes it, followed by the `others`. */
export function activeFilters(panel: FacetPanel, others: readonly Html[] = []): Html | '' {
  const { category, vendor, tag } = panel.filter
  const active = Object.entries({ category, vendor, tag, price: priceRange(panel) })
  const links = active.flatMap(([name, text]) => {
    if (text === undefined) return []
    const none = name === 'price' ? { minPrice: '', maxPrice: '', currency: '' } : { [name]: '' }
    return [removalLink(panel, none, toLabel(panel, name, String(text)))]
  })
  links.push(...others)
  return links.length === 0 ? '' : paragraph(links, 'active-filters breakable')
}

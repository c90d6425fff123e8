/** Facet filters for product lists, shared by the storefront and the admin UI. */

import type { z } from '@hono/zod-openapi'
import { html, raw } from 'hono/html'
import type { FacetCount, ProductFacets } from '../../../../node/shop/search/product-query.ts'
import type { Currency } from '../../../../node/util/currencies.ts'
import { invalidField } from '../../../../node/util/field-errors.ts'
import { hidden, itemList } from '../../../core/ui/components.ts'
import { toQueryString } from '../../../core/ui/format.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import { formatAmount } from '../../../core/ui/forms/numbers.ts'
import { toPlainText } from '../../../core/ui/forms/typed-text.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import { parsePrice } from '../../../core/ui/i18n/price.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import type { productsQuery } from '../schemas.ts'

/** What the facet menus need to render their links. */
export type FacetPanel = {
  readonly path: string
  readonly filter: FormValues
  readonly currency: Currency
  readonly i18n: I18n
  /** The locale of the price inputs, if it is not that of `i18n`. */
  readonly locale?: string
}
type Facet = 'category' | 'vendor' | 'tag'

/** Returns the filters of a query, without pagination, for use in links. */
export function toFilter(query: z.output<typeof productsQuery>): FormValues {
  const { limit: _limit, cursor: _cursor, facets: _facets, nearest: _nearest, ...filters } = query
  const given = Object.entries(filters).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]))
}

/** Returns the non-empty query parameters, with the typed prices `from` and `to` converted to minor units. */
export function parseFilterParams(query: FormValues, currency: Currency): { [name: string]: string } {
  const given = Object.entries(query).filter(([, value]) => value !== '')
  const { from, to, ...rest } = Object.fromEntries(given)
  return {
    ...rest,
    ...(from === undefined ? {} : { minPrice: parseMinorUnits('from', from, currency) }),
    ...(to === undefined ? {} : { maxPrice: parseMinorUnits('to', to, currency) }),
  }
}

/** Converts a typed price to minor units. Accepts both `$1,000.50` and `1.000,50 €`. */
function parseMinorUnits(name: string, text: string, { digits }: Currency): string {
  const plain = toPlainText(text).replace(/[\s'’\p{Sc}]/gu, '')
  // A separator before three digits groups thousands, unless it is the last one and the currency has three decimals.
  const whole = plain.replace(digits === 3 ? /[.,](?=\d{3}[.,])/g : /[.,](?=\d{3}(?!\d))/g, '')
  const amount = parsePrice(whole.replace(',', '.'), digits)
  if (typeof amount === 'number') return String(amount)
  throw invalidField(name, amount)
}

/** Renders a link that toggles a filter value. */
function filterLink({ path, filter }: FacetPanel, change: FormValues, label: string, count?: number): Html {
  const isCurrent = Object.entries(change).every(([name, value]) => (filter[name] ?? '') === value)
  const none = Object.fromEntries(Object.keys(change).map((name) => [name, '']))
  const href = path + toQueryString({ ...filter, ...(isCurrent ? none : change) })
  return html`<a href="${href}" ${isCurrent ? raw('aria-current="true"') : ''}>
    <span>${label}</span>${count === undefined ? '' : html`<small>${count}</small>`}
  </a>`
}

/** Renders a collapsed filter menu, which keyboard users can skip. All menus share a `name`, so only one is open. */
function menu(title: string, links: readonly Html[], form: Html | '' = ''): Html {
  return html`<details class="facet" name="facet">
    <summary>${title}</summary>
    <div class="choices popup">${itemList(links, 'plain-list')} ${form}</div>
  </details>`
}

function facetMenu(panel: FacetPanel, name: Facet, counts: readonly FacetCount[]): Html | '' {
  if (counts.length === 0) return ''
  const any = filterLink(panel, { [name]: '' }, panel.i18n.t('catalog.any'))
  const links = counts.map(({ name: value, count }) => filterLink(panel, { [name]: value }, value, count))
  return menu(panel.i18n.t(`catalog.${name}`), [any, ...links])
}

function priceMenu(panel: FacetPanel, price: ProductFacets['price']): Html | '' {
  const { path, currency, i18n, locale = i18n.locale } = panel
  const { minPrice, maxPrice, ...others } = panel.filter
  if (price === null && minPrice === undefined && maxPrice === undefined) return ''
  const bands = (price?.bands ?? []).map(({ count, ...band }) => {
    const [from, to] = [i18n.money(band.minPrice, currency.code), i18n.money(band.maxPrice, currency.code)]
    const range = { minPrice: String(band.minPrice), maxPrice: String(band.maxPrice) }
    return filterLink(panel, range, from === to ? from : `${from} – ${to}`, count)
  })
  const field = (name: string, label: string, placeholder: string, amount: string | undefined): Html =>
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
  return menu(i18n.t('catalog.price'), bands, form)
}

/** Renders the category, price, vendor and tag menus. */
export function facetPanel(panel: FacetPanel, facets: ProductFacets): Html {
  return html`${facetMenu(panel, 'category', facets.category)} ${priceMenu(panel, facets.price)}
  ${facetMenu(panel, 'vendor', facets.vendor)} ${facetMenu(panel, 'tag', facets.tag)}`
}

function priceRange({ filter: { minPrice, maxPrice }, currency, i18n }: FacetPanel): string | undefined {
  const money = (amount: string): string => i18n.money(Number(amount), currency.code)
  if (minPrice === undefined)
    return maxPrice === undefined ? undefined : i18n.t('catalog.upTo', { price: money(maxPrice) })
  if (maxPrice === undefined) return i18n.t('catalog.over', { price: money(minPrice) })
  return `${money(minPrice)} – ${money(maxPrice)}`
}

/** Renders an active filter as a link to the list without it. */
export function removalLink(i18n: I18n, href: string, text: string): Html {
  return html`<a href="${href}" aria-label="${i18n.t('catalog.without', { choice: text })}">${text} ×</a> `
}

/** Renders the active filters, each as a link that removes it, followed by the `others`. */
export function activeFilters(panel: FacetPanel, others: readonly Html[] = []): Html | '' {
  const { path, filter, i18n } = panel
  const { category, vendor, tag } = filter
  const active = Object.entries({ category, vendor, tag, price: priceRange(panel) })
  const links = active.flatMap(([name, text]) => {
    if (text === undefined) return []
    const none = name === 'price' ? { minPrice: '', maxPrice: '' } : { [name]: '' }
    return [removalLink(i18n, path + toQueryString({ ...filter, ...none }), text)]
  })
  links.push(...others)
  return links.length === 0 ? '' : html`<p class="active-filters breakable">${links}</p>`
}

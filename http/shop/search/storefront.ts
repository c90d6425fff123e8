import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { hasSeveralCurrencies } from '#http/core/currencies.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { sharedPage, toHtmlRepresentation } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { paragraph, smallText, strongText } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import { formatListPrice } from '#http/shop/catalog/prices.ts'
import { toShownProduct } from '#http/shop/catalog/shown-prices.ts'
import { describeCorrection } from '#http/shop/catalog/storefront/correction.ts'
import { listNotes } from '#http/shop/catalog/storefront/price-notes.ts'
import { translateTitle } from '#http/shop/catalog/titles.ts'
import { suggest, suggestionsQuery } from './actions.ts'

/**
 * How long the browser caches search suggestions, so that deleting a typed letter needs no new request. With
 * several currencies it revalidates them, so that they follow a new rate as the pages do.
 */
const maxAgeSeconds = 60

/**
 * Renders one search suggestion. It is not a tab stop, because the focus stays in the search box (ARIA
 * combobox).
 */
function option(href: string, ...content: Content[]): Html {
  return html`<a role="option" class="inline" aria-selected="false" tabindex="-1" href="${href}"
    >${content}</a
  >`
}

function list(shop: SharedContext, q: string, found: ReturnType<typeof suggest>): Html {
  const { i18n } = shop
  const { total, nearest } = found
  const products = found.products.map(({ product: stored, variant, image }) => {
    const product = toShownProduct(shop, stored)
    const price = strongText(formatListPrice(i18n, product))
    const text = html`<span
      >${translateTitle(i18n, product)} ${price} ${listNotes(shop, product, stored)}</span
    >`
    return option(productPath(product.handle, variant), productImage(image, '', 'thumbnail'), text)
  })
  const categories = found.categories.map(({ name, count }) => {
    const filter = { q: nearest?.q ?? q, category: name }
    const text = html`<span
        >${i18n.t('suggestions.in', { ...filter, category: i18n.translate(name, 'category') })}</span
      >${smallText(count)}`
    return option(`/products${toQueryString(filter)}`, text)
  })
  const all = html`<span>${i18n.t('suggestions.all', { count: total })}</span>`
  const note = describeCorrection(i18n, q, nearest)
  return html`${paragraph(total === 0 && nearest === null ? i18n.t('suggestions.none') : note, 'note')}
    <div role="listbox" id="suggestions-list" aria-label="${i18n.t('suggestions.title')}">
      ${products} ${categories} ${total !== 0 && option(`/products${toQueryString({ q })}`, all)}
    </div>`
}

/** The route from which the search box loads its suggestions, as an HTML fragment. */
export const suggestionsPage = sharedPage(
  '/suggestions',
  { cost: costs.search, search: 'nearest' },
  ({ shop, query }) => {
    const { q } = checkQuery(query, suggestionsQuery)
    const found = suggest(shop.node, q)
    const freshness = hasSeveralCurrencies(shop) ? 'no-cache' : `max-age=${maxAgeSeconds}`
    const caching = found.nearest?.fits === 'partial' ? 'no-store' : `private, ${freshness}`
    return toHtmlRepresentation(shop, list(shop, q.trim(), found), { 'Cache-Control': caching })
  },
)

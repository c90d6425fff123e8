import { html } from 'hono/html'
import { type AppContext, hasRoute } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import {
  actionMenu,
  pageHead,
  rowCheckbox,
  searchInput,
  selectAllCheckbox,
  filterTabs,
  searchForm,
  emptyState,
} from '#http/core/ui/admin-lists.ts'
import {
  alert,
  badge,
  buttonLink,
  hidden,
  nextPageLink,
  paragraph,
  smallText,
  table,
  textLink,
  withDetail,
  withRemark,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { FormValues, Content } from '#http/core/ui/forms/fields.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { toProductQuery, parseProducts } from '#http/shop/catalog/actions.ts'
import { productFilterQuery } from '#http/shop/catalog/filter.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { adminProductsQuery } from '#http/shop/catalog/schemas.ts'
import { limitToPriorPrices } from '#http/shop/catalog/shown-prices.ts'
import { productColumns, productSelectionForms, type SelectableProducts } from '#http/shop/catalog/slots.ts'
import {
  activeFilters,
  facetPanel,
  parseTypedFilters,
  removalLink,
  toFilter,
  toFilterHref,
} from '#http/shop/catalog/storefront/filters.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { findFormerPrice } from '#node/shop/catalog/variant.ts'
import { formatSaleEnd } from './sale-end.ts'
import { formatProductStatus, listStatusChoices } from './status.ts'

const pageLength = 50
/** The list has no other filters than its bulk changes and its export, so all three have the same products. */
const listQuery = productFilterQuery.extend(
  adminProductsQuery.pick({ sort: true, limit: true, cursor: true }).shape,
)

function priceRange(shop: AppContext, { variants }: Product): string {
  const amounts = variants.map(({ price }) => price.amount)
  const bounds = new Set([Math.min(...amounts), Math.max(...amounts)])
  return Array.from(bounds, (amount) => formatMoney(shop, amount)).join(' – ')
}

/** Renders the notes below a product's price in the admin list, such as "On sale" or "Untaxed". */
function priceNotes(shop: AppContext, product: Product): Html {
  const { variants } = product
  const [end] = variants.flatMap(({ saleEndsAt }) => saleEndsAt ?? []).sort()
  const [start] = variants.flatMap(({ scheduledSale }) => scheduledSale?.startsAt ?? []).sort()
  const sale =
    end === undefined
      ? t('On sale')
      : t('On sale until {time}', { time: formatSaleEnd(shop.branding.admin, end) })
  const notes = [
    variants.some((variant) => findFormerPrice(variant) !== null) && sale,
    start && t('Sale from {time}', { time: shop.branding.admin.time(start) }),
    limitToPriorPrices(shop.node, product) !== product && t('30-day rule limits the compare-at price'),
    variants.some(({ taxable }) => !taxable) && t('Untaxed'),
  ]
  return html`${notes.map((note) => note && smallText(note))}`
}

/** Returns the table cells that summarize a product in admin lists. */
export function productRow(shop: AppContext, product: Product): Html[] {
  const { handle, title, status, category, variants, images, updatedAt } = product
  const skus =
    variants.length === 1 ? (variants[0]?.sku ?? '') : t('{count} variants', { count: variants.length })
  const image = images[0]?.src ?? variants.find((variant) => variant.image !== null)?.image

  return [
    html`<span class="thumb">${productImage(image, '')}</span>`,
    withDetail(textLink(productHref(handle), title), skus),
    badge(formatProductStatus(status), status),
    html`${category}`,
    relativeTime(shop, updatedAt),
    html`${priceRange(shop, product)}${priceNotes(shop, product)}`,
  ]
}

/**
 * Renders the link that saves the active filters as a collection. It is omitted if there is a search text or
 * the "untaxed" filter, which collections don't support.
 */
function saveFilterLink({ q, untaxed, category, tag, vendor, minPrice, maxPrice }: FormValues): Html | '' {
  const query = toQueryString({ category, tag, vendor, minPrice, maxPrice })
  if (query === '' || q !== undefined || untaxed !== undefined) return ''
  return paragraph(
    textLink(`/admin/add-collection${query}`, t('Save this filter as a collection')),
    'needs-write',
  )
}

/** Renders the actions beside the heading. The export takes the list's filter. */
function headActions(shop: AppContext, { sort: _sort, ...filter }: FormValues, count: number): Html {
  const file = (format: string, label: string): Html =>
    textLink(`/admin/export${toQueryString({ ...filter, format })}`, label)
  const scope =
    Object.keys(filter).length === 0
      ? t('All products')
      : t('{count, plural, one {# product that matches} other {# products that match}} the filter', { count })
  const files = [
    smallText(scope, 'muted'),
    file('xlsx', t('Excel workbook')),
    file('csv', 'CSV'),
    file('jsonl', 'JSON Lines'),
  ]
  const transfers = [
    actionMenu(t('Export'), files),
    buttonLink('/admin/import', t('verb|Import'), 'needs-write secondary outline'),
  ]
  return html`<div class="toolbar head-actions">
    ${hasRoute(shop, '/admin/import') && transfers}
    ${buttonLink('/admin/new', t('New product'), 'needs-write')}
  </div>`
}

async function productTable(
  shop: AppContext,
  products: readonly Product[],
  matches: Omit<SelectableProducts, 'list'>,
): Promise<Content> {
  const columns = productColumns.list(shop)
  const cells = await Promise.all(columns.map(({ render }) => render(shop, products)))
  const [form] = productSelectionForms.list(shop)
  const rows = products.map((product, at) => [
    form ? rowCheckbox(product.handle, product.title) : '',
    ...productRow(shop, product).toSpliced(3, 0, ...cells.map((column) => column[at]!)),
  ])
  const heads = [
    form ? selectAllCheckbox() : '',
    '',
    t('Product'),
    t('Status'),
    ...columns.map(({ label }) => t(label)),
    t('Category'),
    t('Updated'),
    t('Price'),
  ]
  const list = table('list products amounts', heads, rows)
  return [form?.render(shop, { ...matches, list }) ?? list]
}

async function productsView({ shop, context }: AdminVisit): Promise<View> {
  const { catalog, search } = shop.node
  const currency = catalog.currency()
  const { params, isPriceInvalid } = parseTypedFilters(getQueryValues(context), currency)
  const query = checkQuery({ limit: String(pageLength), ...params }, listQuery)
  const wanted = toProductQuery(query, query.status)
  const found = search.products(wanted)
  const filter = toFilter(query)
  const path = '/admin/products'
  const panel = {
    path,
    filter,
    total: found.total,
    translate: shop.i18n.translate,
    currency,
    i18n: shop.branding.admin,
    locale: shop.i18n.locale,
  }

  const products = parseProducts(found)
  const facets = search.facets(wanted)
  const list = await productTable(shop, products, { filter, total: found.total })
  const { q: _q, ...others } = filter
  const isUntaxed = query.untaxed === true
  const searchField = searchInput(query.q, { placeholder: t('Search products') })
  const heading = withRemark(t('Products'), found.total.toLocaleString(getAdminLanguage()))
  const body = html`${pageHead(heading, headActions(shop, filter, found.total))}
    ${filterTabs(t('Status'), path, filter, 'status', [[undefined, t('All')], ...listStatusChoices()])}
    ${searchForm(path, t('Find products'), [hidden(others), searchField])}
    <details class="filter-panel">
      <summary>${t('Filter')}</summary>
      <div class="facets chips">${facetPanel(panel, facets)}</div>
      ${!isUntaxed && paragraph(textLink(toFilterHref(panel, { untaxed: 'true' }), t('Products with untaxed variants')))}
    </details>
    ${activeFilters(panel, isUntaxed ? [removalLink(panel, { untaxed: '' }, t('Untaxed'))] : [])}
    ${isPriceInvalid && alert(panel.i18n.t('catalog.priceInvalid'))} ${saveFilterLink(filter)}
    ${products.length === 0 ? emptyState(t('No products found.')) : list}
    ${nextPageLink(path, filter, found.next)}`
  return { title: t('Products'), body }
}

/** The admin product list, with search, facets and bulk actions. */
export const productListPages = [
  adminPage('catalog:read').get('/admin/products', { search: 'exact' }, productsView),
]

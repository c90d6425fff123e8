/** The products as a list: find them, tick them, change many at once. */
import { html } from 'hono/html'
import type { Product } from '../../../node/catalog/product.ts'
import { productStatusSchema } from '../../../node/catalog/product.ts'
import { chosen, facetPanel, filledIn, filterOf } from '../../catalog/filters.ts'
import { productQueryOf } from '../../catalog/routes.ts'
import { checkQuery } from '../../kit/input.ts'
import { adminProductsQuery } from '../../kit/schemas.ts'
import { queryText } from '../../page/format.ts'
import { picture } from '../../page/picture.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { hidden, more, table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { office } from '../guard.ts'
import { pick, pickAll, tabs, when } from '../parts.ts'
import { bulkActions } from './bulk-page.ts'
import { productHref } from './history.ts'

const pageLength = 50

function priceRange({ words }: Shop, { variants }: Product): string {
  const amounts = variants.map(({ price }) => price.amount)
  const currency = variants[0]?.price.currency ?? 'USD'
  const [lowest, highest] = [Math.min(...amounts), Math.max(...amounts)]
  const money = (amount: number): string => words.money(amount, currency)
  return lowest === highest ? money(lowest) : `${money(lowest)} – ${money(highest)}`
}

export function productRow(shop: Shop, product: Product): Html[] {
  const { handle, title, status, category, variants, images, updatedAt } = product
  const skus = variants.length === 1 ? (variants[0]?.sku ?? '') : `${variants.length} variants`
  return [
    html`<span class="thumb">${picture(images[0]?.src, title, '')}</span>`,
    html`<a href="${productHref(handle)}">${title}</a><small>${skus}</small>`,
    html`<span class="badge ${status}">${status}</span>`,
    html`${category}`,
    when(shop, updatedAt),
    html`${priceRange(shop, product)}`,
  ]
}

function productsView({ shop, context }: OfficeVisit): View {
  const { catalog } = shop.replica
  const currency = catalog.currency()
  const given = { limit: String(pageLength), ...filledIn(context.req.url, currency) }
  const query = checkQuery(given, adminProductsQuery)
  const wanted = productQueryOf(query, query.status)
  const found = catalog.products(wanted)
  const filter = filterOf(query)
  const path = '/admin/products'
  const panel = { path, filter, currency, words: shop.look.english }
  const links = [undefined, ...productStatusSchema.options].map((status) => ({
    href: `${path}${queryText({ ...filter, status })}`,
    text: status === undefined ? 'All' : `${status.slice(0, 1).toUpperCase()}${status.slice(1)}`,
    isCurrent: status === query.status,
  }))
  const rows = found.items.map((text) => {
    const product = JSON.parse(text) as Product
    return [pick(product.handle, product.title), ...productRow(shop, product)]
  })
  const { q: _q, ...others } = filter
  const body = html`<header class="page-head">
      <h1>Products <small>${found.total.toLocaleString('en')}</small></h1>
      <div class="toolbar">
        <a role="button" class="work" href="/admin/new">New product</a>
        <a role="button" class="work secondary outline" href="/admin/import">Import</a>
        <span
          >Export <a href="/admin/export?format=csv">CSV</a> or
          <a href="/admin/export?format=jsonl">JSON Lines</a></span
        >
      </div>
    </header>
    ${tabs('Status', links)}
    <form class="filters" method="get" action="${path}" aria-label="Find products">
      ${hidden(others)}
      <input
        type="search"
        name="q"
        value="${query.q ?? ''}"
        placeholder="Search products"
        aria-label="Search products"
      />
      <button class="secondary">Show</button>
    </form>
    <details class="narrow-down">
      <summary>Narrow down</summary>
      <div class="facets">${facetPanel(panel, catalog.facets(wanted))}</div>
    </details>
    ${chosen(panel)}
    ${
      rows.length === 0
        ? html`<p class="nothing">No products here.</p>`
        : html`<form method="post" action="/admin/bulk" class="picking">
            ${bulkActions(filter, found.total, currency.code)}
            ${table('list products amounts', [pickAll, '', 'Product', 'Status', 'Category', 'Changed', 'Price'], rows)}
          </form>`
    }
    ${more(path, filter, found.next)}`
  return { title: 'Products', body }
}

export const productListPages: readonly Page[] = [office.get('/admin/products', productsView)]

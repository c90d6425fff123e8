import { html } from 'hono/html'
import { z } from 'zod'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, checkQuery } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { indexingNotice, listTable, emptyState } from '#http/core/ui/admin-lists.ts'
import { paragraph, textLink, type Cells } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { findTender, printedCardCode } from '#http/shop/carts/gift-cards.ts'
import { toProductQuery } from '#http/shop/catalog/actions.ts'
import { productRow } from '#http/shop/catalog/admin/list.ts'
import { adminProductsQuery } from '#http/shop/catalog/schemas.ts'
import { orderHref, orderCells } from '#http/shop/orders/admin/components.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'
import { searchResults } from './slots.ts'

const path = '/admin/search'
/** The most results that a section shows. */
export const resultsShownMax = 10

/**
 * Returns the URL of the full list of results. A search scans a limited number of entries, so it may stop
 * before it has found `resultsShownMax` results. In that case the URL includes the cursor, so that the list
 * continues where the search stopped.
 */
export function resultsHref(
  path: string,
  q: string,
  { items, next }: { items: readonly unknown[]; next: string | null },
): string {
  const isUnfinished = items.length < resultsShownMax && next !== null
  return path + toQueryString(isUnfinished ? { q, cursor: next } : { q })
}

/**
 * Renders one section of the search page, such as the matching orders. `more` is the text of the link to the
 * full list at `href`, or null if there are no further results.
 */
export function resultsSection(
  title: string,
  rows: readonly Cells[],
  href: string,
  more: string | null,
): Html {
  const isUnfinished = rows.length < resultsShownMax && more !== null
  const empty = isUnfinished ? t('Nothing so far. The next page searches older entries.') : t('No results.')
  const link = isUnfinished ? t('Next page') : more
  return section(title, [
    listTable('list brief amounts', [], rows, empty),
    link === null ? '' : paragraph(textLink(href, link)),
  ])
}

async function ordersSection({ shop }: AdminVisit, q: string): Promise<Html> {
  const orders = await shop.node.orders.list({ q, limit: resultsShownMax })
  const rows = orders.items.map((order) => orderCells(shop, order))
  const more = orders.next === null ? null : t('View all orders')
  const results = resultsSection(t('Orders'), rows, resultsHref('/admin/orders', q, orders), more)
  return html`${indexingNotice(orders)}${results}`
}

/**
 * Renders the products that match a search. While the search index is being built, it renders a link instead
 * of waiting, so that the page's other results appear at once.
 */
async function productsSection({ shop }: AdminVisit, q: string): Promise<Html> {
  const { search } = shop.node
  const href = `/admin/products${toQueryString({ q })}`
  await search.preparingLists(q, true)
  if (search.preparingLists(q) !== null)
    return section(
      t('Products'),
      emptyState(html`${t('The search index is being built.')} ${textLink(href, t('Wait for the results'))}`),
    )
  const { items, next } = search.products(toProductQuery({ q, limit: resultsShownMax }, undefined))
  const rows = items.map((text) => productRow(shop, JSON.parse(text) as Product))
  return resultsSection(t('Products'), rows, href, next === null ? null : t('View all products'))
}

/** The sections for orders and products on the admin's search page. */
export const ownSearchResults = [
  searchResults.fill({ position: 10, permission: 'orders:read', render: ordersSection }),
  searchResults.fill({ position: 30, permission: 'catalog:read', render: productsSection }),
]

/** Renders the results of the admin's search. Its title lacks `q`, because a browser's history keeps titles. */
async function searchView(visit: AdminVisit, typed = ''): Promise<View | Response> {
  const { shop, staff } = visit
  const q = typed.trim()
  checkQuery({ q }, adminProductsQuery)
  if (q === '') return seeOther(shop, '/admin')
  const mayReadOrders = hasPermission(staff, 'orders:read')
  const numbered = mayReadOrders ? await shop.node.orders.findByNumber(parseOrderNumber(q)) : undefined
  if (numbered !== undefined) return seeOther(shop, orderHref(numbered.id))
  const sections = await searchResults.render(visit, q)
  const body = html`<h1>${t('“{text}”', { text: q })}</h1>
    ${sections}`
  return { title: t('verb|Search'), body, q }
}

/**
 * Redirects a search form to its `list`, with its other fields as the query. A gift card's code is a secret, so it
 * opens its card instead. A text that only looks like a code gets its results without a redirect.
 */
async function submitSearch(visit: AdminVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  const { list = path, ...fields } = await readForm(context)
  const { q = '' } = fields
  const tender = findTender(shop)
  if (tender) {
    const mayReadCards = hasPermission(staff, 'finances:read')
    const card = mayReadCards && (await tender.findAdminHref(shop, q))
    if (card) return seeOther(shop, card)
    if (printedCardCode.test(q) || (!mayReadCards && (await tender.endsLikeCode(shop, q))))
      return await searchView(visit, q)
  }
  const { pathname, hash = '' } = URL.parse(list, 'admin:/') ?? {}
  const listPath = check(z.string().startsWith('/admin/'), pathname, 'form: list')
  return seeOther(shop, `${listPath}?${new URLSearchParams(fields).toString()}${hash}`)
}

/** The admin search page, which finds products, customers, and orders by number, name, email or content. */
export const searchPages = [
  adminPage('catalog:read').get(path, { isUnlisted: true }, (visit) =>
    searchView(visit, visit.context.req.query('q')),
  ),
  adminPage('catalog:read').post(path, { isUnlisted: true }, submitSearch),
]

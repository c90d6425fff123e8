/** The admin order list, with filters and bulk actions for shipping, printing, canceling and deleting. */

import { randomUUID } from 'node:crypto'
import { getCookie } from 'hono/cookie'
import { html } from 'hono/html'
import { getDeadline } from '../../../../node/shop/orders/ledger.ts'
import type { OrderPage, OrderRecord } from '../../../../node/shop/orders/order.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import type { AppContext } from '../../../core/context.ts'
import { nonEmptyQuery, adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { checkQuery } from '../../../core/routes/input.ts'
import { seeOther } from '../../../core/routes/page.ts'
import { staleHeaders } from '../../../core/routes/response-schemas.ts'
import { relativeTime, tabs } from '../../../core/ui/admin-components.ts'
import {
  searchInput,
  searchForm,
  dateRange,
  emptyState,
  pageHead,
  exportLinks,
} from '../../../core/ui/admin-lists.ts'
import { hidden, nextPageLink, select } from '../../../core/ui/components.ts'
import { formatEmail } from '../../../core/ui/email.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { exportOrders } from '../export.ts'
import { toOrderQuery, adminOrdersQuery, orderExportQuery } from '../schemas.ts'
import {
  statusBadge,
  formatCustomer,
  itemsHtml,
  orderLink,
  paymentLabels,
  shipmentHtml,
  ordersTable,
  staleNotice,
} from './components.ts'
import { noImplicitSubmit } from './selection.ts'
import { shipmentCheckbox } from './ship.ts'

/** The cookie that holds the order list's last filter, which is restored when the list's URL has no query. */
const filterCookie = 'souk_admin_orders'
const filterNames = ['status', 'payment', 'open', 'q', 'user', 'from', 'to', 'sort']
const pageLength = 50

const statusTabs: readonly (readonly [string, FormValues])[] = [
  ['To ship', { open: 'to-ship' }],
  ['Awaiting payment', { open: 'awaiting-payment' }],
  ['On hold', { open: 'on-hold' }],
  ['Shipped', { status: 'shipped' }],
  ['Shipped, unpaid', { open: 'shipped-unpaid' }],
  ['Canceled', { status: 'cancelled' }],
  ['Refund due', { payment: 'refund-due' }],
  ['Refunded', { status: 'refunded' }],
  ['Rejected', { status: 'refused' }],
  ['All', {}],
]

/** The query parameters that the order list's tabs set. */
const tabParams = ['status', 'payment', 'open'] as const

/**
 * Returns the order list's URL for a filter. It always includes `status`, even if empty (all orders), because a URL without
 * a query restores the last filter.
 */
function listHref(filter: FormValues, change: FormValues = {}): string {
  const { status = '', ...rest } = { ...filter, ...change }
  const others = Object.entries(rest).filter(([, value]) => value !== '')
  return `/admin/orders?${new URLSearchParams([['status', status], ...others]).toString()}`
}

function filterForm(filter: FormValues): Html {
  const sorts = Object.entries({ newest: 'Newest first', oldest: 'Oldest first' })
  const payments = Object.entries({ '': 'Any payment', ...paymentLabels })
  const { status = '', payment, open, user } = filter
  return searchForm('/admin/orders', 'Find orders', [
    html`<input type="hidden" name="status" value="${status}" />${hidden({ open, user })}`,
    searchInput(filter['q'], { placeholder: 'Name, email, number or product' }),
    dateRange(filter),
    select('payment', 'Payment', payments, payment),
    select('sort', 'Sort by', sorts, filter['sort']),
  ])
}

/** Renders when an unpaid order expires. In a shop without payment methods, that is one of the orders to ship. */
function deadlineHtml({ branding }: AppContext, order: OrderRecord): Html | '' {
  const deadline = getDeadline(order)
  return deadline === null ? '' : html`<small>Expires ${branding.admin.time(deadline)}</small>`
}

function orderRow(shop: AppContext, order: OrderRecord): (Html | string)[] {
  const { contact, total, currency, createdAt } = order
  const email = contact?.name === undefined ? '' : formatEmail(contact.email ?? '')
  return [
    shipmentCheckbox(shop, order),
    html`${orderLink(order)}<small>${relativeTime(shop, createdAt)}</small>`,
    html`${formatCustomer(order)}<small>${email}</small>`,
    itemsHtml(order),
    html`${statusBadge(shop, order)}${shipmentHtml(order)}${deadlineHtml(shop, order)}`,
    order.lines.length === 0 ? '' : shop.i18n.money(total, currency),
  ]
}

const shipButtons = html`<button formaction="/admin/orders/ship">Ship</button>
  <button class="secondary" formaction="/admin/orders/parcels">Ship with tracking numbers…</button>`

const actionButton = (action: string, label: string, attributes?: Html): Html =>
  html`<button class="secondary outline" formaction="/admin/orders/${action}" ${attributes}>${label}</button>`

const printButton = (sheet: string, label: string): Html =>
  actionButton('print', label, html`name="sheet" value="${sheet}" formtarget="_blank"`)

/** Renders the order list's bulk actions. The ship buttons appear only on tabs that can list shippable orders. */
const actions = ({ status = '', payment }: FormValues): Html =>
  html`<div class="actions" role="toolbar" aria-label="Bulk actions">
    <span class="count" role="status"></span>
    ${payment !== 'refund-due' && payment !== 'refunded' && ['', 'placed', 'paid'].includes(status) ? shipButtons : ''}
    ${printButton('slip', 'Packing slips')} ${printButton('invoice', 'Invoices')}
    ${['', 'placed', 'paid'].includes(status) && payment !== 'refund-due' ? actionButton('cancel', 'Cancel…') : ''}
    ${['', 'placed', 'cancelled', 'refused'].includes(status) && payment === undefined ? actionButton('delete', 'Delete as spam…') : ''}
  </div>`

function emptyText({ next }: OrderPage, filter: FormValues): Html | string {
  if (next !== null) return 'No orders found so far. The next page searches further.'
  const { open, sort: _sort, ...others } = filter
  if (open !== 'to-ship' || Object.keys(others).length > 0) return 'No orders found.'
  return html`Nothing to ship.
    <a href="${listHref(filter, { open: 'awaiting-payment' })}">View orders that await payment</a>`
}

function listHtml(shop: AppContext, found: OrderPage, filter: FormValues): Html {
  if (found.items.length === 0) return emptyState(emptyText(found, filter))
  const rows = found.items.map((order) => orderRow(shop, order))
  return html`<form method="post" class="selectable" action="/admin/orders/ship">
    ${noImplicitSubmit} ${hidden({ key: randomUUID(), back: listHref(filter) })} ${actions(filter)}
    ${ordersTable(rows)}
  </form>`
}

/** Renders the success notice after the redirect from a bulk action. */
function doneNotice([done, count]: [string, string | undefined]): Html | '' {
  if (count === undefined || !/^\d{1,3}$/.test(count)) return ''
  return html`<p class="notice done" role="status">${formatCount(Number(count), 'order')} ${done}.</p>`
}

/** Parses the filter cookie. Defaults to the orders to ship; an invalid filter is dropped. */
function restoreFilter(text: string | undefined): FormValues {
  const given = Object.fromEntries(new URLSearchParams(text ?? 'open=to-ship&sort=oldest'))
  const known = Object.entries(given).filter(([name, value]) => filterNames.includes(name) && value !== '')
  const isValid = adminOrdersQuery.safeParse(Object.fromEntries(known)).success
  return isValid ? Object.fromEntries(known) : {}
}

async function ordersView({ shop, context }: AdminVisit): Promise<View | Response> {
  if (Object.keys(context.req.query()).length === 0)
    return seeOther(shop, listHref(restoreFilter(getCookie(context, filterCookie))))
  const { shipped, canceled, deleted, ...given } = nonEmptyQuery(context)
  const { local: _local, ...query } = checkQuery({ limit: String(pageLength), ...given }, adminOrdersQuery)
  const found = await shop.node.orders.list(toOrderQuery(shop, query))
  const filter = Object.fromEntries(filterNames.flatMap((name) => (given[name] ? [[name, given[name]]] : [])))
  // Only one payment state has a tab. The others narrow down the current tab.
  const tabFilter: Partial<FormValues> =
    filter['payment'] === 'refund-due' ? filter : { ...filter, payment: undefined }
  const links = statusTabs.map(([text, list]) => ({
    href: listHref(filter, { status: '', payment: '', open: '', ...list }),
    text,
    isCurrent: tabParams.every((name) => tabFilter[name] === list[name]),
  }))
  const { user } = filter
  const body = html`${pageHead('Orders', exportLinks('/admin/orders', filter))}
  ${Object.entries({ shipped, canceled, deleted }).map(doneNotice)} ${staleNotice(found)}
  ${tabs('Status', links)} ${filterForm(filter)}
  ${user === undefined ? '' : html`<p class="active-filters breakable"><a href="${listHref(filter, { user: '' })}">Customer filter ×</a></p>`}
  ${listHtml(shop, found, filter)} ${nextPageLink('/admin/orders', filter, found.next)}`
  const cookie = shop.auth.createAdminCookie(context, filterCookie, new URLSearchParams(filter).toString())
  return { title: 'Orders', body, headers: staleHeaders(found), cookies: [cookie] }
}

/** The admin order list and its export. */
export const orderListPages = [
  adminPage('orders:read').get('/admin/orders', ordersView),
  adminPage('orders:read').get('/admin/orders/export', (visit) =>
    exportOrders(visit, checkQuery(nonEmptyQuery(visit.context), orderExportQuery)),
  ),
]

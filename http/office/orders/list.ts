/** The orders as a work list: find them, tick them, ship or print them. */
import { randomUUID } from 'node:crypto'
import { getCookie } from 'hono/cookie'
import { html } from 'hono/html'
import type { OrderPage, OrderRecord } from '../../../node/orders/order.ts'
import { checkQuery } from '../../kit/input.ts'
import { adminOrdersQuery, orderExportQuery } from '../../kit/schemas.ts'
import { staleHeaders } from '../../kit/views.ts'
import { queryText } from '../../page/format.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { seeOther } from '../../page/pages.ts'
import { hidden, more, select, table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { filled, office } from '../guard.ts'
import { pick, pickAll, tabs, when } from '../parts.ts'
import { exportOrders } from './export.ts'
import { badge, customerOf, itemsHtml, openToShip, orderLink, parcelHtml } from './parts.ts'
import { orderQueryOf } from './query.ts'

type Filter = { readonly [name: string]: string }

/** The filter of the last visit, for one who comes back by the menu. */
const filterCookie = 'souk_admin_orders'
const filterNames = ['status', 'payment', 'open', 'q', 'user', 'from', 'to', 'sort']
const pageLength = 50

const listsOf = (shop: Shop): readonly (readonly [string, Filter])[] => [
  ['To ship', { open: openToShip(shop) }],
  ...(shop.payments.isFirst ? [['To pay', { open: 'unpaid' }] as const] : []),
  ['Shipped', { status: 'shipped' }],
  ['Cancelled', { status: 'cancelled' }],
  ['To refund', { payment: 'refund-due' }],
  ['Refunded', { status: 'refunded' }],
  ['Refused', { status: 'refused' }],
  ['All', {}],
]
/** The parameters that select a list, apart from the search. */
const listNames = ['status', 'payment', 'open'] as const

/** An empty status stands for all, so it stays in the address. */
function addressOf(filter: Filter, change: Filter = {}): string {
  const { status = '', ...rest } = { ...filter, ...change }
  return `/admin/orders?${new URLSearchParams({ status, ...Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== '')) }).toString()}`
}

function filterForm(filter: Filter): Html {
  const date = (name: string, label: string): Html =>
    html`<label>${label} <input type="date" name="${name}" value="${filter[name] ?? ''}" /></label>`
  const sorts = [
    ['newest', 'Newest first'],
    ['oldest', 'Oldest first'],
  ] as const
  const { status = '', payment, open, user } = filter
  return html`<form class="filters" method="get" action="/admin/orders" aria-label="Find orders">
    <input type="hidden" name="status" value="${status}" />${hidden({ payment, open, user })}
    <input
      type="search"
      name="q"
      value="${filter['q'] ?? ''}"
      placeholder="Name, e-mail, product, note"
      aria-label="Name, e-mail, product, note"
    />
    ${date('from', 'From')} ${date('to', 'Before')} ${select('sort', 'Order', sorts, filter['sort'])}
    <button class="secondary">Show</button>
  </form>`
}

function rowOf(shop: Shop, order: OrderRecord): (Html | string)[] {
  const { id, contact, total, currency, createdAt } = order
  return [
    pick(id, order.number ?? 'this order'),
    html`${orderLink(order)}<small>${when(shop, createdAt)}</small>`,
    html`${customerOf(order)}<small>${contact?.name === undefined ? '' : contact.email}</small>`,
    itemsHtml(order),
    html`${badge(shop, order)}${parcelHtml(order)}`,
    order.lines.length === 0 ? '' : shop.words.money(total, currency),
  ]
}

const shipButtons = html`<button formaction="/admin/orders/ship">Ship</button>
  <button class="secondary" formaction="/admin/orders/parcels">Ship with tracking numbers…</button>`

/** Other lists have nothing to ship. */
const actions = ({ status = '', payment }: Filter): Html =>
  html`<div class="actions" role="toolbar" aria-label="With the ticked orders">
    <span class="count" role="status"></span>
    ${payment === undefined && ['', 'placed', 'paid'].includes(status) ? shipButtons : ''}
    <button
      class="secondary outline"
      name="sheet"
      value="slip"
      formaction="/admin/orders/print"
      formtarget="_blank"
    >
      Packing slips
    </button>
    <button
      class="secondary outline"
      name="sheet"
      value="invoice"
      formaction="/admin/orders/print"
      formtarget="_blank"
    >
      Invoices
    </button>
  </div>`

function listHtml(shop: Shop, found: OrderPage, filter: Filter): Html {
  // Each page of a search looks at a limited number of orders, so older ones may still match.
  if (found.items.length === 0)
    return html`<p class="nothing">
      ${found.next === null ? 'No orders here.' : 'None among the newest orders.'}
    </p>`
  const heads = [pickAll, 'Order', 'Customer', 'Items', 'Status', 'Total']
  const rows = found.items.map((order) => rowOf(shop, order))
  return html`<form method="post" class="picking" action="/admin/orders/ship">
    ${hidden({ key: randomUUID(), back: addressOf(filter) })} ${actions(filter)}
    ${table('list orders amounts', heads, rows)}
  </form>`
}

/** Confirms the shipment once, on the list to which the visitor came back. */
function doneHtml(count: string | undefined): Html | '' {
  if (count === undefined || !/^\d{1,3}$/.test(count)) return ''
  return html`<p class="notice done" role="status">
    ${count === '1' ? '1 order is' : `${count} orders are`} shipped.
  </p>`
}

/** The remembered filter, if it still is one. */
function remembered(shop: Shop, text: string | undefined): Filter {
  const toShip = `open=${openToShip(shop)}&sort=oldest`
  const given = Object.fromEntries(new URLSearchParams(text ?? toShip))
  const known = Object.entries(given).filter(([name, value]) => filterNames.includes(name) && value !== '')
  const isGood = adminOrdersQuery.safeParse(Object.fromEntries(known)).success
  return isGood ? Object.fromEntries(known) : {}
}

async function ordersView({ shop, context }: OfficeVisit): Promise<View | Response> {
  if (Object.keys(context.req.query()).length === 0)
    return seeOther(shop, addressOf(remembered(shop, getCookie(context, filterCookie))))
  const { shipped, ...given } = filled(context)
  const { local: _local, ...query } = checkQuery({ limit: String(pageLength), ...given }, adminOrdersQuery)
  const found = await shop.replica.orders.list(orderQueryOf(query))
  const filter = Object.fromEntries(filterNames.flatMap((name) => (given[name] ? [[name, given[name]]] : [])))
  const links = listsOf(shop).map(([text, list]) => ({
    href: addressOf(filter, { status: '', payment: '', open: '', ...list }),
    text,
    isCurrent: listNames.every((name) => filter[name] === list[name]),
  }))
  const exportHref = (format: string): string => `/admin/orders/export${queryText({ ...filter, format })}`
  const { user } = filter
  const body = html`<header class="page-head">
      <h1>Orders</h1>
      <p>Export <a href="${exportHref('csv')}">CSV</a> or <a href="${exportHref('jsonl')}">JSON Lines</a></p>
    </header>
    ${doneHtml(shipped)} ${staleNotice(found)} ${tabs('Status', links)} ${filterForm(filter)}
    ${user === undefined ? '' : html`<p class="chosen"><a href="${addressOf(filter, { user: '' })}">One customer ×</a></p>`}
    ${listHtml(shop, found, filter)} ${more('/admin/orders', filter, found.next)}`
  const cookie = shop.gate.officeCookie(context, filterCookie, new URLSearchParams(filter).toString())
  return { title: 'Orders', body, headers: { ...staleHeaders(found), 'Set-Cookie': cookie } }
}

export function staleNotice({ stale }: { readonly stale: boolean }): Html | '' {
  if (!stale) return ''
  return html`<p class="notice" role="status">
    The servers that decide orders can’t be reached right now. This is the latest that this server knows.
  </p>`
}

export const orderListPages: readonly Page[] = [
  office.get('/admin/orders', ordersView),
  office.get('/admin/orders/export', ({ shop, context }) =>
    exportOrders(shop, context, checkQuery(filled(context), orderExportQuery)),
  ),
]

/** The admin order list, with filters and bulk actions that fit each tab. */

import { html } from 'hono/html'
import { hasPermission, type Permission, type Staff } from '#http/core/auth/roles.ts'
import { type AppContext, hasRoute } from '#http/core/context.ts'
import { nonEmptyQuery, adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { bestEffort, seeOther } from '#http/core/routes/page.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { staleHeaders } from '#http/core/routes/response-schemas.ts'
import { tabs } from '#http/core/ui/admin-components.ts'
import {
  resolveLastDay,
  actionMenu,
  indexingNotice,
  searchInput,
  searchForm,
  dateRange,
  emptyState,
  pageHead,
  selectionCount,
} from '#http/core/ui/admin-lists.ts'
import {
  badge,
  hiddenWithKey,
  hidden,
  nextPageLink,
  paragraph,
  quietNotice,
  select,
  smallText,
  textLink,
  outlineLink,
  type Cells,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { toChoices, type FormValues } from '#http/core/ui/forms/fields.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { formatCount } from '#http/core/ui/layouts/menu-counts.ts'
import { formatCurrentTotal, loadPathOrder } from '#http/shop/orders/actions.ts'
import { exportOrders } from '#http/shop/orders/export.ts'
import { toOrderQuery, adminOrdersQuery } from '#http/shop/orders/filters.ts'
import { formatDueDay } from '#http/shop/orders/payment/on-invoice.ts'
import { orderExportQuery } from '#http/shop/orders/schemas.ts'
import { orderSheets } from '#http/shop/orders/slots.ts'
import { normalizeCode } from '#node/shop/discounts/discount.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import { getConfirmationDeadline, getDeadline } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { SalesSummary } from '#node/shop/orders/reads/summary-schemas.ts'
import type { OrderPage, OrderPageQuery } from '#node/shop/orders/requests.ts'
import { listUndeliveredLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { carrierPath } from './carrier-files.ts'
import {
  customerHtml,
  itemsHtml,
  numberCell,
  orderHref,
  ordersTable,
  paymentLabels,
  shipmentHtml,
  staleNotice,
  statusBadge,
  updatedNotice,
} from './components.ts'
import { countOrders } from './count.ts'
import { packingPath } from './packing.ts'
import { pickListPath } from './print.ts'
import { noImplicitSubmit } from './selection.ts'
import { shipmentCheckbox } from './ship.ts'

/** The cookie that holds the order list's last filter, which is restored when the list's URL has no query. */
const filterCookie = 'souk_admin_orders'
const filterNames = [
  'status',
  'payment',
  'open',
  'q',
  'user',
  'discount',
  'from',
  'to',
  'sort',
  'shippingMethod',
  'pickup',
  'undeliverable',
  'overdue',
]
const pageLength = 50

type Count =
  | 'toShip'
  | 'toPrepare'
  | 'awaitingPayment'
  | 'onHold'
  | 'refundDue'
  | 'unresolved'
  | 'awaitingReturn'
  | 'undeliverable'
  | 'overdue'
type StatusTab = {
  readonly label: string
  readonly list: FormValues
  readonly count?: Count
  /**
   * Whether the tab is always shown. Otherwise it appears only in the "More" menu, unless it is selected or
   * its count is above 0.
   */
  readonly isPermanent?: boolean
}

const statusTabs: readonly StatusTab[] = [
  { label: msg('To ship'), list: { open: 'to-ship' }, count: 'toShip', isPermanent: true },
  { label: msg('Pickups to prepare'), list: { open: 'to-ship', pickup: 'to-collect' }, count: 'toPrepare' },
  {
    label: msg('Awaiting payment'),
    list: { open: 'awaiting-payment' },
    count: 'awaitingPayment',
    isPermanent: true,
  },
  { label: msg('Pickups'), list: { pickup: 'to-collect' } },
  { label: msg('On hold'), list: { open: 'on-hold' }, count: 'onHold' },
  { label: msg('Overdue'), list: { overdue: 'true' }, count: 'overdue' },
  { label: msg('Refund due'), list: { payment: 'refund-due' }, count: 'refundDue' },
  { label: msg('Unresolved'), list: { open: 'unresolved' }, count: 'unresolved' },
  { label: msg('Awaiting return'), list: { open: 'awaiting-return' }, count: 'awaitingReturn' },
  { label: msg('Download deleted'), list: { undeliverable: 'true' }, count: 'undeliverable' },
  { label: msg('Shipped'), list: { status: 'shipped' }, isPermanent: true },
  { label: msg('All'), list: {}, isPermanent: true },
  { label: msg('All open'), list: { open: 'any' } },
  { label: msg('Ready for pickup'), list: { pickup: 'ready' } },
  { label: msg('Shipped, unpaid'), list: { open: 'shipped-unpaid' } },
  { label: msg('Unpaid, with last units'), list: { open: 'last-units' } },
  { label: msg('Canceled'), list: { status: 'cancelled' } },
  { label: msg('Refunded'), list: { status: 'refunded' } },
  { label: msg('Rejected'), list: { status: 'refused' } },
]

/** The query parameters that the order list's tabs set. */
const tabParams = ['status', 'payment', 'open', 'pickup', 'undeliverable', 'overdue'] as const
const noTab = { status: '', payment: '', open: '', pickup: '', undeliverable: '', overdue: '' }

/** Keeps the pickups out of the tab “To ship”. The API's `to-ship` has them. */
function omitPickups(filter: FormValues): FormValues {
  return filter['open'] === 'to-ship' ? { pickup: 'none', ...filter } : filter
}

/**
 * Returns the order list's URL for a filter. It always includes `status`, even if empty (all orders), because
 * a URL without a query restores the last filter.
 */
function listHref(filter: FormValues, change: FormValues = {}): string {
  const { status = '', ...rest } = { ...filter, ...change }
  const others = Object.entries(rest).filter(([, value]) => value !== '')
  return `/admin/orders?${new URLSearchParams([['status', status], ...others]).toString()}`
}

/**
 * Renders the tabs of the order list. The tabs' counts are hidden during a search or a filter by customer or
 * date, because they always count all orders.
 */
function tabsHtml(filter: FormValues, counts: Pick<SalesSummary, Count> | null, hasPickups: boolean): Html {
  // When finding the current tab, ignore the payment filter unless it is `refund-due`, which has its own tab.
  // Any other payment filter only narrows down the current tab.
  const tabFilter: Partial<FormValues> =
    filter['payment'] === 'refund-due' ? filter : { ...filter, payment: undefined }
  const isNarrowed = ['q', 'user', 'discount', 'from', 'to', 'shippingMethod'].some((name) => name in filter)
  const links = statusTabs.map(({ label, list, count: name, isPermanent = false }) => {
    const count = (name && counts?.[name]) ?? 0
    const isCurrent = tabParams.every((param) => tabFilter[param] === list[param])
    const countBadge = count === 0 || isNarrowed ? '' : html` ${badge(formatCount(count))}`
    const text = html`<span>${t(label)}</span>${countBadge}`
    // Staff handle the oldest open order first. In the other tabs, they look for recent orders.
    const sort = 'open' in list || 'overdue' in list || 'pickup' in list ? 'oldest' : ''
    return {
      href: listHref(filter, { ...noTab, ...list, sort }),
      text,
      isCurrent,
      isTab: isPermanent || isCurrent || count > 0 || (hasPickups && label === 'Pickups'),
    }
  })
  const shown = links.filter(({ isTab }) => isTab)
  const others = links.filter(({ isTab }) => !isTab).map(({ href, text }) => textLink(href, text))
  return html`<div class="order-tabs">${tabs(t('Status'), shown)} ${actionMenu(t('More'), others)}</div>`
}

function filterForm(filter: FormValues, rates: readonly { readonly name: string }[]): Html {
  const sorts = Object.entries({ newest: t('Newest first'), oldest: t('Oldest first') })
  const payments = toChoices({ '': msg('Any payment'), ...paymentLabels })
  const {
    status = '',
    payment,
    open,
    user,
    discount,
    from,
    to,
    shippingMethod = '',
    pickup,
    undeliverable,
    overdue,
  } = filter
  const names = new Set(['', ...rates.map((rate) => rate.name), shippingMethod])
  const methods = [...names].map((name) => [name, name || t('All')] as const)
  const isNarrowed =
    Boolean(from ?? to ?? shippingMethod) || (payment !== undefined && payment !== 'refund-due')
  const more = html`<details class="more-filters" ${isNarrowed && 'open'}>
    <summary>${t('Filter and sort')}</summary>
    <div class="row">
      ${dateRange(filter)} ${select('payment', t('Payment'), payments, payment)}
      ${select('shippingMethod', t('Shipping method'), methods, shippingMethod)}
      ${select('sort', t('Sort by'), sorts, filter['sort'])}
    </div>
  </details>`
  return searchForm('/admin/orders', t('Find orders'), [
    html`<input
        type="hidden"
        name="status"
        value="${status}"
      />${hidden({ open, user, discount, pickup, undeliverable, overdue })}`,
    searchInput(filter['q'], { placeholder: t('Name, email, product, order or tracking number') }),
    more,
  ])
}

/** Renders the time at which an unpaid or unconfirmed order expires, or what is due on its invoice, and when. */
function deadlineHtml({ branding, i18n }: AppContext, order: OrderRecord): Html | '' {
  const day = formatDueDay(branding.admin, order)
  if (day !== undefined)
    return smallText(
      t('{amount} due {day}', { amount: i18n.money(getAmountDue(order), order.currency), day }),
    )
  const deadline = getDeadline(order) ?? getConfirmationDeadline(order)
  return deadline === null ? '' : smallText(t('Expires {time}', { time: branding.admin.time(deadline) }))
}

function orderRow(shop: AppContext, order: OrderRecord): Cells {
  return [
    shipmentCheckbox(shop, order),
    numberCell(shop, order),
    customerHtml(order),
    itemsHtml(order),
    html`${statusBadge(shop, order)}${shipmentHtml(order)}${deadlineHtml(shop, order)}`,
    order.lines.length === 0 ? '' : formatCurrentTotal(shop.i18n, order),
  ]
}

const sheet = (name: string): Html => html`name="sheet" value="${name}" formtarget="_blank"`

/**
 * For each bulk action: its label, the permission that it needs, its path below `/admin/orders/`, and any
 * further attributes of its button.
 */
const bulkActions = {
  ship: [msg('Ship'), 'shipments:write', 'ship'],
  track: [msg('Ship with tracking numbers…'), 'shipments:write', 'parcels'],
  pick: [msg('Pick list'), 'shipments:write', 'pick-list', html`formtarget="_blank"`],
  slips: [msg('Packing slips'), 'orders:read', 'print', sheet('slip')],
  addresses: [msg('Addresses for the carrier…'), 'shipments:write', 'addresses'],
  paid: [msg('Mark as paid…'), 'payments:write', 'paid'],
  invoices: [msg('Invoices'), 'payments:write', 'print', sheet('invoice')],
  confirm: [msg('Confirm orders…'), 'orders:write', 'confirm'],
  cancel: [msg('Cancel orders…'), 'orders:write', 'cancel'],
  delete: [msg('Delete as spam…'), 'orders:write', 'delete'],
} satisfies Record<string, readonly [string, Permission, string, Html?]>

/** Returns the bulk actions that can succeed in a tab, the most likely first. */
function listActions({
  status = '',
  payment,
  open,
  undeliverable,
  overdue,
}: FormValues): (keyof typeof bulkActions)[] {
  if (open === 'awaiting-payment' || open === 'unpaid' || open === 'last-units')
    return ['paid', 'cancel', 'invoices', 'slips', 'delete']
  if (open === 'shipped-unpaid' || overdue) return ['paid', 'invoices', 'slips']
  if (open === 'on-hold') return ['cancel', 'paid', 'invoices', 'delete']
  if (undeliverable) return ['cancel', 'invoices']
  if (open === 'awaiting-return') return ['invoices']
  if (status === 'cancelled' || status === 'refused') return ['delete']
  if (status === 'shipped') return ['invoices', 'slips']
  if (status === 'refunded' || open === 'unresolved' || payment === 'refund-due' || payment === 'refunded')
    return ['invoices']
  return ['ship', 'track', 'pick', 'slips', 'addresses', 'paid', 'invoices', 'confirm', 'cancel', 'delete']
}

/** How many bulk actions get a button. More would not fit in one row, so the rest go into a menu. */
const shownActionsMax = 4

function actionsHtml({ shop, staff }: AdminVisit, filter: FormValues): Html {
  const hasInvoices = orderSheets.list(shop).some(({ name }) => name === 'invoice')
  const buttons = listActions(filter)
    .filter((name) => name !== 'invoices' || hasInvoices)
    .map((name) => bulkActions[name])
    .filter(([, permission]) => hasPermission(staff, permission))
    .map(([label, , path, attributes], index) => {
      const isMain = index === 0 && path !== 'cancel' && path !== 'delete'
      return html`<button
        class="${isMain ? '' : 'secondary outline'}"
        formaction="/admin/orders/${path}"
        ${attributes}
      >
        ${t(label)}
      </button>`
    })
  return html`<div class="actions bulk" role="toolbar" aria-label="${t('Bulk actions')}">
    ${buttons.slice(0, shownActionsMax)} ${actionMenu(t('More actions'), buttons.slice(shownActionsMax))}
    ${selectionCount}
  </div>`
}

/** Renders the actions beside the heading, which need no selection. */
function headActions({ shop, staff }: AdminVisit, filter: FormValues): Html {
  const file = (label: string, format: string, options: FormValues = {}): Html =>
    textLink(`/admin/orders/export${toQueryString({ ...omitPickups(filter), format, ...options })}`, label)
  const files = [
    file('CSV', 'csv'),
    file(t('CSV with decimal commas'), 'csv', { decimalMark: 'comma' }),
    file(t('CSV with returns deducted'), 'csv', { items: 'current' }),
    file('JSON Lines', 'jsonl'),
  ]
  const canCreate = hasPermission(staff, 'orders:write') && hasRoute(shop, '/admin/orders/new')
  const shippingLinks = [
    outlineLink(pickListPath, t('Pick all')),
    outlineLink(packingPath, t('Scan and pack')),
    outlineLink(carrierPath, t('Carrier files')),
  ]
  return html`<div class="toolbar order-actions">
    ${hasPermission(staff, 'shipments:write') && shippingLinks}
    ${hasPermission(staff, 'finances:read') && actionMenu(t('Export'), files)}
    ${canCreate && outlineLink('/admin/orders/new', t('Create order'))}
  </div>`
}

function emptyText({ next }: OrderPage, filter: FormValues): Html | string {
  if (next !== null) return t('No orders found so far. The next page searches further.')
  const { open, sort: _sort, ...others } = filter
  if (open !== 'to-ship' || Object.keys(others).length > 0) return t('No orders found.')
  return tLink(
    'Nothing to ship. <a>View orders that await payment</a>',
    listHref(filter, { open: 'awaiting-payment' }),
  )
}

function listHtml(visit: AdminVisit, found: OrderPage, filter: FormValues): Html {
  if (found.items.length === 0) return emptyState(emptyText(found, filter))
  const rows = found.items.map((order) => orderRow(visit.shop, order))
  return html`<form method="post" class="selectable" action="/admin/orders/ship">
    ${noImplicitSubmit} ${hiddenWithKey({ back: listHref(filter) })} ${actionsHtml(visit, filter)}
    ${ordersTable(rows)}
  </form>`
}

/**
 * The success messages that the list shows after a bulk action. Each key is the query parameter in which the
 * action's redirect passes the number of orders, as in `?shipped=3`.
 */
const doneMessages = {
  shipped: msg('{count, plural, one {# order} other {# orders}} shipped.'),
  paid: msg('{count, plural, one {# order} other {# orders}} marked as paid.'),
  canceled: msg('{count, plural, one {# order} other {# orders}} canceled.'),
  confirmed: msg('{count, plural, one {# order} other {# orders}} confirmed.'),
  deleted: msg('{count, plural, one {# order} other {# orders}} deleted.'),
}

function doneNotices(query: FormValues): Html[] {
  return Object.entries(doneMessages)
    .filter(([name]) => /^\d{1,3}$/.test(query[name] ?? ''))
    .map(([name, text]) => updatedNotice(t(text, { count: Number(query[name]) })))
}

/** Parses the filter cookie. Defaults to the orders to ship; an invalid filter is dropped. */
function restoreFilter(text: string | undefined): FormValues {
  const given = Object.fromEntries(new URLSearchParams(text ?? 'open=to-ship&sort=oldest'))
  const known = Object.fromEntries(
    Object.entries(given).filter(([name]) => filterNames.includes(name) && given[name] !== ''),
  )
  return adminOrdersQuery.safeParse(known).success ? known : {}
}

/** If the search text is the code of a discount, renders a link to the orders that have that discount. */
async function discountLink({ shop, staff }: AdminVisit, { q }: FormValues): Promise<Html | ''> {
  if (q === undefined || !hasPermission(staff, 'discounts:read')) return ''
  const { code } = (await bestEffort(shop.node.discounts.get(normalizeCode(q)))) ?? {}
  if (code === undefined) return ''
  return quietNotice(textLink(listHref({ discount: code }), t('Orders with the discount {code}', { code })))
}

/** Converts the parameters of the list to a query. @throws `invalid-request`, `forbidden` */
function toListQuery(shop: AppContext, staff: Staff, given: FormValues): OrderPageQuery {
  const { local: _local, ...query } = checkQuery(
    { limit: String(pageLength), ...omitPickups(given) },
    adminOrdersQuery,
  )
  return toOrderQuery(shop, query, staff)
}

async function ordersView(visit: AdminVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  if (Object.keys(context.req.query()).length === 0)
    return seeOther(shop, listHref(restoreFilter(shop.cookies.read(context, filterCookie))))
  const given = Object.fromEntries(
    Object.entries(resolveLastDay(nonEmptyQuery(context))).filter(
      ([name]) => !Object.hasOwn(doneMessages, name),
    ),
  )
  const [found, counts] = await Promise.all([
    shop.node.orders.list(toListQuery(shop, staff, given)),
    bestEffort(countOrders(shop.node)),
  ])
  const filter = Object.fromEntries(filterNames.flatMap((name) => (given[name] ? [[name, given[name]]] : [])))
  const isInTab = tabParams.some((name) => name in filter)
  const everywhere = filter['q'] !== undefined && isInTab ? listHref(filter, noTab) : null
  if (everywhere !== null && found.items.length === 0 && found.next === null && given['cursor'] === undefined)
    return seeOther(shop, everywhere)
  await shop.node.catalog.preloadInSlices(found.items.flatMap(listUndeliveredLines))
  const labels = { user: t('Customer filter'), discount: filter['discount'] }
  const activeFilters = Object.entries(labels).flatMap(([name, label]) =>
    name in filter
      ? paragraph(textLink(listHref(filter, { [name]: '' }), `${label} ×`), 'active-filters breakable')
      : [],
  )
  const { shippingRates } = shop.node.quotes.checkoutSettings
  const body = html`${pageHead(t('Orders'), headActions(visit, filter))}
  ${doneNotices(getQueryValues(context))} ${staleNotice(found)} ${indexingNotice(found)}
  ${tabsHtml(
    filter,
    counts,
    shippingRates.some(({ pickup }) => pickup),
  )}
  ${filterForm(filter, shippingRates)}
  ${everywhere !== null && paragraph(textLink(everywhere, t('Search all orders')))} ${activeFilters}
  ${await discountLink(visit, filter)} ${listHtml(visit, found, filter)}
  ${nextPageLink('/admin/orders', filter, found.next)}`
  const cookie = shop.auth.createAdminCookie(context, filterCookie, new URLSearchParams(filter).toString())
  return { title: t('Orders'), body, headers: staleHeaders(found), cookies: [cookie] }
}

/**
 * Redirects to the previous or next order in the list that this browser last showed. This works even if the
 * current order no longer matches that list's filter, such as after shipping it. At the end of the list, it
 * redirects to the list itself.
 */
async function goToNeighbor({ shop, context, staff }: AdminVisit): Promise<Response> {
  const order = await loadPathOrder({ shop, context })
  const filter = restoreFilter(shop.cookies.read(context, filterCookie))
  const { oldest = false, from = '', to = '~', ...query } = toListQuery(shop, staff, filter)
  const isLater = oldest === (context.req.query('direction') !== 'previous')
  // Include the order's own millisecond in the period to search, because other orders may have been created
  // in the same millisecond. The end of a period is exclusive, so add 1 ms.
  const end = new Date(Date.parse(order.createdAt) + 1).toISOString()
  const period = isLater
    ? { from: from > order.createdAt ? from : order.createdAt, to, oldest: true as const }
    : { from, to: to < end ? to : end }
  const { items } = await shop.node.orders.list({ ...query, ...period })
  // Orders that were created in the same millisecond are sorted by their number, as in the list.
  const toKey = ({ createdAt, number, id }: OrderRecord): string => `${createdAt} ${number ?? id}`
  const compare = (one: OrderRecord, other: OrderRecord): number =>
    toKey(one).localeCompare(toKey(other), 'en') * (isLater ? 1 : -1)
  const neighbor = items.toSorted(compare).find((other) => compare(other, order) > 0)
  return seeOther(shop, neighbor === undefined ? listHref(filter) : orderHref(neighbor.id))
}

/** The admin order list, its export, and the redirect to the previous or next order. */
export const orderListPages = [
  adminPage('orders:read').get('/admin/orders', ordersView),
  adminPage('orders:read').get('/admin/orders/:id/neighbor', goToNeighbor),
  adminPage('finances:read').get('/admin/orders/export', (visit) =>
    exportOrders(visit, checkQuery(nonEmptyQuery(visit.context), orderExportQuery)),
  ),
]

/** The admin pages of withdrawals, and their notices on the dashboard and on an order. */

import { html } from 'hono/html'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import {
  openCountMax,
  withdrawalIdSchema,
  type Withdrawal,
} from '../../../node/shop/withdrawals/withdrawal.ts'
import { formatCount } from '../../../node/util/format-count.ts'
import type { AppContext } from '../../core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '../../core/routes/admin-page.ts'
import { check, checkQuery } from '../../core/routes/input.ts'
import { bestEffort, readForm, seeOther } from '../../core/routes/page.ts'
import { breadcrumb, relativeTime, tabs } from '../../core/ui/admin-components.ts'
import { rowCheckbox, selectAllCheckbox, selectedIds, pageHead } from '../../core/ui/admin-lists.ts'
import { hidden, nextPageLink, table, definitions } from '../../core/ui/components.ts'
import { formatEmail, toMailtoUrl } from '../../core/ui/email.ts'
import { toQueryString } from '../../core/ui/format.ts'
import { editPages } from '../../core/ui/forms/editor.ts'
import { section } from '../../core/ui/forms/fields.ts'
import { buttonForm } from '../../core/ui/forms/form-page.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { orderHref } from '../orders/admin/components.ts'
import { changeWithdrawal, exportWithdrawals, findOrderNumber } from './actions.ts'
import { pathWithdrawal, withdrawalPatchBody, withdrawalsQuery } from './schemas.ts'
import { formatReceipt } from './storefront.ts'

const path = '/admin/withdrawals'
const pageLength = 50
const listQuery = withdrawalsQuery.pick({ status: true, cursor: true })
const shownPerOrder = 5
const exactTime = { dateStyle: 'long', timeStyle: 'long' } as const

function badges({ resolvedAt, order, isLate }: Withdrawal): Html {
  return html`${resolvedAt === null ? html`<span class="badge placed">Open</span>` : html`<span class="badge">Resolved</span>`}
  ${order === null ? html`<span class="badge pending">Unmatched</span>` : ''}
  ${isLate ? html`<span class="badge pending">Possibly late</span>` : ''}`
}

/** Renders the dashboard's line about open withdrawals, if there are any. */
export function openWithdrawalItems(count: number): Html[] {
  if (count === 0) return []
  const text = `${count === openCountMax ? 'At least ' : ''}${formatCount(count, 'withdrawal')}`
  return [html`<li><a href="${path}">${text}</a> ${count === 1 ? 'is' : 'are'} open</li>`]
}

/** Renders the notices about an order's withdrawals. */
export async function withdrawalNotices(shop: AppContext, { id }: OrderRecord): Promise<Html> {
  const read = shop.node.withdrawals.list({ order: id, limit: shownPerOrder }, { stale: true })
  const page = await bestEffort(read, 2_000)
  if (page === null) return html`<p class="notice">Withdrawals are temporarily unavailable.</p>`
  return html`${page.items.map(
    (withdrawal) =>
      html`<p class="notice ${withdrawal.resolvedAt === null ? 'warning' : ''}">
        The customer withdrew from ${withdrawal.statement?.items === undefined ? '' : 'part of '}this order
        ${relativeTime(shop, withdrawal.receivedAt)}. <a href="${path}/${withdrawal.id}">View withdrawal</a>
        ${badges(withdrawal)}
      </p>`,
  )}`
}

function row(shop: AppContext, withdrawal: Withdrawal): (Html | string)[] {
  const { id, receivedAt, statement, order } = withdrawal
  const name = statement?.name ?? 'Erased customer'
  return [
    rowCheckbox(id, `the withdrawal of ${name}`),
    html`<a href="${path}/${id}">${name}</a><small>${relativeTime(shop, receivedAt)}</small>`,
    html`${order === null ? (statement?.order ?? '') : html`<a href="${orderHref(order.id)}">${order.number}</a>`}
    ${statement?.items === undefined ? '' : html`<small>Some items</small>`}`,
    badges(withdrawal),
  ]
}

async function listView({ shop, context }: AdminVisit): Promise<View> {
  const { status = 'open', cursor } = checkQuery(nonEmptyQuery(context), listQuery)
  const { items, next } = await shop.node.withdrawals.list({ status, cursor, limit: pageLength })
  const links = [
    { href: path, text: 'Open', isCurrent: status === 'open' },
    { href: `${path}?status=resolved`, text: 'Resolved', isCurrent: status === 'resolved' },
  ]
  const rows = items.map((item) => row(shop, item))
  const list = html`<form method="post" class="selectable" action="${path}">
    ${hidden({ status: status === 'open' ? 'resolved' : 'open' })}
    ${table('list withdrawals breakable', [selectAllCheckbox, 'Customer', 'Order', 'Status'], rows)}
    <div class="toolbar">
      <button class="secondary">
        ${status === 'open' ? 'Mark selected as resolved' : 'Reopen selected'}
      </button>
    </div>
  </form>`
  const empty = html`<p class="empty-state">
    No ${status} withdrawals. Customers send them through the <a href="/admin/legal">withdrawal function</a>.
  </p>`
  const body = html`${pageHead('Withdrawals', html`<p>Export <a href="${path}/export">JSON Lines</a></p>`)}
  ${tabs('Status', links)} ${items.length === 0 ? empty : list} ${nextPageLink(path, { status }, next)}`
  return { title: 'Withdrawals', body }
}

const receiptTexts: Readonly<Record<Withdrawal['receipt'], string>> = {
  full: 'Shown on screen. The email repeats the statement.',
  short:
    'Shown on screen. The email leaves out the statement, because the address matched no order. If the withdrawal is genuine, confirm it yourself.',
  none: 'Shown on screen only, because the limit on emails was reached. If the withdrawal is genuine, confirm it yourself.',
}

/** Renders a link that drafts the full receipt in the clerk's mail program, unless the shop mails it. */
function receiptLink(shop: AppContext, { id, receivedAt, statement, receipt }: Withdrawal): Html | '' {
  if (statement === undefined || receipt === 'full') return ''
  const subject = shop.i18n.t('mail.withdrawal.subject')
  const body = formatReceipt(shop, { id, receivedAt, statement })
  return html`<a href="${toMailtoUrl(statement.email, { subject, body })}">Email the full receipt</a>`
}

function statementCard(shop: AppContext, withdrawal: Withdrawal): Html {
  const { receivedAt, statement, receipt } = withdrawal
  const facts = {
    Received: shop.branding.admin.date(receivedAt, exactTime),
    ...(statement && {
      Name: statement.name,
      Email: html`<a href="${toMailtoUrl(statement.email)}">${formatEmail(statement.email)}</a>`,
      Order: statement.order,
      Items: statement.items ?? 'Entire order',
    }),
    Receipt: html`${receiptTexts[receipt]} ${receiptLink(shop, withdrawal)}`,
  }
  const card = html`${statement === undefined ? html`<p>The customer’s data was erased.</p>` : ''}
    <dl class="statement">${definitions(Object.entries(facts))}</dl>`
  return section('Statement', card)
}

function orderCard({ order, statement, isLate }: Withdrawal, form: Html): Html {
  const search = (q: string, text: string): Html =>
    html`<li><a href="/admin/orders${toQueryString({ status: '', q })}">${text}</a></li>`
  const number = findOrderNumber(statement?.order ?? '')
  const searches =
    statement &&
    html`<ul>
      ${number && search(number, `Find order ${number}`)}
      ${search(statement.name, 'Find orders with this name')}
    </ul>`
  const unmatched = html`<p>
      No order has both this number and this email address. Check who sent it before you act.
    </p>
    ${searches}`
  const card = html`${order === null ? unmatched : html`<p><a href="${orderHref(order.id)}">Order ${order.number}</a></p>`}
  ${isLate ? html`<p class="notice warning">This may have arrived after the withdrawal period. Check the day of delivery.</p>` : ''}
  ${form}`
  return section('Order', card)
}

function statusCard(shop: AppContext, { id, resolvedAt }: Withdrawal): Html {
  const button = (status: string, label: string, style = '') =>
    buttonForm(`${path}/${id}`, label, style, hidden({ status }))
  const text =
    resolvedAt === null
      ? 'Its order is on hold while this is open. Cancel or refund the order, then mark this as resolved.'
      : html`Resolved ${relativeTime(shop, resolvedAt)}.`
  const card = html`<p>${text}</p>
    ${resolvedAt === null ? button('resolved', 'Mark as resolved') : button('open', 'Reopen', 'secondary')}`
  return section('Status', card)
}

/** The form of the order number. The button of the status posts to the same route, without that input. */
const withdrawalPages = editPages({
  route: { path: `${path}/:id`, donePath: `${path}/:id`, read: 'customers:read', write: 'orders:write' },
  noun: 'withdrawal',
  load: async ({ shop, context }) => {
    const withdrawal = await shop.node.withdrawals.get(pathWithdrawal(context))
    return { withdrawal, value: { orderNumber: withdrawal.order?.number ?? null } }
  },
  inputs: (input) => ({ orderNumber: input.text('Order number', { lengthMax: 40, marker: '' }).optional() }),
  save: (values, { shop, stored, typed }) => {
    const patch = { status: typed['status'], ...('orderNumber' in typed && values) }
    return changeWithdrawal(shop, stored.withdrawal.id, check(withdrawalPatchBody, patch, 'form'))
  },
  layout: ({ orderNumber }, { shop, stored: { withdrawal } }) => ({
    fields: html`${orderNumber}
      <button class="secondary">${withdrawal.order ? 'Change' : 'Assign'} order</button>`,
    buttons: '',
    body: (form, message) =>
      html`${breadcrumb(path, 'Withdrawals')} ${pageHead(html`Withdrawal ${badges(withdrawal)}`)} ${message}
        <div class="columns">
          <div>${statementCard(shop, withdrawal)}</div>
          <div>${orderCard(withdrawal, form)} ${statusCard(shop, withdrawal)}</div>
        </div>`,
  }),
})

async function changeSelected({ shop, context }: AdminVisit): Promise<Response> {
  const typed = await readForm(context)
  const patch = check(withdrawalPatchBody, { status: typed['status'] }, 'form')
  const ids = check(withdrawalIdSchema.array().max(pageLength), selectedIds(typed), 'selection')
  await Promise.all(ids.map((id) => changeWithdrawal(shop, id, patch)))
  return seeOther(shop, patch.status === 'open' ? `${path}?status=resolved` : path)
}

/** The admin list of withdrawals, its export, and the page of one withdrawal. */
export const adminWithdrawalPages = [
  adminPage('customers:read').get(path, listView),
  adminPage('orders:write').post(path, changeSelected),
  adminPage('customers:read').get(`${path}/export`, exportWithdrawals),
  ...withdrawalPages,
]

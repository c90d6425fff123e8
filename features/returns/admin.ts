/** The admin pages of withdrawals, and their notices on the dashboard and on an order. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, checkQuery } from '#http/core/routes/input.ts'
import { bestEffort, readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, relativeTime, tabs } from '#http/core/ui/admin-components.ts'
import {
  rowCheckbox,
  selectAllCheckbox,
  selectedIds,
  pageHead,
  headedView,
} from '#http/core/ui/admin-lists.ts'
import {
  badge,
  hidden,
  nextPageLink,
  paragraph,
  quietNotice,
  secondaryButton,
  smallText,
  table,
  definitions,
  textLink,
  warningNotice,
  withDetail,
  toolbar,
  type Cells,
} from '#http/core/ui/components.ts'
import { formatEmail, toMailtoUrl } from '#http/core/ui/email.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { section, type Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { linkTo, msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import type { AdminOrder } from '#http/shop/orders/slots.ts'
import { findOrderNumber } from '#http/shop/orders/typed-number.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { ignoreExpected } from '#util/errors.ts'
import { changeWithdrawal, exportWithdrawals } from './actions.ts'
import { openCountMax, withdrawalIdSchema, type Withdrawal } from './node/withdrawal.ts'
import { returnCard } from './return-admin.ts'
import { returnsPath } from './return-status.ts'
import { listOfOrder } from './returns.ts'
import { pathWithdrawal, withdrawalPatchBody, withdrawalsQuery } from './schemas.ts'
import { withdrawalsOf } from './service.ts'
import { formatReceipt } from './storefront.ts'

const path = '/admin/withdrawals'
const pageLength = 50
const listQuery = withdrawalsQuery.pick({ status: true, cursor: true })
const shownPerOrder = 5
const exactTime = { dateStyle: 'long', timeStyle: 'long' } as const

function badges({ resolvedAt, order, isLate }: Withdrawal): Html {
  return html`${resolvedAt === null ? badge(t('withdrawal|Open'), 'placed') : badge(t('Resolved'))}
  ${order === null && badge(t('Unmatched'), 'pending')} ${isLate && badge(t('Possibly late'), 'pending')}`
}

/** Renders the dashboard's line about open withdrawals, if there are any. */
export async function openWithdrawalItems({ shop }: AdminVisit): Promise<Html[]> {
  const count = (await withdrawalsOf(shop).countOpen('statement').catch(ignoreExpected)) ?? 0
  if (count === 0) return []
  const values = { count, a: linkTo(path) }
  const text =
    count === openCountMax
      ? tHtml('<a>At least {count, number} withdrawals</a> are open', values)
      : tHtml('{count, plural, one {<a># withdrawal</a> is} other {<a># withdrawals</a> are}} open', values)
  return [html`<li>${text}</li>`]
}

function describeWithdrawal(shop: AppContext, { statement, receivedAt }: Withdrawal): Html {
  const time = relativeTime(shop, receivedAt)
  return statement?.items === undefined
    ? tHtml('The customer withdrew from this order {time}.', { time })
    : tHtml('The customer withdrew from part of this order {time}.', { time })
}

/** Renders the notices about an order's withdrawals. */
export async function withdrawalNotices(visit: AdminVisit, { order }: AdminOrder): Promise<Html> {
  const { shop } = visit
  const all = await bestEffort(listOfOrder(shop, order, true), 2_000)
  if (all === null) return quietNotice(t('Withdrawals are temporarily unavailable.'))
  const statements = all.filter((one) => !one.return).slice(0, shownPerOrder)
  return html`${all.map((one) => returnCard(visit, order, one))}
  ${statements.map(
    (withdrawal) =>
      html`<p class="notice ${withdrawal.resolvedAt === null && 'warning'}">
        ${describeWithdrawal(shop, withdrawal)} ${textLink(`${path}/${withdrawal.id}`, t('View withdrawal'))}
        ${badges(withdrawal)}
      </p>`,
  )}`
}

/** Renders an order's returns for the page that its barcode opens. */
export async function scannedReturnCards(visit: AdminVisit, order: OrderRecord): Promise<Content> {
  // An order that is packed for the first time has no returns, and needs no read.
  const all = hasShipment(order) ? await listOfOrder(visit.shop, order) : []
  return all.map((one) => returnCard(visit, order, one, true))
}

function row(shop: AppContext, withdrawal: Withdrawal): Cells {
  const { id, receivedAt, statement, order } = withdrawal
  const name = statement?.name ?? t('Erased customer')
  const orderCell = order ? textLink(orderHref(order.id), order.number) : (statement?.order ?? '')
  return [
    rowCheckbox(id, t('the withdrawal of {name}', { name })),
    withDetail(textLink(`${path}/${id}`, name), relativeTime(shop, receivedAt)),
    html`${orderCell} ${statement?.items !== undefined && smallText(t('Some items'))}`,
    badges(withdrawal),
  ]
}

async function listView({ shop, context }: AdminVisit): Promise<View> {
  const { status = 'open', cursor } = checkQuery(nonEmptyQuery(context), listQuery)
  const { items, next } = await withdrawalsOf(shop).list({
    status,
    kind: 'statement',
    cursor,
    limit: pageLength,
  })
  const links = [
    { href: path, text: t('withdrawal|Open'), isCurrent: status === 'open' },
    { href: `${path}?status=resolved`, text: t('Resolved'), isCurrent: status === 'resolved' },
  ]
  const rows = items.map((item) => row(shop, item))
  const heads = [selectAllCheckbox(), t('Customer'), t('Order'), t('Status')]
  const list = html`<form method="post" class="selectable" action="${path}">
    ${hidden({ status: status === 'open' ? 'resolved' : 'open' })}
    ${table('list withdrawals breakable', heads, rows)}
    ${toolbar(secondaryButton(status === 'open' ? t('Mark selected as resolved') : t('Reopen selected')))}
  </form>`
  const legal = { a: linkTo('/admin/legal') }
  const empty = html`<p class="empty-state">
    ${status === 'open' ? t('No open withdrawals.') : t('No resolved withdrawals.')}
    ${tHtml('Customers send them through the <a>withdrawal function</a>.', legal)}
  </p>`
  const exportLink = tLink('Export <a>JSON Lines</a>', `${path}/export`)
  return headedView(
    t('Withdrawals'),
    [tabs(t('Status'), links), items.length === 0 ? empty : list, nextPageLink(path, { status }, next)],
    paragraph(exportLink),
  )
}

const receiptTexts: Readonly<Record<Withdrawal['receipt'], string>> = {
  full: msg('Shown on screen. The email repeats the statement.'),
  short: msg(
    'Shown on screen. The email leaves out the statement, because the address matched no order. If the withdrawal is genuine, confirm it yourself.',
  ),
  none: msg(
    'Shown on screen only, because the limit on emails was reached. If the withdrawal is genuine, confirm it yourself.',
  ),
}

/**
 * Renders a `mailto:` link with which staff can send the full receipt by hand. Returns '' if the shop has
 * already emailed the full receipt, or the statement was erased.
 */
function receiptLink(shop: AppContext, { id, receivedAt, statement, receipt }: Withdrawal): Html | '' {
  if (statement === undefined || receipt === 'full') return ''
  const subject = shop.i18n.t('mail.withdrawal.subject')
  const body = formatReceipt(shop, { id, receivedAt, statement })
  return textLink(toMailtoUrl(statement.email, { subject, body }), t('Email the full receipt'))
}

function statementCard(shop: AppContext, withdrawal: Withdrawal): Html {
  const { receivedAt, statement, receipt } = withdrawal
  const facts: Readonly<Record<string, Html | string>> = {
    [t('withdrawal|Received')]: shop.branding.admin.date(receivedAt, exactTime),
    ...(statement && {
      [t('Name')]: statement.name,
      [t('Email')]: textLink(toMailtoUrl(statement.email), formatEmail(statement.email)),
      [t('Order')]: statement.order,
      [t('Items')]: statement.items ?? t('Entire order'),
    }),
    [t('withdrawal|Receipt')]: html`${t(receiptTexts[receipt])} ${receiptLink(shop, withdrawal)}`,
  }
  const card = html`${statement === undefined && paragraph(t('The customer’s data was erased.'))}
    <dl class="statement">${definitions(Object.entries(facts))}</dl>`
  return section(t('withdrawal|Statement'), card)
}

function orderCard({ order, statement, isLate }: Withdrawal, form: Html): Html {
  const search = (q: string, text: string): Html =>
    html`<li>${textLink(`/admin/orders${toQueryString({ status: '', q })}`, text)}</li>`
  const number = findOrderNumber(statement?.order ?? '')
  const searches =
    statement &&
    html`<ul>
      ${number && search(number, t('Find order {number}', { number }))}
      ${search(statement.name, t('Find orders with this name'))}
    </ul>`
  const unmatched = html`<p>
      ${t('No order has both this number and this email address. Check who sent it before you act.')}
    </p>
    ${searches}`
  const match =
    order === null
      ? unmatched
      : paragraph(textLink(orderHref(order.id), t('Order {number}', { number: order.number })))
  const lateWarning = t('This may have arrived after the withdrawal period. Check the day of delivery.')
  const card = html`${match} ${isLate && warningNotice(lateWarning)} ${form}`
  return section(t('Order'), card)
}

function statusCard(shop: AppContext, { id, resolvedAt }: Withdrawal): Html {
  const button = (status: string, label: string, style = '') =>
    buttonForm(`${path}/${id}`, label, style, hidden({ status }))
  const text =
    resolvedAt === null
      ? t('Its order is on hold while this is open. Cancel or refund the order, then mark this as resolved.')
      : tHtml('Resolved {time}.', { time: relativeTime(shop, resolvedAt) })
  const action =
    resolvedAt === null ? button('resolved', t('Mark as resolved')) : button('open', t('Reopen'), 'secondary')
  return section(t('Status'), [paragraph(text), action])
}

/**
 * The page of one withdrawal, with the form that assigns its order. The button that resolves or reopens the
 * withdrawal posts to the same route, but without the field `orderNumber`.
 */
const editor = new Editor({
  route: { path: `${path}/:id`, donePath: `${path}/:id` },
  noun: msg('withdrawal'),
  load: async ({ shop, context }) => {
    const withdrawal = await withdrawalsOf(shop).get(pathWithdrawal(context))
    return { withdrawal, value: { orderNumber: withdrawal.order?.number ?? null } }
  },
  inputs: (input) => ({
    orderNumber: input.text(t('Order number'), { lengthMax: 40, marker: '' }).optional(),
  }),
  save: (values, { shop, stored, typed }) => {
    const patch = { status: typed['status'], ...('orderNumber' in typed && values) }
    return changeWithdrawal(shop, stored.withdrawal.id, check(withdrawalPatchBody, patch, 'form'))
  },
  layout: ({ orderNumber }, { shop, stored: { withdrawal } }) => ({
    fields: html`${orderNumber}
    ${secondaryButton(withdrawal.order ? t('withdrawal|Change order') : t('Assign order'))}`,
    buttons: '',
    body: (form, message) =>
      html`${breadcrumb(path, t('Withdrawals'))} ${pageHead(html`${t('Withdrawal')} ${badges(withdrawal)}`)}
        ${message}
        <div class="columns">
          <div>${statementCard(shop, withdrawal)}</div>
          <div>${orderCard(withdrawal, form)} ${statusCard(shop, withdrawal)}</div>
        </div>`,
  }),
})

/** Shows a withdrawal. A return has a page of its own, but the merchant's older emails link here. */
async function showWithdrawal(visit: AdminVisit): Promise<View | Response> {
  const { id, return: request } = await withdrawalsOf(visit.shop).get(pathWithdrawal(visit.context))
  return request ? seeOther(visit.shop, `${returnsPath}/${id}`) : await editor.show(visit)
}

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
  adminPage('customers:read').get(`${path}/:id`, showWithdrawal),
  adminPage('orders:write').post(`${path}/:id`, editor.save),
]

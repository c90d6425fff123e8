/**
 * The bulk actions that first show a confirmation page: marking the selected orders as paid, and confirming,
 * canceling or deleting them.
 */

import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import { listLimitMax } from '#http/core/limits.ts'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { rowCheckbox } from '#http/core/ui/admin-lists.ts'
import { alert, hidden, paragraph, titledView, postForm } from '#http/core/ui/components.ts'
import { type Content, rowError } from '#http/core/ui/forms/fields.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getAmountDue, isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { getConfirmationDeadline, findReasonToKeep } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { conflict } from '#util/errors.ts'
import {
  customerHtml,
  formatOrderNumber,
  itemsHtml,
  numberCell,
  ordersTable,
  readRevision,
  restockCheckbox,
  statusBadge,
} from './components.ts'
import {
  applyToEach,
  type BulkOutcome,
  type OrderSelection,
  revisionField,
  selectionActions,
  selectionPage,
} from './selection.ts'

type Action = {
  readonly permission: Permission
  readonly path: string
  readonly done: BulkOutcome
  readonly title: string
  /** The message after a partial failure, with `count` and `total`. */
  readonly failure: string
  readonly explain: (selection: OrderSelection) => Content
  /** The title and the value of the table's last column. By default, it shows the order's total. */
  readonly amount?: { readonly title: string; readonly read: (order: OrderRecord) => number }
  /** Returns why the action is known to fail for an order, or null. */
  readonly findObstacle: (order: OrderRecord) => string | null
  readonly apply: (selection: OrderSelection, order: OrderRecord) => Promise<unknown>
}

function findPaymentObstacle(order: OrderRecord): string | null {
  if (order.isPaymentProcessing) return t('An online payment is being processed.')
  return getAmountDue(order) > 0 ? null : t('Nothing is due for this order.')
}

const payment: Action = {
  permission: 'payments:write',
  path: '/admin/orders/paid',
  done: 'paid',
  title: msg('Mark as paid'),
  failure: msg(
    '{count} of {total, plural, one {# order} other {# orders}} marked as paid. See the errors below.',
  ),
  explain({ shop, orders }) {
    const groups = Map.groupBy(orders, ({ currency }) => currency)
    const amount = [...groups].map(([currency, group], index) => {
      const due = sumBy(group, (order) => (findPaymentObstacle(order) === null ? getAmountDue(order) : 0))
      const { digits } = shop.node.currency.resolve(currency)
      // The `data-sum` attribute makes admin.js update this amount to the sum of the selected rows.
      const format = JSON.stringify({ locales: shop.i18n.locales, currency, digits })
      return html`${index > 0 && ' + '}<output data-sum="${format}"
          >${shop.i18n.money(due, currency)}</output
        >`
    })
    const text = tHtml(
      'Compare each amount with your bank statement. Together they are {amount}. The customers are told, and invoices are issued. For another amount, open the order.',
      { amount: html`${amount}` },
    )
    return paragraph(text)
  },
  amount: { title: msg('Amount due'), read: getAmountDue },
  findObstacle: findPaymentObstacle,
  async apply({ shop, staff, form }, order) {
    // Pass the order's revision (its version number) from the confirmation page, so that the payment is
    // refused if the order, and perhaps its amount due, has changed since. The revision is also part of the
    // payment's reference, so submitting the form twice records only one payment.
    const shown = form[`revision.${order.id}`]
    const revision = readRevision(shop, shown)
    const obstacle = revision === getRevision(order) ? findPaymentObstacle(order) : null
    if (obstacle !== null) throw conflict(obstacle)
    await shop.node.orders.change(order.id, {
      to: 'paid',
      by: staff.name,
      reference: `${order.number}/${shown}`,
      revision,
    })
  },
}

const cancellation: Action = {
  permission: 'orders:write',
  path: '/admin/orders/cancel',
  done: 'canceled',
  title: msg('Cancel orders'),
  failure: msg('{count} of {total, plural, one {# order} other {# orders}} canceled. See the errors below.'),
  explain: ({ form }) => [
    paragraph(t('The customers are told, and you will need to refund any payments.')),
    restockCheckbox(form),
  ],
  findObstacle(order) {
    if (!isOpenStatus(order.status)) return t('Only an open order can be canceled.')
    if (order.exchangeFor) return t('This is an exchange. Open it, and say whether its items came back.')
    return hasShipment(order) ? t('Part of this order has shipped. Open it to cancel the rest.') : null
  },
  async apply({ shop, staff, form }, { id }) {
    // Cancel only if the order is still at the revision on the confirmation page. Otherwise staff could
    // cancel an order without seeing that it has just been paid.
    const revision = readRevision(shop, form[`revision.${id}`])
    const restock = form['restock'] !== 'false'
    const change = { to: 'cancelled', by: staff.name, restock, revision } as const
    await shop.node.orders.change(id, change, computeCommandId('cancel', [form['key'] ?? '', id, change]))
  },
}

const confirmation: Action = {
  permission: 'orders:write',
  path: '/admin/orders/confirm',
  done: 'confirmed',
  title: msg('Confirm orders'),
  failure: msg('{count} of {total, plural, one {# order} other {# orders}} confirmed. See the errors below.'),
  explain: () => paragraph(t('A confirmed order keeps its stock until you ship or cancel it.')),
  findObstacle: (order) =>
    getConfirmationDeadline(order) === null ? t('This order needs no confirmation.') : null,
  apply: ({ shop }, { id }) => shop.node.orders.confirm(id),
}

const deletion: Action = {
  permission: 'orders:write',
  path: '/admin/orders/delete',
  done: 'deleted',
  title: msg('Delete orders as spam'),
  failure: msg('{count} of {total, plural, one {# order} other {# orders}} deleted. See the errors below.'),
  explain: () =>
    paragraph(
      t(
        'Open orders are canceled and restocked, and no email is sent. Names, addresses and notes are erased, and the orders leave all lists and exports. This can’t be undone.',
      ),
    ),
  findObstacle(order) {
    const reason = findReasonToKeep(order)
    if (reason === null) return null
    return reason === 'it has shipped'
      ? t('This order can’t be deleted, because it has shipped.')
      : t('This order can’t be deleted, because it has a payment.')
  },
  apply: ({ shop, staff }, { id }) => shop.node.orders.delete(id, staff.name),
}

function confirmationView(action: Action, selection: OrderSelection, message: string | null = null): View {
  const { shop, orders, errors } = selection
  const rows = orders.map((order) => {
    const { id, currency } = order
    const obstacle = action.findObstacle(order)
    const amount = action.amount?.read(order) ?? getCurrent(order).total
    return [
      obstacle === null
        ? html`${rowCheckbox(id, formatOrderNumber(order), true)}${revisionField(shop, order)}`
        : '',
      numberCell(shop, order),
      customerHtml(order),
      itemsHtml(order),
      html`${statusBadge(shop, order)}${rowError(obstacle ?? errors?.get(id))}`,
      html`<data value="${amount}" data-currency="${currency}">${shop.i18n.money(amount, currency)}</data>`,
    ]
  })
  const title = t(action.title)
  const form = postForm(
    action.path,
    html`${hidden({ confirmed: 'true' })} ${action.explain(selection)} ${selectionActions(selection, title)}
    ${ordersTable(rows, action.amount?.title)}`,
    'selectable',
  )
  return titledView(title, alert(message), form)
}

/** The routes that act on selected orders after a confirmation. */
export const confirmedActionPages = [payment, confirmation, cancellation, deletion].map((action) =>
  selectionPage(action.permission, action.path, (selection) => {
    if (selection.form['confirmed'] !== 'true') return confirmationView(action, selection)
    const total = selection.orders.length
    return applyToEach(selection, action.done, action.apply, (failed, count) =>
      confirmationView(action, failed, t(action.failure, { count, total })),
    )
  }),
)

/**
 * The page to which the trouble `stock-reserved` links. It offers to cancel the oldest `listLimitMax` unpaid
 * orders that hold last units, and then leads to the list of those that are left.
 */
export const lastUnitsPage = adminPage('orders:write').get('/admin/orders/last-units', async (visit) => {
  const back = '/admin/orders?open=last-units'
  const { items: orders } = await visit.shop.node.orders.list({
    open: 'last-units',
    oldest: true,
    limit: listLimitMax,
  })
  if (orders.length === 0) return seeOther(visit.shop, back)
  const explain = (selection: OrderSelection): Content => [
    paragraph(
      t(
        'These unpaid orders hold the last units of sold-out products. Uncheck the orders that look genuine.',
      ),
    ),
    cancellation.explain(selection),
  ]
  return confirmationView({ ...cancellation, explain }, { ...visit, form: {}, orders, back })
})

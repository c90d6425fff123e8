/** Cancels or deletes the selected orders after a confirmation. */

import { html } from 'hono/html'
import { isOpenStatus } from '../../../../node/shop/orders/ledger.ts'
import { findReasonToKeep, type OrderRecord } from '../../../../node/shop/orders/order.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import { computeCommandId } from '../../../core/routes/input.ts'
import { rowCheckbox } from '../../../core/ui/admin-lists.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { formatRevision } from '../serializers.ts'
import {
  formatCustomer,
  formatOrderNumber,
  itemsHtml,
  orderLink,
  readRevision,
  restockCheckbox,
  statusBadge,
  ordersTable,
} from './components.ts'
import { type OrderSelection, selectionActions, selectionPage, applyToEach } from './selection.ts'

type Action = {
  readonly path: string
  /** The query parameter with which the list reports the count. */
  readonly done: 'canceled' | 'deleted'
  readonly title: string
  readonly explain: (form: FormValues) => Html
  /** Returns why the action is known to fail for an order, or null. */
  readonly findObstacle: (order: OrderRecord) => string | null
  readonly apply: (selection: OrderSelection, order: OrderRecord) => Promise<unknown>
}

const cancellation: Action = {
  path: '/admin/orders/cancel',
  done: 'canceled',
  title: 'Cancel orders',
  explain: (form) =>
    html`<p>The customers are told, and you will need to refund any payments. This can’t be undone.</p>
      ${restockCheckbox(form)}`,
  findObstacle: ({ status }) => (isOpenStatus(status) ? null : 'Only an open order can be canceled.'),
  async apply({ shop, staff, form }, { id }) {
    // An order that was paid since the confirmation was shown must not be canceled unseen.
    const revision = readRevision(shop, { revision: form[`revision.${id}`] ?? '' })
    const restock = form['restock'] !== 'false'
    const change = { to: 'cancelled', by: staff.name, restock, revision } as const
    await shop.node.orders.change(id, change, computeCommandId('cancel', [form['key'] ?? '', id, change]))
  },
}

const deletion: Action = {
  path: '/admin/orders/delete',
  done: 'deleted',
  title: 'Delete orders as spam',
  explain: () =>
    html`<p>
      Open orders are canceled and restocked, and no email is sent. Names, addresses and notes are erased, and
      the orders leave all lists and exports. This can’t be undone.
    </p>`,
  findObstacle(order) {
    const reason = findReasonToKeep(order)
    return reason === null ? null : `This order can’t be deleted, because ${reason}.`
  },
  apply: ({ shop, staff }, { id }) => shop.node.orders.delete(id, staff.name),
}

function confirmationView(action: Action, selection: OrderSelection, message: string | null = null): View {
  const { shop, orders, form, errors } = selection
  const rows = orders.map((order) => {
    const { id, total, currency } = order
    const obstacle = action.findObstacle(order)
    const reason = obstacle ?? errors?.get(id)
    const revision = hidden({ [`revision.${id}`]: formatRevision(shop, order) })
    return [
      obstacle === null ? html`${rowCheckbox(id, formatOrderNumber(order), true)}${revision}` : '',
      orderLink(order),
      formatCustomer(order),
      itemsHtml(order),
      html`${statusBadge(shop, order)}${reason === undefined ? '' : html`<small class="error">${reason}</small>`}`,
      shop.i18n.money(total, currency),
    ]
  })
  const body = html`<h1>${action.title}</h1>
    ${alert(message)}
    <form method="post" action="${action.path}" class="selectable">
      ${hidden({ confirmed: 'true' })} ${action.explain(form)} ${selectionActions(selection, action.title)}
      ${ordersTable(rows)}
    </form>`
  return { title: action.title, body }
}

/** The routes that cancel or delete selected orders. */
export const cancelPages = [cancellation, deletion].map((action) =>
  selectionPage(action.path, (selection) => {
    if (selection.form['confirmed'] !== 'true') return confirmationView(action, selection)
    const total = formatCount(selection.orders.length, 'order')
    return applyToEach(selection, action.done, action.apply, (failed, count) =>
      confirmationView(action, failed, `${count} of ${total} ${action.done}. See the errors below.`),
    )
  }),
)

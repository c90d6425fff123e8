/** Cancels or deletes the selected orders after a confirmation, with one log command per order. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { isOpenStatus } from '../../../../node/shop/orders/ledger.ts'
import { findReasonToKeep, type OrderRecord } from '../../../../node/shop/orders/order.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import type { OrderId } from '../../../../node/util/ids.ts'
import type { AppContext } from '../../../core/context.ts'
import { productFormSizeBytesMax } from '../../../core/limits.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { computeCommandId } from '../../../core/routes/input.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { rowCheckbox, selectAllCheckbox, selectedIds } from '../../../core/ui/admin-components.ts'
import { alert, hidden, table } from '../../../core/ui/components.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { formatRevision } from '../serializers.ts'
import {
  describeOrderError,
  formatCustomer,
  formatOrderNumber,
  itemsHtml,
  loadOrders,
  orderLink,
  readRevision,
  restockCheckbox,
  statusBadge,
} from './components.ts'
import { emptySelectionView, returnHref } from './ship.ts'

type Action = {
  readonly path: string
  /** The query parameter with which the list reports the count. */
  readonly done: 'canceled' | 'deleted'
  readonly title: string
  readonly explain: (form: FormValues) => Html
  /** Returns why the action is known to fail for an order, or null. */
  readonly findObstacle: (order: OrderRecord) => string | null
  readonly apply: (visit: AdminVisit, id: OrderId, form: FormValues) => Promise<unknown>
}

const cancellation: Action = {
  path: '/admin/orders/cancel',
  done: 'canceled',
  title: 'Cancel orders',
  explain: (form) =>
    html`<p>The customers are told, and you will need to refund any payments. This can’t be undone.</p>
      ${restockCheckbox(form)}`,
  findObstacle: ({ status }) => (isOpenStatus(status) ? null : 'Only an open order can be canceled.'),
  apply({ shop, staff }, id, form) {
    // An order that was paid since the confirmation was shown must not be canceled unseen.
    const revision = readRevision(shop, { revision: form[`revision.${id}`] ?? '' })
    const change = {
      to: 'cancelled',
      by: staff.name,
      restock: form['restock'] !== 'false',
      revision,
    } as const
    return shop.node.orders.change(id, change, computeCommandId('cancel', [form['key'] ?? '', id, change]))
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
  apply: ({ shop, staff }, id) => shop.node.orders.delete(id, staff.name),
}

type Confirmation = {
  readonly orders: readonly OrderRecord[]
  readonly form: FormValues
  readonly message?: string
  readonly reasons?: ReadonlyMap<OrderId, string>
}

function confirmationView(shop: AppContext, action: Action, confirmation: Confirmation): View {
  const { orders, form, message = null, reasons } = confirmation
  const rows = orders.map((order) => {
    const { id, total, currency } = order
    const obstacle = action.findObstacle(order)
    const reason = obstacle ?? reasons?.get(id)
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
      ${hidden({ key: randomUUID(), back: returnHref(form), confirmed: 'true' })} ${action.explain(form)}
      <div class="actions">
        <button>${action.title}</button> <span class="count" role="status"></span>
        <a href="${returnHref(form)}">Back to orders</a>
      </div>
      ${table('list orders amounts', [selectAllCheckbox, 'Order', 'Customer', 'Items', 'Status', 'Total'], rows)}
    </form>`
  return { title: action.title, body }
}

async function perform(action: Action, visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const form = await readForm(context)
  const orders = await loadOrders(shop, selectedIds(form))
  if (orders.length === 0) return emptySelectionView(form)
  if (form['confirmed'] !== 'true') return confirmationView(shop, action, { orders, form })
  const reasons = new Map<OrderId, string>()
  for (const { id } of orders)
    try {
      await action.apply(visit, id, form)
    } catch (error) {
      reasons.set(id, describeOrderError(error))
    }
  const count = orders.length - reasons.size
  const back = returnHref(form)
  if (reasons.size === 0)
    return seeOther(shop, `${back}${back.includes('?') ? '&' : '?'}${action.done}=${count}`)
  const message = `${count} of ${formatCount(orders.length, 'order')} ${action.done}. See the errors below.`
  const failed = await loadOrders(shop, [...reasons.keys()])
  return { ...confirmationView(shop, action, { orders: failed, form, message, reasons }), status: 409 }
}

/** The routes that cancel or delete selected orders. */
export const cancelPages = [cancellation, deletion].map((action) =>
  adminPage('orders:write').post(action.path, { bodySizeBytesMax: productFormSizeBytesMax }, (visit) =>
    perform(action, visit),
  ),
)

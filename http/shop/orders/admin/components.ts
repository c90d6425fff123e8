/** Order components and helpers shared by the admin list, the detail page and printouts. */

import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import {
  hasParcel,
  isBackordered,
  isPickup,
  listParcelLines,
} from '../../../../node/shop/orders/fulfillment.ts'
import {
  countReturned,
  getAmountDue,
  getExpectedLedger,
  isExpired,
  isOpenStatus,
  isSale,
  listShippedLines,
} from '../../../../node/shop/orders/ledger.ts'
import type { Hold, OrderRecord, OrderStatus } from '../../../../node/shop/orders/order.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { type FieldError, invalidRequest } from '../../../../node/util/field-errors.ts'
import { orderIdSchema } from '../../../../node/util/id-schemas.ts'
import type { OrderId } from '../../../../node/util/ids.ts'
import type { AppContext } from '../../../core/context.ts'
import { listLimitMax } from '../../../core/limits.ts'
import { check } from '../../../core/routes/input.ts'
import { describeError, relativeTime } from '../../../core/ui/admin-components.ts'
import { selectAllCheckbox } from '../../../core/ui/admin-lists.ts'
import { notice, table, hidden } from '../../../core/ui/components.ts'
import type { Content, Errors, FormValues } from '../../../core/ui/forms/fields.ts'
import { formatMoney } from '../../../core/ui/forms/numbers.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { recipientLines } from '../../addresses/billing.ts'
import { trackingUrl } from '../carriers.ts'
import { parseRevision, formatRevision } from '../serializers.ts'

/** The label of each order status in the admin UI. */
export const statusLabels = {
  pending: 'Processing',
  placed: 'To ship',
  paid: 'Paid',
  shipped: 'Shipped',
  cancelled: 'Canceled',
  refunded: 'Refunded',
  refused: 'Rejected',
} as const satisfies { [status in OrderStatus]: string }

/** Returns whether the order is open, has no hold, and is paid if it must be paid first. */
export function isReadyToShip({ node }: AppContext, order: OrderRecord): boolean {
  return isOpenStatus(order.status) && order.holds === undefined && !node.payments.isAwaited(order)
}

/** The label of each hold in the admin UI. */
const holdLabels = {
  restored: 'In review',
  disputed: 'Disputed',
  withdrawn: 'Withdrawn',
  credited: 'Fully credited',
} as const satisfies { [hold in Hold]: string }

/** Returns why an order must not be packed now, or null if it may. An order that has shipped keeps its packing slip. */
export function explainNotPacked(order: OrderRecord): string | null {
  const { status, holds = [] } = order
  if (isSale(status) && !hasParcel(order)) return 'Nothing to ship'
  if (status === 'shipped') return null
  if (!isOpenStatus(status)) return statusLabels[status]
  return holds.length === 0 ? null : holds.map((hold) => holdLabels[hold]).join(', ')
}

/** Returns what the carrier must collect for an order that is paid on delivery, in minor units. For others it is 0. */
export function getAmountToCollect(order: OrderRecord): number {
  return order.paymentMethod === 'on-delivery' ? getAmountDue(order) : 0
}

/** The explanation of each reason for which an order can be refused. */
export const refusalMessages = {
  'price-changed': 'A price changed during checkout.',
  'not-for-sale': 'An item was no longer available.',
  'cart-changed': 'The cart changed during checkout.',
  'empty-cart': 'The cart was empty.',
  'already-sold': 'The items were already in another order.',
  'out-of-stock': 'An item was out of stock.',
  'discount-invalid': 'The discount code did not apply.',
  'not-shippable': 'No shipping rate covered the order.',
  'unpaid-limit':
    'The unpaid orders from its IP address would have exceeded a limit in your checkout settings.',
  'total-changed': 'The total changed during checkout.',
} as const satisfies { [reason in NonNullable<OrderRecord['reason']>]: string }

/** The label of each payment state in the admin UI. */
export const paymentLabels = {
  'partially-paid': 'Partially paid',
  paid: 'Paid',
  'refund-due': 'Refund due',
  'partially-refunded': 'Partially refunded',
  refunded: 'Refunded',
} as const satisfies { [payment in NonNullable<OrderRecord['payment']>]: string }

function nameStatus(shop: AppContext, order: OrderRecord): string {
  const { status, lines } = order
  if (order.isDeleted === true) return 'Deleted as spam'
  if (status === 'placed' && order.isPaymentProcessing === true) return 'Payment processing'
  if (isOpenStatus(status) && order.holds !== undefined) return getAmountDue(order) > 0 ? 'Unpaid' : 'Paid'
  if (isOpenStatus(order.status) && !isReadyToShip(shop, order)) return 'Awaiting payment'
  if (isExpired(order)) return 'Expired'
  const isReturned =
    status === 'shipped' && countReturned(order).every((units, line) => units === lines[line]?.quantity)
  if (isReturned) return 'Returned'
  if (status === 'shipped' && !hasParcel(order)) return 'Completed'
  return status === 'shipped' && isPickup(order) ? 'Ready for pickup' : statusLabels[status]
}

/** Renders an order's status badge, plus badges for its holds, for a payment that is not simply whole or is due on delivery, and for a pending erasure. */
export function statusBadge(shop: AppContext, order: OrderRecord): Html {
  const { status, payment } = order
  const isPlain = payment === undefined || payment === 'paid' || payment === status
  const isRefunding = payment === 'refund-due' && getExpectedLedger(order).balance >= 0
  return html`<span class="badge ${status}">${nameStatus(shop, order)}</span>
    ${order.holds?.map((hold) => html`<span class="badge hold">${holdLabels[hold]}</span> `)}
    ${isPlain ? '' : html`<span class="badge ${payment}">${isRefunding ? 'Refund pending' : paymentLabels[payment]}</span>`}
    ${isBackordered(order) ? html`<span class="badge">Backorder</span>` : ''}
    ${getAmountToCollect(order) > 0 ? html`<span class="badge">Due on delivery</span>` : ''}
    ${order.erasure === undefined ? '' : html`<span class="badge">Erasure pending</span>`}`
}

/** Returns the path of an order's admin page. */
export function orderHref(id: OrderId): string {
  return `/admin/orders/${id}`
}

/** Returns the order number, or the start of the id for an order that has none. */
export function formatOrderNumber({ id, number }: OrderRecord): string {
  return number ?? id.slice(0, 8)
}

/** Renders the order number as a link to the order's admin page. */
export function orderLink(order: OrderRecord): Html {
  return html`<a class="number" href="${orderHref(order.id)}">${formatOrderNumber(order)}</a>`
}

/** Returns the customer's name, falling back to the email. */
export function formatCustomer({ contact }: OrderRecord): string {
  return contact?.name ?? contact?.email ?? 'No name'
}

/** Renders the shipping address as lines separated by `<br>`. */
export function addressHtml({ i18n }: Pick<AppContext, 'i18n'>, { contact = {} }: OrderRecord): Html {
  const lines = recipientLines(i18n, contact)
  return html`${lines.map((line, index) => html`${index === 0 ? '' : html`<br />`}${line}`)}`
}

const itemsShownMax = 3

/** Renders the first three lines of the parcel, or of an order without one, and a count of the rest. */
export function itemsHtml(order: OrderRecord): Html {
  const lines = hasParcel(order) ? listParcelLines(order) : listShippedLines(order)
  const rest = lines.length - itemsShownMax
  return html`<ul class="items plain-list">
    ${lines.slice(0, itemsShownMax).map(({ quantity, title }) => html`<li class="truncated">${quantity} × ${title}</li>`)}
    ${rest > 0 ? html`<li class="truncated">and ${rest} more</li>` : ''}
  </ul>`
}

/** Renders the carrier and tracking number, linked if the carrier's tracking URL is known. */
export function shipmentHtml({ shipment }: OrderRecord): Html | '' {
  if (shipment === undefined) return ''
  const url = trackingUrl(shipment)
  const { carrier, tracking } = shipment
  return html`<small class="parcel">
    ${carrier} ${url === null ? tracking : html`<a href="${url}" rel="noopener">${tracking}</a>`}
  </small>`
}

const readConcurrency = 20

/**
 * Loads orders by id, sorted oldest first.
 * @throws `invalid-request` for a malformed id or too many ids, `not-found`, `no-primary`
 */
export async function loadOrders(shop: AppContext, ids: readonly string[]): Promise<OrderRecord[]> {
  if (ids.length > listLimitMax) throw invalidRequest(`select at most ${listLimitMax} orders at a time`)
  const wanted = [...new Set(ids)].map((id) => check(orderIdSchema, id, 'form: pick'))
  const found: OrderRecord[] = []
  for (let at = 0; at < wanted.length; at += readConcurrency) {
    const reads = wanted.slice(at, at + readConcurrency).map((id) => shop.node.orders.get(id))
    found.push(...(await Promise.all(reads)).map(({ order }) => order))
  }
  return found.toSorted((one, other) => Date.parse(one.createdAt) - Date.parse(other.createdAt))
}

/** Renders the choice to put units back into stock. The hidden field tells an unchecked box from a form without one. */
export function restockCheckbox({ restock }: FormValues): Html {
  return html`<input type="hidden" name="restock" value="false" />
    <label
      ><input type="checkbox" name="restock" value="true" ${raw(restock === 'false' ? '' : 'checked')} />
      Restock items</label
    >`
}

/** Returns the revision at which a form was rendered. @throws `invalid-request` */
export function readRevision(shop: AppContext, { revision = '' }: FormValues): number {
  if (!/^\d{1,15}$/.test(revision)) throw invalidRequest('form: revision: not a number')
  return parseRevision(shop, Number(revision))!
}

/** Tells staff that a form was rendered before the order's latest change. */
export const staleMessage = 'This order has changed since you opened the page. Check it, and try again.'

/** Returns a message that explains why an order change failed. Rethrows anything but a SoukError. */
export function describeOrderError(error: unknown): string {
  if (!isSoukError(error)) throw error
  if (error.code === 'precondition-failed') return staleMessage
  const { status, errors } = error.data as { status?: OrderStatus; errors?: FieldError[] }
  if (errors?.[0]?.path === 'ignoreHolds')
    return 'The order is on hold. To ship it anyway, open it and confirm that.'
  const isTooLate = status !== undefined && error.message.startsWith(`an order that is ${status}`)
  return isTooLate ? `The order’s status has changed to “${statusLabels[status]}”.` : describeError(error)
}

/** Why a form was not saved: a message for the page, or errors at its fields. */
export type Failure = { readonly status?: number; readonly message?: string; readonly errors?: Errors }

/** Explains why an order change failed, at the field if one is at fault. Rethrows anything but a SoukError. */
export function describeFailure(shop: AppContext, error: unknown): Failure {
  if (!isSoukError(error)) throw error
  const { errors, max } = error.data as { errors?: FieldError[]; max?: number }
  const path = errors?.[0]?.path
  const status = 409
  if (path === 'amount' && max !== undefined)
    return { status, errors: { amount: `Enter at most ${formatMoney(shop, max)}.` } }
  const message = describeOrderError(error)
  return path === 'reference' ? { status, errors: { reference: message } } : { status, message }
}

/** Returns the cells that summarize an order in a list: its number, customer, items, status and total. */
export function orderCells(shop: AppContext, order: OrderRecord): (Html | string)[] {
  return [
    html`${orderLink(order)}<small>${relativeTime(shop, order.createdAt)}</small>`,
    formatCustomer(order),
    itemsHtml(order),
    statusBadge(shop, order),
    shop.i18n.money(order.total, order.currency),
  ]
}

/** Renders rows of a checkbox and the columns of `orderCells`. */
export function ordersTable(rows: readonly (Html | string)[][]): Html {
  const heads = [selectAllCheckbox(), 'Order', 'Customer', 'Items', 'Status', 'Total']
  return table('list orders amounts', heads, rows)
}

/** Renders a form that takes the order to `status`, unless the order has changed by then. */
export function stepForm(shop: AppContext, order: OrderRecord, status: string, ...content: Content[]): Html {
  return html`<form class="${status}" method="post" action="${orderHref(order.id)}">
    ${hidden({ key: randomUUID(), revision: formatRevision(shop, order), status })} ${content}
  </form>`
}

/** Renders a warning if the orders were read without a quorum and may be stale. */
export function staleNotice({ stale }: { readonly stale: boolean }): Html | '' {
  const text = 'The cluster has no reachable primary right now, so this information may be out of date.'
  return stale ? notice(text) : ''
}

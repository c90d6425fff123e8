/** Order components and helpers shared by the admin list, the detail page and printouts. */

import { html, raw } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { Read } from '#http/core/routes/response-schemas.ts'
import { breadcrumb, describeError, relativeTime } from '#http/core/ui/admin-components.ts'
import { selectAllCheckbox } from '#http/core/ui/admin-lists.ts'
import {
  badge,
  hiddenWithKey,
  type Cells,
  notice,
  smallText,
  strongText,
  table,
  withDetail,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import {
  type Content,
  type Errors,
  fieldError,
  flagBox,
  type FormState,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { formatAmount } from '#http/core/ui/forms/numbers.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { formatRelease } from '#http/shop/catalog/backorders.ts'
import { formatCurrentTotal } from '#http/shop/orders/actions.ts'
import { trackingLinks } from '#http/shop/orders/carriers.ts'
import { isOverdue } from '#http/shop/orders/payment/on-invoice.ts'
import { parseRevision, formatRevision } from '#http/shop/orders/serializers.ts'
import { isReadyToShip, awaitsRelease } from '#http/shop/orders/shipping/ready.ts'
import { destinationLines } from '#http/shop/orders/storefront/components.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { isCancelledExchange, isExchanged, findOffsetRecipient } from '#node/shop/orders/ledger/exchanges.ts'
import {
  getAmountDue,
  getCashLedger,
  getExpectedLedger,
  isOpenStatus,
  isSale,
} from '#node/shop/orders/ledger/ledger.ts'
import { getConfirmationDeadline, isExpired } from '#node/shop/orders/ledger/lifecycle.ts'
import { isOnlyChargedBack } from '#node/shop/orders/ledger/voids.ts'
import type { Hold, OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderStatus } from '#node/shop/orders/parts.ts'
import { getUncollectable } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import {
  hasParcel,
  isBackordered,
  isPartiallyShipped,
  isPickup,
  listUnshippedLines,
  pickLines,
  isCollected,
} from '#node/shop/orders/shipments/fulfillment.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import { hasShipment, listShipments } from '#node/shop/orders/shipments/shipments.ts'
import type { Tracking } from '#node/shop/orders/shipments/tracking.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { getFieldErrors, invalidRequest } from '#util/field-errors.ts'
import type { OrderId } from '#util/ids.ts'

/** The label of each order status in the admin UI. */
export const statusLabels = {
  pending: msg('Processing'),
  placed: msg('To ship'),
  paid: msg('Paid'),
  shipped: msg('Shipped'),
  cancelled: msg('Canceled'),
  refunded: msg('Refunded'),
  refused: msg('Rejected'),
} as const satisfies { [status in OrderStatus]: string }

/** The label of each hold in the admin UI. A hold is a reason why an order must not ship for now. */
export const holdLabels = {
  restored: msg('In review'),
  disputed: msg('Disputed'),
  withdrawn: msg('Withdrawn'),
  credited: msg('Fully credited'),
  'cancellation-requested': msg('Cancellation requested'),
  overshipped: msg('Overshipped'),
  'possible-duplicate': msg('Possible duplicate'),
  'unverified-buyer': msg('Unverified buyer'),
  inconsistent: msg('Does not add up'),
  'ended-early': msg('Items never shipped'),
} as const satisfies { [hold in Hold]: string }

/**
 * Returns why an order must not be packed now, or null if it may. It also returns null for a shipped order,
 * whose packing slip can still be printed.
 */
export function explainNotPacked(order: OrderRecord): string | null {
  const { status, holds = [] } = order
  if (isSale(status) && !hasParcel(order)) return t('Nothing to ship')
  if (status === 'shipped') return null
  if (!isOpenStatus(status)) return t(statusLabels[status])
  return holds.length === 0 ? null : holds.map((hold) => t(holdLabels[hold])).join(', ')
}

/** The explanation of each reason for which an order can be refused. */
export const refusalMessages = {
  'price-changed': msg('A price changed during checkout.'),
  'not-for-sale': msg('An item was no longer available.'),
  'cart-changed': msg('The cart changed during checkout.'),
  'empty-cart': msg('The cart was empty.'),
  'already-sold': msg('The items were already in another order.'),
  'out-of-stock': msg('An item was out of stock.'),
  'discount-invalid': msg('The discount code did not apply.'),
  'gift-card-changed': msg('A gift card could no longer pay its amount.'),
  'credit-limit': msg('The order on invoice would have exceeded the credit limit.'),
  'not-shippable': msg('No shipping rate covered the order.'),
  'unpaid-limit': msg(
    'The unpaid orders from its IP address would have exceeded a limit in your checkout settings.',
  ),
  'total-changed': msg('The total changed during checkout.'),
  'too-large': msg('The total was too large for one order.'),
  conflict: msg('An error in Souk prevented the order.'),
} as const satisfies { [reason in NonNullable<OrderRecord['reason']>]: string }

/** The label of each payment state in the admin UI. */
export const paymentLabels = {
  'partially-paid': msg('Partially paid'),
  paid: msg('Paid'),
  'refund-due': msg('Refund due'),
  'partially-refunded': msg('Partially refunded'),
  refunded: msg('Refunded'),
  'repayment-due': msg('Repayment due'),
  'written-off': msg('Written off'),
} as const satisfies { [payment in NonNullable<OrderRecord['payment']>]: string }

/** Renders an order's customer for a table, with the email address below the name. */
export function customerHtml(order: OrderRecord): Html {
  const { contact } = order
  const email = contact?.name === undefined ? '' : formatEmail(contact.email ?? '')
  return withDetail(formatCustomer(order), email)
}

function nameStatus(shop: AppContext, order: OrderRecord): string {
  const { status } = order
  if (order.isDeleted) return t('Deleted as spam')
  if (status === 'placed' && order.isPaymentProcessing && !order.isShopperActionNeeded)
    return t('Payment processing')
  if (isOpenStatus(status) && order.holds !== undefined)
    return getAmountDue(order) > 0 ? t('Unpaid') : t('Paid')
  if (isOpenStatus(order.status) && !isReadyToShip(shop, order)) return t('Awaiting payment')
  if (isExpired(order)) return t('Expired')
  const isReturned = status === 'shipped' && getCurrent(order).lines.length === 0
  if (isCancelledExchange(order)) return t(statusLabels.cancelled)
  if (isExchanged(order) || (isReturned && getCashLedger(order).offset < 0)) return t('Exchanged')
  if (isReturned) return t('Returned')
  if (status === 'refunded' && isOnlyChargedBack(order)) return t('Charged back')
  if (status === 'shipped' && !hasParcel(order)) return t('Completed')
  if (status !== 'shipped' || !isPickup(order)) return t(statusLabels[status])
  return isCollected(order) ? t('Collected') : t('Ready for pickup')
}

/** Returns the label of an order's payment state. That state counts a chargeback as a refund. */
function namePayment(order: OrderRecord, payment: NonNullable<OrderRecord['payment']>): string {
  if (payment === 'refund-due' && getExpectedLedger(order).balance >= 0) return t('Refund pending')
  if (findOffsetRecipient(order)) return t('Exchanged')
  if (payment === 'refunded' && isOnlyChargedBack(order)) return t('Charged back')
  if (payment === 'partially-refunded' && isOnlyChargedBack(order)) return t('Partially charged back')
  return t(paymentLabels[payment])
}

/**
 * Renders an order's status badge, followed by badges for anything that needs attention, such as holds, a
 * partial payment or refund, payment on delivery, and a pending erasure.
 */
export function statusBadge(shop: AppContext, order: OrderRecord): Html {
  const { status, payment } = order
  const isPlain =
    payment === undefined ||
    payment === 'paid' ||
    payment === status ||
    (findOffsetRecipient(order) &&
      (getCashLedger(order).offset === 0 || getCurrent(order).lines.length === 0))
  const isDueOnDelivery =
    order.paymentMethod === 'on-delivery' && getAmountDue(order) > getUncollectable(order)
  const pickupLabel = isCollected(order) ? t('Partially collected') : t('Partially ready for pickup')
  const partialLabel = isPickup(order) ? pickupLabel : t('Partially shipped')
  const isBeingPacked = isOpenStatus(status) && order.packedAt !== undefined
  return html`${badge(nameStatus(shop, order), status)} ${isPartiallyShipped(order) && badge(partialLabel)}
  ${order.holds?.map((hold) => html`${badge(t(holdLabels[hold]), 'hold')} `)}
  ${isPlain ? '' : badge(namePayment(order, payment), payment)} ${isBeingPacked && badge(t('Being packed'))}
  ${getConfirmationDeadline(order) !== null && badge(t('Unconfirmed'))}
  ${awaitsRelease(shop, order) ? badge(t('Pre-order')) : isBackordered(order) ? badge(t('Backorder')) : ''}
  ${isOverdue(shop, order) ? badge(t('Overdue'), 'hold') : order.isOnInvoice && getAmountDue(order) > 0 && badge(t('On invoice'))}
  ${isDueOnDelivery && badge(t('Due on delivery'))} ${order.awaitsReturn && badge(t('Awaiting return'))}
  ${order.erasure !== undefined && badge(t('Erasure pending'))}`
}

/** Renders the warning for packers about a variant that has yet to be released. */
export function releaseWarning({ branding }: AppContext, releaseDate: string | undefined): Html | '' {
  if (releaseDate === undefined) return ''
  return smallText(
    t('Not released before {day}', { day: formatRelease(branding.admin, releaseDate) }),
    'error',
  )
}

/** Returns a page with a heading, and a link back to the list of orders. */
export function ordersSubpage(title: string, ...content: Content[]): View {
  return {
    title,
    body: html`${breadcrumb('/admin/orders', t('Orders'))}
      <h1>${title}</h1>
      ${content}`,
  }
}

/** Returns the path of an order's admin page. */
export function orderHref(id: OrderId): string {
  return `/admin/orders/${id}`
}

/** Returns the order number, or the start of the id for an order that has none. */
export function formatOrderNumber({ id, number }: OrderRecord): string {
  return number ?? id.slice(0, 8)
}

/** Returns the title of an order's admin page, such as "Order S-000123". */
export function nameOrder(order: OrderRecord): string {
  return t('Order {number}', { number: formatOrderNumber(order) })
}

/** Renders the order number as a link to the order's admin page. */
export function orderLink(order: OrderRecord): Html {
  return html`<a class="number" href="${orderHref(order.id)}">${formatOrderNumber(order)}</a>`
}

/** Renders an order's link for a table, with the time of the order below it. */
export function numberCell(shop: AppContext, order: OrderRecord): Html {
  return withDetail(orderLink(order), relativeTime(shop, order.createdAt))
}

/** Returns the customer's name, falling back to the email. */
export function formatCustomer({ contact }: OrderRecord): string {
  return contact?.name ?? contact?.email ?? t('No name')
}

/** Renders the shipping address as lines separated by `<br>`. */
export function addressHtml({ i18n }: Pick<AppContext, 'i18n'>, order: OrderRecord): Html {
  return html`${destinationLines(i18n, order).map((line, index) => [index > 0 && html`<br />`, line])}`
}

const itemsShownMax = 3

/**
 * Renders the first three lines that are left to ship, and a count of the rest. If nothing is left to ship,
 * it lists the items whose return is awaited, or else the order's current items, which the total in a list
 * is for. A line above the items says so if they are other than the current ones.
 */
export function itemsHtml(order: OrderRecord): Html {
  const awaited = listAwaitedReturns(order).flatMap((one) => pickLines(order, one.lines))
  const unshipped = listUnshippedLines(order)
  const lines = [unshipped, awaited].find(({ length }) => length > 0) ?? getCurrent(order).lines
  const isRest = lines === unshipped && hasShipment(order)
  const heading = lines === awaited ? t('Awaiting return') : isRest && t('Left to ship')
  const rest = lines.length - itemsShownMax
  const items = lines.slice(0, itemsShownMax).map(({ quantity, title }) => `${quantity} × ${title}`)
  if (rest > 0) items.push(t('and {count} more', { count: rest }))
  return html`<ul class="items plain-list">
    ${heading && html`<li class="muted">${heading}:</li>`}
    ${items.map((item) => html`<li class="truncated">${item}</li>`)}
  </ul>`
}

/** Renders a carrier and tracking numbers, linked if the carrier's tracking URL is known. */
export function trackingHtml(tracking: Tracking): Html | '' {
  const links = trackingLinks(tracking).map((link) => [' ', link])
  if (tracking.carrier === undefined && links.length === 0) return ''
  return html`<small class="parcel breakable">${tracking.carrier}${links}</small>`
}

/** Renders the carrier and tracking numbers of an order's latest shipment, or the store of a pickup. */
export function shipmentHtml(order: OrderRecord): Html | '' {
  if (isPickup(order))
    return trackingHtml({ carrier: `${t('Pickup')}: ${order.quote!.shippingMethod!.name}` })
  return trackingHtml(listShipments(order).at(-1) ?? {})
}

/** Renders the attributes of an input in a table, which has no visible label. A `fieldError` must follow it. */
export function cellAttributes({ typed, errors = {} }: FormState, name: string, label: string): Html {
  const invalid = name in errors && html`aria-invalid="true" aria-describedby="${name}-error"`
  return html`name="${name}" value="${typed[name]}" aria-label="${label}" ${invalid}`
}

/** Formats minor units of an order's currency for an input. */
export function toTypedMoney({ i18n, node }: AppContext, order: OrderRecord, amount: number): string {
  return formatAmount(amount, i18n.locale, node.currency.resolve(order.currency).digits)
}

/** Renders a number input for a quantity from 0 to `max`, followed by "of `max`". */
export function unitsInput(state: FormState, name: string, title: string, max: number): Html {
  return html`<span class="units nowrap">
      <input
        type="number"
        min="0"
        max="${max}"
        ${cellAttributes(state, name, t('Quantity of {title}', { title }))}
      />
      ${t('of {max}', { max })}
    </span>
    ${fieldError(`${name}-error`, state.errors?.[name])}`
}

/**
 * Renders the checkbox that puts items back into stock. Browsers don't submit an unchecked box, so a hidden
 * field of the same name sends `false`. The server can then tell an unchecked box from a form that has no
 * such checkbox.
 */
export function restockCheckbox({ restock }: FormValues): Html {
  return html`<input type="hidden" name="restock" value="false" />
    <label
      ><input type="checkbox" name="restock" value="true" ${raw(restock === 'false' ? '' : 'checked')} />
      ${t('Restock items')}</label
    >`
}

/**
 * Returns the order's revision at the time when the submitted form was rendered.
 * @throws `invalid-request`
 */
export function readRevision(shop: AppContext, revision = ''): number {
  if (!/^\d{1,15}$/.test(revision)) throw invalidRequest('form: revision: not a number')
  return parseRevision(shop, Number(revision))!
}

/** Tells staff that a form was rendered before the order's latest change. */
export const staleMessage = msg('This order has changed since you opened the page. Check it, and try again.')

/** Returns a message that explains why an order change failed. Rethrows anything but a SoukError. */
export function describeOrderError(error: unknown): string {
  rethrowUnexpected(error)
  if (error.code === 'precondition-failed') return t(staleMessage)
  const { status } = error.data as { status?: OrderStatus }
  if (getFieldErrors(error)[0]?.path === 'ignoreHolds')
    return t('The order is on hold. To ship it anyway, open it and confirm that.')
  const { message } = error.source
  const isTooLate = status !== undefined && typeof message !== 'string' && 'status' in message.values
  return isTooLate
    ? t('The order’s status has changed to “{status}”.', { status: t(statusLabels[status]) })
    : describeError(error)
}

/** Why a form was not saved: a message for the page, or errors at its fields. */
export type Failure = { readonly status?: number; readonly message?: string; readonly errors?: Errors }

/**
 * Converts the error of a failed order change to a `Failure`: an error at a form field if that field caused
 * it, and otherwise a message for the whole page. Rethrows anything but a SoukError.
 */
export function describeFailure(shop: AppContext, error: unknown, order?: OrderRecord): Failure {
  rethrowUnexpected(error)
  const { max } = error.data as { max?: number }
  const path = getFieldErrors(error)[0]?.path
  const status = 409
  if (path === 'amount' && max !== undefined && order !== undefined)
    return {
      status,
      errors: { amount: t('Enter at most {amount}.', { amount: shop.i18n.money(max, order.currency) }) },
    }
  const message = describeOrderError(error)
  if (path === 'ignoreLimits') return { status, message, errors: { [path]: message } }
  return path === 'reference' ? { status, errors: { reference: message } } : { status, message }
}

/** Returns the cells that summarize an order in a list: its number, customer, items, status and total. */
export function orderCells(shop: AppContext, order: OrderRecord): Cells {
  return [
    numberCell(shop, order),
    formatCustomer(order),
    itemsHtml(order),
    statusBadge(shop, order),
    formatCurrentTotal(shop.i18n, order),
  ]
}

/** Renders rows of a checkbox and the columns of `orderCells`. */
export function ordersTable(rows: readonly Cells[], amountTitle: string = msg('Total')): Html {
  const heads = [selectAllCheckbox(), t('Order'), t('Customer'), t('Items'), t('Status'), t(amountTitle)]
  return table('list orders amounts', heads, rows)
}

/**
 * Renders a form that changes the order to `status`. It carries the order's revision, so that it fails if the
 * order has changed since the page was rendered.
 */
export function stepForm(shop: AppContext, order: OrderRecord, status: string, ...content: Content[]): Html {
  return html`<form class="${status}" method="post" action="${orderHref(order.id)}">
    ${hiddenWithKey({ revision: formatRevision(shop, order), status })} ${content}
  </form>`
}

/** Renders the message that says how many orders an action has changed. */
export function updatedNotice(text: string): Html {
  return html`<p class="notice done" role="status">${text}</p>`
}

/** Renders a title in bold, with each of the `lines` below it. */
export function titledLines(title: string, lines: readonly (string | undefined)[]): Html {
  return html`${strongText(title)}${lines.map((line) => html`<br />${line}`)}`
}

/** Renders the checkbox with which staff repeat a void that the stock or a code's limit has refused. */
export function voidAnywayBox({ errors = {} }: FormState): Html | '' {
  const label = t('Void it although its stock is sold or its code is used up')
  return 'ignoreLimits' in errors ? flagBox('ignoreLimits', label) : ''
}

/** Renders a warning if the orders were read without a quorum and may be stale. */
export function staleNotice({ stale }: Read): Html | '' {
  const text = t('The cluster has no reachable primary right now, so this information may be out of date.')
  return stale ? notice(text) : ''
}

/** Returns texts in the admin's language, with numbers in the shop's locale like the rest of an order's page. */
export function getAdminFormats({ i18n, branding: { admin } }: AppContext) {
  return { t: admin.t.bind(admin), money: i18n.money.bind(i18n), percent: i18n.percent.bind(i18n) }
}

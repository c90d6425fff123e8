/** Storefront components that display an order. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { Read } from '#http/core/routes/response-schemas.ts'
import {
  addressBlock,
  badge,
  factList,
  mutedText,
  notice,
  paragraph,
  quietNotice,
  smallText,
  textLink,
  totalLine,
  type Fact,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { formatSignedMoney } from '#http/core/ui/format.ts'
import type { I18n, MessageKey } from '#http/core/ui/i18n/messages.ts'
import { privateThumbnail } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { buyerLines, hasBuyerDetails, recipientLines, vatIdWarning } from '#http/shop/addresses/billing.ts'
import { metadataHtml } from '#http/shop/carts/metadata.ts'
import { formatRelease } from '#http/shop/catalog/backorders.ts'
import { deliveryText } from '#http/shop/catalog/storefront/delivery.ts'
import { translateOrder, withSoldTexts } from '#http/shop/orders/language.ts'
import { nameTenders } from '#http/shop/orders/payment/brands.ts'
import { listCardRows } from '#http/shop/orders/payment/gift-cards.ts'
import { toFact, totalsHtml } from '#http/shop/quotes/totals.ts'
import { withCustomerTitles } from '#node/shop/orders/customer-texts.ts'
import { sumCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { hasFailedTooLate, isWithdrawn, awaitsInvoice } from '#node/shop/orders/ledger/due.ts'
import {
  isCancelledExchange,
  listExchanges,
  hasLostOffset,
  findOffsetRecipient,
} from '#node/shop/orders/ledger/exchanges.ts'
import { listCardTransfers, sumCardPayments, sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import { getCashLedger, isOpenStatus, isSale, isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { isExpired } from '#node/shop/orders/ledger/lifecycle.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import { isOnlyChargedBack, sumChargedBack } from '#node/shop/orders/ledger/voids.ts'
import type { OrderRecord, OrderLine } from '#node/shop/orders/order.ts'
import {
  listUndeliveredLines,
  hasParcel,
  isBackordered,
  isPartiallyShipped,
  isPickup,
  pickLines,
  isCollected,
  isDelayed,
} from '#node/shop/orders/shipments/fulfillment.ts'
import { findGiftPromotionTitle, listUnsentGifts, omitGifts } from '#node/shop/orders/shipments/gifts.ts'
import { hasShipment, listShipments } from '#node/shop/orders/shipments/shipments.ts'
import { listRefusalDetails } from './refusal.ts'
import { shipmentsHtml } from './shipments.ts'

/** Returns the name of the message `order.NAME` that says that an order has shipped. */
export function nameShipped(order: OrderRecord) {
  return hasParcel(order) ? (isPickup(order) ? 'ready' : 'shipped') : 'completed'
}

/** Renders an order's status as a badge. */
export function statusBadge(i18n: I18n, order: OrderRecord): Html {
  if (isCancelledExchange(order)) return badge(i18n.t('order.cancelled'), 'cancelled')
  if (order.status === 'refunded' && isOnlyChargedBack(order))
    return badge(i18n.t('order.chargeback'), order.status)
  const isOffset = order.status === 'refunded' && findOffsetRecipient(order)
  const shipped = isCollected(order) ? 'collected' : nameShipped(order)
  const name = order.status === 'shipped' ? shipped : isOffset ? 'exchanged' : order.status
  const part = isPickup(order)
    ? isCollected(order)
      ? 'partially-collected'
      : 'partially-ready'
    : 'partially-shipped'
  const label = i18n.t(`order.${isExpired(order) ? 'expired' : isPartiallyShipped(order) ? part : name}`)
  return badge(label, order.status)
}

/**
 * Returns why an order has expired, as far as its customer is told. It is `unpaid` only if the customer was
 * asked to pay, and told how.
 */
export function explainExpiry({ node }: AppContext, order: OrderRecord) {
  if (isWithdrawn(order)) return 'withdrawn'
  if ((node.payments.getMethod(order) ?? 'on-delivery') === 'on-delivery') return 'unconfirmed'
  return hasFailedTooLate(order) ? 'failed' : 'unpaid'
}

const expiryTexts = {
  withdrawn: 'order.withdrawn',
  unconfirmed: 'order.unconfirmedText',
  failed: 'order.failedText',
  unpaid: 'order.expiredText',
} as const

/** Returns what an open withdrawal means for the order. */
function describeWithdrawal(i18n: I18n, order: OrderRecord): string {
  if (!isWithdrawn(order)) return i18n.t('order.withdrawnPart')
  // The carrier still collects the cash for a parcel that has shipped.
  const hasCashDue = order.paymentMethod === 'on-delivery' && listShipments(order).length > 0
  return `${i18n.t('order.withdrawn')} ${isUnpaid(order) && !hasCashDue ? i18n.t('order.withdrawnUnpaid') : ''}`
}

/**
 * Returns why an order comes later than usual, or ''. A release date is today's, and not the promised one. A
 * backorder is only mentioned before the first shipment, because its text says that the order ships later.
 */
export function describeDelay({ i18n, node }: AppContext, order: OrderRecord): string {
  const release = listUndeliveredLines(order)
    .flatMap(({ variant }) => node.orders.findRelease(variant) ?? [])
    .sort()
    .at(-1)
  if (release) return i18n.t('backorder.preorderOrder', { day: formatRelease(i18n, release) })
  return isBackordered(order) && !hasShipment(order) ? i18n.t('backorder.order') : ''
}

/** Renders why an order was refused, is on hold or has expired, or that its status may be out of date. */
export function statusNotice(shop: AppContext, order: OrderRecord): Html | '' {
  const { i18n } = shop
  if (order.reason !== undefined)
    return html`<div class="notice" role="alert">
      ${paragraph(i18n.t(`order.because.${order.reason}`))}
      ${listRefusalDetails(i18n, withCustomerTitles(order, i18n.translate)).map((text) => paragraph(text))}
      ${paragraph(textLink('/cart', i18n.t('cart.show')))}
    </div>`
  if (hasHold(order, 'withdrawn') && isSale(order.status)) return quietNotice(describeWithdrawal(i18n, order))
  if (isInReview(order)) return quietNotice(i18n.t('order.inReview'))
  if (hasHold(order, 'cancellation-requested'))
    return notice(i18n.t(order.exchangeFor ? 'order.cancelPending' : 'order.cancelRequested'))
  const delay = describeDelay(shop, order)
  if (delay) return quietNotice(delay)
  return isExpired(order) ? quietNotice(i18n.t(expiryTexts[explainExpiry(shop, order)])) : ''
}

/**
 * Returns the name of an order's shipping method with its delivery time, or '' if it has no method. The
 * delivery time is omitted if the order has items that come later.
 */
export function shippingMethodText(i18n: I18n, order: OrderRecord): string {
  const method = order.quote?.shippingMethod
  if (!method) return ''
  const sold = withSoldTexts(i18n, order)
  return [
    sold.translate(method.name, 'shipping'),
    deliveryText(sold, isDelayed(order) ? { ...method, deliveryDays: null } : method),
  ]
    .filter((part) => part !== '')
    .join(' · ')
}

/**
 * Returns the detail text of an order line, such as `2 × $5.00`. While the order is open, the text also says
 * the day that was promised for a pre-order, or how many units are on backorder.
 */
export function describeLine(i18n: I18n, order: OrderRecord, line: OrderLine): string {
  const { status, currency } = order
  const { quantity, unitPrice, backordered = 0 } = line
  const text = line.isGift
    ? [i18n.t('totals.gift'), findGiftPromotionTitle(order, line)].filter(Boolean).join(' · ')
    : `${quantity} × ${i18n.money(unitPrice, currency)}`
  if (line.releaseDate && (isOpenStatus(status) || line.requiresShipping === false))
    return `${text} · ${i18n.t('backorder.promised', { day: formatRelease(i18n, line.releaseDate) })}`
  return backordered > 0 && isOpenStatus(status)
    ? `${text} · ${i18n.t('backorder.units', { units: backordered })}`
    : text
}

/** Renders a warning if the order was read without a quorum and may be stale. */
export function staleNotice(i18n: I18n, { stale }: Read): Html | '' {
  return stale ? notice(i18n.t('order.stale')) : ''
}

/**
 * Returns the `rows` that explain an order's balance (paid, refunded and so on), and a `due` row with what
 * the customer or the shop still owes. Both are empty until money has moved.
 * @param isAsking Whether the customer may be shown an amount due.
 */
export function listBalance(
  i18n: I18n,
  order: OrderRecord,
  isAsking = !isWithdrawn(order) && !awaitsInvoice(order),
) {
  const { paid, refunded, credited, writtenOff, balance, offset } = getCashLedger(order)
  if (paid === 0 && offset === 0) return { rows: [], due: [] }
  const row = (key: MessageKey, amount: number, sign = '') =>
    amount === 0 ? [] : [{ label: i18n.t(key), value: sign + i18n.money(Math.abs(amount), order.currency) }]
  const transferRows = (kind: 'paid' | 'refunded', amount: number) => {
    const giftCards = listCardTransfers(order, kind)
    if (giftCards.length === 0) return row(`pay.${kind}`, amount)
    const rest = row(kind === 'paid' ? 'pay.byOther' : 'pay.toAccount', amount - sumCards({ giftCards }))
    return [...listCardRows(i18n, order, giftCards), ...rest].map(({ label, value }) => ({
      label: i18n.labeled(i18n.t(`pay.${kind}`), label),
      value,
    }))
  }
  const chargedBack = sumChargedBack(order)
  const rows = [
    ...row('order.cancelled', credited - sumCredits(order), '−'),
    ...transferRows('paid', paid),
    ...row(offset > 0 ? 'pay.fromReturn' : 'pay.forExchange', offset),
    ...transferRows('refunded', refunded - chargedBack),
    ...row('order.chargeback', chargedBack),
    ...row('order.written-off', writtenOff),
  ]
  if (balance > 0 && !isAsking) return { rows, due: [] }
  return { rows, due: row(balance > 0 ? 'pay.due' : 'pay.refundDue', balance) }
}

/** Like `listBalance`, for a pending order. Nothing is booked yet, so it lists what the gift cards will pay. */
function listPendingBalance(i18n: I18n, { pendingCards = [], total, currency }: OrderRecord) {
  const rows = pendingCards.map(({ last4, amount }) => ({
    label: last4 === undefined ? i18n.t('giftCard.title') : i18n.t('giftCard.named', { last4 }),
    value: `−${i18n.money(amount, currency)}`,
  }))
  const rest = total - sumCards({ giftCards: pendingCards })
  return {
    rows,
    due: rows.length === 0 ? [] : [{ label: i18n.t('pay.due'), value: i18n.money(rest, currency) }],
  }
}

/** Renders the totals. An order that was never priced has only its lines and the total that its shopper saw. */
function orderTotalsHtml(i18n: I18n, order: OrderRecord): Html {
  const { currency } = order
  const { quote } = getCurrent(order)
  const rest = order.number === null && order.quote === undefined ? order.total - quote.subtotal : 0
  const facts: Fact[] = [
    [i18n.t('totals.subtotal'), i18n.money(quote.subtotal, currency)],
    [i18n.t('totals.rest'), formatSignedMoney(i18n, rest, currency)],
  ]
  return html`${rest !== 0 && factList('totals', facts)}
  ${totalsHtml(withSoldTexts(i18n, order), quote, currency)}`
}

function balanceHtml(i18n: I18n, order: OrderRecord): Html[] {
  const { rows, due } =
    order.status === 'pending' ? listPendingBalance(i18n, order) : listBalance(i18n, order)
  // If a gift card has paid, the notice about a due refund has its parts. Their sum is left out, because staff may
  // keep the share of a closed card.
  const totals = order.payment === 'refund-due' && sumCardPayments(order) > 0 ? [] : due
  return [factList('totals', rows.map(toFact)), ...totals.map(({ label, value }) => totalLine(label, value))]
}

/** Returns lines as text, such as `2 × Mug, 1 × Shirt`. */
export function formatUnits(lines: readonly OrderLine[]): string {
  return lines.map(({ quantity, title }) => `${quantity} × ${title}`).join(', ')
}

/**
 * Returns the items that were returned for an exchange by the event at `index`, as text such as `2 × Mug`.
 */
export function formatCredited(order: OrderRecord, index: number): string {
  const { credit } = listExchanges(order).find((exchange) => exchange.entry === index)!
  const returned = omitGifts(credit.lines, listUnsentGifts(order, index))
  return formatUnits(pickLines(getOrderAtRevision(order, index + 1), returned))
}

/** Renders items or documents, each with a second line and its amount. */
export function lineList(
  lines: readonly { photo?: Html; title: Html | string; metadata?: Html[]; detail: string; sum: string }[],
): Html {
  return html`<ul class="lines">
    ${lines.map(
      ({ photo, title, metadata, detail, sum }) =>
        html`<li>
          ${photo}<span class="item-details">${title}<br />${metadata}${smallText(detail)}</span>
          <span class="sum">${sum}</span>
        </li>`,
    )}
  </ul>`
}

/** Renders the lines and the total. A refused order may have no lines, and then has no total either. */
function orderLines(shop: AppContext, order: OrderRecord): Html | '' {
  const { i18n, node } = shop
  if (order.lines.length === 0) return ''
  const { currency } = order
  const rows = getCurrent(order).lines.map((line) => ({
    photo: privateThumbnail(node.catalog.variant(line.variant)?.image),
    title: line.title,
    metadata: metadataHtml(shop, line),
    detail: describeLine(i18n, order, line),
    sum: i18n.money(line.unitPrice * line.quantity, currency),
  }))
  const items = rows.length === 0 ? mutedText(i18n.t('order.noItems')) : lineList(rows)
  return html`${items} ${orderTotalsHtml(i18n, order)} ${balanceHtml(i18n, order)}`
}

/** Returns the lines that say where an order's parcels go: the shipping address, or the pickup point. */
export function destinationLines(i18n: I18n, { contact = {}, quote }: OrderRecord): string[] {
  const { name, code = '', isPickupPoint } = quote?.shippingMethod ?? { name: '' }
  if (!isPickupPoint) return recipientLines(i18n, contact)
  return [contact.name ?? '', i18n.t('order.pickupPoint', { name, code })].filter((text) => text !== '')
}

/**
 * Returns whether the buyer's address must be shown beside an order's destination. That is so if the order
 * has a billing address or a VAT ID, or goes to a pickup point.
 */
export function hasSeparateBuyer({ contact = {}, quote }: OrderRecord): boolean {
  return hasBuyerDetails(contact) || quote?.shippingMethod?.isPickupPoint === true
}

/**
 * Returns the addresses to show for an order, each with its title. An order that needs no delivery has only
 * the billing address. Any other order has the shipping address, and also the billing address if that says
 * more (`hasSeparateBuyer`).
 */
export function listAddresses(i18n: I18n, order: OrderRecord) {
  const { contact = {}, requiresShipping } = order
  const shipping = { title: i18n.t('order.for'), lines: destinationLines(i18n, order) }
  const billing = () => ({ title: i18n.t('billing.address'), lines: buyerLines(i18n, contact) })
  if (requiresShipping === false || isPickup(order)) return [billing()]
  return hasSeparateBuyer(order) ? [shipping, billing()] : [shipping]
}

/** Renders the recipient, the buyer and the shopper's note. */
export function orderContact(i18n: I18n, order: OrderRecord): Html {
  const { contact, note } = order
  const { email, phone, vatId } = contact ?? {}
  const contacts = [email && formatEmail(email), phone].filter((contact): contact is string =>
    Boolean(contact),
  )
  const addresses = listAddresses(i18n, order).map(
    ({ title, lines }) =>
      html`<h2>${title}</h2>
        ${addressBlock(lines)}`,
  )
  const recipient = html`${addresses} ${vatId && vatIdWarning(i18n, vatId)} ${paragraph(contacts.join(' · '))}`
  return html`${contact && recipient}
  ${note !== undefined && paragraph(i18n.t('order.note', { note }), 'note')}`
}

/** Renders the heading of an order's page, with its status. */
export function headline(shop: AppContext, order: OrderRecord): Html {
  const { i18n } = shop
  const { number } = order
  const title = number === null ? i18n.t('order.title') : i18n.t('order.titleNumber', { number })
  return html`<h1>${title} ${statusBadge(i18n, order)}</h1>
    ${statusNotice(shop, order)}`
}

/**
 * Renders a paragraph for each order that this order replaces, or is replaced by, in an exchange. The numbers
 * are not links, because a visitor with this order's signed link can't open the other orders.
 */
function exchangesHtml(i18n: I18n, order: OrderRecord): Html[] {
  const { exchangeFor } = order
  const name = isCancelledExchange(order)
    ? 'replacesNothing'
    : hasLostOffset(order)
      ? 'returnUnpaid'
      : 'replaces'
  const replacements = listExchanges(order).flatMap(({ number, entry, isVoided }) =>
    isVoided ? [] : paragraph(i18n.t('order.replacedBy', { number, items: formatCredited(order, entry) })),
  )
  return exchangeFor
    ? [paragraph(i18n.t(`order.${name}`, { number: exchangeFor.number })), ...replacements]
    : replacements
}

/** Renders what an order contains, and how it is shipped and paid. It leaves out the recipient. */
export function orderContents(shop: AppContext, stored: OrderRecord): Html {
  const { i18n } = shop
  const order = translateOrder(shop, stored)
  const method = (title: MessageKey, text = '') =>
    text &&
    html`<h2>${i18n.t(title)}</h2>
      ${paragraph(text)}`
  const heading = order.lines.length > 0 && html`<h2>${i18n.t('checkout.summary')}</h2>`
  return html`${shipmentsHtml(shop, order)} ${heading} ${exchangesHtml(i18n, order)}
  ${orderLines(shop, order)} ${method('shipping.method', shippingMethodText(i18n, order))}
  ${method('pay.method', nameTenders(shop, order))}`
}

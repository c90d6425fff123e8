/**
 * The emails about an order. Each is composed from the order as it was at the triggering event, so the
 * latest event in the order's history is the change that the email reports.
 */

import { orderDetailFields } from '#crdt/order-details.ts'
import type { AppContext } from '#http/core/context.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { createMoneyFormat } from '#http/core/ui/format.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import {
  formatZonedTime,
  opening,
  paragraph,
  section,
  button,
  type Block,
  type Content,
  type MailDraft,
  type MailRule,
} from '#http/core/ui/mail/content.ts'
import { listFields, omitFreeText, hasLink } from '#http/shop/carts/fields.ts'
import { listLegalTexts } from '#http/shop/content/mail.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { isLinkable } from '#http/shop/orders/order-links.ts'
import { mayHaveCards } from '#http/shop/orders/payment/gift-cards.ts'
import { loadDueRefund } from '#http/shop/orders/payment/refund-parts.ts'
import { explainExpiry, formatCredited, describeDelay } from '#http/shop/orders/storefront/components.ts'
import { listRefusalDetails } from '#http/shop/orders/storefront/refusal.ts'
import type { ShopEvent } from '#node/api.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getAmountToPay, isWithdrawn } from '#node/shop/orders/ledger/due.ts'
import { getLatest } from '#node/shop/orders/ledger/events.ts'
import { listExchanges, sumHeld, sumOffset } from '#node/shop/orders/ledger/exchanges.ts'
import { listCardShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getLedger, isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import {
  getConfirmationDeadline,
  isByStaff,
  isUndoneExchange,
  isPaidOrShipped,
} from '#node/shop/orders/ledger/lifecycle.ts'
import { getPublishedName } from '#node/shop/orders/ledger/published.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import { withLineMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasParcel, isPickup } from '#node/shop/orders/shipments/fulfillment.ts'
import { sumFailedRefunds } from '#node/shop/payments/failed-refunds.ts'
import type { Metadata } from '#util/metadata.ts'
import { noPrimary } from '#util/timing.ts'
import {
  getCurrentState,
  nextSteps,
  orderDetails,
  orderLink,
  orderSummary,
  quantities,
  type MailedOrder,
} from './blocks.ts'
import { paymentFailed, reportLatest, type Compose } from './latest-event.ts'
import { earlierBalances, refundDue, explainChange } from './order-state.ts'

/**
 * Returns the paragraphs for the confirmation of an exchange order: which items the customer sends back, how
 * much of their value pays for the new order, and what is still owed on the earlier orders.
 */
function exchanged(i18n: I18n, order: OrderRecord, [first, ...others]: readonly MailedOrder[]): Block[] {
  if (first === undefined) return []
  const { entry, credit } = listExchanges(first).find((exchange) => exchange.order === order.id)!
  const then = getOrderAtRevision(first, entry + 1)
  const isUnchanged = getLedger(first).balance === getLedger(then).balance
  const money = createMoneyFormat(i18n, order)
  const value = credit.total
  const offset = sumOffset(order)
  const returned = { number: first.number!, items: formatCredited(first, entry), amount: money(value) }
  const isPlain = offset === Math.min(value, order.total)
  return [
    ...paragraph(i18n.t('mail.placed.exchange', returned)),
    ...explainChange(i18n, then),
    ...paragraph(isPlain ? '' : i18n.t('mail.placed.offset', { amount: money(offset) })),
    ...earlierBalances(i18n, [isUnchanged ? first : then, ...others]),
  ]
}

/**
 * Like `forOrder`, but `compose` also gets a list of earlier orders. For an exchange order, that is the order
 * that it replaces, then the order that this one replaced, and so on. For any other order, the list is empty.
 */
export function withEarlierOrders(compose: typeof placed): MailRule['draft'] {
  return async (shop, event) => {
    const earlier: OrderRecord[] = []
    for (let next = event.order?.exchangeFor; next !== undefined; next = earlier.at(-1)!.exchangeFor) {
      const { order, stale } = await shop.node.orders.get(next.order)
      // Fail if the earlier order was read without a quorum, so that the email is retried later. On a lagging
      // node, the earlier order may not yet show the returned items that the email lists.
      if (stale) throw noPrimary('cannot read the original order of this exchange without a quorum')
      earlier.push(translateOrder(shop, order))
    }
    const divided = await Array.fromAsync(earlier, (order) => withDueRefund(shop, order))
    return await forOrder((_shop, order, number) => compose(shop, order, number, divided))(shop, event)
  }
}

function placed(
  shop: AppContext,
  order: OrderRecord,
  number: string,
  earlier: readonly OrderRecord[],
): Content {
  const { i18n, node } = shop
  const now = getCurrentState(order)
  // A confirmation that is sent late, or again, announces no parcel for an order that was called off since.
  const isComing = hasParcel(order) && now.status !== 'cancelled' && !isWithdrawn(now)
  const delivery = isComing ? (isPickup(order) ? 'pickup' : 'text') : 'noParcel'
  // An order that is still unpaid is not prepared, even if its customer is not asked to pay.
  const unpaid = getAmountToPay(now) > 0 ? 'unpaid' : 'noParcel'
  return {
    ...opening(i18n, 'placed', { number }),
    intro: i18n.t(`mail.placed.${node.payments.isAwaited(now) ? unpaid : delivery}`, { number }),
    blocks: [
      ...exchanged(i18n, order, earlier),
      ...paragraph(describeDelay(shop, order)),
      ...nextSteps(shop, order),
      ...orderSummary(shop, order),
      ...orderDetails(shop, order),
      ...paragraph(isLinkable(order) ? i18n.t('mail.placed.address') : ''),
    ],
    appendix: listLegalTexts(shop, order.contact),
  }
}

/**
 * Returns the paragraphs that say what happens to the money when an exchange order is canceled. The part that
 * the returned items paid for goes back to the original order.
 */
function exchangeCancelled(i18n: I18n, order: OrderRecord, { number }: { readonly number: string }): Block[] {
  const money = createMoneyFormat(i18n, order)
  const offset = sumOffset(order)
  const paidHere = hasHold(order, 'disputed') ? 0 : -getLedger(order).balance - offset
  const outcome = isUndoneExchange(order)
    ? i18n.t('mail.cancelled.kept', { number })
    : offset > 0
      ? i18n.t('mail.cancelled.returned', { number, amount: money(offset) })
      : ''
  return [outcome, paidHere > 0 ? i18n.t('mail.refundDue', { amount: money(paidHere) }) : ''].flatMap(
    paragraph,
  )
}

const expiryTexts = { withdrawn: 'asked', unconfirmed: 'text', failed: 'failed', unpaid: 'expired' } as const

const cancelled: Compose = (shop, order: MailedOrder, number) => {
  const { i18n } = shop
  const { kind, by, index } = getLatest(order)
  // A refund or a credit can cancel the order too, and then gets the same text as a cancellation by staff.
  const reason =
    kind === 'expired' ? expiryTexts[explainExpiry(shop, order)] : by === 'user' ? 'asked' : 'text'
  const { lines } = getCurrent({ ...order, ...getOrderAtRevision(order, index) })
  // Open gift cards get their share back at once, and the section about that refund says what is still due.
  // Money has then moved, so the order has no `dueRefund`.
  const hasCardRefund = !order.dueRefund && listCardShares([order]).some(({ amount }) => amount > 0)
  const owesRefund = hasCardRefund ? [] : refundDue(i18n, order)
  const owesNothing = paragraph(getLedger(order).paid === 0 ? i18n.t('mail.cancelled.unpaid') : '')
  return {
    ...opening(i18n, 'cancelled', { number }),
    intro: i18n.t(`mail.cancelled.${reason}`, { number }),
    blocks: [
      ...(order.exchangeFor ? exchangeCancelled(i18n, order, order.exchangeFor) : owesRefund),
      ...owesNothing,
      ...orderLink(shop, order, 'button'),
      ...section(i18n.t('mail.cancelled.items'), quantities(shop, lines)),
    ],
  }
}

/**
 * Drafts the email about a failed refund. It is not sent if another refund has returned the money since, such
 * as one that settled a dispute.
 */
const draftRefundFailed: MailRule['draft'] = async (shop, event) => {
  if (event.order === undefined) return null
  const order = await loadOrder(shop, event.order.id)
  const { balance, refunding } = getLedger(order)
  const isSettled = balance >= 0 || refunding + sumFailedRefunds(order) === 0
  const draft = await forOrder(reportLatest)(shop, event)
  return draft && isSettled && getRevision(order) > getRevision(event.order)
    ? { ...draft, isObsolete: true }
    : draft
}

function refused(shop: AppContext, order: OrderRecord): Content {
  const { i18n, shopUrl, branding } = shop
  const { reason = 'cart-changed', lines } = withLineMetadata(order)
  return {
    subject: i18n.t('mail.refused.subject', { shop: branding.brand.name }),
    title: i18n.t('mail.refused.title'),
    intro: i18n.t(`order.because.${reason}`),
    blocks: [
      ...listRefusalDetails(i18n, order).flatMap(paragraph),
      ...paragraph(i18n.t('mail.refused.text')),
      button(i18n.t('cart.show'), shopUrl + i18n.toPath('/cart')),
      ...section(i18n.t('checkout.summary'), quantities(shop, lines)),
    ],
  }
}

/** Returns only the entries of a line's metadata that are valid values of declared fields, and have no link. */
function keepDeclared(shop: AppContext, metadata: Metadata): Metadata {
  const fields = listFields(shop, 'line')
  return Object.fromEntries(
    Object.entries(metadata).filter(([key, value]) => {
      const field = fields.find((one) => one.key === key)
      return field?.check(shop.i18n, value) === null && (field.checksLinks === true || !hasLink(value))
    }),
  )
}

/**
 * Removes the text that the shopper typed at checkout, for the emails about an unpaid order. Anybody can
 * place such an order with somebody else's email address, and could otherwise use the shop to send spam.
 *
 * A declared field of an order line, such as an engraving, is the exception, because buyers proofread it before
 * they pay. It is removed only if it contains a link that its field does not allow.
 */
function omitTypedText(shop: AppContext, order: OrderRecord): OrderRecord {
  const rest = { ...order }
  for (const field of orderDetailFields) delete rest[field]
  rest.metadata = omitFreeText(shop, order.metadata)
  rest.lineMetadata = order.lineMetadata?.map((metadata) => metadata && keepDeclared(shop, metadata))
  return order.contact === undefined ? rest : { ...rest, contact: {} }
}

function adminButton({ i18n, adminUrl }: AppContext, { id }: OrderRecord): Block {
  return button(i18n.t('mail.merchant.open'), `${adminUrl}/admin/orders/${id}`)
}

/**
 * Drafts the email that tells the merchant about a new order. It links to the admin, which needs a login, and
 * not to the customer's signed order link, so forwarding the email gives nobody access.
 */
function describeNewOrder(shop: AppContext, { order }: ShopEvent): MailDraft | null {
  if (order === undefined || isByStaff(order)) return null
  const { i18n, node } = shop
  const { contact = {}, total, currency } = order
  const values = { number: order.number ?? '', total: i18n.money(total, currency) }
  const confirmBy = getConfirmationDeadline(order)
  const customer = [contact.name, formatEmail(contact.email ?? ''), contact.phone].filter(Boolean).join('\n')
  return {
    customer: contact.email,
    subject: i18n.t('mail.merchant.orderSubject', values),
    title: i18n.t('mail.merchant.orderTitle', values),
    intro: i18n.t(`mail.merchant.${node.payments.isAwaited(order) ? 'orderUnpaid' : 'orderText'}`, values),
    blocks: [
      ...paragraph(
        confirmBy ? i18n.t('mail.merchant.orderConfirm', { time: formatZonedTime(i18n, confirmBy) }) : '',
      ),
      adminButton(shop, order),
      ...orderSummary(shop, order),
      ...section(i18n.t('mail.merchant.customer'), paragraph(customer)),
      ...orderDetails(shop, order),
    ],
  }
}

/**
 * Drafts the email that tells the merchant that a customer has asked to cancel an order, so that the parcel
 * can be stopped if it has not left.
 */
function describeCancellationRequest(shop: AppContext, { order }: ShopEvent): MailDraft | null {
  const { i18n } = shop
  if (order === undefined) return null
  const title = i18n.t('mail.merchant.cancelTitle', { number: order.number ?? '' })
  return {
    customer: order.contact?.email,
    subject: title,
    title,
    intro: i18n.t(order.exchangeFor ? 'mail.merchant.cancelExchange' : 'mail.merchant.cancelText'),
    blocks: [adminButton(shop, order)],
  }
}

/** Adds the order's current state, if money was due at the event and the order has changed since. */
async function withCurrentState({ node }: AppContext, order: OrderRecord): Promise<MailedOrder> {
  if (!isUnpaid(order)) return order
  const { order: now, stale } = await node.orders.get(order.id)
  // Fail if the order was read without a quorum, so that the email is retried later. A lagging node may lack
  // the payment.
  if (stale) throw noPrimary('cannot tell without a quorum whether the order has been paid')
  return getRevision(now) > getRevision(order) ? { ...order, now } : order
}

/** Adds where a due refund goes, unless money has moved since the event. A later email then reports that. */
async function withDueRefund(shop: AppContext, order: MailedOrder): Promise<MailedOrder> {
  if (getLedger(order).balance >= 0 || !mayHaveCards(order)) return order
  const { order: now } = await shop.node.orders.get(order.id)
  return sumHeld([now]) === sumHeld([order])
    ? { ...order, dueRefund: await loadDueRefund(shop, order) }
    : order
}

/**
 * Returns a function that drafts the customer's email for an order event. `ifPlaced` composes the email for
 * an order that was placed.
 *
 * `ifRefused` composes it for an order that was refused late. That happens if the checkout responds while the
 * order is still pending, and the cluster then refuses it, so the shopper has not seen the refusal.
 */
export function forOrder(ifPlaced: Compose, ifRefused?: typeof refused): MailRule['draft'] {
  return async (shop, { order: record }) => {
    if (record === undefined) return null
    const isPaid = getLedger(record).paid > 0 && isPaidOrShipped(record)
    const shown = isPaid || isByStaff(record) ? record : omitTypedText(shop, record)
    const order = await withDueRefund(shop, await withCurrentState(shop, translateOrder(shop, shown)))
    const { isRefusedLate, number } = order
    const content = isRefusedLate ? ifRefused?.(shop, order) : number && ifPlaced(shop, order, number)
    return content ? { ...content, customer: record.contact?.email } : null
  }
}

/** The emails about an order. */
export const orderMails: readonly MailRule[] = [
  { on: 'order.placed', to: 'merchant', draft: describeNewOrder },
  { on: 'order.cancellation-requested', to: 'merchant', draft: describeCancellationRequest },
  { on: 'order.placed', to: 'customer', draft: withEarlierOrders(placed) },
  { on: 'order.cancelled', to: 'customer', draft: forOrder(cancelled) },
  { on: 'order.payment-failed', to: 'customer', draft: forOrder(paymentFailed) },
  { on: 'order.refund-failed', to: 'customer', draft: draftRefundFailed },
  ...['paid', 'partially-shipped', 'shipped', 'changed', 'refunded', 'reopened'].map((name): MailRule => ({
    on: `order.${name}`,
    to: 'customer',
    // Report the latest event only under its own name, so that it is not reported twice. For example,
    // `order.paid` also follows a reopening, and `order.changed` also fires when a delayed payment begins.
    //
    // `order.changed` also triggers the email about a refusal that the shopper has not seen
    // (`isRefusedLate`). That email can't use `order.refused`, because at that event it is not yet known
    // whether the checkout's response will show the refusal.
    draft: forOrder(
      (shop, order, number) => (getPublishedName(order) === name ? reportLatest(shop, order, number) : null),
      refused,
    ),
  })),
]

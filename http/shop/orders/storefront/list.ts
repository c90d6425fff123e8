/** A shopper's orders: their list, and the recent ones on the account's page. */

import { html } from 'hono/html'
import type { Shopper } from '#http/core/auth/auth.ts'
import type { AppContext } from '#http/core/context.ts'
import { readQuery } from '#http/core/routes/input.ts'
import { bestEffort, type Visit } from '#http/core/routes/page.ts'
import { staleHeaders } from '#http/core/routes/response-schemas.ts'
import {
  buttonLink,
  nextPageLink,
  paragraph,
  quietNotice,
  smallText,
  strongText,
  textLink,
} from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { privateThumbnail } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { accountSections } from '#http/shop/accounts/slots.ts'
import { formatCurrentTotal } from '#http/shop/orders/actions.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { describeDueDay } from '#http/shop/orders/payment/on-invoice.ts'
import { awaitsOnlinePayment, createPaymentPath } from '#http/shop/orders/payment/provider.ts'
import { ordersQuery } from '#http/shop/orders/schemas.ts'
import { accountOrdersBlocks, shopperOrderRemarks } from '#http/shop/orders/slots.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getAmountToPay, hasFailedPayment } from '#node/shop/orders/ledger/due.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import { isSale, isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { isByStaff } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { isGuest } from '#util/ids.ts'
import { describeDelay, formatUnits, shippingMethodText, staleNotice, statusBadge } from './components.ts'
import { lookupForm } from './lookup.ts'
import { describeGoodsWait, findTrackingUrl } from './progress.ts'

/** How many of an order's items its card shows. */
const shownLinesMax = 3
/** How many orders the account's page shows, and how many it reads, because refused attempts are left out. */
const recentOrders = { shown: 3, read: 10 }

/**
 * Returns a warning for an unpaid order that appears in an account only because it has the account's email
 * address. Somebody else may have placed it. Returns '' for any other order.
 */
export function doubtText(i18n: I18n, order: OrderRecord): string {
  return order.isMatchedByEmail && !isByStaff(order) && isUnpaid(order) ? i18n.t('order.matchedByEmail') : ''
}

/** Returns what an order waits for. `others` are the remarks of other features. */
function listWaits(shop: AppContext, order: OrderRecord, others: readonly (string | undefined)[]): string[] {
  const { i18n, node } = shop
  const deadline = node.payments.listWays(order)[0]?.payBy
  const due = getAmountToPay(order)
  const texts = [
    doubtText(i18n, order),
    ...others,
    order.awaitsReturn && i18n.t('order.awaitsReturn'),
    order.exchangeFor && i18n.t('order.exchangeFor', { number: order.exchangeFor.number }),
    hasHold(order, 'withdrawn') && isSale(order.status) && i18n.t('withdraw.receiptTitle'),
    hasHold(order, 'cancellation-requested') && i18n.t('order.awaitsCancellation'),
    isInReview(order) && i18n.t('order.awaitsReview'),
    describeGoodsWait(shop, order) || (isSale(order.status) && describeDelay(shop, order)),
    due > 0 && hasFailedPayment(order) && i18n.t('order.payment-failed'),
    due > 0 &&
      (node.payments.isAwaited(order) || order.paymentMethod === 'bank-transfer') &&
      i18n.t(order.isPaymentProcessing ? 'order.awaitsBank' : 'order.awaitsPayment'),
    due > 0 &&
      due !== getCurrent(order).total &&
      i18n.labeled(i18n.t('pay.due'), i18n.money(due, order.currency)),
    due > 0 && describeDueDay(i18n, order),
    deadline && i18n.t('order.payBy', { time: i18n.time(deadline) }),
  ]
  return texts.filter((text): text is string => Boolean(text))
}

/** Renders the button for what the shopper can do next, if that is one click. */
function actionLink(shop: AppContext, order: OrderRecord, hasRemarks: boolean): Html | '' {
  const { i18n } = shop
  if (!order.isMatchedByEmail && awaitsOnlinePayment(shop, order))
    return buttonLink(createPaymentPath(shop, order), i18n.t('pay.now'))
  // A remark such as an open return shows that the parcel has arrived.
  const tracking = hasRemarks || order.awaitsReturn ? null : findTrackingUrl(shop, order)
  return tracking === null ? '' : buttonLink(tracking, i18n.t('order.track'), 'secondary')
}

function orderCard(shop: AppContext, order: OrderRecord, others: readonly (string | undefined)[]): Html {
  const { i18n, node } = shop
  const { id, number, createdAt } = order
  const translated = translateOrder(shop, order)
  const kept = getCurrent(translated).lines
  // If all items were refunded or exchanged, show what was ordered.
  const lines = kept.length > 0 ? kept : translated.lines
  const shown = lines.slice(0, shownLinesMax)
  const more =
    lines.length > shown.length ? i18n.t('orders.more', { count: lines.length - shown.length }) : ''
  const title = number === null ? i18n.t('order.title') : i18n.t('order.titleNumber', { number })
  const facts = [i18n.day(createdAt), isSale(order.status) && shippingMethodText(i18n, order)]
  return html`<li class="panel">
    <div class="spread">
      <span>${strongText(textLink(`/orders/${id}`, title))} ${statusBadge(i18n, order)}</span>
      <span class="nowrap">${lines.length > 0 && formatCurrentTotal(i18n, order)}</span>
    </div>
    ${listWaits(shop, order, others).map((text) => html`<div>${text}</div>`)}
    ${smallText(facts.filter(Boolean).join(' · '), 'subline')}
    <div class="row">
      <span class="chips"
        >${shown.map(({ variant }) => privateThumbnail(node.catalog.variant(variant)?.image))}</span
      >
      ${smallText(`${formatUnits(shown)} ${more}`, 'breakable')}
      ${actionLink(shop, order, others.some(Boolean))}
    </div>
  </li>`
}

/** Leaves out the attempts that the checkout has refused at once, because to the shopper they never were orders. */
function omitAttempts(orders: readonly OrderRecord[]): OrderRecord[] {
  return orders.filter(({ status, isRefusedLate }) => status !== 'refused' || isRefusedLate)
}

async function orderCards(shop: AppContext, orders: readonly OrderRecord[]): Promise<Html> {
  if (orders.length === 0) return await paragraph(shop.i18n.t('orders.none'))
  const remarks = await Promise.all(shopperOrderRemarks.list(shop).map(({ read }) => read(shop, orders)))
  const listRemarks = ({ id }: OrderRecord) => remarks.map((byOrder) => byOrder.get(id))
  return await html`<ul class="order-list plain-list">
    ${orders.map((order) => orderCard(shop, order, listRemarks(order)))}
  </ul>`
}

/** Renders a page of the shopper's orders. */
export async function ordersView({ shop, context }: Visit, { claims }: Shopper): Promise<View> {
  const { i18n } = shop
  const query = { user: claims.user, ...omitUndefined(readQuery(context, ordersQuery)) }
  const found = await shop.node.orders.list({ ...query, includesMatchedByEmail: true })
  const orders = omitAttempts(found.items)
  // Offer guests the order lookup, because orders that they placed on another device are not in this
  // session's list.
  const lookup = () =>
    orders.length > 0 ? paragraph(textLink('/find-order', i18n.t('find.other'))) : lookupForm(shop)
  const title = i18n.t('orders.title')
  const body = html`<div class="${orders.length === 0 && isGuest(claims.user) ? 'narrow' : 'order'}">
    <h1>${title}</h1>
    ${staleNotice(i18n, found)} ${await orderCards(shop, orders)}
    ${nextPageLink('/orders', {}, found.next, i18n.t('catalog.next'))}
    ${isGuest(claims.user) ? lookup() : await accountOrdersBlocks.render(shop, claims.user)}
  </div>`
  return { title, body, headers: staleHeaders(found) }
}

/** The latest orders on an account's page. If they can't be read, the rest of that page still works. */
export const recentOrdersSection = accountSections.fill({
  async render(shop, user) {
    const { i18n, node } = shop
    const query = { user, limit: recentOrders.read, includesMatchedByEmail: true } as const
    const found = await bestEffort(node.orders.list(query), 5_000)
    const orders = omitAttempts(found?.items ?? []).slice(0, recentOrders.shown)
    const list =
      found === null
        ? quietNotice(i18n.t('orders.unavailable'))
        : [staleNotice(i18n, found), await orderCards(shop, orders)]
    return [
      html`<h2>${i18n.t('orders.recent')}</h2>`,
      list,
      found?.items.length === 0 ? paragraph(buttonLink('/', i18n.t('cart.look'))) : '',
      paragraph(textLink('/orders', i18n.t('order.all'))),
    ]
  },
})

import { html, raw } from 'hono/html'
import type { Shopper } from '#http/core/auth/auth.ts'
import type { AppContext } from '#http/core/context.ts'
import { readLink } from '#http/core/routes/link-tokens.ts'
import { bestEffort, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { staleHeaders } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import {
  alert,
  buttonLink,
  factList,
  hiddenWithKey,
  notice,
  paragraph,
  secondaryButton,
  strongText,
  textLink,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { addressDefaults } from '#http/shop/accounts/slots.ts'
import { savedAddresses } from '#http/shop/accounts/storefront/prefill.ts'
import { addressLines } from '#http/shop/addresses/address.ts'
import { requireOrder } from '#http/shop/orders/actions.ts'
import { renderInOrderLanguage } from '#http/shop/orders/language.ts'
import { orderFieldsHtml } from '#http/shop/orders/metadata.ts'
import { getOrderLinks } from '#http/shop/orders/order-links.ts'
import { describeCardReturn, listCardRows } from '#http/shop/orders/payment/gift-cards.ts'
import { paymentNotice } from '#http/shop/orders/payment/notices.ts'
import { awaitsOnlinePayment, findWayToPay } from '#http/shop/orders/payment/provider.ts'
import {
  shopperOrderDocuments,
  shopperOrderBlocks,
  shopperOrderViews,
  shopperOrderNotices,
  shopperOrderTasks,
  type ShopperOrder,
  type ShopperTasks,
} from '#http/shop/orders/slots.ts'
import { toFact } from '#http/shop/quotes/totals.ts'
import { getAmountToPay, hasFailedPayment, isResumable } from '#node/shop/orders/ledger/due.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { sumCardPayments, sumCards, isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import { getLedger, isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasParcel, isPickup, needsConsentToCancel } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { notFound } from '#util/errors.ts'
import { isGuest, parseOrderId } from '#util/ids.ts'
import { openLinkedOrder, openOwnOrder, orderPath, withoutReferrer, type OrderAccess } from './access.ts'
import { orderContact, staleNotice, statusNotice, headline, orderContents } from './components.ts'
import { orderTimeline } from './history.ts'
import { doubtText, ordersView } from './list.ts'
import { lookupForm, lookupPages } from './lookup.ts'
import { describeGoodsWait, findTrackingUrl, listUpcoming } from './progress.ts'

/** Who is looking: the shopper with or without an account, or the holder of a link. */
type Viewer = 'account' | 'guest' | 'link'

/**
 * How many times the order page polls for a payment before it gives up: five minutes at one poll every 2
 * seconds.
 */
const paymentPollsMax = 150

/** Returns the message that says what an order waits for before it is prepared. */
function nameFirstStep({ node }: AppContext, order: OrderRecord) {
  if (isCardPurchase(order)) return 'giftCard.next'
  if (order.status !== 'pending') return node.payments.isAwaited(order) ? 'order.nextPay' : 'order.nextPack'
  const isPrepaid =
    !order.isOnInvoice &&
    order.total > sumCards({ giftCards: order.pendingCards }) &&
    (node.payments.getMethod(order) ?? 'on-delivery') !== 'on-delivery'
  return isPrepaid ? 'order.nextPayPending' : 'order.nextPack'
}

function confirmation(shop: AppContext, access: OrderAccess, viewer: Viewer, paying: number): Html {
  const { i18n } = shop
  const { order } = access.found
  const { id, status, number, contact } = order
  const name = contact?.name
  const thanks = name === undefined ? i18n.t('order.thanksAll') : i18n.t('order.thanks', { name })
  const isAbandoned = paying === 0 && awaitsOnlinePayment(shop, order)
  const isPending = status === 'pending'
  const isMailed = (contact?.email ?? '') !== '' && shop.node.mail.isConfigured()
  const news = !hasParcel(order)
    ? isMailed
      ? 'order.nextConfirm'
      : null
    : (`order.${isMailed ? 'nextMail' : 'nextShip'}${isPickup(order) ? 'Pickup' : ''}` as const)
  const register = textLink(`/register?next=/orders/${id}`, i18n.t('order.registerLink'))
  const arrival = isPending
    ? i18n.t('order.arriving')
    : i18n.write('order.arrived', { number: strongText(number) })
  const registerOffer =
    viewer === 'guest' && paragraph(i18n.write('order.register', { link: register }), 'notice no-print')
  return html`<h1>${isAbandoned ? i18n.t('pay.openTitle') : thanks}</h1>
    <p role="status">${arrival}</p>
    ${statusNotice(shop, order)} ${paymentNotice(shop, order, access, paying > 0)}
    <h2>${i18n.t('order.next')}</h2>
    <ol>
      <li>${i18n.t(nameFirstStep(shop, order))}</li>
      ${news && html`<li>${i18n.t(news)}</li>`}
      ${isPending ? '' : html`<li>${i18n.t(viewer === 'account' ? 'order.nextList' : 'order.nextFind')}</li>`}
    </ol>
    ${registerOffer}`
}

/** Renders the top of the page of an order whose last payment has failed. */
function paymentFailure(shop: AppContext, access: OrderAccess): Html {
  const { i18n } = shop
  const { order } = access.found
  // The notice about the payment names a failure that the order has recorded.
  return html`<h1>${i18n.t('pay.declinedTitle')}</h1>
    ${!hasFailedPayment(order) && alert(i18n.t('pay.declined'))}
    ${paragraph(i18n.write('order.arrived', { number: strongText(order.number) }))}
    ${statusNotice(shop, order)} ${paymentNotice(shop, order, access)}`
}

/**
 * Renders the form that cancels an order. The shopper must first open a `<details>` element, as a
 * confirmation.
 */
function cancelForm(i18n: I18n, order: OrderRecord): Html {
  const { id, exchangeFor } = order
  const isRequest = needsConsentToCancel(order)
  const request = i18n.t(exchangeFor ? 'order.cancelExchange' : 'order.cancelPacked')
  const isRestored = isResumable(order) && !order.isMatchedByEmail
  const outcome = isRestored
    ? i18n.t('order.cancelBack')
    : getLedger(order).paid === sumCardPayments(order)
      ? ''
      : i18n.t('order.cancelPaid')
  return html`<details class="confirm">
    <summary role="button" class="secondary outline">${i18n.t('order.cancel')}</summary>
    <form method="post" action="/orders/${id}/cancel">
      ${paragraph(isRequest ? request : `${i18n.t('order.cancelAsk')} ${outcome} ${describeCardReturn(i18n, order)}`)}
      ${secondaryButton(i18n.t(isRequest ? 'order.cancelRequest' : 'order.cancelDo'))}
    </form>
  </details>`
}

/**
 * Returns the htmx attributes that reload the order every 2 seconds while it is pending or its payment is
 * awaited. Otherwise returns none, because `hx-get` without a trigger would fire on every click.
 */
function pollingAttributes({ shop, context }: Visit, access: OrderAccess, isNew: boolean, paying: number) {
  const { order } = access.found
  const isReturning = paying > 0 && paying < paymentPollsMax && !order.isPaymentProcessing
  const isAwaited = isReturning && findWayToPay(shop, order) !== null
  if (order.status !== 'pending' && !isAwaited) return ''
  const next = paying > 0 ? { paying: `${paying + 1}`, from: context.req.query('from') ?? '' } : {}
  const cancel = context.req.query('cancel') ?? ''
  const path = orderPath(access, '', { new: isNew ? 'true' : '', cancel, ...next })
  return html`hx-get="${path}" hx-trigger="every 2s"`
}

function isOpen({ status }: OrderRecord): boolean {
  return status === 'pending' || isOpenStatus(status)
}

/**
 * Renders what the visitor can do with an order: the `next` action, which is the page's only main button, and the
 * `others`. A payment or a feature's task takes precedence, and has its button in its own card. Otherwise the next
 * action is to track the parcel, and after that to order again.
 */
function actionsHtml(shop: AppContext, shown: ShopperOrder, tasks: readonly ShopperTasks[]) {
  const { i18n, node } = shop
  const { found, link, isConfirmation } = shown
  const { order } = found
  const mustPay =
    getAmountToPay(order) > 0 && (node.payments.isAwaited(order) || awaitsOnlinePayment(shop, order))
  const isBusy = mustPay || tasks.some(({ hasNextAction }) => hasNextAction)
  const tracking = isBusy ? null : findTrackingUrl(shop, order)
  const isOver = !isBusy && tracking === null && listUpcoming(shop, order).length === 0 && !isOpen(order)
  const again =
    link === null && order.number !== null && !isConfirmation
      ? buttonForm(
          `/orders/${order.id}/again`,
          i18n.t('order.again'),
          isOver ? '' : 'secondary',
          hiddenWithKey(),
        )
      : ''
  const canCancel =
    link === null &&
    isOpen(order) &&
    !isInReview(order) &&
    !hasShipment(order) &&
    !hasHold(order, 'cancellation-requested')
  return {
    next: tracking === null ? (isOver ? again : '') : buttonLink(tracking, i18n.t('order.track')),
    others: [
      ...tasks.map(({ actions }) => actions),
      isOver ? '' : again,
      canCancel ? cancelForm(i18n, order) : '',
    ],
  }
}

/** Renders what other features add to an order's page. The holder of a payment link gets none of it. */
async function renderSlots(shop: AppContext, shown: ShopperOrder) {
  if (shown.link?.scope === 'payment') return { tasks: [] }
  const [tasks, notices, documents, blocks] = await Promise.all([
    Promise.all(shopperOrderTasks.list(shop).map(({ read }) => read(shop, shown))),
    shopperOrderNotices.render(shop, shown),
    shopperOrderDocuments.render(shop, shown),
    shopperOrderBlocks.render(shop, shown),
  ])
  return { tasks, notices, documents, blocks }
}

/**
 * Handles a shopper's return from a payment provider's page, and asks the provider for the payment's state in
 * the background. In the result, `paying` counts how often the page has loaded since the return. It is 0 if
 * the shopper did not come from a provider, or if the payment has failed or expired.
 */
async function readReturn(shop: AppContext, order: OrderRecord, query: FormValues) {
  const { gateways } = shop.node
  const paying = Number(/^\d{1,4}$/.exec(query['paying'] ?? '')?.[0] ?? 0)
  if (!('paying' in query) || findWayToPay(shop, order) === null) return { paying, isDeclined: false }
  gateways.refresh(order.id)
  const record = await bestEffort(gateways.find(order.id))
  const status = record?.sessions.at(-1)?.status
  return {
    paying: status === 'failed' || status === 'expired' ? 0 : paying,
    isDeclined: status === 'failed',
  }
}

/** Renders what **Cancel order** has done with an unpaid order's items and gift cards. `restored` is `all` or `some`. */
function restoredNotice(i18n: I18n, order: OrderRecord, { restored, from }: FormValues) {
  if (order.status !== 'cancelled' || restored === undefined) return ''
  // An order has no codes of its cards, so they can't be put back into the cart.
  const cards = listCardRows(i18n, order, findLatest(order, 'refunded')?.giftCards).map(toFact)
  const items = i18n.t(restored === 'all' ? 'order.cancelledBack' : 'order.cancelledSome')
  const next =
    from === 'checkout'
      ? buttonLink('/checkout', i18n.t('cart.checkout'))
      : buttonLink('/cart', i18n.t('cart.show'))
  return html`<div class="notice" role="status">
    ${paragraph(`${i18n.t('order.cancelDone')} ${items}`)}
    ${cards.length > 0 && [paragraph(i18n.t('order.cancelledCards')), factList('totals', cards)]}
    ${paragraph(next)}
  </div>`
}

/**
 * Renders that a cancellation was not confirmed, for as long as the order stands. `?cancel=failed` is in the
 * page's URL, so that the warning outlasts a reload, and the placement of a pending order.
 */
function notCancelledNotice(i18n: I18n, order: OrderRecord, { cancel }: FormValues): Html | '' {
  const stands = (isOpen(order) || isSale(order.status)) && !hasHold(order, 'cancellation-requested')
  if (cancel !== 'failed' || !stands) return ''
  return alert(i18n.t(isOpen(order) && !hasShipment(order) ? 'order.cancelFailed' : 'order.cancelLate'))
}

/** Renders an order's page. `message` says why the visitor's last action has failed. */
export async function orderView(visit: Visit, access: OrderAccess, message?: string) {
  const { shop, context, shopper } = visit
  const { i18n } = shop
  const { found, link } = access
  const { order } = found
  const { number, status } = order
  const owner = link === null ? shopper : null
  const viewer = owner === null ? 'link' : isGuest(owner.claims.user) ? 'guest' : 'account'
  const query = getQueryValues(context)
  const { paying, isDeclined } = await readReturn(shop, order, query)
  // Once money has arrived, show the "thank you" confirmation only on the return from the payment page. Its
  // URL stays in the browser's history, and opening it later should show the normal order page.
  const isPaidEarlier = getLedger(order).paid > sumCardPayments(order) && paying === 0
  const isNew =
    query['new'] === 'true' &&
    (isOpen(order) || (status === 'shipped' && !hasParcel(order))) &&
    !isPaidEarlier &&
    !isDeclined &&
    !hasHold(order, 'withdrawn') &&
    !hasFailedPayment(order)
  const shown = { ...access, isConfirmation: isNew }
  const { tasks, notices, documents, blocks } = await renderSlots(shop, shown)
  const { next, others } = actionsHtml(shop, shown, tasks)
  const wait = describeGoodsWait(shop, order)
  const doubt = doubtText(i18n, order)

  const head = isNew
    ? confirmation(shop, access, viewer, paying)
    : isDeclined || (isOpen(order) && hasFailedPayment(order) && getAmountToPay(order) > 0)
      ? paymentFailure(shop, access)
      : html`${headline(shop, order)} ${wait && paragraph(wait)} ${restoredNotice(i18n, order, query)}
        ${paymentNotice(shop, order, access, paying > 0)}`
  const back =
    link === null && !isNew ? textLink('/orders', i18n.t('order.all')) : textLink('/', i18n.t('cart.look'))
  // Keep the message outside of the section, which is replaced whenever the page polls.
  const body = html`${alert(message ?? null)}
    <section
      id="order"
      class="order order-columns"
      data-status="${status}"
      ${raw(isNew ? 'data-new="true"' : '')}
      ${pollingAttributes(visit, access, isNew, paying)}
      hx-select="#order"
      hx-swap="outerMorph"
    >
      <div>
        ${staleNotice(i18n, found)} ${notCancelledNotice(i18n, order, query)} ${doubt && notice(doubt)}
        ${head} ${tasks.map(({ cards }) => cards)} ${notices}
        <div class="toolbar order-actions no-print">${next}${others}</div>
        ${isNew ? '' : orderTimeline(i18n, order, listUpcoming(shop, order))}
      </div>
      <div class="order-contents">${orderContents(shop, order)}</div>
      <div>
        ${orderContact(i18n, order)}${orderFieldsHtml(shop, order)}
        ${owner && !order.isMatchedByEmail && (await saveAddressLink(shop, owner, order))} ${documents}
        ${blocks} ${paragraph(back, 'no-print')}
      </div>
    </section>`
  const title = number ?? i18n.t('order.title')
  const view = withoutReferrer(access, { title, body, headers: staleHeaders(found) })
  const arrival = { isNew: isNew && link === null, isBackFromPaying: paying > 0 }
  return shopperOrderViews
    .list(shop)
    .reduce((extended, { extend }) => extend(shop, extended, order, arrival), view)
}

function orderPage(visit: Visit, access: OrderAccess): Promise<Response> {
  return renderInOrderLanguage(visit, access.found.order, (localized) => orderView(localized, access))
}

/** Renders the offer to save an order's address, unless the address book has it. */
async function saveAddressLink(shop: AppContext, shopper: Shopper, { id, contact }: OrderRecord) {
  if (isGuest(shopper.claims.user) || contact?.address === undefined || contact.country === undefined)
    return ''
  const lines = addressLines(shop.i18n, contact).join('\n')
  const saved = await savedAddresses(shop, shopper)
  if (saved.some((address) => addressLines(shop.i18n, address).join('\n') === lines)) return ''
  return await paragraph(textLink(`/account/addresses/new?order=${id}`, shop.i18n.t('order.saveAddress')))
}

/** Fills in a new saved address from the order that `?order=` names, if the account has placed it. */
export const addressOfOrder = addressDefaults.fill({
  async find({ shop, context, user }) {
    const id = context.req.query('order')
    const found = id === undefined ? null : await requireOrder(shop, user, parseOrderId(id))
    return found?.order.isMatchedByEmail ? undefined : found?.order.contact
  },
})

/** Renders the page for a visitor without a session: a login link and the form to look up a guest's order. */
function anonymousView({ shop, context }: Visit, message: string | null = null): View {
  const { i18n } = shop
  const href = `/login${toQueryString({ next: context.req.path })}`
  const link = textLink(href, i18n.t('orders.logOnLink'))
  const title = i18n.t('orders.title')
  const body = html`<div class="narrow">
    <h1>${title}</h1>
    ${alert(message)} ${paragraph(i18n.write('orders.logOn', { link }))} ${lookupForm(shop)}
  </div>`
  return { title, body }
}

/**
 * Shows the order. A shopper who returns from payment to `localhost` without a matching session is redirected
 * to `127.0.0.1`, or vice versa, because the two hosts have separate cookies.
 */
async function showOrder(visit: Visit): Promise<View | Response> {
  const { shop, context, shopper } = visit
  const query = context.req.query()
  const isFromCheckout = query['new'] === 'true' && !('paying' in query || 'switched' in query)
  const own = await openOwnOrder(visit, isFromCheckout)
  if (own !== null) return await orderPage(visit, own)
  const link = readLink(visit)
  const otherUrl = shop.node.payments.hasProvider
    ? getOrderLinks(shop).findOtherReturnUrl(context.req.url, link?.token)
    : null
  if (otherUrl !== null) return seeOther(shop, otherUrl)
  const linked = await openLinkedOrder(visit)
  if (linked !== null) return await orderPage(visit, linked)
  if (link !== null) return { ...anonymousView(visit, shop.i18n.t('order.linkExpired')), status: 404 }
  if (shopper === null) return anonymousView(visit)
  throw notFound('there is no such order')
}

/** The storefront pages for the order lookup and the shopper's orders. */
export const orderPages = [
  ...lookupPages,
  visitors.get('/orders', costs.orderList, async (visit) =>
    visit.shopper === null ? anonymousView(visit) : await ordersView(visit, visit.shopper),
  ),
  visitors.get('/orders/:id', { cost: costs.remote, hasLinkToken: true }, showOrder),
]

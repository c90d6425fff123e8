import { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathId } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { staleHeaders } from '#http/core/routes/response-schemas.ts'
import { breadcrumb, relativeTime } from '#http/core/ui/admin-components.ts'
import { actionMenu } from '#http/core/ui/admin-lists.ts'
import {
  alert,
  finePrint,
  paragraph,
  quietNotice,
  secondaryButton,
  smallText,
  table,
  textLink,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { formatEmail, toMailtoUrl } from '#http/core/ui/email.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import {
  type Content,
  type FormState,
  type FormValues,
  section,
  untitledSection,
} from '#http/core/ui/forms/fields.ts'
import { msg, nameLanguage, t, tLink } from '#http/core/ui/i18n/admin.ts'
import { rowThumbnail } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { buyerLines, vatIdWarning } from '#http/shop/addresses/billing.ts'
import { hasZipOfOtherState, isUnknown } from '#http/shop/addresses/validation.ts'
import { formatRelease } from '#http/shop/catalog/backorders.ts'
import { lineMetadataHtml } from '#http/shop/orders/metadata.ts'
import { loadPaymentRecord, mustAwaitDispute } from '#http/shop/orders/payment/refunds.ts'
import { canChange, toVisibleOrder } from '#http/shop/orders/permissions.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { isReadyToShip } from '#http/shop/orders/shipping/ready.ts'
import {
  orderActions,
  orderNotices,
  orderCards,
  orderCustomerCards,
  orderSideCards,
  customerPaths,
  type AdminOrder,
} from '#http/shop/orders/slots.ts'
import { hasSeparateBuyer } from '#http/shop/orders/storefront/components.ts'
import { formatReason } from '#http/shop/quotes/admin/tax-form.ts'
import { totalsHtml } from '#http/shop/quotes/totals.ts'
import { findCustomerTitle } from '#node/shop/orders/customer-texts.ts'
import { findErasure } from '#node/shop/orders/erased-customer.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { sumCardPayments } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getAmountDue, isOpenStatus, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countReturnable } from '#node/shop/orders/ledger/places.ts'
import { releasableHoldSchema, type OrderRecord } from '#node/shop/orders/order.ts'
import { countUnshipped, isPartiallyShipped } from '#node/shop/orders/shipments/fulfillment.ts'
import { findGiftPromotionTitle } from '#node/shop/orders/shipments/gifts.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { getReason } from '#node/shop/quotes/exemption.ts'
import { getBuyerExemption } from '#node/shop/quotes/quote.ts'
import type { OrderId } from '#util/ids.ts'
import { addressLink } from './address.ts'
import {
  addressHtml,
  describeFailure,
  explainNotPacked,
  type Failure,
  getAdminFormats,
  nameOrder,
  orderHref,
  readRevision,
  refusalMessages,
  releaseWarning,
  restockCheckbox,
  staleNotice,
  statusBadge,
  stepForm,
  titledLines,
  voidAnywayBox,
} from './components.ts'
import { isErased } from './erased.ts'
import { orderMetadataCard } from './fields.ts'
import { submitOrderForm } from './forms.ts'
import { historyHtml } from './history.ts'
import { holdCards, packingNotice } from './holds.ts'
import { disputedAdvice, paymentCard } from './payment.ts'
import { refundLinks } from './refund.ts'
import { returnCards } from './returns.ts'
import {
  parcelLeftCard,
  selectInStock,
  shipCard,
  shipmentCards,
  pickupCard,
  undeliverableNotice,
} from './shipments.ts'

/** Renders the price changes that caused an order to be refused, if any. */
function changesTable({ i18n, node }: AppContext, { changes = [], currency }: OrderRecord): Html | '' {
  if (changes.length === 0) return ''
  const rows = changes.map((change) => [
    withDetail(node.catalog.variantLabel(change.variant).title, change.sku),
    i18n.money(change.old, currency),
    change.new === null ? t('Unavailable') : i18n.money(change.new, currency),
  ])
  return untitledSection(table('list amounts', [t('Item'), t('Price at checkout'), t('Catalog price')], rows))
}

function itemsTable(shop: AppContext, order: OrderRecord): Html | '' {
  const { i18n, branding } = shop
  if (order.lines.length === 0) return changesTable(shop, order)
  const { currency } = order
  const { lines, quote } = getCurrent(order)
  const shipped = countReturnable(order)
  const unshipped = countUnshipped(order)
  const rows = lines.map((item) => {
    const { variant, title, quantity, unitPrice, backordered = 0, releaseDate, line } = item
    const sold = findCustomerTitle(order, item) ?? title
    const isShipped = item.requiresShipping !== false
    const isBackordered = backordered > 0 && unshipped[line]! > 0
    const progress = t('{shipped} shipped, {unshipped} to ship', {
      shipped: shipped[line]!,
      unshipped: unshipped[line]!,
    })
    return [
      rowThumbnail(shop.node.catalog.variant(variant)?.image),
      html`${title}${sold !== title && smallText(sold)}${smallText(item.sku)}${lineMetadataHtml(shop, order, line)}
      ${!isShipped && smallText(t('No shipping required'))}
      ${isBackordered && smallText(t('{count} on backorder when ordered', { count: backordered }))}
      ${item.isGift && smallText([t('Gift'), findGiftPromotionTitle(order, item)].filter(Boolean).join(' · '))}
      ${releaseDate && smallText(t('Pre-order, promised for {day}', { day: formatRelease(branding.admin, releaseDate) }))}
      ${releaseWarning(shop, shop.node.orders.findRelease(variant))}`,
      html`<span class="number">${quantity} × ${i18n.money(unitPrice, currency)}</span>
        ${isShipped && isPartiallyShipped(order) && smallText(progress)}`,
      i18n.money(unitPrice * quantity, currency),
    ]
  })
  const none = paragraph(branding.admin.t('order.noItems'))
  return untitledSection([
    rows.length === 0 ? none : table('list amounts lines order-lines', [], rows),
    html`<div class="order-totals">${totalsHtml(getAdminFormats(shop), quote, currency)}</div>`,
  ])
}

function buyerHtml({ i18n, branding: { admin } }: AppContext, order: OrderRecord): Html | '' {
  const { contact } = order
  if (contact === undefined || !hasSeparateBuyer(order)) return ''
  const lines = buyerLines(i18n, contact, admin.t('billing.vatId'))
  return html`<address>${titledLines(t('Billing address'), lines)}</address>
    ${vatIdWarning(admin, contact.vatId)}`
}

/** Renders why the buyer pays no tax, with the proof. Returns '' if the buyer is not exempt. */
function exemptionHtml({ quote }: OrderRecord): Html | '' {
  const exemption = getBuyerExemption(quote)
  if (exemption === undefined) return ''
  const lines = [formatReason(getReason(exemption)), exemption.note, exemption.proof].filter(
    (line): line is string => Boolean(line),
  )
  return paragraph(titledLines(t('No tax'), lines))
}

function customerCard(visit: AdminVisit, order: OrderRecord): Html {
  const { shop, staff } = visit
  const { contact, note, user, locale } = order
  const email = contact?.email
  const paths = customerPaths.list(shop).map(({ find }) => find(visit, order))
  const all = paths.find(Boolean) ?? `/admin/orders${toQueryString({ user, sort: 'newest' })}`
  const untaxed = tLink(
    'This place had no tax rate, so the order was not taxed. <a>Set tax rates</a>',
    '/admin/tax',
  )
  const unusualZip = t(
    'This ZIP code is unusual for the state. Check the address and the tax before you ship.',
  )
  const hasUnknownPlace = isUnknown(contact ?? {}, 'region') || isUnknown(contact ?? {}, 'postalCode')
  const unknownPlace = t('Souk does not know this region or postal code. Check the address and the tax.')
  const none = finePrint(t('This order has no contact details, or they were erased.'))
  const card = html`${contact === undefined ? none : html`<address>${addressHtml(shop, order)}</address>`}
  ${order.quote?.lacksTaxRate && warningNotice(untaxed)} ${hasUnknownPlace && warningNotice(unknownPlace)}
  ${hasZipOfOtherState(contact ?? {}) && quietNotice(unusualZip)}
  ${email !== undefined && paragraph(textLink(toMailtoUrl(email), formatEmail(email)))}
  ${contact?.phone !== undefined && paragraph(contact.phone)}
  ${locale && html`<p>${t('Language')}: ${nameLanguage(locale)}</p>`} ${buyerHtml(shop, order)}
  ${exemptionHtml(order)} ${note !== undefined && quietNotice(note)} ${addressLink(staff, order)}
  ${findErasure(order) !== 'done' && paragraph(textLink(all, t('View this customer’s orders')))}`
  return section(t('Customer'), card)
}

/**
 * Renders the question, when staff cancel an exchange order, whether the customer keeps the original
 * order's items. Neither answer is preselected, because the answer decides whether a refund is due.
 */
function returnQuestion(first: { readonly number: string }, state: FormState): Html {
  const answer = (value: string, label: string): Html =>
    html`<label class="check"
      ><input type="radio" name="voidsReturn" value="${value}" required />${label}</label
    >`
  return html`<fieldset>
    <legend>${t('Does the customer keep the items of order {number}?', first)}</legend>
    ${answer('true', t('Yes. The exchange is undone.'))}
    ${answer('false', t('No. They stay credited, and you refund them there.'))} ${voidAnywayBox(state)}
  </fieldset>`
}

function cancelForm(
  { shop, staff }: AdminVisit,
  { order, paymentRecord }: AdminOrder,
  state: FormState,
): Html | '' {
  if (!isOpenStatus(order.status) || hasShipment(order) || !canChange(staff, 'cancelled')) return ''
  const advice = mustAwaitDispute(order, paymentRecord)
    ? disputedAdvice
    : msg('You will need to refund the payment.')
  const fields = html`<p>
      ${t('The customer will see the order as canceled.')}
      ${getLedger(order).paid === sumCardPayments(order) || order.exchangeFor ? '' : t(advice)}
    </p>
    ${order.exchangeFor && returnQuestion(order.exchangeFor, state)} ${restockCheckbox({})}
    ${secondaryButton(t('Yes, cancel order'))}`
  return actionMenu(t('Cancel order'), [stepForm(shop, order, 'cancelled', fields)])
}

/**
 * Renders the secondary actions in the page's header, such as printing the packing slip, refunding and
 * canceling.
 */
function headActions(visit: AdminVisit, shown: AdminOrder, others: Content, state: FormState): Html {
  const { order } = shown
  const href = orderHref(order.id)
  const hasSlip = isOpenStatus(order.status) && explainNotPacked(order) === null
  const actions = [
    hasSlip
      ? html`<a role="button" class="secondary outline" href="${href}/slip" target="_blank"
          >${t('Packing slip')}</a
        >`
      : '',
    others,
    refundLinks(visit.staff, order),
    cancelForm(visit, shown, state),
  ]
  return html`<div class="toolbar order-actions">${actions}</div>`
}

function neighborLinks({ id }: OrderRecord): Html {
  const href = `${orderHref(id)}/neighbor?direction=`
  return html`<span class="neighbors">
    <a href="${href}previous" rel="prev">‹ ${t('Previous order')}</a>
    <a href="${href}next" rel="next">${t('Next order')} ›</a>
  </span>`
}

/**
 * Returns which card to show first as the next step: `payment` if a payment or refund is due, or else
 * `shipment` if the order can ship. An unpaid order that may ship anyway, such as with payment on delivery,
 * gets `shipment`.
 */
function findNextStep(
  { shop, staff }: AdminVisit,
  { order, paymentRecord }: AdminOrder,
): 'payment' | 'shipment' | null {
  if (hasHold(order, 'cancellation-requested')) return null
  const canShip = canChange(staff, 'shipped') && isReadyToShip(shop, order)
  const isRefundDue = order.payment === 'refund-due' && !mustAwaitDispute(order, paymentRecord)
  const isMoneyDue = isRefundDue || order.payment === 'repayment-due' || (getAmountDue(order) > 0 && !canShip)
  return isMoneyDue && canChange(staff, 'paid') ? 'payment' : canShip ? 'shipment' : null
}

function refusalNotice({ reason, unshippable, lines }: OrderRecord): Html | '' {
  if (reason === undefined) return ''
  const items = unshippable?.map((id) => lines.find(({ variant }) => variant === id)?.title).join(', ')
  const why = items
    ? t('The shipping classes of these items had no route for the order: {items}.', { items })
    : t(refusalMessages[reason])
  return quietNotice(`${why} ${t('The items are back in the cart.')}`)
}

function erasureNotice({ erasure }: OrderRecord): Html | '' {
  if (erasure === undefined) return ''
  return quietNotice(
    t(
      'This customer’s data will be erased once no goods or money have to move, and no return or dispute is open. Print what you need first. An invoice keeps the name and address for the retention period.',
    ),
  )
}

async function orderView(visit: AdminVisit, given?: FormValues, failure: Failure = {}) {
  const { shop, context, staff } = visit
  const { message = null, errors = {}, status = 200 } = failure
  const found = await shop.node.orders.get(pathOrder(context))
  const { order } = found

  const shown = { ...found, paymentRecord: await loadPaymentRecord(shop, order) }
  const [actions, notices, cards, customerCards, sideCards] = await Promise.all([
    orderActions.render(visit, shown),
    orderNotices.render(visit, shown),
    orderCards.render(visit, shown),
    orderCustomerCards.render(visit, shown),
    orderSideCards.render(visit, shown),
  ])
  const title = nameOrder(order)
  const typed = given ?? (context.req.query('ship') === 'in-stock' ? selectInStock(order) : {})
  const state = { typed, errors }
  const next = findNextStep(visit, shown)
  const steps = {
    shipment: await shipCard(visit, order, state, next === 'shipment'),
    payment: paymentCard(visit, order, state, shown.paymentRecord, next === 'payment'),
  }
  const mainCards = [
    itemsTable(shop, toVisibleOrder(staff, order)),
    ...returnCards(visit, order, state),
    await shipmentCards(visit, order, state, await isErased(shop, order)),
    ...Object.entries(steps).flatMap(([name, card]) => (name === next ? [] : [card])),
    parcelLeftCard(visit, order, state),
    cards,
    historyHtml(shop, order),
  ]
  const body = html`<div class="spread">
      ${breadcrumb('/admin/orders', t('Orders'))} ${neighborLinks(order)}
    </div>
    <header class="page-head">
      <h1>${title} ${statusBadge(shop, order)} ${smallText(relativeTime(shop, order.createdAt))}</h1>
      ${headActions(visit, shown, actions, state)}
    </header>
    ${staleNotice(found)} ${alert(message)} ${notices} ${packingNotice(shop, order)} ${refusalNotice(order)}
    ${undeliverableNotice(shop, order)} ${erasureNotice(order)}
    <div class="columns order-page">
      <div>
        <div class="first">
          ${holdCards(visit, order, 'ignoreLimits' in errors)} ${pickupCard(visit, order)}
          ${next !== null && steps[next]}
        </div>
        ${mainCards}
      </div>
      <div>
        <div class="first customer">${customerCard(visit, order)} ${customerCards}</div>
        ${orderMetadataCard(visit, order)} ${sideCards}
      </div>
    </div>`
  return { title, body, status, headers: staleHeaders(found) }
}

/** Responds to a form of the order's page. */
async function submit(visit: AdminVisit): Promise<View | Response> {
  const id = pathOrder(visit.context)
  const typed = await readForm(visit.context)
  const failure = await submitOrderForm(visit, id, typed)
  return failure === null ? seeOther(visit.shop, orderHref(id)) : await orderView(visit, typed, failure)
}

/**
 * Defines the POST route of a button on an order's page. It runs `act`, and redirects back to the order. If
 * `act` fails, it shows the order's page with the error.
 */
export function orderButtonPage(
  permission: Permission,
  path: string,
  act: (visit: AdminVisit, id: OrderId) => Promise<void>,
) {
  return adminPage(permission).post(`/admin/orders/:id/${path}`, async (visit) => {
    const id = pathOrder(visit.context)
    try {
      await act(visit, id)
      return seeOther(visit.shop, orderHref(id))
    } catch (error) {
      return await orderView(visit, {}, describeFailure(visit.shop, error))
    }
  })
}

/** The admin page of one order, and the route of its forms. */
export const adminOrderPages = [
  adminPage('orders:read').get('/admin/orders/:id', orderView),
  // This route requires only `orders:read`, because `submitOrderForm` checks the permission for the specific
  // change.
  adminPage('orders:read').post('/admin/orders/:id', submit),
  orderButtonPage('shipments:write', 'collect', async ({ shop, context, staff }, id) => {
    const revision = readRevision(shop, (await readForm(context))['revision'])
    await shop.node.orders.collect(id, { by: staff.name, revision })
  }),
  orderButtonPage('orders:write', 'confirm', ({ shop }, id) => shop.node.orders.confirm(id)),
  orderButtonPage('orders:write', 'holds/:hold/release', ({ shop, context }, id) =>
    shop.node.orders.releaseHold(
      id,
      pathId(context, 'hold', (raw) => releasableHoldSchema.parse(raw), 'hold'),
    ),
  ),
]

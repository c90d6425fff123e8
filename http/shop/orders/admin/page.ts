import { html } from 'hono/html'
import { z } from 'zod'
import { hasParcel, isPickup } from '../../../../node/shop/orders/fulfillment.ts'
import { isInReview } from '../../../../node/shop/orders/holds.ts'
import { countReturned, getDeadline, getQuote, isOpenStatus } from '../../../../node/shop/orders/ledger.ts'
import { orderStepSchema, referenceLengthMax, type OrderRecord } from '../../../../node/shop/orders/order.ts'
import { omitUndefined } from '../../../../node/util/id-schemas.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { check, computeCommandId } from '../../../core/routes/input.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { keyField } from '../../../core/routes/request-schemas.ts'
import { staleHeaders } from '../../../core/routes/response-schemas.ts'
import { breadcrumb, relativeTime } from '../../../core/ui/admin-components.ts'
import { alert, table } from '../../../core/ui/components.ts'
import { formatEmail, toMailtoUrl } from '../../../core/ui/email.ts'
import { toQueryString } from '../../../core/ui/format.ts'
import { section, hasErrors, type FormValues } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { buyerLines, hasBuyerDetails, vatIdWarning } from '../../addresses/billing.ts'
import { hasZipOfOtherState } from '../../addresses/validation.ts'
import { invoicesCard } from '../../invoices/admin/pages.ts'
import {
  countRefundable,
  disputeNotices,
  isStripeRefund,
  loadStripeRecord,
  stripeCard,
  toRefundReference,
} from '../../payments/admin/order-stripe.ts'
import { totalsHtml } from '../../quotes/totals.ts'
import { withdrawalNotices } from '../../withdrawals/admin.ts'
import { lineMetadataHtml, orderMetadataCard } from '../metadata.ts'
import { pathOrder } from '../schemas.ts'
import { parseRevision } from '../serializers.ts'
import { addressLink } from './address.ts'
import {
  addressHtml,
  statusBadge,
  isReadyToShip,
  formatOrderNumber,
  getAmountToCollect,
  orderHref,
  shipmentHtml,
  describeFailure,
  explainNotPacked,
  refusalMessages,
  restockCheckbox,
  type Failure,
  stepForm,
  staleNotice,
} from './components.ts'
import { historyHtml } from './history.ts'
import { holdCards } from './holds.ts'
import { paymentCard, readMoney } from './payment.ts'
import { refundLink, unassignedNotice } from './refund.ts'
import { carrierField, parseShipment } from './ship.ts'

const erasureNotice =
  'This customer’s data will be erased when the order is closed. Print the packing slip first. An invoice keeps the name and address for the retention period.'

/** Renders the price changes that caused an order to be refused, if any. */
function changesTable({ i18n, node }: AppContext, { changes = [], currency }: OrderRecord): Html | '' {
  if (changes.length === 0) return ''
  const rows = changes.map((change) => [
    html`${node.catalog.variantLabel(change.variant).title}<small>${change.sku}</small>`,
    i18n.money(change.old, currency),
    change.new === null ? 'Unavailable' : i18n.money(change.new, currency),
  ])
  return html`<section class="box">
    ${table('list amounts', ['Item', 'Price at checkout', 'Catalog price'], rows)}
  </section>`
}

function itemsTable(shop: AppContext, order: OrderRecord): Html | '' {
  const { i18n, branding } = shop
  const { lines, total, currency } = order
  if (lines.length === 0) return changesTable(shop, order)
  const returned = countReturned(order)
  const rows = lines.map(({ title, sku, quantity, unitPrice, requiresShipping, backordered }, line) => [
    html`${title}<small>${sku}</small>${lineMetadataHtml(order, line, 'staff')}
    ${requiresShipping === false ? html`<small>No shipping required</small>` : ''}
    ${backordered !== undefined && isOpenStatus(order.status) ? html`<small>${backordered} on backorder when ordered</small>` : ''}`,
    html`<span class="number">${quantity} × ${i18n.money(unitPrice, currency)}</span>
      ${returned[line] === 0 || order.status === 'cancelled' ? '' : html`<small>${returned[line]} returned</small>`}`,
    i18n.money(unitPrice * quantity, currency),
  ])
  // The admin's labels are English, and its numbers follow the shop's locale.
  const mixed = {
    t: branding.admin.t.bind(branding.admin),
    money: i18n.money.bind(i18n),
    percent: i18n.percent.bind(i18n),
  }
  return html`<section class="box">
    ${table('list amounts lines', [], rows)}
    <div class="order-totals">${totalsHtml(mixed, { ...getQuote(order), total }, currency)}</div>
    ${shipmentHtml(order)}
  </section>`
}

/** Renders the form for a merchant who provides a service before it is paid. */
function completionForm(shop: AppContext, order: OrderRecord): Html {
  const button = html`<button class="secondary needs-write">Complete without payment</button>`
  return section(
    'Nothing to ship',
    stepForm(shop, order, 'shipped', button),
    'The order is completed once it is paid.',
  )
}

function shipForm(shop: AppContext, order: OrderRecord, typed: FormValues): Html | '' {
  const { status, shipment } = order
  if (!isOpenStatus(order.status) && status !== 'shipped') return ''
  const isFirst = status !== 'shipped'
  if (!hasParcel(order)) return isFirst ? completionForm(shop, order) : ''
  if (isPickup(order) && !isFirst) return ''
  const isEarly = isFirst && shop.node.payments.isAwaited(order)
  const isHeld = isFirst && order.holds !== undefined && !isInReview(order)
  const verb = isPickup(order) ? 'Ready for pickup' : 'Ship'
  const action = isInReview(order) ? 'Record shipment' : isEarly ? `${verb} without payment` : verb
  const { carrier, tracking } = typed['status'] === 'shipped' ? typed : { ...shipment }
  const method = order.quote?.shippingMethod?.name
  const collect = isFirst ? getAmountToCollect(order) : 0
  const parcel = html`${carrierField(carrier)}
    <label
      >Tracking number <input name="tracking" value="${tracking ?? ''}" maxlength="100" autocomplete="off"
    /></label>`
  const fields = html`${isPickup(order) ? '' : parcel}
    ${isHeld ? html`<label><input type="checkbox" name="ignoreHolds" value="true" required /> Ship although it is on hold</label>` : ''}
    <button ${isReadyToShip(shop, order) ? '' : html`class="secondary"`}>
      ${isFirst ? action : 'Save'}
    </button>`
  return html`<section class="box ${isFirst ? 'needs-write' : ''}">
    <h2>${isPickup(order) ? 'Pickup' : isFirst ? 'Ship order' : 'Shipment'}</h2>
    ${method === undefined ? '' : html`<p>Shipping method: <strong>${method}</strong></p>`}
    ${collect === 0 ? '' : html`<p>Collect on delivery: <strong>${shop.i18n.money(collect, order.currency)}</strong></p>`}
    ${isEarly || getDeadline(order) !== null ? html`<p>This order has not been paid${order.payment === undefined ? '' : ' in full'}.</p>` : ''}
    ${stepForm(shop, order, 'shipped', fields)}
  </section>`
}

function buyerHtml({ i18n, branding: { admin } }: AppContext, { contact = {} }: OrderRecord): Html | '' {
  if (!hasBuyerDetails(contact)) return ''
  const lines = buyerLines(i18n, contact, admin.t('billing.vatId'))
  return html`<address><strong>Billing address</strong>${lines.map((line) => html`<br />${line}`)}</address>
    ${vatIdWarning(admin, contact.vatId)}`
}

function customerCard(shop: AppContext, order: OrderRecord): Html {
  const { contact, note, user } = order
  const email = contact?.email
  const all = toQueryString({ user, sort: 'newest' })
  const card = html`<address>${addressHtml(shop, order)}</address>
    ${order.quote?.lacksTaxRate ? html`<p class="notice warning">This place had no tax rate, so the order was not taxed. <a href="/admin/tax">Set tax rates</a></p>` : ''}
    ${hasZipOfOtherState(contact ?? {}) ? html`<p class="notice">This ZIP code is unusual for the state. Check the address and the tax before you ship.</p>` : ''}
    ${email === undefined ? '' : html`<p><a href="${toMailtoUrl(email)}">${formatEmail(email)}</a></p>`}
    ${contact?.phone === undefined ? '' : html`<p>${contact.phone}</p>`} ${buyerHtml(shop, order)}
    ${note === undefined ? '' : html`<p class="notice">${note}</p>`} ${addressLink(order)}
    <p><a href="/admin/orders${all}">View this customer’s orders</a></p>`
  return section('Customer', card)
}

function cancelForm(shop: AppContext, order: OrderRecord): Html | '' {
  if (!isOpenStatus(order.status)) return ''
  const fields = html`<p>
      The customer will see the order as canceled. This can’t be undone.
      ${order.payment === undefined ? '' : 'You will need to refund the payment.'}
    </p>
    ${restockCheckbox({})}
    <button class="secondary">Yes, cancel order</button>`
  return html`<details class="import">
    <summary role="button" class="secondary outline">Cancel order</summary>
    ${stepForm(shop, order, 'cancelled', fields)}
  </details>`
}

async function orderView({ shop, context }: AdminVisit, typed: FormValues = {}, failure: Failure = {}) {
  const { message = null, errors = {}, status = 200 } = failure
  const found = await shop.node.orders.get(pathOrder(context))
  const { order } = found
  const { id, reason, createdAt } = order
  const atStripe = await loadStripeRecord(shop, order)
  const title = `Order ${formatOrderNumber(order)}`
  const cards = [
    shipForm(shop, order, typed),
    paymentCard(shop, order, { typed, errors, optional: '' }, countRefundable(atStripe)),
  ]
  // The card for the next step comes first: payment if it is outstanding, else shipping.
  const isPaymentNext = isOpenStatus(order.status) && shop.node.payments.isAwaited(order)
  const slipHref = `${orderHref(id)}/slip`
  const slipLink = html`<a role="button" class="secondary outline" href="${slipHref}" target="_blank"
    >Packing slip</a
  >`
  const body = html`${breadcrumb('/admin/orders', 'Orders')}
    <header class="page-head">
      <h1>${title} ${statusBadge(shop, order)} <small>${relativeTime(shop, createdAt)}</small></h1>
      <div class="toolbar">
        ${explainNotPacked(order) === null ? slipLink : ''} ${refundLink(order)} ${cancelForm(shop, order)}
      </div>
    </header>
    ${staleNotice(found)} ${alert(message)} ${disputeNotices(shop, order, atStripe)}
    ${await withdrawalNotices(shop, order)} ${unassignedNotice(shop, order)}
    ${reason === undefined ? '' : html`<p class="notice">${refusalMessages[reason]} The items are back in the cart.</p>`}
    ${order.erasure === undefined ? '' : html`<p class="notice">${erasureNotice}</p>`}
    <div class="columns">
      <div>
        ${holdCards(shop, order)} ${itemsTable(shop, order)} ${stripeCard(shop, order, atStripe)}
        ${invoicesCard(shop, found)} ${historyHtml(shop, order)}
      </div>
      <div>
        ${isPaymentNext ? cards.toReversed() : cards} ${customerCard(shop, order)} ${orderMetadataCard(order)}
      </div>
    </div>`
  return { title, body, status, headers: staleHeaders(found) }
}

const formSchema = z.object({
  status: z.enum([...orderStepSchema.options, 'reopened']),
  /** The order's revision when the page was rendered, for optimistic concurrency control. */
  revision: z.coerce.number().pipe(z.int().min(0)).optional(),
  reference: z.string().trim().max(referenceLengthMax).default(''),
  amount: z.string().optional(),
  restock: z.stringbool().optional(),
  ignoreHolds: z.stringbool().optional(),
  key: keyField.default(''),
  carrier: z.string().default(''),
  tracking: z.string().default(''),
})

async function change(visit: AdminVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  const id = pathOrder(context)
  const typed = await readForm(context)
  const form = check(formSchema, typed, 'form')
  const { status: to, key, carrier, tracking, restock, ignoreHolds } = form
  const { orders, stripe } = shop.node
  const isMoney = to === 'paid' || to === 'refunded'
  const isAtStripe = to === 'refunded' && isStripeRefund((await orders.get(id)).order, typed)
  const reference = isAtStripe ? toRefundReference(typed) : form.reference || undefined
  const amount = isMoney && form.amount !== undefined ? readMoney(shop, form.amount, 1) : undefined
  const errors = {
    ...(typeof amount === 'string' ? { amount } : {}),
    ...(isMoney && reference === undefined ? { reference: 'Enter a reference.' } : {}),
  }
  if (typeof amount === 'string' || hasErrors(errors))
    return await orderView(visit, typed, { status: 400, errors })
  try {
    const shipment = to === 'shipped' ? parseShipment(carrier, tracking) : undefined
    const options = omitUndefined({ amount, restock, ignoreHolds })
    const content = [key, id, to, reference, shipment, ...Object.values(options)]
    const revision = parseRevision(shop, form.revision)
    const step = { to, by: staff.name, ...omitUndefined({ revision, reference, shipment }), ...options }
    const command = key === '' ? undefined : computeCommandId('order', content)
    await (to === 'refunded'
      ? stripe.refund(id, step, !isAtStripe, command)
      : orders.change(id, step, command))
    if (isAtStripe) await stripe.awaitRefunds(id)
    return seeOther(shop, orderHref(id))
  } catch (error) {
    return await orderView(visit, typed, describeFailure(shop, error))
  }
}

/** The admin page of one order, and the route of its forms. */
export const adminOrderPages = [
  adminPage('orders:read').get('/admin/orders/:id', orderView),
  adminPage('orders:write').post('/admin/orders/:id', change),
  adminPage('orders:write').post('/admin/orders/:id/refunds/withdraw', async ({ shop, context, staff }) => {
    const id = pathOrder(context)
    try {
      await shop.node.stripe.withdrawRefunds(id, staff.name)
      return seeOther(shop, orderHref(id))
    } catch (error) {
      return await orderView({ shop, context, staff }, {}, describeFailure(shop, error))
    }
  }),
]

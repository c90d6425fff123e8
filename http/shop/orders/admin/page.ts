import { html } from 'hono/html'
import { z } from 'zod'
import { hasHold } from '../../../../node/shop/orders/ledger/holds.ts'
import { countFulfillable, countReturned, getAmountDue, getQuote, isOpenStatus } from '../../../../node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '../../../../node/shop/orders/ledger/state-machine.ts'
import { orderStepSchema, referenceLengthMax, releasableHoldSchema, trackingNumbersMax, type OrderRecord } from '../../../../node/shop/orders/order.ts'
import { countUnshipped, isPartiallyShipped } from '../../../../node/shop/orders/shipments/fulfillment.ts'
import { countShipped, hasShipment } from '../../../../node/shop/orders/shipments/shipments.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { omitUndefined } from '../../../../node/util/id-schemas.ts'
import type { OrderId } from '../../../../node/util/ids.ts'
import { hasPermission, type Permission, type Staff } from '../../../core/auth/roles.ts'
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
import { msg, t, tHtml, linkTo } from '../../../core/ui/i18n/admin.ts'
import { productImage } from '../../../core/ui/image.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { buyerLines, hasBuyerDetails, vatIdWarning } from '../../addresses/billing.ts'
import { hasZipOfOtherState } from '../../addresses/validation.ts'
import { customerHref } from '../../customers/admin.ts'
import { notesCard } from '../../customers/notes.ts'
import { invoicesCard } from '../../invoices/admin/pages.ts'
import { countRefundable, isStripeRefund, loadStripeRecord, toRefundReference } from '../payment/stripe.ts'
import { disputeNotices, stripeCard } from '../../payments/admin/order-stripe.ts'
import { totalsHtml } from '../../quotes/totals.ts'
import { staffOrderActions, staffOrderNotices } from '../../staff-orders/order-page.ts'
import { withdrawalNotices } from '../../withdrawals/admin.ts'
import { lineMetadataHtml, orderMetadataCard } from '../metadata.ts'
import { canChange, requireChange } from '../permissions.ts'
import { pathOrder } from '../schemas.ts'
import { parseRevision } from '../serializers.ts'
import { isReadyToShip } from '../shipping/ready.ts'
import { addressLink } from './address.ts'
import { actionMenu, addressHtml, statusBadge, formatOrderNumber, orderHref, describeFailure, explainNotPacked, refusalMessages, restockCheckbox, type Failure, stepForm, staleNotice } from './components.ts'
import { historyHtml } from './history.ts'
import { holdCards, packingNotice } from './holds.ts'
import { disputedAdvice, paymentCard, readMoney } from './payment.ts'
import { refundLinks, unassignedNotice } from './refund.ts'
import { parseTracking } from './ship.ts'
import { parcelLeftCard, readShipmentLines, selectInStock, shipCard, shipmentCards } from './shipments.ts'

/** Renders the price changes that caused an order to be refused, if any. */
function changesTable({ i18n, node }: AppContext, { changes = [], currency }: OrderRecord): Html | '' {
  if (changes.length === 0) return ''
  const rows = changes.map((change) => [
    html`${node.catalog.variantLabel(change.variant).title}<small>${change.sku}</small>`,
    i18n.money(change.old, currency),
    change.new === null ? t('Unavailable') : i18n.money(change.new, currency),
  ])
  return html`<section class="box">
    ${table('list amounts', [t('Item'), t('Price at checkout'), t('Catalog price')], rows)}
  </section>`
}

function itemsTable(shop: AppContext, order: OrderRecord): Html | '' {
  const { i18n, branding } = shop
  const { lines, total, currency } = order
  if (lines.length === 0) return changesTable(shop, order)
  const returned = countReturned(order)
  const [shipped, unshipped] = [countShipped(order), countUnshipped(order)]
  const removed = countFulfillable(order).map((units, line) => lines[line]!.quantity - units)
  const remark = (isShown: boolean, text: string): Html | '' => (isShown ? html`<small>${text}</small>` : '')
  const rows = lines.map(
    ({ variant, title, sku, quantity, unitPrice, requiresShipping, backordered = 0 }, line) => [
      html`<span class="thumb"
        >${productImage(shop.node.catalog.variant(variant)?.image, '', 'thumbnail')}</span
      >`,
      html`${title}<small>${sku}</small>${lineMetadataHtml(order, line, 'staff')}
      ${remark(requiresShipping === false, t('No shipping required'))}
      ${remark(backordered > 0 && unshipped[line]! > 0, t('{count} on backorder when ordered', { count: backordered }))}`,
      html`<span class="number">${quantity} × ${i18n.money(unitPrice, currency)}</span>
        ${remark(isPartiallyShipped(order) && requiresShipping !== false, t('{shipped} shipped, {unshipped} to ship', { shipped: shipped[line]!, unshipped: unshipped[line]! }))}
        ${remark(removed[line] !== 0, t('{count} removed', { count: removed[line]! }))}
        ${remark(returned[line] !== removed[line] && order.status !== 'cancelled', t('{count} returned', { count: returned[line]! - removed[line]! }))}`,
      i18n.money(unitPrice * quantity, currency),
    ],
  )
  // The labels are in the admin's language, and the numbers follow the shop's locale.
  const mixed = {
    t: branding.admin.t.bind(branding.admin),
    money: i18n.money.bind(i18n),
    percent: i18n.percent.bind(i18n),
  }
  return html`<section class="box">
    ${table('list amounts lines order-lines', [], rows)}
    <div class="order-totals">${totalsHtml(mixed, { ...getQuote(order), total }, currency)}</div>
  </section>`
}

function buyerHtml({ i18n, branding: { admin } }: AppContext, { contact = {} }: OrderRecord): Html | '' {
  if (!hasBuyerDetails(contact)) return ''
  const lines = buyerLines(i18n, contact, admin.t('billing.vatId'))
  return html`<address>
      <strong>${t('Billing address')}</strong>${lines.map((line) => html`<br />${line}`)}
    </address>
    ${vatIdWarning(admin, contact.vatId)}`
}

function customerCard({ shop, staff }: AdminVisit, order: OrderRecord): Html {
  const { contact, note, user } = order
  const email = contact?.email
  const isCustomer =
    email && order.number !== null && !order.erasure && hasPermission(staff, 'customers:read')
  const all = isCustomer ? customerHref(order.id) : `/admin/orders${toQueryString({ user, sort: 'newest' })}`
  const card = html`<address>${addressHtml(shop, order)}</address>
    ${order.quote?.lacksTaxRate ? html`<p class="notice warning">${tHtml('This place had no tax rate, so the order was not taxed. <a>Set tax rates</a>', { a: linkTo('/admin/tax') })}</p>` : ''}
    ${hasZipOfOtherState(contact ?? {}) ? html`<p class="notice">${t('This ZIP code is unusual for the state. Check the address and the tax before you ship.')}</p>` : ''}
    ${email === undefined ? '' : html`<p><a href="${toMailtoUrl(email)}">${formatEmail(email)}</a></p>`}
    ${contact?.phone === undefined ? '' : html`<p>${contact.phone}</p>`} ${buyerHtml(shop, order)}
    ${note === undefined ? '' : html`<p class="notice">${note}</p>`} ${addressLink(staff, order)}
    <p><a href="${all}">${t('View this customer’s orders')}</a></p>`
  return section(t('Customer'), card)
}

function cancelForm({ shop, staff }: AdminVisit, order: OrderRecord): Html | '' {
  if (!isOpenStatus(order.status) || hasShipment(order) || !canChange(staff, 'cancelled')) return ''
  const advice = hasHold(order, 'disputed') ? disputedAdvice : msg('You will need to refund the payment.')
  const fields = html`<p>
      ${t('The customer will see the order as canceled.')} ${order.payment === undefined ? '' : t(advice)}
    </p>
    ${restockCheckbox({})}
    <button class="secondary">${t('Yes, cancel order')}</button>`
  return actionMenu(t('Cancel order'), [stepForm(shop, order, 'cancelled', fields)])
}

/** Renders the secondary actions in the page's header, and the way to the neighbors in the list. */
function headActions(visit: AdminVisit, order: OrderRecord): Html {
  const href = orderHref(order.id)
  const hasSlip = isOpenStatus(order.status) && explainNotPacked(order) === null
  const actions = [
    hasSlip
      ? html`<a role="button" class="secondary outline" href="${href}/slip" target="_blank"
          >${t('Packing slip')}</a
        >`
      : '',
    ...staffOrderActions(visit, order),
    refundLinks(visit.staff, order),
    cancelForm(visit, order),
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

/** Returns the one card that asks for action: money that is due comes before goods, unless the order may ship unpaid. */
function findNextStep(shop: AppContext, staff: Staff, order: OrderRecord): 'payment' | 'shipment' | null {
  if (hasHold(order, 'cancellation-requested')) return null
  const canShip = canChange(staff, 'shipped') && isReadyToShip(shop, order)
  const isRefundDue = order.payment === 'refund-due' && !hasHold(order, 'disputed')
  const isMoneyDue = isRefundDue || order.payment === 'repayment-due' || (getAmountDue(order) > 0 && !canShip)
  return isMoneyDue && canChange(staff, 'paid') ? 'payment' : canShip ? 'shipment' : null
}

async function orderView(visit: AdminVisit, given?: FormValues, failure: Failure = {}) {
  const { shop, context, staff } = visit
  const { message = null, errors = {}, status = 200 } = failure
  const found = await shop.node.orders.get(pathOrder(context))
  const { order } = found
  const { reason, createdAt } = order
  const atStripe = await loadStripeRecord(shop, order)
  const title = t('Order {number}', { number: formatOrderNumber(order) })
  const typed = given ?? (context.req.query('ship') === 'in-stock' ? selectInStock(order) : {})
  const state = { typed, errors, optional: '' }
  const next = findNextStep(shop, staff, order)
  const steps = {
    shipment: shipCard(visit, order, state, next === 'shipment'),
    payment: paymentCard(visit, order, state, countRefundable(atStripe), next === 'payment'),
  }
  const seesFinances = hasPermission(staff, 'finances:read')
  const mainCards = [
    itemsTable(shop, order),
    shipmentCards(visit, order, state),
    ...Object.entries(steps).flatMap(([name, card]) => (name === next ? [] : [card])),
    parcelLeftCard(visit, order, state),
    seesFinances ? stripeCard(shop, order, atStripe) : '',
    historyHtml(shop, order),
  ]
  const notes = found.stale ? null : await shop.node.customers.listNotes(order.id)
  const sideCards = [orderMetadataCard(order), seesFinances ? await invoicesCard(shop, found) : '']
  const body = html`<div class="spread">
      ${breadcrumb('/admin/orders', t('Orders'))} ${neighborLinks(order)}
    </div>
    <header class="page-head">
      <h1>${title} ${statusBadge(shop, order)} <small>${relativeTime(shop, createdAt)}</small></h1>
      ${headActions(visit, order)}
    </header>
    ${staleNotice(found)} ${alert(message)} ${disputeNotices(shop, order, atStripe)}
    ${await withdrawalNotices(shop, order)} ${unassignedNotice(visit, order)}
    ${staffOrderNotices(visit, order)} ${packingNotice(shop, order)}
    ${reason === undefined ? '' : html`<p class="notice">${t(refusalMessages[reason])} ${t('The items are back in the cart.')}</p>`}
    ${order.erasure === undefined ? '' : html`<p class="notice">${t('This customer’s data will be erased when the order is closed. Print the packing slip first. An invoice keeps the name and address for the retention period.')}</p>`}
    <div class="columns order-page">
      <div>
        <div class="first">
          ${holdCards(visit, order, 'ignoreLimits' in errors)} ${next === null ? '' : steps[next]}
        </div>
        ${mainCards}
      </div>
      <div>
        <div class="first customer">
          ${customerCard(visit, order)} ${notes && notesCard(visit, 'orders', order.id, notes)}
        </div>
        ${sideCards}
      </div>
    </div>`
  return { title, body, status, headers: staleHeaders(found) }
}

const formSchema = z.object({
  status: z.enum([
    ...orderStepSchema.options,
    'reopened',
    'shipment-cancelled',
    'charged-back',
    'payment-voided',
    'refund-voided',
    'written-off',
    'voided',
  ]),
  /** The index of the history entry to void. */
  entry: z.coerce.number().pipe(z.int().min(0)).optional(),
  /** The number of the shipment to correct or cancel. */
  shipment: z.coerce.number().pipe(z.int().min(1)).optional(),
  /** The order's revision when the page was rendered, for optimistic concurrency control. */
  revision: z.coerce.number().pipe(z.int().min(0)).optional(),
  reference: z.string().trim().max(referenceLengthMax).default(''),
  amount: z.string().optional(),
  restock: z.stringbool().optional(),
  ignoreHolds: z.stringbool().optional(),
  hasLeft: z.stringbool().optional(),
  ignoreLimits: z.stringbool().optional(),
  onlyOvershipped: z.stringbool().optional(),
  keepsCredit: z.stringbool().optional(),
  key: keyField.default(''),
  carrier: z.string().default(''),
  tracking: z.string().default(''),
})

function readTracking(carrier: string, numbers: string) {
  try {
    return parseTracking(carrier, numbers)
  } catch (error) {
    if (!isSoukError(error)) throw error
    return null
  }
}

async function change(visit: AdminVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  const id = pathOrder(context)
  const typed = await readForm(context)
  const form = check(formSchema, typed, 'form')
  const { status: to, key, carrier, tracking, restock, ignoreHolds, hasLeft, ignoreLimits } = form
  requireChange(staff, to)
  const { orders, stripe } = shop.node
  const { order } = await orders.get(id)
  const revision = parseRevision(shop, form.revision)
  // A second submission must name the same units as the first, although those have shipped since.
  const { lines, errors: lineErrors } = readShipmentLines(
    getOrderAtRevision(order, Math.max(1, revision ?? Infinity)),
    typed,
  )
  const isMoney = to === 'paid' || to === 'refunded' || to === 'charged-back'
  const isAtStripe = to === 'refunded' && isStripeRefund(order, typed)
  const reference = isAtStripe ? toRefundReference(typed) : form.reference || undefined
  const amount = isMoney && form.amount !== undefined ? readMoney(shop, form.amount, 1) : undefined
  const shipment = to === 'shipped' ? readTracking(carrier, tracking) : undefined
  const errors = {
    ...lineErrors,
    ...(shipment === null
      ? {
          tracking: t('Enter at most {count} numbers of up to 100 characters.', {
            count: trackingNumbersMax,
          }),
        }
      : {}),
    ...(typeof amount === 'string' ? { amount } : {}),
    ...(isMoney && reference === undefined ? { reference: t('Enter a reference.') } : {}),
  }
  if (typeof amount === 'string' || shipment === null || hasErrors(errors))
    return await orderView(visit, typed, { status: 400, errors })
  try {
    const shipmentNumber = form.shipment ?? (to === 'shipped' ? null : undefined)
    const options = omitUndefined({
      amount,
      restock,
      ignoreHolds,
      hasLeft,
      ignoreLimits,
      onlyOvershipped: form.onlyOvershipped,
      keepsCredit: form.keepsCredit,
      entry: form.entry,
      lines,
      shipmentNumber,
    })
    const content = [key, id, to, reference, shipment, ...Object.values(options)]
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

/** Defines the route of a button on an order's page. */
function buttonPage(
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
  adminPage('orders:read').get('/admin/orders/:id', (visit) => orderView(visit)),
  // Each form requires its own permission.
  adminPage('orders:read').post('/admin/orders/:id', change),
  buttonPage('payments:write', 'refunds/withdraw', ({ shop, staff }, id) =>
    shop.node.stripe.withdrawRefunds(id, staff.name),
  ),
  buttonPage('orders:write', 'confirm', ({ shop }, id) => shop.node.orders.confirm(id)),
  buttonPage('orders:write', 'holds/:hold/release', ({ shop, context }, id) =>
    shop.node.orders.releaseHold(id, check(releasableHoldSchema, context.req.param('hold'), 'hold')),
  ),
]

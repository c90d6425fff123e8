/** Ships the selected orders. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { check, computeCommandId } from '#http/core/routes/input.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { rowCheckbox, selectAllCheckbox } from '#http/core/ui/admin-lists.ts'
import { alert, finePrint, table, titledView, postForm } from '#http/core/ui/components.ts'
import { datalist, rowError } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { carrierNames, findCarrier, splitTracking, toTracking } from '#http/shop/orders/carriers.ts'
import { shipmentFields } from '#http/shop/orders/schemas.ts'
import { readLabel } from '#http/shop/orders/shipping/labels.ts'
import { awaitsRelease, isReadyToShip, listDeletedDownloads } from '#http/shop/orders/shipping/ready.ts'
import { isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { listShipments } from '#node/shop/orders/shipments/shipments.ts'
import type { Tracking } from '#node/shop/orders/shipments/tracking.ts'
import { descending } from '#util/comparators.ts'
import { conflict } from '#util/errors.ts'
import {
  addressHtml,
  statusBadge,
  formatOrderNumber,
  itemsHtml,
  orderLink,
  explainNotPacked,
  readRevision,
} from './components.ts'
import {
  applyToEach,
  noImplicitSubmit,
  type OrderSelection,
  revisionField,
  selectionActions,
  selectionPage,
} from './selection.ts'

/**
 * Renders the checkbox that selects an order in a list. For an open order, a hidden field adds its revision,
 * so that shipping fails if the order has changed since the list was rendered.
 */
export function shipmentCheckbox(shop: AppContext, order: OrderRecord, isSelected = false): Html {
  const revision = isOpenStatus(order.status) && revisionField(shop, order)
  return html`${rowCheckbox(order.id, formatOrderNumber(order), isSelected)}${revision}`
}

/** How many shipped orders are searched for the usual carrier. */
const recentOrdersMax = 20

/**
 * Returns the carrier to prefill in a shipping form. For each order, the suggestion is the first of these
 * that exists:
 * 1. The carrier last used for the order's shipping method.
 * 2. A carrier that is named in the shipping method's name.
 * 3. The carrier last used for any order.
 *
 * Returns '' if the orders get different suggestions.
 */
export async function suggestCarrier(shop: AppContext, orders: readonly OrderRecord[]): Promise<string> {
  const recent = await bestEffort(shop.node.orders.list({ status: 'shipped', limit: recentOrdersMax }))
  const getMethod = ({ quote }: OrderRecord): string => quote?.shippingMethod?.name ?? ''
  const parcels = [...orders, ...(recent?.items ?? [])]
    .flatMap((order) => listShipments(order).map((one) => ({ ...one, method: getMethod(order) })))
    .filter(({ carrier }) => carrier !== undefined)
    .sort(descending(({ at }) => Date.parse(at)))
  const suggest = (method: string): string =>
    parcels.find((parcel) => parcel.method === method)?.carrier ??
    findCarrier(method) ??
    parcels[0]?.carrier ??
    ''
  const [carrier = '', other] = new Set(orders.map(getMethod).map(suggest))
  return other === undefined ? carrier : ''
}

/** Renders the carrier input. Its page needs one `carrierList`. */
export function carrierField(carrier = ''): Html {
  return html`<label
    >${t('Carrier')}
    <input name="carrier" value="${carrier}" list="carriers" maxlength="100" autocomplete="off"
  /></label>`
}

/** Renders the known carriers, as suggestions for `carrierField`. */
export function carrierList(): Html {
  return datalist('carriers', carrierNames)
}

/**
 * Builds a shipment's tracking from form fields.
 * @throws `invalid-request`
 */
export function parseTracking(carrier = '', numbers = '', url = ''): Tracking {
  const tracking = splitTracking(numbers).map((code) => readLabel(code, carrier))
  return check(shipmentFields, toTracking(carrier.trim(), tracking, url.trim()), 'form')
}

function parcelsView(selection: OrderSelection, message: string | null): View {
  const { shop, orders, form, errors } = selection
  const rows = orders.map((order) => {
    const { id } = order
    return [
      shipmentCheckbox(shop, order, true),
      html`${orderLink(order)}${isReadyToShip(shop, order) ? '' : statusBadge(shop, order)}`,
      addressHtml(shop, order),
      itemsHtml(order),
      html`<input
          name="tracking.${id}"
          value="${form[`tracking.${id}`]}"
          autocomplete="off"
          aria-label="${t('Tracking number for {order}', { order: formatOrderNumber(order) })}"
          placeholder="${t('Tracking number')}"
        />${rowError(errors?.get(id))}`,
    ]
  })
  const heads = [selectAllCheckbox(), t('Order'), t('Ship to'), t('Items'), t('Tracking number')]
  const title = errors === undefined ? t('Ship orders') : t('Some orders were not shipped')
  const parcels = postForm(
    '/admin/orders/ship',
    html`${noImplicitSubmit} ${selectionActions(selection, t('Ship'), carrierField(form['carrier']))}
    ${carrierList()} ${table('list parcels', heads, rows)}
    ${finePrint(t('Tracking numbers are optional. Enter goes to the next order.'))}`,
    'selectable',
  )
  return titledView(title, alert(message), parcels)
}

async function ship({ shop, staff, form }: OrderSelection, order: OrderRecord): Promise<void> {
  const { id } = order
  // Without a parcel, shipping would complete the order, and so claim that its deleted download was delivered.
  const isUndeliverable =
    listDeletedDownloads(shop, order).length > 0 && listUnshippedLines(order).length === 0
  const isEarly = isUndeliverable || awaitsRelease(shop, order)
  const obstacle = t('{reason}. To ship it anyway, open the order.', {
    reason: isEarly ? t('Pre-order') : (explainNotPacked(order) ?? t('Not paid yet')),
  })
  if (isEarly || (isOpenStatus(order.status) && !isReadyToShip(shop, order))) throw conflict(obstacle)
  const shipment = parseTracking(form['carrier'], form[`tracking.${id}`])
  const command = computeCommandId('ship', [form['key'] ?? '', id, shipment])
  // Check the revision only if the order is placed, paid or shipped (`isSale`). For a canceled or refunded
  // order, the error about its status is more helpful than "the order has changed".
  const revision = isSale(order.status) ? form[`revision.${id}`] : undefined
  const precondition = revision !== undefined && { revision: readRevision(shop, revision) }
  await shop.node.orders.change(
    id,
    { to: 'shipped', by: staff.name, shipment, shipmentNumber: null, ...precondition },
    command,
  )
}

/** The routes that ship selected orders, directly or through a form for tracking numbers. */
export const shipPages = [
  selectionPage('shipments:write', '/admin/orders/ship', (selection) =>
    applyToEach(selection, 'shipped', ship, (failed, done) => {
      const values = { done, total: selection.orders.length }
      return parcelsView(
        failed,
        t('{done, plural, =0 {No} other {# of {total}}} orders were shipped. See the errors below.', values),
      )
    }),
  ),
  selectionPage('shipments:write', '/admin/orders/parcels', async (selection) => {
    const { shop, orders: selected } = selection
    const orders = selected.filter((order) => isReadyToShip(shop, order))
    const others = selected.filter((order) => !orders.includes(order)).map(formatOrderNumber)
    const leftOut =
      others.length === 0
        ? null
        : t('Left out, because they are not ready to ship: {orders}.', { orders: others.join(', ') })
    const message = orders.length === 0 ? t('None of the selected orders is ready to ship.') : leftOut
    const form = { carrier: await suggestCarrier(shop, orders), ...selection.form }
    return parcelsView({ ...selection, orders, form }, message)
  }),
]

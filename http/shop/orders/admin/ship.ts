/** Ships the selected orders. */

import { html } from 'hono/html'
import { isOpenStatus, isSale } from '../../../../node/shop/orders/ledger.ts'
import type { OrderRecord, Shipment } from '../../../../node/shop/orders/order.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { AppContext } from '../../../core/context.ts'
import { check, computeCommandId } from '../../../core/routes/input.ts'
import { rowCheckbox, selectAllCheckbox } from '../../../core/ui/admin-lists.ts'
import { alert, hidden, table } from '../../../core/ui/components.ts'
import { datalist } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { carrierNames } from '../carriers.ts'
import { shipmentFields } from '../schemas.ts'
import { formatRevision } from '../serializers.ts'
import {
  addressHtml,
  statusBadge,
  formatOrderNumber,
  isReadyToShip,
  itemsHtml,
  orderLink,
  explainNotPacked,
  readRevision,
} from './components.ts'
import {
  type OrderSelection,
  noImplicitSubmit,
  selectionActions,
  selectionPage,
  applyToEach,
} from './selection.ts'

/** Renders the checkbox that selects an order, with its revision, so that an order that changes meanwhile does not ship. */
export function shipmentCheckbox(shop: AppContext, order: OrderRecord, isSelected = false): Html {
  const revision = isOpenStatus(order.status)
    ? hidden({ [`revision.${order.id}`]: formatRevision(shop, order) })
    : ''
  return html`${rowCheckbox(order.id, order.number ?? 'this order', isSelected)}${revision}`
}

/** Renders the carrier input, with the known carriers as suggestions. */
export function carrierField(carrier = ''): Html {
  return html`<label
      >Carrier <input name="carrier" value="${carrier}" list="carriers" maxlength="100" autocomplete="off"
    /></label>
    ${datalist('carriers', carrierNames)}`
}

/** Builds a shipment from form fields, omitting empty ones. @throws `invalid-request` */
export function parseShipment(carrier = '', tracking = ''): Shipment {
  const given = Object.entries({ carrier, tracking }).filter(([, text]) => text.trim() !== '')
  // A carrier without a tracking number is valid: the shopper still sees who delivers.
  return check(shipmentFields, Object.fromEntries(given), 'form')
}

function parcelsView(selection: OrderSelection, message: string | null): View {
  const { shop, orders, form, errors } = selection
  const rows = orders.map((order) => {
    const { id, number } = order
    const reason = errors?.get(id)
    return [
      shipmentCheckbox(shop, order, true),
      html`${orderLink(order)}${isReadyToShip(shop, order) ? '' : statusBadge(shop, order)}`,
      addressHtml(shop, order),
      itemsHtml(order),
      html`<input
          name="tracking.${id}"
          value="${form[`tracking.${id}`] ?? ''}"
          maxlength="100"
          autocomplete="off"
          aria-label="Tracking number for ${number ?? 'this order'}"
          placeholder="Tracking number"
        />${reason === undefined ? '' : html`<small class="error">${reason}</small>`}`,
    ]
  })
  const heads = [selectAllCheckbox(), 'Order', 'Ship to', 'Items', 'Tracking number']
  const title = errors === undefined ? 'Ship orders' : 'Some orders were not shipped'
  const body = html`<h1>${title}</h1>
    ${alert(message)}
    <form method="post" action="/admin/orders/ship" class="selectable">
      ${noImplicitSubmit} ${selectionActions(selection, 'Ship', carrierField(form['carrier']))}
      ${table('list parcels', heads, rows)}
      <p><small>Tracking numbers are optional. Enter goes to the next order.</small></p>
    </form>`
  return { title, body }
}

async function ship({ shop, staff, form }: OrderSelection, order: OrderRecord): Promise<void> {
  const { id } = order
  const obstacle = `${explainNotPacked(order) ?? 'Not paid yet'}. To ship it anyway, open the order.`
  if (isOpenStatus(order.status) && !isReadyToShip(shop, order)) throw new SoukError('conflict', obstacle)
  const shipment = parseShipment(form['carrier'], form[`tracking.${id}`])
  const command = computeCommandId('ship', [form['key'] ?? '', id, shipment])
  // An order that has ended gets the more specific error about its status.
  const revision = isSale(order.status) ? form[`revision.${id}`] : undefined
  const precondition = revision === undefined ? {} : { revision: readRevision(shop, { revision }) }
  await shop.node.orders.change(id, { to: 'shipped', by: staff.name, shipment, ...precondition }, command)
}

/** The routes that ship selected orders, directly or through a form for tracking numbers. */
export const shipPages = [
  selectionPage('/admin/orders/ship', (selection) =>
    applyToEach(selection, 'shipped', ship, (failed, done) => {
      const count = done === 0 ? 'No' : `${done} of ${selection.orders.length}`
      return parcelsView(failed, `${count} orders were shipped. See the errors below.`)
    }),
  ),
  selectionPage('/admin/orders/parcels', (selection) => {
    const { shop, orders: selected } = selection
    const orders = selected.filter((order) => isReadyToShip(shop, order))
    const others = selected.filter((order) => !orders.includes(order)).map(formatOrderNumber)
    const leftOut =
      others.length === 0 ? null : `Left out, because they are not ready to ship: ${others.join(', ')}.`
    const message = orders.length === 0 ? 'None of the selected orders is ready to ship.' : leftOut
    return parcelsView({ ...selection, orders }, message)
  }),
]

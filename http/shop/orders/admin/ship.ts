/** Bulk shipping, with one log command per order. Failed orders are shown again with their errors and input. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { isOpenStatus, isSale } from '../../../../node/shop/orders/ledger.ts'
import type { OrderRecord, Shipment } from '../../../../node/shop/orders/order.ts'
import type { OrderId } from '../../../../node/util/ids.ts'
import type { AppContext } from '../../../core/context.ts'
import { productFormSizeBytesMax } from '../../../core/limits.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { check, computeCommandId } from '../../../core/routes/input.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { rowCheckbox, selectAllCheckbox, selectedIds } from '../../../core/ui/admin-components.ts'
import { alert, hidden, table } from '../../../core/ui/components.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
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
  loadOrders,
  describeOrderError,
  explainNotPacked,
  readRevision,
} from './components.ts'

/** As a form's first button, it keeps Enter from submitting the form. A barcode scanner sends Enter after each code. */
export const noImplicitSubmit = html`<button disabled hidden></button>`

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
    <datalist id="carriers">${carrierNames.map((name) => html`<option value="${name}"></option>`)}</datalist>`
}

/** Builds a shipment from form fields, omitting empty ones. @throws `invalid-request` */
export function parseShipment(carrier = '', tracking = ''): Shipment {
  const given = Object.entries({ carrier, tracking }).filter(([, text]) => text.trim() !== '')
  // A carrier without a tracking number is valid: the shopper still sees who delivers.
  return check(shipmentFields, Object.fromEntries(given), 'form')
}

/** Returns the form's `back` URL if it is an order list URL, else `/admin/orders`, to prevent an open redirect. */
export function returnHref({ back = '' }: FormValues): string {
  return back.startsWith('/admin/orders?') ? back : '/admin/orders'
}

type Parcels = {
  readonly orders: readonly OrderRecord[]
  readonly form: FormValues
  readonly message: string | null
  readonly reasons: ReadonlyMap<OrderId, string>
}

function parcelsView(shop: AppContext, { orders, form, message, reasons }: Parcels): View {
  const rows = orders.map((order) => {
    const { id, number } = order
    const reason = reasons.get(id)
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
  const heads = [selectAllCheckbox, 'Order', 'Ship to', 'Items', 'Tracking number']
  const title = reasons.size === 0 ? 'Ship orders' : 'Some orders were not shipped'
  const body = html`<h1>${title}</h1>
    ${alert(message)}
    <form method="post" action="/admin/orders/ship" class="selectable">
      ${noImplicitSubmit} ${hidden({ key: randomUUID(), back: returnHref(form) })}
      <div class="actions">
        ${carrierField(form['carrier'])} <button>Ship</button> <span class="count" role="status"></span>
        <a href="${returnHref(form)}">Back to orders</a>
      </div>
      ${table('list parcels', heads, rows)}
      <p><small>Tracking numbers are optional. Enter goes to the next order.</small></p>
    </form>`
  return { title, body }
}

/** Renders the response to a bulk action without any order. */
export function emptySelectionView(form: FormValues, back = returnHref(form)): View {
  const body = html`<h1>No orders selected</h1>
    <p>Select at least one order. <a href="${back}">Back to orders</a></p>`
  return { title: 'No orders selected', body, status: 400 }
}

async function ship({ shop, context, staff }: AdminVisit): Promise<View | Response> {
  const form = await readForm(context)
  const ids = selectedIds(form)
  if (ids.length === 0) return emptySelectionView(form)
  const orders = await loadOrders(shop, ids)
  const reasons = new Map<OrderId, string>()
  for (const order of orders) {
    const { id } = order
    if (isOpenStatus(order.status) && !isReadyToShip(shop, order)) {
      reasons.set(id, `${explainNotPacked(order) ?? 'Not paid yet'}. To ship it anyway, open the order.`)
      continue
    }
    try {
      const shipment = parseShipment(form['carrier'], form[`tracking.${id}`])
      const command = computeCommandId('ship', [form['key'] ?? '', id, shipment])
      // An order that has ended gets the more specific error about its status.
      const revision = isSale(order.status) ? form[`revision.${id}`] : undefined
      const precondition = revision === undefined ? {} : { revision: readRevision(shop, { revision }) }
      await shop.node.orders.change(id, { to: 'shipped', by: staff.name, shipment, ...precondition }, command)
    } catch (error) {
      reasons.set(id, describeOrderError(error))
    }
  }
  const done = orders.length - reasons.size
  const back = returnHref(form)
  if (reasons.size === 0) return seeOther(shop, `${back}${back.includes('?') ? '&' : '?'}shipped=${done}`)
  const failed = await loadOrders(shop, [...reasons.keys()])
  const message = `${done === 0 ? 'No orders were shipped' : `${done} of ${orders.length} orders were shipped`}. See the errors below.`
  return { ...parcelsView(shop, { orders: failed, form, message, reasons }), status: 409 }
}

/** The routes that ship selected orders, directly or through a form for tracking numbers. */
export const shipPages = [
  adminPage('orders:write').post('/admin/orders/ship', { bodySizeBytesMax: productFormSizeBytesMax }, ship),
  adminPage('orders:write').post(
    '/admin/orders/parcels',
    { bodySizeBytesMax: productFormSizeBytesMax },
    async ({ shop, context }) => {
      const form = await readForm(context)
      if (selectedIds(form).length === 0) return emptySelectionView(form)
      const selected = await loadOrders(shop, selectedIds(form))
      const orders = selected.filter((order) => isReadyToShip(shop, order))
      const others = selected.filter((order) => !orders.includes(order)).map(formatOrderNumber)
      const leftOut =
        others.length === 0 ? null : `Left out, because they are not ready to ship: ${others.join(', ')}.`
      const message = orders.length === 0 ? 'None of the selected orders is ready to ship.' : leftOut
      return parcelsView(shop, { orders, form, message, reasons: new Map() })
    },
  ),
]

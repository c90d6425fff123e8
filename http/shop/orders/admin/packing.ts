/** The page on which a packer scans a slip, scans the order's items, and ships it. See `packing.js`. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { paragraph, quietNotice, smallText, table, textLink } from '#http/core/ui/components.ts'
import { blankForm, type Content, flagBox, type FormState } from '#http/core/ui/forms/fields.ts'
import { t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { scanBar } from '#http/core/ui/scanner/scan-bar.ts'
import { loadCodes } from '#http/shop/catalog/codes.ts'
import { splitTracking, trackingLinks } from '#http/shop/orders/carriers.ts'
import { lineMetadataHtml, orderFieldsHtml } from '#http/shop/orders/metadata.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { getCurrentSku, isReadyToShip } from '#http/shop/orders/shipping/ready.ts'
import { scannedReturns } from '#http/shop/orders/slots.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderReadResult } from '#node/shop/orders/requests.ts'
import {
  countUnshipped,
  hasParcel,
  isFullyShipped,
  isPickup,
} from '#node/shop/orders/shipments/fulfillment.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import { listShipments } from '#node/shop/orders/shipments/shipments.ts'
import type { Tracking } from '#node/shop/orders/shipments/tracking.ts'
import {
  ordersSubpage,
  addressHtml,
  formatCustomer,
  orderHref,
  orderLink,
  staleNotice,
  statusBadge,
  stepForm,
  unitsInput,
  releaseWarning,
} from './components.ts'
import { submitOrderForm } from './forms.ts'
import { returnCards } from './returns.ts'
import { carrierList, suggestCarrier } from './ship.ts'
import { deliveryHtml, nameAction, trackingFields, pickupCard } from './shipments.ts'

/** The path of the packing page. Its parameter `order` is the number of the order to show. */
export const packingPath = '/admin/orders/pack'

/** Renders a row for each line that is left to ship, with the codes by which the script recognizes it. */
async function itemsTable(shop: AppContext, order: OrderRecord, state: FormState) {
  const rows = await shop.node.createTimeSlice().map(countUnshipped(order), (units, index) => {
    if (units === 0) return []
    const line = order.lines[index]!
    const siblings = shop.node.catalog.lines.listSiblings(line.variant)
    const barcode = siblings.find((sibling) => sibling.id === line.variant)?.barcode ?? null
    const sku = getCurrentSku(shop, line)
    const codes = [sku, barcode].map((code) => code ?? '')
    const alike = siblings.filter((one) => (barcode && one.barcode === barcode) || (sku && one.sku === sku))
    const remark = !codes.some(Boolean)
      ? t('It has no code. Enter its quantity.')
      : alike.length > 1 && t('Other variants have the same code. Check the item.')
    // A scan of an unreleased item is refused. To ship the item early, staff enter its quantity.
    const release = shop.node.orders.findRelease(line.variant)
    const name = `ship-${index}`
    const item = html`<span
        data-codes="${JSON.stringify(release ? [] : codes)}"
        data-variant="${line.variant}"
        data-title="${line.title}"
        >${line.title}</span
      >${smallText([sku, barcode, line.isGift && t('Gift')].filter(Boolean).join(' · '))}
      ${lineMetadataHtml(shop, order, index)} ${releaseWarning(shop, release)}
      ${remark && smallText(remark, 'error')}`
    return [[item, unitsInput({ ...state, typed: { [name]: '0', ...state.typed } }, name, line.title, units)]]
  })
  return table('list amounts lines returns', [], rows.flat())
}

/** Renders the page. `order` is the number of the order whose items are to be scanned, if any. */
function toView(message: string, isRefused: boolean, content: Content = '', order?: string | null): View {
  const messages = {
    accepted: '✓',
    complete: t('All items are packed. Scan the slip again.'),
    label: t('Scan the label, or scan the slip again to ship without a tracking number.'),
    wrong: t('is not to be packed for this order.'),
    surplus: t('is complete. Take the extra unit out.'),
    shared: t('is the code of several items. Scan the SKU, or enter the quantity.'),
    missing: t('Items are missing. Scan them, or ship only the packed items.'),
    other: t('is another order. Ship this one first, or set it aside.'),
    invalid: t('Correct the marked field, and scan again.'),
    waiting: t('was not used, because the page is loading. Scan it again.'),
    unused: t('is no packing slip.'),
  }
  const bar = scanBar({ name: 'order', message, isRefused, messages })
  const body = html`<div class="packing" data-order="${order}">
    <form class="scan-bar" action="${packingPath}">${bar}</form>
    ${content}
  </div>`
  return ordersSubpage(t('Scan and pack'), body)
}

/** Returns what to do with an order that has nothing to pack, and whether its slip counts as refused. */
function describeNextStep(order: OrderRecord, isAtCounter: boolean, hasReturn: boolean): [string, boolean] {
  if (isAtCounter)
    return [t('Ready for pickup. Check the name and the items, and mark it as collected.'), false]
  if (listAwaitedReturns(order).length > 0)
    return [t('Check the returned items, and mark them as arrived.'), false]
  if (hasReturn) return [t('This order has a return. Its items and its state are below.'), false]
  if (hasParcel(order) && isFullyShipped(order) && listShipments(order).length > 0)
    return [t('Don’t pack this order. It has left already. If it has come back, open it to refund it.'), true]
  return [t('Don’t pack this order. It is not ready to ship.'), true]
}

/** Renders a shipment's carrier and tracking numbers, if it has any. */
function trackingLine(shipment: Tracking): Content {
  const links = trackingLinks(shipment).map((link) => html` ${link}`)
  return links.length === 0 ? '' : paragraph(html`${t('Tracking number')}: ${shipment.carrier}${links}`)
}

/** Renders the page for an order. `error` says why its form was not saved. */
async function orderView(
  visit: AdminVisit,
  { order, stale }: OrderReadResult,
  state: FormState = blankForm,
  error?: string,
): Promise<View> {
  const { shop } = visit
  await shop.node.catalog.preloadInSlices(order.lines)
  const pickup = pickupCard(visit, order)
  const requested = await scannedReturns.render(visit, order)
  const returns = [...returnCards(visit, order, state), ...requested.flat()].filter(
    (content) => content !== '',
  )
  const head = html`<h2>${orderLink(order)} ${statusBadge(shop, order)}</h2>
    ${staleNotice({ stale })}`
  const cards = [pickup, returns]
  if (!isReadyToShip(shop, order) || !hasParcel(order) || isFullyShipped(order)) {
    const [message, isRefused] = describeNextStep(order, pickup !== '', returns.length > 0)
    const customer =
      pickup && paragraph(tHtml('Customer: <strong>{name}</strong>', { name: formatCustomer(order) }))
    const content = [head, customer, listShipments(order).map(trackingLine), cards]
    return toView(error ?? message, isRefused || error !== undefined, content)
  }
  const form = stepForm(
    shop,
    order,
    'shipped',
    await itemsTable(shop, order, state),
    html`<div class="partial">${flagBox('isPartial', t('Ship only the packed items'))}</div>`,
    isPickup(order) ? '' : [trackingFields(state, await suggestCarrier(shop, [order])), carrierList()],
    html`<button formaction="${orderHref(order.id)}/pack">${nameAction(order, false)}</button>`,
  )
  const content = html`${head} ${cards} ${deliveryHtml(shop, order)} ${order.note && quietNotice(order.note)}
    ${orderFieldsHtml(shop, order)} ${form}
    <address>${addressHtml(shop, order)}</address>
    ${paragraph(textLink(packingPath, t('Set this order aside')))}`
  return toView(error ?? t('Scan each item.'), error !== undefined, content, order.number)
}

async function show(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const { order: typed, done } = context.req.query()
  const saved = parseOrderNumber(done ?? '')
  if (!typed)
    return toView(
      saved ? t('{number} is done. Scan the next slip.', { number: saved }) : t('Scan a packing slip.'),
      false,
    )
  // Accept any character for the hyphen in `S-000123`. With another keyboard layout, a scanner types `Sß000123`.
  const number = parseOrderNumber(typed.replace(/^s\D/i, ''))
  const found = number === null ? null : await shop.node.orders.list({ number, limit: 1 })
  const order = found?.items[0]
  return order === undefined
    ? { ...toView(t('No order has the number {number}.', { number: typed }), true), status: 404 }
    : await orderView(visit, { order, stale: found!.stale })
}

/**
 * Returns the first of the tracking numbers that is a SKU or a barcode in the catalog. The browser knows only the order's
 * own codes, and can't tell others by their form, because one in ten tracking numbers of 12 digits is also a valid UPC.
 */
async function findItemCode(shop: AppContext, tracking: string): Promise<string | undefined> {
  if (tracking === '') return undefined
  const { byCode } = await loadCodes(shop)
  return [tracking, ...splitTracking(tracking)].find((code) => byCode(code).length > 0)
}

async function submit(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const id = pathOrder(context)
  const typed = await readForm(context)
  const { tracking = '', ...packed } = typed
  const code = await findItemCode(shop, tracking)
  if (code !== undefined) {
    const error = t('{code} is an item, and no label. Take it out, and scan the slip again.', { code })
    const found = await shop.node.orders.get(id)
    const isCurrent = typed['revision'] === formatRevision(shop, found.order)
    return {
      ...(await orderView(visit, found, { typed: isCurrent ? packed : {} }, error)),
      status: 400,
    }
  }
  const failure = await submitOrderForm(visit, id, typed)
  const found = await shop.node.orders.get(id)
  if (failure === null) return seeOther(shop, `${packingPath}?done=${found.order.number}`)
  const { errors = {}, message = Object.values(errors)[0], status = 409 } = failure
  // If the order has changed, its lines may be others, so the packer starts again.
  const state = { typed: status === 400 ? typed : {}, errors }
  return { ...(await orderView(visit, found, state, message)), status }
}

/** The packing page, and the route of its form. */
export const packingPages = [
  adminPage('shipments:write').get(packingPath, show),
  adminPage('shipments:write').post('/admin/orders/:id/pack', submit),
]

/** The cards of an order's page that make, correct and cancel shipments. */

import { sum } from 'es-toolkit/math'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import {
  badge,
  hidden,
  itemList,
  paragraph,
  secondaryButton,
  smallText,
  table,
  textLink,
  warningNotice,
  withDetail,
  newTabLink,
} from '#http/core/ui/components.ts'
import {
  pair,
  blankForm,
  disclosure,
  section,
  untitledSection,
  type Content,
  type Errors,
  type FormState,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { readTypedUnits } from '#http/core/ui/forms/numbers.ts'
import { t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { lineMetadataHtml } from '#http/shop/orders/metadata.ts'
import { canChange } from '#http/shop/orders/permissions.ts'
import { getCurrentSku, isReadyToShip, listDeletedDownloads } from '#http/shop/orders/shipping/ready.ts'
import { requestedUnits } from '#http/shop/orders/slots.ts'
import { isInReview, hasHold } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus, isSale, getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import { canReopen, getDeadline } from '#node/shop/orders/ledger/lifecycle.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import {
  pickLines,
  listPreorderedDownloads,
  countUnshipped,
  hasParcel,
  isBackordered,
  isFullyShipped,
  isPickup,
  awaitsPickup,
} from '#node/shop/orders/shipments/fulfillment.ts'
import {
  checkRequestedStay,
  countShippable,
  countShippedByDefault,
  planShipment,
} from '#node/shop/orders/shipments/shipment-rules.ts'
import {
  toLineUnits,
  countShipped,
  hasShipment,
  listShipments,
  listTrackingNumbers,
  type LineUnits,
  type Shipment,
} from '#node/shop/orders/shipments/shipments.ts'
import { trackingLengthMax } from '#node/shop/orders/shipments/tracking.ts'
import { orderHref, stepForm, trackingHtml, unitsInput } from './components.ts'
import { carrierField, carrierList, suggestCarrier } from './ship.ts'

/**
 * Reads the quantities to ship from the shipping form. If the form has no quantity fields, `lines` is
 * undefined, which ships all that is left.
 */
export function readShipmentLines(
  order: OrderRecord,
  typed: FormValues,
): { lines?: LineUnits[]; errors: Errors } {
  const errors: Record<string, string> = {}
  const named = countShippable(order, typed['hasLeft'] === 'true').flatMap((max, line) => {
    const text = typed[`ship-${line}`]
    if (text === undefined) return []
    const quantity = readTypedUnits(text, max)
    if (quantity === null) errors[`ship-${line}`] = t('Enter a quantity from 0 to {max}.', { max })
    return { line, quantity: quantity ?? 0 }
  })
  const lines = named.filter(({ quantity }) => quantity > 0)
  if (named.length > 0 && lines.length === 0)
    errors[`ship-${named[0]!.line}`] ??= t('Select at least one item.')
  return named.length === 0 ? { errors } : { lines, errors }
}

/**
 * Returns values for the shipping form that select only the units that were in stock when the order was
 * placed, leaving out those on backorder.
 */
export function selectInStock(order: OrderRecord): FormValues {
  const entries = countUnshipped(order).map((units, line) => [
    `ship-${line}`,
    String(Math.max(0, units - (order.lines[line]!.backordered ?? 0))),
  ])
  return { status: 'shipped', ...Object.fromEntries(entries) }
}

/** Renders the inputs for a shipment's carrier and tracking. Their page needs one `carrierList`. */
export function trackingFields(state: FormState, usualCarrier = ''): Html {
  const { carrier = usualCarrier, tracking = '', url = '' } = state.typed
  const input = (name: string, label: string, value: string, hint: string, more: Html | '' = ''): Html => {
    const error = state.errors?.[name]
    return html`<label
      >${label}
      <input
        name="${name}"
        value="${value}"
        autocomplete="off"
        ${more}
        ${error && html`aria-invalid="true"`}
      />
      <small class="${error && 'error'}">${error ?? hint}</small></label
    >`
  }
  const linkAttributes = html`inputmode="url" maxlength="${trackingLengthMax}"`
  const linkHint = t('Optional. Known parcel services get their link automatically.')
  const numbers = input(
    'tracking',
    t('Tracking number'),
    tracking,
    t('Separate several numbers with commas.'),
  )
  return html`${pair(carrierField(carrier), numbers)}
  ${input('url', t('Tracking link'), url, linkHint, linkAttributes)}`
}

/**
 * Renders a quantity input for each line that can be shipped, prefilled with the quantity that would ship by
 * default.
 */
function unitsTable(shop: AppContext, order: OrderRecord, state: FormState, hasLeft: boolean): Html {
  const maxima = countShippable(order, hasLeft)
  const initial = countShippedByDefault(order, hasLeft).map(
    (units, line) => [`ship-${line}`, String(units)] as const,
  )
  const typed = { ...Object.fromEntries(initial), ...state.typed }
  const rows = order.lines.flatMap(({ variant, title, sku }, line) =>
    maxima[line] === 0
      ? []
      : [
          [
            html`${withDetail(title, getCurrentSku(shop, { variant, sku }))}
            ${lineMetadataHtml(shop, order, line)}`,
            unitsInput({ ...state, typed }, `ship-${line}`, title, maxima[line]!),
          ],
        ],
  )
  return table('list amounts lines returns', [], rows)
}

function quantitiesHtml(shop: AppContext, order: OrderRecord, state: FormState): Html | '' {
  const unshipped = countUnshipped(order)
  if (sum(unshipped) < 2) return ''
  const isOpen = unshipped.some(
    (units, line) => (state.typed[`ship-${line}`] ?? String(units)) !== String(units),
  )
  return disclosure(t('Select items for a partial shipment'), unitsTable(shop, order, state, false), isOpen)
}

/**
 * Renders the form that records a parcel that was sent by mistake, after its items had been canceled or
 * credited. Renders nothing if the order has no such items.
 */
export function parcelLeftCard(
  { shop, staff }: AdminVisit,
  order: OrderRecord,
  failed: FormState,
): Html | '' {
  const shipped = countShipped(order)
  const unshipped = countUnshipped(order)
  const hasOthers = countShippable(order, true).some(
    (units, line) => units > shipped[line]! + unshipped[line]!,
  )
  if (order.number === null || !hasOthers || !canChange(staff, 'shipped')) return ''
  const isTyped = failed.typed['hasLeft'] === 'true'
  const state = isTyped ? failed : blankForm
  const effect = canReopen(order)
    ? t('This reopens the order, and takes its items from stock again. What was refunded is then due.')
    : t('This takes the items from stock again. The order shows them as overshipped until you resolve that.')
  const form = stepForm(
    shop,
    order,
    'shipped',
    hidden({ hasLeft: 'true' }),
    paragraph(effect),
    unitsTable(shop, order, state, true),
    isPickup(order) ? '' : trackingFields(state),
    secondaryButton(t('Record shipment')),
  )
  return untitledSection(disclosure(t('Has a parcel left with canceled items?'), form, isTyped))
}

/** Returns the label of the button that ships an order. `isEarly` means that the order awaits its payment. */
export function nameAction(order: OrderRecord, isEarly: boolean): string {
  if (isInReview(order)) return t('Record shipment')
  if (isPickup(order)) return isEarly ? t('Ready for pickup without payment') : t('Ready for pickup')
  return isEarly ? t('Ship without payment') : t('Ship')
}

/** Renders a warning if an order waits for a download that was deleted. */
export function undeliverableNotice(shop: AppContext, order: OrderRecord): Html | '' {
  const titles = listDeletedDownloads(shop, order)
    .map(({ title }) => title)
    .join(', ')
  if (titles === '') return ''
  return warningNotice(
    t(
      '{titles} can’t be delivered, because the product or variant was deleted. Refund or cancel it, or restore the product.',
      { titles },
    ),
  )
}

/**
 * Renders the form that completes an open order with nothing to ship, for a merchant who provides a service
 * before it is paid or released.
 */
function completionCard(shop: AppContext, order: OrderRecord): Html {
  const [label, advice] =
    listPreorderedDownloads(order).length > 0
      ? [t('Complete without waiting'), t('The order is completed once it is paid and released.')]
      : [t('Complete without payment'), t('The order is completed once it is paid.')]
  const form = stepForm(shop, order, 'shipped', secondaryButton(label))
  const hint =
    listDeletedDownloads(shop, order).length > 0
      ? t('Complete the order only if you have delivered the item another way.')
      : advice
  return section(t('Nothing to ship'), disclosure(t('Complete it now'), form), hint)
}

/** Renders an order's shipping method, and the cash that its next parcel collects. */
export function deliveryHtml({ i18n }: AppContext, order: OrderRecord): Content {
  const method = order.quote?.shippingMethod?.name
  const collect = getAmountToCollect(order)
  const amount = i18n.money(collect, order.currency)
  return [
    method === undefined ? '' : paragraph(tHtml('Shipping method: <strong>{method}</strong>', { method })),
    collect === 0 ? '' : paragraph(tHtml('Collect on delivery: <strong>{amount}</strong>', { amount })),
  ]
}

/**
 * Renders the form that ships what is left of an open order. It is collapsed unless shipping is the order's
 * next step (`isNext`).
 */
export async function shipCard(
  { shop, staff }: AdminVisit,
  order: OrderRecord,
  failed: FormState,
  isNext: boolean,
): Promise<Content> {
  if (!isOpenStatus(order.status) || !canChange(staff, 'shipped')) return ''
  if (hasHold(order, 'unverified-buyer')) return ''
  if (!hasParcel(order) || isFullyShipped(order)) return completionCard(shop, order)
  const isTyped =
    failed.typed['status'] === 'shipped' &&
    (failed.typed['shipment'] ?? failed.typed['hasLeft']) === undefined
  const state = isTyped ? failed : blankForm
  const isEarly = shop.node.payments.isAwaited(order)
  const unpaid =
    order.payment === undefined
      ? t('This order has not been paid.')
      : t('This order has not been paid in full.')
  const hasInStock =
    isBackordered(order) && Object.values(selectInStock(order)).some((units) => Number(units) > 0)
  const form = stepForm(
    shop,
    order,
    'shipped',
    isPickup(order) ? '' : trackingFields(state, await suggestCarrier(shop, [order])),
    quantitiesHtml(shop, order, state),
    order.holds === undefined || isInReview(order)
      ? ''
      : html`<label
          ><input type="checkbox" name="ignoreHolds" value="true" required />
          ${t('Ship although it is on hold')}</label
        >`,
    html`<button ${isReadyToShip(shop, order) ? '' : html`class="secondary"`}>
      ${nameAction(order, isEarly)}
    </button>`,
  )
  return section(isPickup(order) ? t('Pickup') : t('Ship order'), [
    deliveryHtml(shop, order),
    isEarly || getDeadline(order) !== null ? paragraph(unpaid) : '',
    hasInStock
      ? paragraph(
          textLink(`${orderHref(order.id)}?ship=in-stock`, t('Select only the items that were in stock')),
        )
      : '',
    isNext ? form : disclosure(t('Ship it anyway'), form, isTyped),
  ])
}

/** Renders the form that records a pickup as collected, after what staff must settle first. */
export function pickupCard({ shop, staff }: AdminVisit, order: OrderRecord): Html | '' {
  if (!awaitsPickup(order) || !canChange(staff, 'shipped')) return ''
  // An order on invoice is handed over unpaid.
  const due = order.isOnInvoice ? 0 : getAmountDue(order)
  const amount = shop.i18n.money(due, order.currency)
  const button = html`<button formaction="${orderHref(order.id)}/collect">${t('Mark as collected')}</button>`
  const lines = pickLines(order, toLineUnits(countPlaces(order).atCounter))
  return section(t('Ready for pickup'), [
    itemList(
      lines.map(({ quantity, title }) => `${quantity} × ${title}`),
      'plain-list',
    ),
    due === 0
      ? ''
      : warningNotice(t('{amount} is due. Take the payment before you hand over the goods.', { amount })),
    order.holds ? warningNotice(t('The order is on hold. Check why before you hand over the goods.')) : '',
    stepForm(shop, order, 'collected', button),
  ])
}

function shipmentForms(
  shop: AppContext,
  order: OrderRecord,
  shipment: Shipment,
  failed: FormState,
  { isErased, requested }: { isErased: boolean; requested: readonly number[] },
): Html {
  const number = hidden({ shipment: String(shipment.number) })
  const isTyped = failed.typed['status'] === 'shipped' && failed.typed['shipment'] === String(shipment.number)
  const { carrier = '', url = '' } = shipment
  const stored = { carrier, url, tracking: listTrackingNumbers(shipment).join(', ') }
  const fields = trackingFields(isTyped ? failed : { typed: stored })
  const correction = stepForm(shop, order, 'shipped', number, fields, secondaryButton(t('Save')))
  const cancellationEffect = t(
    'Its items are then to ship again. The customer gets no email, and the invoice stays. This can’t be undone.',
  )
  const cancellation = stepForm(
    shop,
    order,
    'shipment-cancelled',
    number,
    html`<p>
      ${cancellationEffect} ${shipment.overshipped && t('The overshipped items go back into stock.')}
    </p>`,
    secondaryButton(t('Yes, cancel shipment')),
  )
  const restocking = stepForm(
    shop,
    order,
    'shipment-cancelled',
    number,
    hidden({ onlyOvershipped: 'true' }),
    paragraph(secondaryButton(t('Restock overshipped items'))),
  )
  const hasTracking = !isPickup(order) && isSale(order.status) && !isErased
  const plan = planShipment({ to: 'shipment-cancelled', shipmentNumber: shipment.number }, order)
  const cancelling =
    checkRequestedStay(order, shipment, requested) === null
      ? cancellation
      : paragraph(
          t('The customer has asked to return items of this shipment. Decline or close that return first.'),
        )
  return html`${shipment.overshipped && restocking}
  ${hasTracking && disclosure(t('Edit tracking'), correction, isTyped)}
  ${'problem' in plan || shipment.lines.length === 0 ? '' : disclosure(t('Cancel shipment'), cancelling)}`
}

/** Renders a card for each shipment that is not canceled. */
export async function shipmentCards(
  { shop, staff }: AdminVisit,
  order: OrderRecord,
  failed: FormState,
  isErased: boolean,
): Promise<Content> {
  const isEditable = canChange(staff, 'shipped')
  const requested = (hasShipment(order) && (await requestedUnits.list(shop)[0]?.count(shop, order))) || []
  const cards = listShipments(order).map((shipment) => {
    const { number, at, lines, overshipped = [] } = shipment
    const describe = ({ line, quantity }: LineUnits): Html =>
      html`${quantity} × ${order.lines[line]!.title}${lineMetadataHtml(shop, order, line)}`

    const items = [
      ...lines.map(describe),
      ...overshipped.map((units) => html`${describe(units)} ${badge(t('Overshipped'), 'hold')}`),
    ]
    const slip = newTabLink(`${orderHref(order.id)}/slip?shipment=${number}`, t('Packing slip'))
    return html`<section class="box shipment-card">
      <h2 class="spread">
        <span>${t('Shipment {number}', { number })} ${smallText(relativeTime(shop, at))}</span>
        ${smallText(slip)}
      </h2>
      ${trackingHtml(shipment)} ${itemList(items, 'plain-list')}
      ${isEditable && shipmentForms(shop, order, shipment, failed, { isErased, requested })}
    </section>`
  })
  return [cards, carrierList()]
}

/** The shipments on a shopper's order page. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { itemList } from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { metadataHtml } from '#http/shop/carts/metadata.ts'
import { trackingLinks } from '#http/shop/orders/carriers.ts'
import { countPlaces, countReturnable } from '#node/shop/orders/ledger/places.ts'
import { withLineMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isPickup, listUnshippedLines, pickLines } from '#node/shop/orders/shipments/fulfillment.ts'
import {
  listContents,
  listShipments,
  sumByLine,
  toLineUnits,
  type Shipment,
} from '#node/shop/orders/shipments/shipments.ts'

/** Renders a shipment's carrier and tracking numbers for the shopper. */
function trackingHtml(i18n: I18n, shipment: Shipment): Html | '' {
  const { carrier } = shipment
  const numbers = trackingLinks(shipment, i18n.locale).map((link, index) => [index > 0 && ', ', link])
  if (carrier === undefined && numbers.length === 0) return ''
  return html`<p class="shipment">
    ${carrier !== undefined && i18n.t('shipment.carrier', { carrier })}
    ${numbers.length > 0 && i18n.write('shipment.tracking', { number: html`${numbers}` })}
  </p>`
}

/** Returns the shipments without the units that were credited while they waited for their pickup. */
function omitCredited(order: OrderRecord, shipments: readonly Shipment[]): readonly Shipment[] {
  if (!isPickup(order)) return shipments
  const { atCounter } = countPlaces(order)
  const collected = sumByLine(
    order,
    shipments.flatMap(({ collectedAt, lines }) => (collectedAt ? lines : [])),
  )
  // The pickups of 1.0.0-rc.5 are with the customer, although nobody has marked them as collected.
  const left = countReturnable(order).map((units, line) =>
    Math.max(atCounter[line]!, units - collected[line]!),
  )
  return shipments.flatMap((shipment) => {
    if (shipment.collectedAt) return shipment
    const lines = toLineUnits(
      sumByLine(order, shipment.lines).map((units, line) => Math.min(units, left[line]!)),
    )
    for (const { line, quantity } of lines) left[line]! -= quantity
    return lines.length === 0 ? [] : { ...shipment, lines }
  })
}

/**
 * Renders an order's tracking details. If the order ships in several parcels, it also lists the items in each
 * parcel, and the items that have yet to ship.
 */
export function shipmentsHtml(shop: AppContext, order: OrderRecord): Html | '' {
  const { i18n } = shop
  const shipments = listShipments(order)
  const rest = listUnshippedLines(withLineMetadata(order))
  if (shipments[0] === undefined) return ''
  if (shipments.length === 1 && rest.length === 0) return trackingHtml(i18n, shipments[0])
  const part = (title: string, lines: OrderRecord['lines'], tracking: Html | '' = ''): Html =>
    html`<h2>${title}</h2>
      ${tracking}
      ${itemList(
        lines.map((line) => html`${line.quantity} × ${line.title}${metadataHtml(shop, line)}`),
        'plain-list',
      )}`
  const sent = omitCredited(order, shipments).map((shipment) =>
    part(
      shipment.collectedAt
        ? i18n.labeled(i18n.t('order.collected'), i18n.day(shipment.collectedAt))
        : i18n.t(isPickup(order) ? 'shipment.readyOn' : 'shipment.sentOn', { day: i18n.day(shipment.at) }),
      pickLines(withLineMetadata(order), listContents(shipment)),
      trackingHtml(i18n, shipment),
    ),
  )
  return html`${sent} ${rest.length > 0 && part(i18n.t('shipment.rest'), rest)}`
}

import { html } from 'hono/html'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { trackingUrl } from '../../common/carriers.ts'
import type { Html } from '../../ui/layout.ts'
import type { Words } from '../../i18n/messages.ts'

/** Renders an order's carrier and tracking number for the shopper. */
export function shipmentHtml(words: Words, { shipment }: Pick<OrderRecord, 'shipment'>): Html | '' {
  if (shipment === undefined) return ''
  const { carrier, tracking = '' } = shipment
  const url = trackingUrl(shipment)
  const number = url === null ? html`${tracking}` : html`<a href="${url}" rel="noopener">${tracking}</a>`
  return html`<p class="shipment">
    ${carrier === undefined ? '' : words.say('shipment.carrier', { carrier })}
    ${tracking === '' ? '' : words.write('shipment.tracking', { number })}
  </p>`
}

/** The details of a parcel, for the shopper. */
import { html } from 'hono/html'
import type { OrderRecord } from '../../node/orders/order.ts'
import { trackingUrl } from '../kit/carriers.ts'
import type { Html } from '../page/layout.ts'
import type { Words } from '../words/words.ts'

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

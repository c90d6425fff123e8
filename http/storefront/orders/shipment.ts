import { html } from 'hono/html'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { trackingUrl } from '../../common/carriers.ts'
import type { I18n } from '../../i18n/messages.ts'
import type { Html } from '../../ui/layout.ts'

/** Renders an order's carrier and tracking number for the shopper. */
export function shipmentHtml(i18n: I18n, { shipment }: Pick<OrderRecord, 'shipment'>): Html | '' {
  if (shipment === undefined) return ''
  const { carrier, tracking = '' } = shipment
  const url = trackingUrl(shipment)
  const number = url === null ? html`${tracking}` : html`<a href="${url}" rel="noopener">${tracking}</a>`
  return html`<p class="shipment">
    ${carrier === undefined ? '' : i18n.t('shipment.carrier', { carrier })}
    ${tracking === '' ? '' : i18n.write('shipment.tracking', { number })}
  </p>`
}

/** Shows the metadata of an order and of its lines to staff. */

import { html } from 'hono/html'
import { getStaffMetadata } from '../../../node/shop/orders/metadata.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { section } from '../../core/ui/forms/fields.ts'
import { t } from '../../core/ui/i18n/admin.ts'
import type { Html } from '../../core/ui/layouts/layout.ts'
import { metadataHtml } from '../carts/metadata.ts'

/** Renders the metadata of the line with an index. A packing slip is for the `shopper`. */
export function lineMetadataHtml(order: OrderRecord, line: number, audience: 'shopper' | 'staff'): Html[] {
  return metadataHtml({ title: '', metadata: order.lineMetadata?.[line] ?? undefined }, audience)
}

/** Renders the card with an order's own metadata, if it has any. */
export function orderMetadataCard(order: OrderRecord): Html | '' {
  const rows = Object.entries(getStaffMetadata(order) ?? {}).map(
    ([key, value]) => html`<p class="breakable metadata"><small class="subline">${key}</small>${value}</p>`,
  )
  return rows.length === 0 ? '' : section(t('Metadata'), html`${rows}`)
}

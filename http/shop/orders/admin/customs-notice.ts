/** Says which customs data a carrier's file would lack, before it is downloaded. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { itemList, paragraph, textLink } from '#http/core/ui/components.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { needsLabel } from '#http/shop/orders/shipping/address-file.ts'
import { listCustomsItems, listMissing, needsCustoms } from '#http/shop/orders/shipping/customs.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { formatOrderNumber } from './components.ts'

/** How many items the notice lists, and how many orders of each. */
const namedMax = { items: 50, orders: 5 }

const labels = {
  customsCode: msg('Customs code'),
  originCountry: msg('Country of origin'),
  weightGrams: msg('Weight'),
  value: msg('Price'),
}

/** Renders a warning with each item that crosses a customs border and lacks data, linked to its product. */
export function customsNotice(shop: AppContext, orders: readonly OrderRecord[]): Html | '' {
  const gaps = orders
    .filter((order) => needsLabel(shop, order) && needsCustoms(shop, order))
    .flatMap((order) =>
      listCustomsItems(shop, order).map((item) => ({ order, item, missing: listMissing(item) })),
    )
    .filter(({ missing }) => missing.length > 0)
  const byVariant = [...Map.groupBy(gaps, ({ item }) => item.variant)]
  if (byVariant.length === 0) return ''
  const items = byVariant.slice(0, namedMax.items).map(([variant, same]) => {
    const { item, missing } = same[0]!
    const handle = shop.node.catalog.variant(variant)?.handle
    const title = handle ? textLink(`/admin/products/${encodeURIComponent(handle)}`, item.title) : item.title
    const numbers = [...new Set(same.map(({ order }) => formatOrderNumber(order)))]
    const named = [...numbers.slice(0, namedMax.orders), ...(numbers.length > namedMax.orders ? ['…'] : [])]
    return html`${title} (${named.join(', ')}): ${missing.map((name) => t(labels[name])).join(', ')}`
  })
  const count = byVariant.length - items.length
  return html`<div class="notice warning">
    ${paragraph(t('These items cross a customs border, and lack data. Complete them before you download the file:'))}
    ${itemList(count > 0 ? [...items, t('{count} more', { count })] : items, 'plain-list')}
  </div>`
}

/** Shows the metadata of an order and of its lines. */

import { paragraph } from '#http/core/ui/components.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { describeField, listFields, type FieldContext } from '#http/shop/carts/fields.ts'
import { metadataHtml } from '#http/shop/carts/metadata.ts'
import { getStaffMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/** Renders the metadata of the order line at the index `line`, including the entries that only staff see. */
export function lineMetadataHtml(shop: FieldContext, order: OrderRecord, line: number): Html[] {
  return metadataHtml(shop, { title: '', metadata: order.lineMetadata?.[line] ?? undefined }, 'staff')
}

/**
 * Returns the labels and values of the order's custom checkout fields, including corrections by staff. Other
 * metadata is omitted, because shoppers must not see it.
 */
export function listOrderFields(shop: FieldContext, order: OrderRecord): { label: string; value: string }[] {
  return listFields(shop, 'checkout').flatMap(({ key }) => {
    const value = getStaffMetadata(order)?.[key]
    return value === undefined ? [] : describeField(shop, 'checkout', key, value)
  })
}

/** Renders the order's custom checkout fields as "label: value" paragraphs. */
export function orderFieldsHtml(shop: FieldContext, order: OrderRecord): Html[] {
  return listOrderFields(shop, order).map(({ label, value }) =>
    paragraph(shop.i18n.labeled(label, value), 'breakable metadata'),
  )
}

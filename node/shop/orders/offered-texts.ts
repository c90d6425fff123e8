/**
 * Erases the texts that an extension's quote hook has added to an order. They are personal data: a pickup
 * point shows where somebody lives, and the note of a tax exemption may contain a tax id. Unlike other
 * personal data, they are stored inside the order's quote, so an erasure must rewrite the order.
 */

import { omittedText } from '#node/shop/quotes/offer.ts'
import { listEventsOf } from './ledger/events.ts'
import { mapItems } from './ledger/history.ts'
import type { OrderRecord } from './order.ts'
import type { OrderItems } from './parts.ts'

const isOffered = ({ quote }: Partial<OrderItems> = {}): boolean =>
  quote?.shippingMethod?.code !== undefined || quote?.isBuyerExempt === true

function omitFromItems<Items extends OrderItems>(items: Items): Items {
  if (!isOffered(items)) return items
  const quote = { ...items.quote! }
  if (quote.shippingMethod?.code !== undefined)
    quote.shippingMethod = { ...quote.shippingMethod, name: omittedText, code: omittedText }
  if (quote.isBuyerExempt && quote.exemption)
    quote.exemption = { ...quote.exemption, note: '', proof: undefined }
  return { ...items, quote }
}

/**
 * Returns whether an order has a shipping method or a tax exemption from an extension, or had one before an
 * edit.
 */
export function hasOffer(order: OrderRecord): boolean {
  return (
    isOffered(order) || listEventsOf(order, 'edited', 'repriced').some(({ previous }) => isOffered(previous))
  )
}

/**
 * Returns the order without the texts from an extension: the shipping method's name and code, and the tax
 * exemption's note and proof.
 */
export function omitOfferedTexts(order: OrderRecord): OrderRecord {
  return mapItems(order, omitFromItems)
}

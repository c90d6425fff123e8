/**
 * The texts that a quote hook has given an order are personal data: a pickup point tells where somebody
 * lives, and the note of an exemption may have their tax id. Every rule reads them as a part of the quote, so
 * they are stored there, and an erasure rewrites the order.
 */

import { omittedText } from '#node/shop/quotes/offer.ts'
import type { OrderItems, OrderRecord } from './order.ts'

const isOffered = ({ quote }: Partial<OrderItems> = {}): boolean =>
  quote?.shippingMethod?.code !== undefined || quote?.isBuyerExempt === true

function omitFromItems<Items extends OrderItems>(items: Items): Items {
  if (!isOffered(items)) return items
  const quote = { ...items.quote! }
  if (quote.shippingMethod?.code !== undefined)
    quote.shippingMethod = { ...quote.shippingMethod, name: omittedText, code: omittedText }
  if (quote.isBuyerExempt && quote.exemption) quote.exemption = { ...quote.exemption, note: '' }
  return { ...items, quote }
}

/** Returns whether an order has a hook's shipping method or exemption, or had one before an edit. */
export function hasOffer(order: OrderRecord): boolean {
  return isOffered(order) || order.history.some(({ previous }) => isOffered(previous))
}

/** Returns an order without the name and code of a hook's shipping method, and the note of its exemption. */
export function omitOfferedTexts(order: OrderRecord): OrderRecord {
  const history = order.history.map((entry) =>
    entry.previous === undefined ? entry : { ...entry, previous: omitFromItems(entry.previous) },
  )
  return { ...omitFromItems(order), history }
}

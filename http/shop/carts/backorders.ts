/** What a cart says about variants that sell although too few are in stock. */

import type { AppContext } from '#http/core/context.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartItemView, CartView } from '#node/shop/carts/cart.ts'
import type { ShippingOption } from '#node/shop/quotes/shipping.ts'

/** Returns whether all of a cart item is on backorder, or a part, or else null. */
export function findBackorder({ node }: AppContext, item: CartItemView): 'all' | 'part' | null {
  const units = node.stock.countBackordered(item.variant, (item.unitsBefore ?? 0) + item.quantity)
  if (units === 0 || !item.forSale || !node.quotes.requiresShipping({ items: [item] })) return null
  return units >= item.quantity ? 'all' : 'part'
}

/**
 * Returns a cart's quote without its delivery times if an item is on backorder, because they could not hold.
 */
export function omitDelayedDelivery(shop: AppContext, cart: CartView, quoted: CartQuote): CartQuote {
  if (cart.items.every((item) => findBackorder(shop, item) === null)) return quoted
  const { quote, shippingOptions } = quoted
  const clear = (option: ShippingOption): ShippingOption => ({ ...option, deliveryDays: null })
  const shippingMethod = quote.shippingMethod && clear(quote.shippingMethod)
  return { ...quoted, quote: { ...quote, shippingMethod }, shippingOptions: shippingOptions.map(clear) }
}

/**
 * Determines which cart items are on backorder, which means that they can be ordered although too few are in
 * stock.
 */

import type { AppContext } from '#http/core/context.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartItemView, CartView } from '#node/shop/carts/cart.ts'
import type { ShippingOption } from '#node/shop/quotes/shipping.ts'

/**
 * Returns `all` if a cart item's whole quantity is on backorder, `part` if some of it is, and otherwise null.
 */
export function findBackorder({ node }: AppContext, item: CartItemView): 'all' | 'part' | null {
  const units = node.stock.countBackordered(item.variant, (item.unitsBefore ?? 0) + item.quantity)
  if (units === 0 || !item.forSale || !node.quotes.requiresShipping({ items: [item] })) return null
  return units >= item.quantity ? 'all' : 'part'
}

/**
 * Removes the delivery time estimates from a cart's quote if any item is on backorder or pre-ordered, because the shop could
 * not deliver within those times. A store's pickup has no backorder.
 */
export function omitDelayedDelivery(shop: AppContext, cart: CartView, quoted: CartQuote): CartQuote {
  const hasPreorder = cart.items.some(({ variant }) => shop.node.orders.findRelease(variant))
  if (!hasPreorder && !cart.items.some((item) => findBackorder(shop, item))) return quoted
  const { quote, shippingOptions } = quoted
  const clear = (option: ShippingOption): ShippingOption =>
    option.pickup?.store !== undefined && !hasPreorder ? option : { ...option, deliveryDays: null }
  const shippingMethod = quote.shippingMethod && clear(quote.shippingMethod)
  return { ...quoted, quote: { ...quote, shippingMethod }, shippingOptions: shippingOptions.map(clear) }
}

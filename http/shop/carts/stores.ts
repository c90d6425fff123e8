/** What the stores mean for a cart's items. */

import type { AppContext } from '#http/core/context.ts'
import { listOffering } from '#http/shop/catalog/stores.ts'
import type { CartItemView } from '#node/shop/carts/cart.ts'
import type { Store } from '#node/shop/stock/stores.ts'

type Item = Pick<CartItemView, 'variant'>

/** Returns the stores at which an item can be picked up. */
export function listItemStores({ node }: AppContext, item: Item): Store[] {
  if (node.stock.listStocking(item.variant).length === 0) return []
  return listOffering(node, {
    id: item.variant,
    requiresShipping: node.quotes.requiresShipping({ items: [item] }),
  })
}

/** Returns whether the main stock of an item is sold out, but the item can be picked up at a store. */
export function isPickupOnly(shop: AppContext, item: Item): boolean {
  return shop.node.stock.isSoldOut(item.variant) && listItemStores(shop, item).length > 0
}

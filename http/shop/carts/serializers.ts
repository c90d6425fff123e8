import type { z } from 'zod'
import { toLineId } from '#crdt/lines.ts'
import type { AppContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { toVisibleAddress } from '#http/core/routes/audience.ts'
import { serializeMoney } from '#http/core/routes/money.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import { serializePricePerUnit } from '#http/shop/catalog/unit-price.ts'
import { serializeCartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartItemView, CartView } from '#node/shop/carts/cart.ts'
import { toShownCart } from './actions.ts'
import { findBackorder, omitDelayedDelivery } from './backorders.ts'
import { listGifts, translatePromotions } from './promotions.ts'
import type { cartResponse } from './schemas.ts'
import { isPickupOnly } from './stores.ts'

/** Returns whether a cart item is for sale, and not sold out in every stock. */
export function isAvailable(shop: AppContext, item: CartItemView): boolean {
  return item.forSale && (!shop.node.stock.isSoldOut(item.variant) || isPickupOnly(shop, item))
}

/** Serializes a cart for the API, with its estimated totals, in the currency of the context. */
export async function serializeCart(
  shop: AppContext,
  given: CartView,
): Promise<z.input<typeof cartResponse>> {
  const group = await shop.node.quotes.findGroup(given.user)
  const currency = getCurrency(shop)
  const cart = toShownCart(shop, given)
  const items = cart.items.map((item) => ({
    id: toLineId(item),
    variant: item.variant,
    sku: item.sku,
    metadata: item.metadata,
    handle: item.handle,
    title: translateItemTitle(shop, item),
    image: item.image,
    quantity: item.quantity,
    unitPrice: serializeMoney(item.unitPrice, currency),
    pricePerUnit: serializePricePerUnit(item.unitPrice, shop.node.quotes.measurement(item.variant), currency),
    lineTotal: serializeMoney(item.lineTotal, currency),
    forSale: item.forSale,
    available: isAvailable(shop, item),
    pickupOnly: isPickupOnly(shop, item) || undefined,
    backorder: findBackorder(shop, item) ?? undefined,
    releaseDate: shop.node.orders.findRelease(item.variant),
    previousPrice:
      item.previousPrice === undefined ? undefined : serializeMoney(item.previousPrice, currency),
  }))
  const { user, complete, ordering, merged, catalogVersion } = cart
  const home = toVisibleAddress(shop, cart.home)
  const quoted = translatePromotions(
    shop,
    omitDelayedDelivery(shop, cart, shop.node.quotes.estimate(cart, {}, group)),
  )
  const estimate = serializeCartQuote(quoted, currency)
  return {
    user,
    items,
    gifts: listGifts(shop, quoted),
    ...estimate,
    complete,
    ordering,
    merged,
    home,
    catalogVersion,
  }
}

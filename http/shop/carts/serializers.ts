import type { z } from 'zod'
import type { CartItemView, CartView } from '../../../node/shop/carts/cart.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import type { AppContext } from '../../core/context.ts'
import { toVisibleAddress } from '../../core/routes/audience.ts'
import { serializeMoney, encode } from '../../core/routes/money.ts'
import { serializePricePerUnit } from '../catalog/unit-price.ts'
import { serializeCartQuote } from '../quotes/serializers.ts'
import { type cartResponse, priceChangesResponse } from './schemas.ts'

/** Returns whether a cart item is for sale and not sold out. */
export function isAvailable({ node }: AppContext, { variant, forSale }: CartItemView): boolean {
  return forSale && !node.stock.isSoldOut(variant)
}

/** Serializes a cart for the API, with its estimated totals. */
export function serializeCart(shop: AppContext, cart: CartView): z.input<typeof cartResponse> {
  const currency = shop.node.catalog.currency()
  const items = cart.items.map((item) => {
    const { variant, sku, handle, title, image, quantity, forSale, previousPrice } = item
    const unitPrice = serializeMoney(item.unitPrice, currency)
    const lineTotal = serializeMoney(item.lineTotal, currency)
    const available = isAvailable(shop, item)
    const pricePerUnit = serializePricePerUnit(
      item.unitPrice,
      shop.node.quotes.measurement(variant),
      currency,
    )
    const line = {
      variant,
      sku,
      handle,
      title,
      image,
      quantity,
      unitPrice,
      pricePerUnit,
      lineTotal,
      forSale,
      available,
    }
    return previousPrice === undefined
      ? line
      : { ...line, previousPrice: serializeMoney(previousPrice, currency) }
  })
  const { user, complete, ordering, merged, catalogVersion } = cart
  const home = toVisibleAddress(shop, cart.home)
  const estimate = serializeCartQuote(shop.node.quotes.estimate(cart), currency)
  return { user, items, ...estimate, complete, ordering, merged, home, catalogVersion }
}

/** Serializes the price changes for which an order or a cart change was refused. */
export function serializePriceChanges({ node }: AppContext, changes: OrderRecord['changes'] = []): object[] {
  return encode(priceChangesResponse, changes, node.catalog.currency())
}

/** What shoppers are told about variants that sell although too few are in stock. */

import { z } from 'zod'
import type { CartItemView, CartView } from '../../../node/shop/carts/cart.ts'
import type { Variant } from '../../../node/shop/catalog/variant.ts'
import type { ShippingOption } from '../../../node/shop/quotes/shipping.ts'
import type { Setting } from '../../../node/shop/settings/setting.ts'
import { dayMs } from '../../../node/util/durations.ts'
import type { AppContext, SharedContext } from '../../core/context.ts'
import type { CartQuote } from '../quotes/serializers.ts'

/** The longest wait for a backorder, in days. Google takes no date that is more than a year ahead. */
export const backorderDaysMax = 360
/** Schema of the time within which the merchant expects to ship a backorder. */
export const backorderSchema = z.object({ shipsWithinDays: z.int().min(1).max(backorderDaysMax) })
/** The backorder settings. Without another agreement, sellers in the EU and the US have 30 days. */
export const backorderSetting: Setting<z.output<typeof backorderSchema>> = {
  name: 'backorders',
  schema: backorderSchema,
  initial: { shipsWithinDays: 30 },
}

/** Returns the instant by which a variant on backorder is expected to ship, or null for any other variant. */
export function findBackorderDate({ node }: SharedContext, { id, requiresShipping }: Variant): string | null {
  if (!requiresShipping || !node.stock.isBackordered(id)) return null
  const { shipsWithinDays } = node.settings.read(backorderSetting).value
  return new Date(node.stock.todayMs() + shipsWithinDays * dayMs + dayMs / 2)
    .toISOString()
    .replace('.000', '')
}

/** Returns whether all of a cart item is on backorder, or a part, or else null. */
export function findBackorder({ node }: AppContext, item: CartItemView): 'all' | 'part' | null {
  const units = node.stock.countBackordered(item.variant, (item.unitsBefore ?? 0) + item.quantity)
  if (units === 0 || !item.forSale || !node.quotes.requiresShipping({ items: [item] })) return null
  return units >= item.quantity ? 'all' : 'part'
}

/** Returns a cart's quote without its delivery times if an item is on backorder, because they could not hold. */
export function omitDelayedDelivery(shop: AppContext, cart: CartView, quoted: CartQuote): CartQuote {
  if (cart.items.every((item) => findBackorder(shop, item) === null)) return quoted
  const { quote, shippingOptions } = quoted
  const clear = (option: ShippingOption): ShippingOption => ({ ...option, deliveryDays: null })
  const shippingMethod = quote.shippingMethod && clear(quote.shippingMethod)
  return { ...quoted, quote: { ...quote, shippingMethod }, shippingOptions: shippingOptions.map(clear) }
}

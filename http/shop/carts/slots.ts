/** What other features can add to the cart's pages. */

import { defineVisitorSlot } from '#http/core/ui/html-slots.ts'
import type { CartItemView, CartView } from '#node/shop/carts/cart.ts'

/** The cart's page, above its items. A form surrounds the parts, so that their buttons can post. */
export const cartNotices = defineVisitorSlot<CartView>()

/** The notice that follows "Add to cart". */
export const additionNotices = defineVisitorSlot<{
  readonly cart: CartView
  readonly item: CartItemView | undefined
  readonly quantity: number
}>()

/** The slots through which other features add content to the cart's pages. */

import { defineVisitorSlot } from '#http/core/ui/html-slots.ts'
import type { CartItemView, CartView } from '#node/shop/carts/cart.ts'

/**
 * A slot on the cart page, above the items. Its content is rendered inside a form, so it can contain submit
 * buttons.
 */
export const cartNotices = defineVisitorSlot<CartView>()

/** A slot in the confirmation message that appears after "Add to cart". */
export const additionNotices = defineVisitorSlot<{
  readonly cart: CartView
  readonly item: CartItemView | undefined
  readonly quantity: number
}>()

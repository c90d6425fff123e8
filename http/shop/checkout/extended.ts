/**
 * Applies the operator's extensions to a new order. They can declare custom fields, and their quote hooks can
 * return an offer (such as shipping rates) or refuse the order.
 */

import type { AppContext, AppRequest } from '#http/core/context.ts'
import {
  checkFields,
  checkLine,
  declaredFields,
  listCheckoutFields,
  requireFields,
  hasLineFields,
} from '#http/shop/carts/fields.ts'
import { findOrderByKey, type Attempt } from '#http/shop/orders/order-contact.ts'
import type { OrderBody } from '#http/shop/orders/schemas.ts'
import { askHooks, quoteHooks } from '#http/shop/quotes/hooks.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { hashContents } from '#node/shop/carts/pricing.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import { SoukError } from '#util/errors.ts'

const slots = [quoteHooks, declaredFields.checkout]

/** The field of an order request whose cart was not checked. It can only repeat an order, and places none. */
export const onlyRetry = { checkedLines: hashContents([]) }

/**
 * Returns whether the shop has a quote hook or custom fields. Only then must the cart be read
 * before the order is placed.
 */
export function isCheckoutExtended(shop: AppContext): boolean {
  return slots.some((slot) => shop.fills.has(slot)) || hasLineFields(shop)
}

/**
 * Validates an order's custom fields, and calls the extensions' quote hooks. Returns two fields to add to the
 * order request:
 * - `offer`: what the hooks returned, such as shipping rates.
 * - `checkedLines`: a hash of the cart lines that were checked here. The order can't be placed with any other
 *   lines.
 *
 * If an order already exists for the idempotency key, the request is a retry, and passes even if a check
 * fails now.
 * @throws `invalid-request`, `not-shippable`, `no-primary`
 */
export async function consultExtensions(
  attempt: Attempt & AppRequest,
  body: OrderBody,
  cart: CartView,
): Promise<Pick<OrderRequest, 'offer' | 'checkedLines'>> {
  const { shop } = attempt
  if (cart.items.length === 0) return onlyRetry
  try {
    requireFields(checkFields(shop, 'checkout', body.metadata, listCheckoutFields(shop, cart)))
    const known = new Map()
    for (const [index, { variant, metadata }] of cart.items.entries())
      requireFields(checkLine(shop, variant, metadata, known), `items.${index}.`)
    const { offer, refusal: message } = await askHooks(attempt, cart, body)
    if (message === undefined) return { offer, checkedLines: hashContents(cart.items) }
    throw new SoukError('not-shippable', message, { reason: 'declined', message, shippingOptions: [] })
  } catch (error) {
    if ((await findOrderByKey(attempt)) === null) throw error
    return onlyRetry
  }
}

/**
 * Calls the quote hooks, with which extensions offer shipping options, exempt an order from tax, or refuse
 * it. The request that places the order calls the hooks again, so their results never pass through a client
 * that could alter them.
 */

import type { Contact } from '#crdt/order-details.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { hasRates } from '#node/shop/quotes/checkout-settings.ts'
import { offeredOptionsMax, type Offer } from '#node/shop/quotes/offer.ts'
import type { Metadata } from '#util/metadata.ts'

/** The parts of the shopper's input that quote hooks receive. */
export type HookInput = { readonly contact?: Contact | undefined; readonly metadata?: Metadata | undefined }
/**
 * The result of the quote hooks. `offer` has their shipping options and tax exemption. `refusal` is a message
 * for the shopper, if a hook refuses the order. `vatIdNotice` is a message about the shopper's VAT ID.
 */
export type HookAnswer = {
  readonly offer?: Offer | undefined
  readonly vatIdNotice?: string | undefined
  readonly refusal?: string | undefined
}

/**
 * The slot for quote hooks, with which extensions offer shipping options, exempt an order from tax, or refuse
 * it. `ask` must not reject, and must settle within a few seconds.
 */
export const quoteHooks = defineSlot<{
  readonly ask: (request: AppRequest, cart: CartView, input: HookInput) => Promise<HookAnswer>
}>()

/** Returns whether the total of an order may depend on its address. */
export function isPricedByAddress(shop: AppContext): boolean {
  return hasRates(shop.node.quotes.checkoutSettings) || quoteHooks.list(shop).length > 0
}

function combine(one: Offer, other: Offer): Offer {
  const options = [...(one.shipping ?? []), ...(other.shipping ?? [])]
  const unique = options.filter((option) => options.find((item) => item.name === option.name) === option)
  return {
    shipping: (one.shipping ?? other.shipping) && unique.slice(0, offeredOptionsMax),
    replacesRates: one.replacesRates === true || other.replacesRates === true,
    exemption: one.exemption ?? other.exemption,
  }
}

/**
 * Calls all quote hooks concurrently, and merges their results. If two hooks return a shipping option with
 * the same name, an exemption, a notice or a refusal, that of the earlier extension wins.
 */
export async function askHooks(request: AppRequest, cart: CartView, input: HookInput): Promise<HookAnswer> {
  const hooks = quoteHooks.list(request.shop)
  if (hooks.length === 0 || cart.items.length === 0) return {}
  const answers = await Promise.all(hooks.map(({ ask }) => ask(request, cart, input)))
  const offers = answers.flatMap(({ offer }) => offer ?? [])
  return {
    offer: offers.length === 0 ? undefined : offers.reduce(combine),
    vatIdNotice: answers.find(({ vatIdNotice }) => vatIdNotice !== undefined)?.vatIdNotice,
    refusal: answers.find(({ refusal }) => refusal !== undefined)?.refusal,
  }
}

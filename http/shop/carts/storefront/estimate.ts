/**
 * Prices the cart page. If the shopper has followed a discount link, the code that the link saved in a cookie
 * is applied.
 */

import type { AppRequest } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { translatePromotions } from '#http/shop/carts/promotions.ts'
import { forgetSavedCode, isFinalRefusal, readSavedCode } from '#http/shop/discounts/link.ts'
import { discountRefusalText, quoteWithCode, unusedCodeText } from '#http/shop/quotes/codes.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartView } from '#node/shop/carts/cart.ts'

/**
 * The result of pricing a cart. If the discount code in the shopper's cookie was not applied, `note` says
 * why. If that code can never apply, `cookies` has the Set-Cookie values that delete it.
 */
export type Estimate = { readonly quoted: CartQuote; readonly note: string; readonly cookies: string[] }

/**
 * Prices a cart with the discount code from the shopper's cookie, if there is one. If the code can't be
 * checked in time, the cart is priced without it, so the page also works while the cluster has no quorum.
 */
export async function estimateCart(request: AppRequest, cart: CartView): Promise<Estimate> {
  const { i18n, node } = request.shop
  const code = cart.items.length === 0 ? undefined : readSavedCode(request)
  const found = code && (await bestEffort(quoteWithCode(request, cart, { discountCode: code })))
  const quoted = translatePromotions(request.shop, found || node.quotes.estimate(cart))
  if (code === undefined) return { quoted, note: '', cookies: [] }
  const explain = (reason: string): string => i18n.t('discount.notApplied', { code, reason })
  if (!found) return { quoted, note: explain(i18n.t('discount.later')), cookies: [] }
  const refusal = quoted.discountRefusal
  if (refusal === null) return { quoted, note: unusedCodeText(i18n, code, quoted), cookies: [] }
  const note = explain(discountRefusalText(i18n, refusal, cart.currency))
  return { quoted, note, cookies: isFinalRefusal(refusal) ? forgetSavedCode(request) : [] }
}

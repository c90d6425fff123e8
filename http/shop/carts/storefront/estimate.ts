/** Prices the cart's page, with the code that a link has left. */

import type { AppRequest } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { forgetKeptCode, isFinalRefusal, readKeptCode } from '#http/shop/discounts/link.ts'
import { discountRefusalText, quoteWithCode, unusedCodeText } from '#http/shop/quotes/codes.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartView } from '#node/shop/carts/cart.ts'

/** A cart's quote. `note` says why it lacks the kept code, and `cookies` delete one that will never apply. */
export type Estimate = { readonly quoted: CartQuote; readonly note: string; readonly cookies: string[] }

/** Prices a cart. It needs no voter: a code that can't be checked in time is left out. */
export async function estimateCart(request: AppRequest, cart: CartView): Promise<Estimate> {
  const { i18n, node } = request.shop
  const code = cart.items.length === 0 ? undefined : readKeptCode(request)
  if (code === undefined) return { quoted: node.quotes.estimate(cart), note: '', cookies: [] }
  const quoted = await bestEffort(quoteWithCode(request, cart, { discountCode: code }))
  const explain = (reason: string): string => i18n.t('discount.notApplied', { code, reason })
  if (quoted === null)
    return { quoted: node.quotes.estimate(cart), note: explain(i18n.t('discount.later')), cookies: [] }
  const refusal = quoted.discountRefusal
  if (refusal === null) return { quoted, note: unusedCodeText(i18n, code, quoted), cookies: [] }
  const note = explain(discountRefusalText(i18n, refusal, cart.currency))
  return { quoted, note, cookies: isFinalRefusal(refusal) ? forgetKeptCode(request) : [] }
}

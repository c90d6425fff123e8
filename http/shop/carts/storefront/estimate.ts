/** Prices the cart page, with the discount code and the delivery that are saved in the shopper's cookies. */

import type { AppRequest } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { planEnteredCards, type PlannedCard } from '#http/shop/carts/gift-cards.ts'
import { translatePromotions } from '#http/shop/carts/promotions.ts'
import { readSavedDelivery } from '#http/shop/carts/saved-delivery.ts'
import { listShortages } from '#http/shop/carts/shortages.ts'
import { isFinalRefusal, readSavedCode, saveCode } from '#http/shop/discounts/link.ts'
import {
  discountRefusalText,
  quoteWithCode,
  uncheckedCodeText,
  unusedCodeText,
} from '#http/shop/quotes/codes.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import type { Shortage } from '#node/shop/stock/stock.ts'

/** The result of pricing a cart. */
export type Estimate = {
  readonly quoted: CartQuote
  /** The country that the quote is for, or undefined for the shop's own location. */
  readonly country: string | undefined
  readonly shortages: readonly Shortage[]
  /** The saved discount code, unless it can never apply. */
  readonly code: string | undefined
  /** Why the saved code was not applied, or ''. */
  readonly note: string
  readonly cards: readonly PlannedCard[]
  /** The Set-Cookie values that delete a saved code which can never apply, and update the cards. */
  readonly cookies: string[]
}

/**
 * Prices a cart with the discount code from the shopper's cookie, if there is one. If the code can't be
 * checked in time, the cart is priced without it, so the page also works while the cluster has no quorum.
 */
export async function estimateCart(request: AppRequest, cart: CartView): Promise<Estimate> {
  const { i18n, node } = request.shop
  const code = cart.items.length === 0 ? undefined : readSavedCode(request)
  const { place, shippingMethod } = readSavedDelivery(request)
  const choices = { destination: place, shippingMethod }
  const [found, shortages] = await Promise.all([
    code && bestEffort(quoteWithCode(request, cart, { ...choices, discountCode: code })),
    listShortages(request.shop, cart),
  ])
  const quoted = translatePromotions(request.shop, found || (await node.quotes.quote(cart, choices)))
  const { cards, cookies } = await planEnteredCards(request, cart, quoted.quote.total)
  const estimate = { quoted, country: place?.country, shortages, code, note: '', cards, cookies }
  if (code === undefined) return estimate
  const explain = (reason: string): string => i18n.t('discount.notApplied', { code, reason })
  if (!found) return { ...estimate, note: explain(i18n.t('discount.later')) }
  const refusal = quoted.discountRefusal
  if (refusal === null) return { ...estimate, note: unusedCodeText(i18n, code, quoted) }
  const note = explain(discountRefusalText(i18n, refusal, cart.currency))
  const forgotten = isFinalRefusal(refusal) && {
    code: undefined,
    cookies: [...cookies, ...saveCode(request, undefined)],
  }
  return { ...estimate, note, ...forgotten }
}

/**
 * Applies a typed discount code or gift card. Returns the Set-Cookie values that save it, or why it can't be
 * applied to the cart.
 */
export async function enterCode(
  request: AppRequest,
  cart: CartView,
  code: string,
): Promise<string[] | string> {
  const { i18n, node } = request.shop
  if (code === '') return i18n.t('discount.missing')
  if (node.quotes.buysGiftCards(cart)) return []
  try {
    const { discountRefusal, quote } = await quoteWithCode(request, cart, { discountCode: code })
    if (discountRefusal === null) return saveCode(request, code)
    if (discountRefusal.reason !== 'unknown') return discountRefusalText(i18n, discountRefusal, cart.currency)
    const { error, cookies } = await planEnteredCards(request, cart, quote.total, { code })
    return error ?? cookies
  } catch (error) {
    return uncheckedCodeText(i18n, error)
  }
}

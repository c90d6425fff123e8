/** Prices a cart with a shopper's code, within the limit on wrong ones. */

import type { AppContext, AppRequest } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import type { DiscountRefusal } from '#node/shop/discounts/discount.ts'
import type { UserId } from '#util/ids.ts'
import type { CartQuote } from './serializers.ts'

/**
 * Returns whether a refusal counts as a guess: at a code, or at the email address of somebody who has used
 * one.
 */
export function isFailedGuess(refusal: DiscountRefusal | null | undefined): boolean {
  return refusal?.reason === 'unknown' || refusal?.reason === 'already-used'
}

/**
 * Runs the check of a code, within the limit on wrong ones.
 * @throws `too-many-requests` after too many wrong ones
 */
export async function limitGuesses<Checked extends Pick<CartQuote, 'discountRefusal'>>(
  { shop, context }: AppRequest,
  user: UserId | undefined,
  check: () => Promise<Checked>,
): Promise<Checked> {
  const { limiter } = shop
  const client = { address: shop.clientIps.of(context), user }
  limiter.require('discountCodes', client)
  const checked = await check()
  // Check again, or concurrent guesses would all be answered.
  limiter.require('discountCodes', client)
  if (isFailedGuess(checked.discountRefusal)) limiter.charge('discountCodes', client, 1)
  return checked
}

/**
 * Prices a cart.
 * @throws with a code: `too-many-requests` after too many wrong ones, `no-primary`
 */
export async function quoteWithCode(
  visit: AppRequest,
  cart: CartView,
  request: Parameters<AppContext['node']['quotes']['quote']>[1],
): Promise<CartQuote> {
  const { quotes } = visit.shop.node
  if (request.discountCode === undefined) return await quotes.quote(cart, request)
  return await limitGuesses(visit, cart.user, () => quotes.quote(cart, request))
}

/** Returns why a code does not apply. */
export function discountRefusalText(i18n: I18n, refusal: DiscountRefusal, currency: string): string {
  const { reason, subtotalMin = 0, startsAt } = refusal
  const time = startsAt === undefined ? '' : i18n.time(startsAt)
  return i18n.t(`discount.${reason}`, { amount: i18n.money(subtotalMin, currency), time })
}

/** Returns why a valid code is not the quote's discount, or an empty text if it is. */
export function unusedCodeText(i18n: I18n, code: string, { quote, discountRefusal }: CartQuote): string {
  const other = quote.discountCode?.code
  if (other === code || discountRefusal !== null) return ''
  return other === undefined
    ? i18n.t('discount.costlier', { code })
    : i18n.t('discount.better', { code, other })
}

/** Prices a cart with a shopper's discount code, under a rate limit that prevents guessing codes. */

import type { AppContext, AppRequest } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import type { DiscountRefusal } from '#node/shop/discounts/discount.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'
import type { CartQuote } from './serializers.ts'

/**
 * Returns whether a discount code's refusal counts toward the rate limit on guessing. `unknown` may be a
 * guess at a code, and `already-used` a guess at the email address of somebody who has used the code.
 */
export function isFailedGuess(refusal: DiscountRefusal | null | undefined): boolean {
  return refusal?.reason === 'unknown' || refusal?.reason === 'already-used'
}

/**
 * Runs `check` for a discount code, and counts a wrong code toward the client's rate limit on guessing.
 * @throws `too-many-requests` after too many wrong codes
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
  // Check the rate limit again after the lookup. Otherwise an attacker could send many guesses at once, and
  // all would pass the first check and get their result.
  limiter.require('discountCodes', client)
  if (isFailedGuess(checked.discountRefusal)) limiter.charge('discountCodes', client, 1)
  return checked
}

/**
 * Prices a cart. If the request has a discount code, the rate limit on guessing codes applies.
 * @throws only with a discount code: `too-many-requests` after too many wrong codes, `no-primary`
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

/** Returns the message that tells the shopper why a discount code does not apply. */
export function discountRefusalText(
  i18n: I18n,
  { reason, subtotalMin = 0, startsAt }: DiscountRefusal,
  currency: string,
): string {
  const time = startsAt === undefined ? '' : i18n.time(startsAt)
  return i18n.t(`discount.${reason}`, { amount: i18n.money(subtotalMin, currency), time })
}

/**
 * Returns the message for a code that could not be checked because of `error`.
 * @throws `error` if it is unexpected
 */
export function uncheckedCodeText(i18n: I18n, error: unknown): string {
  rethrowUnexpected(error)
  return i18n.t(error.code === 'too-many-requests' ? 'discount.often' : 'discount.later')
}

/**
 * Returns a message that explains why a valid discount code was not used, such as a better promotion.
 * Returns '' if it was used.
 */
export function unusedCodeText(
  i18n: I18n,
  code: string,
  { quote, discountRefusal, unusedCodeReason }: CartQuote,
): string {
  const { discountCode, promotions = [] } = quote
  if (discountCode?.code === code || discountRefusal !== null) return ''
  const saving = promotions.filter(({ amount }) => amount > 0)
  const rivals = saving.length > 0 ? saving : promotions.filter(({ type }) => type === 'free-shipping')
  const other = unusedCodeReason === 'promotion' && rivals.map((rival) => rival.title).join(', ')
  if (other) return i18n.t('discount.better', { code, other })
  return i18n.t(unusedCodeReason === 'no-saving' ? 'discount.noSaving' : 'discount.costlier', { code })
}

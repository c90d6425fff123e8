/**
 * What a shopper has entered or opened stays in cookies: gift cards, a discount code, the delivery, and the links
 * of orders. They must not pass to the next person at that browser, however the session ends.
 */

import { sessionCookie } from '#http/core/auth/auth.ts'
import type { AppRequest } from '#http/core/context.ts'
import { forgetLinks } from '#http/core/routes/link-tokens.ts'
import { saveCode } from '#http/shop/discounts/link.ts'
import { isGuest, type UserId } from '#util/ids.ts'
import { giftCardTenders } from './gift-cards.ts'
import { saveDelivery } from './saved-delivery.ts'

function forgetCheckout(request: AppRequest): string[] {
  const cards = giftCardTenders.list(request.shop).flatMap(({ forget }) => forget(request))
  return [...cards, ...saveDelivery(request, {})]
}

/** Returns the Set-Cookie values that delete everything that the shopper has entered. */
export function forgetEntries(request: AppRequest): string[] {
  return [...forgetCheckout(request), ...saveCode(request, undefined), ...forgetLinks(request)]
}

/**
 * Returns the Set-Cookie values that delete another person's entries, when a session of `user` starts. A guest
 * who logs in keeps them, like the cart.
 * @param previous The user of the request's own session, if that was valid.
 */
export function forgetOthersEntries(
  request: AppRequest,
  previous: UserId | undefined,
  user: UserId,
): string[] {
  const { shop, context } = request
  if (previous === user || (previous !== undefined && isGuest(previous) && !isGuest(user))) return []
  // A visitor needs no session to open a discount link or an order's link, so those are the visitor's own.
  return shop.cookies.read(context, sessionCookie) ? forgetEntries(request) : forgetCheckout(request)
}

import type { Context } from 'hono'
import { generateCookie } from 'hono/cookie'
import type { CartView } from '../../../../node/shop/carts/cart.ts'
import type { AppContext } from '../../../core/context.ts'
import { sessionLifetimeMs } from '../../../core/limits.ts'
import { getIncoming } from '../../../core/routes/input.ts'

/**
 * Returns the Set-Cookie value with the cart's item count. A script shows the count in the header, so pages need no RPC to
 * the home server and are identical for all shoppers.
 */
export function itemCountCookie(
  shop: AppContext,
  context: Context,
  { items }: Pick<CartView, 'items'>,
): string {
  const count = items.reduce((sum, { quantity }) => sum + quantity, 0)
  return generateCookie('souk_items', String(count), {
    path: '/',
    sameSite: 'Lax',
    secure: shop.clientIps.isSecure(getIncoming(context)),
    maxAge: sessionLifetimeMs / 1_000,
  })
}

import type { AppContext, AppRequest } from '#http/core/context.ts'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderReadResult } from '#node/shop/orders/requests.ts'
import { notFound } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'
import { pathOrder } from './schemas.ts'

/**
 * Returns an order of `user`, or of any user if `user` is null.
 * @throws `not-found`, also for another user's order, so that ids cannot be probed
 */
export async function requireOrder(
  shop: AppContext,
  user: UserId | null,
  id: OrderRecord['id'],
): Promise<OrderReadResult> {
  const found = await shop.node.orders.get(id, user ?? undefined)
  if (user !== null && found.order.user !== user) throw notFound('there is no such order')
  return found
}

/** Returns an order, whoever its user is. @throws `not-found`, `no-primary` */
export async function loadOrder({ node }: AppContext, id: OrderRecord['id']): Promise<OrderRecord> {
  return (await node.orders.get(id)).order
}

/** Returns the order in the path, whoever its user is. @throws `not-found`, `no-primary` */
export async function loadPathOrder({ shop, context }: AppRequest): Promise<OrderRecord> {
  return await loadOrder(shop, pathOrder(context))
}

/** Formats an order's current total, which is its total after edits and credits. */
export function formatCurrentTotal(i18n: I18n, order: OrderRecord): string {
  return i18n.money(getCurrent(order).total, order.currency)
}

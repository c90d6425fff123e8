/** What a shopper sees of an order until its intent is committed. */

import type { OrderIntent } from '#crdt/types.ts'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { pickPersonalData } from '#node/shop/orders/personal-data.ts'
import { readToday } from '#node/shop/quotes/today.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { checkPrices } from './cart-checks.ts'
import { getShownTotal, pickPaymentMethod } from './intent.ts'
import { listQuotedLines, price } from './pricing.ts'

/**
 * Returns the `pending` order of an intent. An intent has only the total that the checkout showed, so this node
 * prices it again. The order has no `quote` if the node gets another total, as a non-voter does for an order
 * with a discount code.
 */
export function pendingOrder(
  context: Pick<Core<OrderRows>, 'shop' | 'clusterTime'>,
  intent: OrderIntent,
): OrderRecord {
  const tables = context.shop
  const createdAt = formatInstant(intent.createdAtMs)
  const priced = checkPrices(tables, intent) ?? price(tables, intent, createdAt, readToday(context))
  const { total, quote } = 'reason' in priced ? { total: getShownTotal(intent), quote: undefined } : priced
  // Only voters know a card's last characters.
  const pendingCards = intent.terms.giftCards?.map(({ hash, amount }) => {
    const [share] = tables.orders.giftCards?.checkPayment([{ hash, amount }], intent.currency) ?? []
    return { amount, ...omitUndefined({ last4: share?.last4 }) }
  })
  return tables.orders.toStored({
    id: intent.id,
    number: null,
    user: intent.user,
    status: 'pending',
    bodyHash: intent.bodyHash,
    currency: intent.currency,
    ...omitUndefined({ locale: intent.terms.locale, quote, pendingCards }),
    lines: listQuotedLines(tables, [...intent.lines], quote),
    total,
    ...pickPaymentMethod(intent, total),
    catalogVersion: intent.catalogVersion,
    createdAt,
    history: [{ kind: 'pending', at: createdAt, by: 'user' }],
    ...pickPersonalData(intent),
  })
}

import type { AppContext } from '#http/core/context.ts'
import { getCurrent, withCredit, type CurrentItems } from '#node/shop/orders/ledger/current.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getOrdered } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/**
 * Returns the lines that "Order again" puts into the cart: what was ordered, with each exchanged item replaced
 * by what the customer got for it. Items that were only refunded or canceled stay in the list.
 * Gifts are left out, because the customer would have to pay for them.
 */
export async function listLinesToReorder(
  shop: AppContext,
  order: OrderRecord,
): Promise<CurrentItems['lines']> {
  let kept: OrderRecord = { ...getOrdered(order), lineMetadata: order.lineMetadata }
  const revision = getRevision(kept)
  const replacements = []
  for (const { order: id, entry, credit, isVoided } of listExchanges(order)) {
    const { order: exchange } = await shop.node.orders.get(id)
    if (isVoided || exchange.status === 'cancelled') continue
    // The order as of its last edit already lacks the items that were exchanged before that edit.
    if (entry >= revision) kept = withCredit(kept, credit)
    replacements.push(...(await listLinesToReorder(shop, exchange)))
  }
  return [...getCurrent(kept).lines.filter(({ isGift }) => !isGift), ...replacements]
}

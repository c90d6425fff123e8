import type { OrderIntent } from '#crdt/types.ts'
import { isRuleFailure } from '#node/core/log/outcome.ts'
import { markLateRefusal, placeOrder, refuseOrder } from '#node/shop/orders/commands.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { readToday } from '#node/shop/quotes/today.ts'
import { hasErrorCode } from '#util/errors.ts'
import type { CommandId, Tag } from '#util/ids.ts'

/**
 * A committed order and the tags (ids) of the cart entries that it bought. They may differ from the entries
 * that this node proposed, if another home server proposed the same order first.
 */
export type OrderResult = { readonly order: OrderRecord; readonly tags: readonly Tag[] }

/**
 * Proposes an order and returns its committed result. Idempotent per order id. Throws like
 * `LogClient.propose`. `evidence` is the part of the intent that shows why it should be refused, such as a
 * line with an outdated price. It is proposed first; the full intent follows only if the order is not
 * refused.
 */
export async function proposeOrder(
  context: OrderContext,
  intent: OrderIntent,
  timeoutMs: number,
  evidence: OrderIntent | null = null,
): Promise<OrderResult> {
  const { clock, log, shop } = context
  // If this node already has the order, return it. An earlier attempt may have committed although its
  // response was lost.
  const own = shop.replicationMode() === 'log' ? shop.orders.get(intent.id) : null
  if (own !== null) return { order: own, tags: shop.orders.getSoldTags(own.id) }
  const deadlineMs = clock.monotonicMs() + timeoutMs
  const refusalId = `order-refuse:${intent.id}` as CommandId
  const refusal = evidence && (await log.propose(refuseOrder, refusalId, { intent: evidence }, { timeoutMs }))
  const options = { timeoutMs: deadlineMs - clock.monotonicMs() }
  // `order.place` normally ends with a placed or a refused order. If its rule throws instead, or the command
  // is too large, store a refusal, so that the order does not stay pending forever.
  const refuseFailed = async (error: unknown) => {
    if (!isRuleFailure(error) && !hasErrorCode(error, 'too-large')) throw error
    const id = `order-failed:${intent.id}` as CommandId
    return (await log.propose(
      refuseOrder,
      id,
      { intent: omitPersonalData(intent), hasFailed: true },
      options,
    ))!
  }
  const { tags, ...order } =
    refusal ??
    (await log
      .propose(placeOrder, `order:${intent.id}` as CommandId, { intent, today: readToday(context) }, options)
      .catch(refuseFailed))
  return { order, tags }
}

/** Marks a refused order as refused late. Throws like `LogClient.propose`. */
export async function proposeLateRefusal(
  { log }: OrderContext,
  order: OrderRecord,
  timeoutMs: number,
): Promise<void> {
  if (order.isRefusedLate) return
  // Send the contact only for an order that was refused without its lines. An order with lines was stored
  // with its contact, and sending the contact again could undo an erasure.
  const contact = order.lines.length === 0 && order.contact !== undefined ? { contact: order.contact } : {}
  await log.submit(markLateRefusal, { order: order.id, ...contact }, { timeoutMs })
}

import type { OrderIntent } from '../../../crdt/cart.ts'
import type { CommandId, Tag } from '../../util/ids.ts'
import { placeOrder, refuseOrder } from './commands.ts'
import type { OrderRecord } from './order.ts'
import type { OrderContext } from './orders-table.ts'

/** A committed order with the tags that it bought, which may come from another home server's intent. */
export type OrderResult = { readonly order: OrderRecord; readonly tags: readonly Tag[] }

/**
 * Proposes an order and returns its committed result. Idempotent per order id. Throws like `LogClient.propose`.
 * @param evidence From `findEvidence`. It is proposed first; the full intent follows only if that does not refuse the
 * order.
 */
export async function proposeOrder(
  { log, clock, stores: { shop } }: OrderContext,
  intent: OrderIntent,
  timeoutMs: number,
  evidence: OrderIntent | null = null,
): Promise<OrderResult> {
  // An earlier attempt may have committed although its response was lost.
  const own = shop.replicationMode() === 'log' ? shop.orders.get(intent.id) : null
  if (own !== null) return { order: own, tags: shop.orders.getSoldTags(own.id) }
  const deadlineMs = clock.monotonicMs() + timeoutMs
  const refusalId = `order-refuse:${intent.id}` as CommandId
  const refusal = evidence && (await log.propose(refuseOrder, refusalId, { intent: evidence }, { timeoutMs }))
  const options = { timeoutMs: deadlineMs - clock.monotonicMs() }
  const { tags, ...order } =
    refusal ?? (await log.propose(placeOrder, `order:${intent.id}` as CommandId, { intent }, options))
  return { order, tags }
}

import { z } from 'zod'
import type { OrderIntent } from '../../../crdt/cart.ts'
import { compiled, tagSchema } from '../../util/id-schemas.ts'
import type { CommandId, Tag } from '../../util/ids.ts'
import type { OrderContext } from './context.ts'
import { orderRecordSchema } from './order.ts'
import type { OrderRecord } from './order.ts'

/** The result of `order.place`. */
const placeResultSchema = orderRecordSchema.extend({ tags: z.array(tagSchema) })

/** A committed order with the tags that it bought, which may come from another home server's intent. */
export type OrderResult = { readonly order: OrderRecord; readonly tags: readonly Tag[] }

/**
 * Proposes an order and returns its committed result. Idempotent per order id. Throws like `LogClient.propose`.
 * @param evidence From `findEvidence`. It is proposed first; the full intent follows only if that does not refuse the
 * order.
 */
export async function proposeOrder(
  { log, clock, stores: { shop } }: Pick<OrderContext, 'log' | 'clock' | 'stores'>,
  intent: OrderIntent,
  timeoutMs: number,
  evidence: OrderIntent | null = null,
): Promise<OrderResult> {
  // An earlier attempt may have committed although its response was lost.
  const own = shop.replicationMode() === 'log' ? shop.orders.get(intent.id) : null
  if (own !== null) return { order: own, tags: shop.orders.getSoldTags(own.id) }
  const deadlineMs = clock.monotonicMs() + timeoutMs
  if (evidence !== null) {
    const body = { kind: 'order.refuse', intent: evidence } as const
    const refusal = await log.propose(`order-refuse:${intent.id}` as CommandId, body, { timeoutMs })
    if (refusal !== null) return parseResult(refusal)
  }
  const body = { kind: 'order.place', intent } as const
  const options = { timeoutMs: deadlineMs - clock.monotonicMs() }
  return parseResult(await log.propose(`order:${intent.id}` as CommandId, body, options))
}

function parseResult(value: unknown): OrderResult {
  const { tags, ...order } = compiled(placeResultSchema).parse(value)
  return { order: order as OrderRecord, tags }
}

import { z } from 'zod'
import type { OrderIntent } from '../../crdt/cart.ts'
import { isFault } from '../kit/faults.ts'
import { compiled, tagSchema } from '../kit/id-schemas.ts'
import type { CommandId, Tag } from '../kit/ids.ts'
import { lowestLevel } from '../log/commands.ts'
import type { OrderContext } from './context.ts'
import { orderRecordSchema, refusalLevel } from './order.ts'
import type { OrderRecord } from './order.ts'

/** The log's answer to `order.place`. */
const placingSchema = orderRecordSchema.extend({ tags: z.array(tagSchema) })

/** `tags`: the entries that the order took. They may be those of another home's intent. */
export type Decision = { readonly order: OrderRecord; readonly tags: readonly Tag[] }

/**
 * Has the log decide the order. It decides each id once, so this may be repeated. Faults as `LogClient.run`.
 *
 * @param evidence From `findEvidence`. It is proposed first, and the whole intent only if the log does not refuse the order for it.
 */
export async function askLog(
  { log, clock, stores: { shop } }: Pick<OrderContext, 'log' | 'clock' | 'stores'>,
  intent: OrderIntent,
  timeoutMs: number,
  evidence: OrderIntent | null = null,
): Promise<Decision> {
  // This node may have applied a decision whose answer was lost.
  const own = shop.feed() === 'log' ? shop.orders.get(intent.id) : null
  if (own !== null) return { order: own, tags: shop.orders.tagsOf(own.id) }
  const deadlineMs = clock.monotonicMs() + timeoutMs
  if (evidence !== null && lowestLevel(shop.members.all()) >= refusalLevel) {
    const body = { kind: 'order.refuse', intent: evidence } as const
    const refusal = await log.run(`order-refuse:${intent.id}` as CommandId, body, { timeoutMs })
    if (refusal !== null) return parseDecision(refusal)
  }
  const body = { kind: 'order.place', intent } as const
  const options = { timeoutMs: deadlineMs - clock.monotonicMs() }
  return parseDecision(await log.run(`order:${intent.id}` as CommandId, body, options))
}

function parseDecision(value: unknown): Decision {
  const { tags, ...order } = compiled(placingSchema).parse(value)
  return { order: order as OrderRecord, tags }
}

/** The reason why an attempt got no decision: the log may have the order, was unreachable, or refused it. */
export function reasonOf(error: unknown): 'unknown' | 'unreachable' | 'refused' {
  if (!isFault(error) || error.code === 'outcome-unknown') return 'unknown'
  return error.code === 'no-primary' || error.code === 'disk-full' ? 'unreachable' : 'refused'
}

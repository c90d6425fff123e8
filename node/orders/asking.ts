import { z } from 'zod'
import type { OrderIntent } from '../../crdt/cart.ts'
import { isFault } from '../kit/faults.ts'
import { compiled, tagSchema } from '../kit/id-schemas.ts'
import type { CommandId, Tag } from '../kit/ids.ts'
import type { OrderContext } from './context.ts'
import { orderRecordSchema } from './order.ts'
import type { OrderRecord } from './order.ts'

/** The log's answer to `order.place`. */
const placingSchema = orderRecordSchema.extend({ tags: z.array(tagSchema) })

/** `tags`: the entries that the order took. They may be those of another home's intent. */
export type Decision = { readonly order: OrderRecord; readonly tags: readonly Tag[] }

/** Has the log decide the order. It decides each id once, so this may be repeated. Faults as `LogClient.run`. */
export async function askLog(
  { log, stores: { shop } }: Pick<OrderContext, 'log' | 'stores'>,
  intent: OrderIntent,
  timeoutMs: number,
): Promise<Decision> {
  // This node may have applied a decision whose answer was lost.
  const own = shop.feed() === 'log' ? shop.orders.get(intent.id) : null
  if (own !== null) return { order: own, tags: shop.orders.tagsOf(own.id) }
  const body = { kind: 'order.place', intent } as const
  const value = await log.run(`order:${intent.id}` as CommandId, body, { timeoutMs })
  const { tags, ...order } = compiled(placingSchema).parse(value)
  return { order: order as OrderRecord, tags }
}

/** The reason why an attempt got no decision: the log may have the order, was unreachable, or refused it. */
export function reasonOf(error: unknown): 'unknown' | 'unreachable' | 'refused' {
  if (!isFault(error) || error.code === 'outcome-unknown') return 'unknown'
  return error.code === 'no-primary' || error.code === 'disk-full' ? 'unreachable' : 'refused'
}

/**
 * Asks the voters which entries of a cart are sold. An order does not write to the other copies of its cart, so a member that
 * takes the cart over may have it from before an order that the previous home has confirmed.
 */
import { z } from 'zod'
import { isFault } from '../kit/faults.ts'
import { orderIdSchema, tagSchema } from '../kit/id-schemas.ts'
import type { Tag } from '../kit/ids.ts'
import { noPrimary, withTimeout } from '../kit/waits.ts'
import type { CartContext } from './context.ts'

/** Long enough for an election after a crash. Carts must also work without a primary, so the wait ends here. */
const timeoutMaxMs = 500

declare module '../log/reads.ts' {
  interface VoterQueries {
    /** The orders module responds with `Sale[]`. */
    'sold-entries': { tags: readonly Tag[] }
  }
}

const salesSchema = z.array(z.object({ order: orderIdSchema, tags: z.array(tagSchema) }))
/** An order, and all cart entries that it took. */
export type Sale = z.infer<typeof salesSchema>[number]

/**
 * Returns the orders that took any of these entries, by a linearizable read. Returns none when no majority responds within
 * `leftMs` or half a second, or the voter runs release 0.5; the cart then learns of them from the sold notices.
 */
export async function findSales(
  { clock, log, logger }: CartContext,
  tags: readonly Tag[],
  leftMs: number,
): Promise<Sale[]> {
  const timeoutMs = Math.min(leftMs, timeoutMaxMs)
  if (tags.length === 0 || timeoutMs <= 0) return []
  try {
    const sales = log.query({ kind: 'sold-entries', tags }, { timeoutMs })
    const late = () => noPrimary('no voter responded in time')
    return salesSchema.parse(await withTimeout(clock, sales, timeoutMs, late))
  } catch (error) {
    if (!isFault(error)) throw error
    logger.debug({ code: error.code }, 'a cart is opened without checking for sold entries')
    return []
  }
}

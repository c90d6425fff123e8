/**
 * An order does not write to the other replicas of its cart, so after a takeover the cart may still contain entries that
 * were sold. The new home server therefore checks them with the voters.
 */

import { z } from 'zod'
import { query } from '../../core/module.ts'
import { isSoukError } from '../../util/errors.ts'
import { orderIdSchema, tagSchema } from '../../util/id-schemas.ts'
import type { Tag } from '../../util/ids.ts'
import { noPrimary, withTimeout } from '../../util/timing.ts'
import type { CartContext } from './carts-table.ts'

/**
 * Longest wait for the voters to report which cart entries are sold. It allows for a quick election, but is bounded because
 * carts must work without a primary.
 */
const timeoutMaxMs = 500

/** Finds the orders that bought any of the cart entries with these ids (`tags`). The orders module handles it. */
export const salesQuery = query('sold-entries', {
  request: z.object({ tags: z.array(tagSchema) }),
  response: z.array(z.object({ order: orderIdSchema, tags: z.array(tagSchema) })),
})
/** An order with the tags of all cart entries that it bought. */
export type Sale = z.infer<typeof salesQuery.response>[number]

/**
 * Returns the orders that bought any of the cart entries with these ids (`tags`), by a linearizable read. Returns none if
 * no quorum responds within `leftMs` (at most 500 ms); sold entries are then removed later, in the background.
 */
export async function findSales(
  { clock, log, logger }: CartContext,
  tags: readonly Tag[],
  leftMs: number,
): Promise<Sale[]> {
  const timeoutMs = Math.min(leftMs, timeoutMaxMs)
  if (tags.length === 0 || timeoutMs <= 0) return []
  try {
    const sales = log.query(salesQuery, { tags: [...tags] }, { timeoutMs })
    const late = () => noPrimary('no voter responded in time')
    return await withTimeout(clock, sales, timeoutMs, late)
  } catch (error) {
    if (!isSoukError(error)) throw error
    logger.debug({ code: error.code }, 'activating a cart without checking for sold entries')
    return []
  }
}

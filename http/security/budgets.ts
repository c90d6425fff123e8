/** The rate limits for clients without an API key. docs/http.md lists the same numbers. */

import type { Rate } from './token-buckets.ts'

/** Budgets in milliseconds of event loop time. They are separate, so that a flood of searches does not block a checkout. */
export type TimeBudget = 'search' | 'shop' | 'files' | 'system'
/** Budgets that count operations: disk writes, log entries, or work outside the event loop. */
export type CountBudget = 'cartChanges' | 'orders' | 'refusedOrders' | 'accountChanges' | 'passwords'
/** The name of a budget. */
export type Budget = TimeBudget | CountBudget

/** The rates of one budget. An absent rate is no limit. */
type Rates = {
  /** For each IP address. */
  readonly address?: Rate
  /** For each IP address, counting only the time beyond `fastRequestMs` that a handler or a large response takes. */
  readonly slowRequests?: Rate
  /** For each shopper. */
  readonly shopper?: Rate
}

/** The rates of all budgets. */
export type Budgets = { readonly [name in Budget]: Rates }

/** Ordinary lists and searches take less than this on average, also on a busy machine. */
export const fastRequestMs = 2

/**
 * Returns the budgets for `shoppers` behind one IP address (--shoppers-per-address). With 1,000 of them:
 * - 150 open a page every ten seconds: 15 pages or searches a second at up to 10 ms, and 360 images at 0.3 ms.
 * - They change carts 33 times a second, and 30 log in within a minute.
 * - All of them order in the same minute, and again half an hour later.
 *
 * Only the `address` rates grow with `shoppers`. The others still apply when it is very large, as the launcher sets it.
 */
export function computeBudgets(shoppers: number): Budgets {
  const scale = (factor: number, perSecond: number, burst: number): Rate => ({
    perSecond: factor * perSecond,
    burst: factor * burst,
  })
  // One page needs as much time for one shopper as for a thousand, so these budgets never shrink.
  const time = (perSecond: number, burst: number): Rates => ({
    address: scale(Math.max(1, shoppers / 1_000), perSecond, burst),
    slowRequests: { perSecond, burst },
  })
  const factor = Math.max(0.1, shoppers / 1_000)
  // A tenth is enough for one shopper to fill a cart at once.
  const count = (perSecond: number, burst: number): Rates => ({
    address: scale(factor, perSecond, burst),
    shopper: scale(0.1, perSecond, burst),
  })
  return {
    search: time(200, 2_000),
    shop: time(250, 3_000),
    files: time(200, 3_000),
    system: time(100, 1_000),
    cartChanges: count(50, 10_000),
    orders: count(0.5, 1_000),
    refusedOrders: { shopper: { perSecond: 0.1, burst: 20 } },
    accountChanges: count(0.5, 500),
    passwords: { address: scale(factor, 1, 200) },
  }
}

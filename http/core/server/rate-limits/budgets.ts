/** The rate limits for clients without an API key. docs/extending/api/limits.md has the numbers. */

import type { Rate } from './token-buckets.ts'

/**
 * The rate limits that are measured in milliseconds of event loop time. Each kind of request has its own, so
 * that a flood of searches does not block a checkout.
 */
export type TimeBudget = 'search' | 'shop' | 'files' | 'system'
/**
 * The rate limits that count operations, for costs other than event loop time, such as disk writes and log
 * entries.
 */
export type CountBudget =
  | 'cartChanges'
  | 'orders'
  | 'refusedOrders'
  | 'discountCodes'
  | 'payments'
  | 'paymentPages'
  | 'accountChanges'
  | 'passwords'
  | 'feeds'
  | 'documents'
  | 'extensionWrites'
  | 'handshakes'
/** The name of a rate limit. */
export type Budget = TimeBudget | CountBudget

/** The token bucket rates of one rate limit. A rate that is left out is not enforced. */
type Rates = {
  /** For each IP address. */
  readonly address?: Rate
  /**
   * The rate per IP address for slow requests. Only the time beyond `fastRequestMs` of each request is
   * charged.
   */
  readonly slowRequests?: Rate
  /** For each shopper. */
  readonly shopper?: Rate
}

/** The token bucket rates of all rate limits, by name. */
export type Budgets = { readonly [name in Budget]: Rates }

/**
 * Only a request's time beyond this is charged to the `slowRequests` rate limit. Ordinary lists and searches
 * take less.
 */
export const fastRequestMs = 2

/**
 * Returns the rate limits, given how many shoppers may share one IP address (--shoppers-per-address).
 *
 * The numbers assume this traffic from 1,000 shoppers:
 * - 150 of them open a page every ten seconds. Per second, that is 15 pages or searches at up to 10 ms each,
 *   and 360 images at 0.3 ms each.
 * - Together they change carts 33 times per second.
 * - Per minute, 30 log in, and 10 mistype a discount code.
 * - All of them order within one minute, and again half an hour later.
 *
 * Only the `address` rates grow with `shoppers`. The other rates are fixed, so they protect the node with any
 * setting.
 */
export function computeBudgets(shoppers: number): Budgets {
  const scale = (factor: number, perSecond: number, burst: number): Rate => ({
    perSecond: factor * perSecond,
    burst: factor * burst,
  })
  // Limits on event loop time never drop below those for 1,000 shoppers: one page load needs that burst size.
  const growth = Math.max(1, shoppers / 1_000)
  const time = (perSecond: number, burst: number): Rates => ({
    address: scale(growth, perSecond, burst),
    slowRequests: { perSecond, burst },
  })
  const factor = Math.max(0.1, shoppers / 1_000)
  // A single shopper may use a tenth of the default limit of an IP address, which is enough to fill a cart in
  // one burst.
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
    discountCodes: count(1 / 6, 200),
    payments: count(2, 2_000),
    // A page gives its token back when its order is paid. So the burst is the number of shoppers who can be
    // paying at the same moment, and the rate only has to cover the pages that shoppers abandon.
    paymentPages: { address: scale(factor, 1 / 6, 120) },
    accountChanges: count(0.5, 500),
    // Each write by an extension appends an entry to the replicated log.
    extensionWrites: { address: scale(factor, 0.5, 500) },
    feeds: { address: { perSecond: 1 / 60, burst: 10 } },
    // Rendering a PDF takes a few tenths of a second on a worker thread. Document links work without a
    // session, so the `shopper` rate applies per order.
    documents: {
      address: scale(growth, 0.5, 30),
      shopper: { perSecond: 1 / 30, burst: 10 },
    },
    // A TLS handshake takes about a millisecond, and a browser opens up to six connections.
    handshakes: { address: scale(growth, 200, 6_000) },
    passwords: { address: scale(factor, 1, 200) },
  }
}

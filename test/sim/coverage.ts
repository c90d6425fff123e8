/**
 * Coverage marks, as in TigerBeetle: events that a large run must hit, or the code behind them went untested.
 */

import { countCoverage } from './checkers/books.ts'

/** Coverage is enforced only from this many seeds on. */
const coverageSeedsMin = 50
/**
 * A run that has missed a mark takes further seeds, up to this many. A mark that occurs in one seed of thirty
 * is missed by 100 seeds once in 30 runs, and by 300 once in 26,000.
 */
export const coverageSeedsMax = 300
/** The `rare` events occur in about one run of thirty, and are required only from this many seeds on. */
const rareSeedsMin = 500
const rare = ['orders decided refused already-sold']

type Totals = { readonly [name: string]: number }

/** Node metrics that must be nonzero. */
const requiredMetrics = [
  'elections_started_total',
  'terms_won_total',
  'hand_overs_total',
  'commands_forwarded_total',
  'snapshots_sent_total',
  'snapshots_installed_total',
  'catalog_broadcasts_total',
  'catalog_pulls_total',
  'cart_changes_under_replicated_total',
  'cart_merges_total',
  'cart_syncs_total',
  'takeovers_total',
  'takeovers_incomplete_total',
  'migrations_total',
  'requests_passed_on_total',
  'requests_repeated_total',
  'orders_placed_total',
  'orders_refused_total',
  'orders_cancelled_total',
  'orders_paid_total',
  'orders_refunded_total',
  'orders_pending_total',
  'delivery_attempts_reassigned_total',
  'mail_attempts_total',
  'mail_attempts_failed_total',
  'webhook_attempts_total',
  'webhook_attempts_failed_total',
]

/** Consensus and disk events that the checkers must observe. */
const requiredEvents = [
  'conflicts truncated',
  'log compactions',
  'full snapshots installed',
  'catalog snapshots installed',
  'membership changes',
  'voters added',
  'voters removed',
  'voters replaced',
  'writes to a full disk',
  'exits after a disk failure',
  'secrets rotated',
  'stale data directories detected',
  'power cuts that lost catalog versions',
  'power cuts that lost log writes',
  'backups taken',
  'restores from the bucket',
  'images acknowledged',
  'removals checked for images',
  'second restores',
  'open orders restored',
  'plain shops',
  'orders paid by gift card',
  'refunds to gift cards',
  'slow hosts checked',
  'starts with other rules',
  'documents read twice',
  ...Object.keys(countCoverage({ orders: [], stock: [], codes: [], documents: [] })),
]

/** Responses that clients must receive. */
const requiredResponses = [
  'incomplete carts',
  'under-replicated responses',
  'no-home',
  'no-primary',
  'disk-full',
  'lost responses',
  'orders reported pending',
  'orders decided placed',
  'orders in a further currency',
  'orders decided refused cart-changed',
  'orders decided refused not-for-sale',
  'orders decided refused price-changed',
  'orders decided refused out-of-stock',
  'orders decided refused discount-invalid',
  'orders decided refused not-shippable',
  'orders decided refused total-changed',
  'orders decided refused unpaid-limit',
  'orders sold out without a log entry',
  'restocks done',
  'cancellations done',
  'orders paid done',
  'orders shipped done',
  'orders shipment-cancelled done',
  'orders credited done',
  'orders refunded done',
  'orders payment-voided done',
  'disputes lost done',
  'disputes won done',
  'invoices issued anew done',
  'staff orders done',
  'staff orders sent again',
  'edits done',
  'exchanges done',
  'registrations done',
  'logouts done',
  'logouts everywhere done',
  'password changes done',
]

type Sums = { faults: Totals; seen: Totals; totals: Totals; tally: Totals }

/** Returns how many seeds a run may take to hit every mark, if it was asked for `seeds`. */
export function countSeedsMax(seeds: number): number {
  return seeds < coverageSeedsMin ? seeds : Math.max(seeds, coverageSeedsMax)
}

/** Returns the coverage marks that were never hit. `faults` names every fault that the nemesis can inject. */
export function findMissedCoverage(sums: Sums, faults: readonly string[], seeds: number): string[] {
  if (seeds < coverageSeedsMin) return []
  const missing = (names: readonly string[], totals: Totals): string[] =>
    names.filter((name) => (totals[name] ?? 0) === 0)
  return [
    ...missing(faults, sums.faults),
    ...missing(requiredEvents, sums.seen),
    ...missing(requiredMetrics, sums.totals),
    ...missing(seeds < rareSeedsMin ? requiredResponses : [...requiredResponses, ...rare], sums.tally),
  ]
}

/** The Prometheus help text of each counter, by name. */
import type { Clock } from './clock.ts'
import { LatencyHistogram, counter, histogram } from './metric.ts'
import type { Metric } from './metric.ts'

export const counterHelp = {
  elections_started_total: 'Times this node began a (pre-)election.',
  terms_won_total: 'Times this node became primary.',
  hand_overs_total: 'Leases this node handed over.',
  commands_proposed_total: 'Commands proposed at this node as primary.',
  commands_applied_total: 'Log entries applied.',
  commands_forwarded_total: 'Commands this node sent to the primary.',
  state_checks_total: 'Digest checks of the voters’ states that this node proposed as primary.',
  state_divergences_total: 'Times this node’s rows were found damaged, or not to be what a majority has.',
  scrub_passes_total: 'Times this node compared all its replicated rows with the voters.',
  log_disk_full_total: 'Times the disk under log.db was found full.',
  snapshots_sent_total: 'Snapshots this node handed to others.',
  snapshots_installed_total: 'Snapshots this node installed.',
  catalog_broadcasts_total: 'Catalog versions this node published.',
  catalog_versions_applied_total: 'Catalog versions this node applied, from log or broadcast.',
  catalog_pulls_total: 'Times this node pulled missing catalog versions.',
  catalog_divergences_total: 'Times a catalog digest did not agree.',
  catalog_repairs_total: 'Times this node replaced a wrong catalog by a copy.',
  catalog_alarms_total: 'Times the catalog was wrong again after that: an operator must look.',
  cart_changes_total: 'Cart changes acknowledged at this node as home.',
  cart_changes_under_replicated_total: 'Cart changes acknowledged on fewer disks than --cart-acks.',
  cart_syncs_total: 'Sync batches sent to the primary.',
  cart_merges_total: 'Times a cart took in changes from another server.',
  cart_updates_refused_total: 'Cart updates from peers that were refused.',
  guests_deleted_total: 'Expired guests of whom this node deleted cart and session record.',
  takeovers_total: 'Times this node became home because the home was dead.',
  takeovers_incomplete_total: 'Takeovers served before enough members had answered.',
  migrations_total: 'Idle users given another home.',
  requests_repeated_total:
    'Requests of shoppers that this node sent again, because a home had not done them.',
  requests_passed_on_total: 'Requests of shoppers that this node had done at another home.',
  orders_placed_total: 'Orders decided as placed, applied at this node.',
  orders_refused_total: 'Orders decided as refused, applied at this node.',
  orders_cancelled_total: 'Orders cancelled, applied at this node.',
  orders_paid_total: 'Payments of orders, applied at this node.',
  orders_refunded_total: 'Refunds of orders, applied at this node.',
  orders_pending_total: 'Orders answered 202.',
  backups_taken_total: 'Back-ups that this node took by itself (--backup-every).',
  backups_failed_total: 'Those of them that failed.',
  backups_incomplete_total:
    'Backups of this node that lack images, or the carts of a member that did not respond.',
  webhook_attempts_total: 'Events that this node, as primary, sent to webhooks.',
  webhook_attempts_failed_total: 'Those of them that were not accepted.',
  webhook_events_given_up_total: 'Events that a webhook refused for three days.',
  peer_requests_failed_total: 'Requests to peers that got no answer.',
} as const satisfies { [name: string]: string }

const durationHelp = {
  log_commit_duration_seconds:
    'From the proposal of a command at the primary until a majority has it on disk.',
  log_flush_duration_seconds: 'Transactions on log.db (group commits).',
  local_flush_duration_seconds: 'Transactions on local.db, which has the carts (group commits).',
  apply_duration_seconds: 'Applying a batch of log entries to shop.db.',
} as const satisfies { [name: string]: string }

/** The name of a counter, without the `souk_` prefix. */
export type CounterName = keyof typeof counterHelp
type DurationName = keyof typeof durationHelp

/** A node's counters and latency histograms. */
export class Counters {
  readonly #values = new Map<CounterName, number>()
  readonly #durations = new Map<DurationName, LatencyHistogram>()

  add(name: CounterName, amount = 1): void {
    this.#values.set(name, (this.#values.get(name) ?? 0) + amount)
  }

  value(name: CounterName): number {
    return this.#values.get(name) ?? 0
  }

  observe(name: DurationName, durationMs: number): void {
    this.durations(name).add(durationMs)
  }

  /** Runs `work` and records its duration, unless it throws. */
  timed<T>(name: DurationName, clock: Clock, work: () => T): T {
    const startMs = clock.monotonicMs()
    const result = work()
    this.observe(name, clock.monotonicMs() - startMs)
    return result
  }

  durations(name: DurationName): LatencyHistogram {
    const known = this.#durations.get(name) ?? new LatencyHistogram()
    this.#durations.set(name, known)
    return known
  }

  all(): Metric[] {
    const counted = (Object.keys(counterHelp) as CounterName[]).map((name) =>
      counter(name, counterHelp[name], this.value(name)),
    )
    const timed = (Object.keys(durationHelp) as DurationName[]).map((name) =>
      histogram(name, durationHelp[name], this.durations(name)),
    )
    return [...counted, ...timed]
  }
}

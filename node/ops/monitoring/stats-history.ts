import { createHistogram } from 'node:perf_hooks'
import type { Core } from '#node/core/core.ts'
import type { OrderTable } from '#node/shop/orders/orders-table.ts'
import { every } from '#util/timing.ts'
import { statsHeartbeat } from './messages.ts'
import {
  measures,
  sampleIntervalMs,
  samplesMax,
  type Series,
  type MemberStats,
  type StatsSeries,
} from './stats.ts'

const latencyPercentile = 95

function emptySeries(): Series {
  return Array.from({ length: samplesMax }, () => null)
}

/** Adds a sample and drops the oldest. Rounds to one decimal to keep messages small. */
function append(series: Series, value: number | null): void {
  series.push(value === null ? null : Math.round(value * 10) / 10)
  series.shift()
}

/** Fills the gaps in `own` with another node's samples, aligned at the newest. */
function fillGaps(own: Series, other: Series): void {
  for (const [index, value] of other.entries()) own[samplesMax - other.length + index] ??= value
}

type MemberSeries = StatsSeries['members'][number]

type StatsHistoryOptions = Core<{ readonly orders: OrderTable }>

/** The last hour of all members' stats, sampled from their heartbeats, so it survives a member's death. */
export class StatsHistory {
  readonly #options: StatsHistoryOptions
  readonly #orders = emptySeries()
  /**
   * Each member's samples. Keyed by name, not id, so that a node that rejoins with an empty disk keeps its
   * history.
   */
  readonly #members = new Map<string, MemberSeries>()
  /**
   * Each member's count of 5xx responses at the last sample, from which the increase per interval is
   * computed.
   */
  readonly #failures = new Map<string, number>()
  #ordersCount: number | null = null
  /** Latencies of shopper requests since the last sample, in microseconds. */
  readonly #latencies = createHistogram({ figures: 2 })
  #failureCount = 0
  #own: MemberStats | null = null

  constructor(options: StatsHistoryOptions) {
    this.#options = options
    options.fields.provide(statsHeartbeat, () => ({ stats: this.#own }))
  }

  /** Records the latency of a shopper's request. */
  observeRequest(durationMs: number): void {
    this.#latencies.record(Math.max(1, Math.round(durationMs * 1_000)))
  }

  /** Counts a 5xx response to a shopper. */
  countFailure(): void {
    this.#failureCount += 1
  }

  start(): void {
    this.#own = this.#measureSelf()
    every(this.#options.clock, sampleIntervalMs, () => {
      this.#own = this.#measureSelf()
      this.#sample()
    })
  }

  read(): StatsSeries {
    const members = [...this.#members.values()].sort((one, other) =>
      one.node.localeCompare(other.node, 'en', { numeric: true }),
    )
    return structuredClone({ intervalMs: sampleIntervalMs, orders: this.#orders, members })
  }

  /** Fills in the samples that another member took before this node started. */
  backfill({ intervalMs, orders, members }: StatsSeries): void {
    if (intervalMs !== sampleIntervalMs) return
    fillGaps(this.#orders, orders)
    for (const { node, ...series } of members)
      for (const measure of measures) fillGaps(this.#getSeries(node)[measure], series[measure])
  }

  #measureSelf(): MemberStats {
    const { selfId, shop, primaryTracker, diskSpace } = this.#options
    const slowMs = this.#latencies.count === 0 ? null : this.#latencies.percentile(latencyPercentile) / 1_000
    this.#latencies.reset()
    const { freeBytes, sizeBytes } = diskSpace()
    const isVoter = primaryTracker.voters().includes(selfId)
    return {
      orders: isVoter ? shop.orders.state().count : null,
      failures: this.#failureCount,
      slowMs,
      diskPercent: sizeBytes === 0 ? 0 : Math.round(1_000 * (1 - freeBytes / sizeBytes)) / 10,
    }
  }

  #sample(): void {
    const { members, failureDetector } = this.#options
    const list = members.list()
    const heartbeats = list.map(({ id, node }) => {
      const info = failureDetector.alive(id) ? failureDetector.get(id) : null
      return { node, info, stats: statsHeartbeat.read(info ?? {}).stats ?? null }
    })
    const counts = heartbeats.flatMap(({ stats }) => stats?.orders ?? [])
    const count = counts.length === 0 ? null : Math.max(...counts)
    const before = this.#ordersCount
    // Record the orders placed since the previous total. The first total has no predecessor, so it yields no
    // sample.
    append(this.#orders, count === null || before === null ? null : Math.max(0, count - before))
    this.#ordersCount = count ?? before
    for (const { node, info, stats } of heartbeats) {
      const series = this.#getSeries(node)
      append(series.loadPercent, info?.loadPercent ?? null)
      append(series.slowMs, stats?.slowMs ?? null)
      append(series.diskPercent, stats?.diskPercent ?? null)
      append(series.failures, stats === null ? null : this.#failuresSince(node, stats.failures))
    }
    for (const node of this.#members.keys()) {
      if (list.some((member) => member.node === node)) continue
      this.#members.delete(node)
      this.#failures.delete(node)
    }
  }

  /**
   * Returns a node's 5xx responses since the last sample. `count` is its total, which resets when it
   * restarts.
   */
  #failuresSince(node: string, count: number): number {
    const before = this.#failures.get(node) ?? count
    this.#failures.set(node, count)
    return count < before ? count : count - before
  }

  #getSeries(node: string): MemberSeries {
    return this.#members.getOrInsertComputed(node, () => ({
      node,
      slowMs: emptySeries(),
      failures: emptySeries(),
      loadPercent: emptySeries(),
      diskPercent: emptySeries(),
    }))
  }
}

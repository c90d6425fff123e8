import { createHistogram } from 'node:perf_hooks'
import type { Core } from '../../core/wiring.ts'
import { every } from '../../util/timing.ts'
import type { OrderTable } from '../orders/orders-table.ts'
import { statsHeartbeat } from './messages.ts'
import {
  measures,
  sampleIntervalMs,
  samplesMax,
  type Measure,
  type Series,
  type MemberStats,
  type StatsSeries,
} from './stats.ts'

const latencyPercentile = 95

/** A ring buffer of the newest samples of one metric, four bytes each. */
class RingBuffer {
  readonly #values = new Float32Array(samplesMax).fill(Number.NaN)
  #next = 0

  add(value: number | null): void {
    this.#values[this.#next] = value ?? Number.NaN
    this.#next = (this.#next + 1) % samplesMax
  }

  /** Returns the samples, oldest first, rounded to one decimal to keep messages small. */
  read(): Series {
    const inOrder = [...this.#values.subarray(this.#next), ...this.#values.subarray(0, this.#next)]
    return inOrder.map((value) => (Number.isNaN(value) ? null : Math.round(value * 10) / 10))
  }

  /** Fills the gaps with another node's samples. */
  fill(series: Series): void {
    const own = this.read()
    const missing = samplesMax - series.length
    for (const [index, value] of own.entries()) this.add(value ?? series[index - missing] ?? null)
  }
}

type Rings = { readonly [Name in Measure]: RingBuffer }

type StatsHistoryOptions = Core<{ readonly orders: OrderTable }>

/** The last hour of all members' stats, sampled from their heartbeats, so it survives a member's death. */
export class StatsHistory {
  readonly #options: StatsHistoryOptions
  readonly #orders = new RingBuffer()
  /** Keyed by name, because to an operator a wiped node is the same node. */
  readonly #members = new Map<string, Rings>()
  /** Each member's last failure count, for computing deltas. */
  readonly #failures = new Map<string, number>()
  #ordersCount: number | null = null
  /** Latencies of shopper requests since the last sample, in microseconds. */
  readonly #latencies = createHistogram({ figures: 2 })
  #failureCount = 0
  #own: MemberStats | null = null

  constructor(options: StatsHistoryOptions) {
    this.#options = options
    options.fields.provide(statsHeartbeat, () => ({ vitals: this.#own }))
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
    const members = [...this.#members]
      .toSorted(([one], [other]) => one.localeCompare(other, 'en', { numeric: true }))
      .map(([node, rings]) => ({
        node,
        slowMs: rings.slowMs.read(),
        failures: rings.failures.read(),
        loadPercent: rings.loadPercent.read(),
        diskPercent: rings.diskPercent.read(),
      }))
    return { intervalMs: sampleIntervalMs, orders: this.#orders.read(), members }
  }

  /** Fills in the samples that another member took before this node started. */
  backfill({ intervalMs, orders, members }: StatsSeries): void {
    if (intervalMs !== sampleIntervalMs) return
    this.#orders.fill(orders)
    for (const { node, ...series } of members)
      for (const measure of measures) this.#getRings(node)[measure].fill(series[measure])
  }

  #measureSelf(): MemberStats {
    const { selfId, stores, primaryTracker, diskSpace } = this.#options
    const slowMs = this.#latencies.count === 0 ? null : this.#latencies.percentile(latencyPercentile) / 1_000
    this.#latencies.reset()
    const { freeBytes, sizeBytes } = diskSpace()
    const isVoter = primaryTracker.voters().includes(selfId)
    return {
      orders: isVoter ? stores.shop.orders.state().count : null,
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
      return { node, info, vitals: statsHeartbeat.read(info ?? {}).vitals ?? null }
    })
    const counts = heartbeats.flatMap(({ vitals }) => vitals?.orders ?? [])
    const count = counts.length === 0 ? null : Math.max(...counts)
    this.#orders.add(
      count === null || this.#ordersCount === null ? null : Math.max(0, count - this.#ordersCount),
    )
    this.#ordersCount = count ?? this.#ordersCount
    for (const { node, info, vitals } of heartbeats) {
      const rings = this.#getRings(node)
      rings.loadPercent.add(info?.loadPercent ?? null)
      rings.slowMs.add(vitals?.slowMs ?? null)
      rings.diskPercent.add(vitals?.diskPercent ?? null)
      rings.failures.add(vitals === null ? null : this.#failuresSince(node, vitals.failures))
    }
    for (const node of this.#members.keys())
      if (!list.some((member) => member.node === node)) this.#forget(node)
  }

  /** Returns the failures since the last sample. The counter resets when a node restarts. */
  #failuresSince(node: string, count: number): number {
    const before = this.#failures.get(node) ?? count
    this.#failures.set(node, count)
    return count < before ? count : count - before
  }

  #getRings(node: string): Rings {
    const known = this.#members.get(node)
    if (known !== undefined) return known
    const rings = {
      slowMs: new RingBuffer(),
      failures: new RingBuffer(),
      loadPercent: new RingBuffer(),
      diskPercent: new RingBuffer(),
    }
    this.#members.set(node, rings)
    return rings
  }

  #forget(node: string): void {
    this.#members.delete(node)
    this.#failures.delete(node)
  }
}

/** The last hour of all members, as this node heard it. So it also has the last hour of one that died. */
import type { DiskSpace } from '../../kit/clock.ts'
import type { Environment } from '../../kit/environment.ts'
import { Durations } from '../../kit/metric.ts'
import { every } from '../../kit/waits.ts'
import type { ClusterRows } from '../members-table.ts'
import type { Members } from '../members.ts'
import type { Presence } from '../presence.ts'
import type { Voting } from '../primary.ts'
import { measures, sampleIntervalMs, samplesMax } from './vitals.ts'
import type { Measure, Series, Vitals, VitalsHistory } from './vitals.ts'

/** One that got an answer in time. */
const slowShare = 0.95

/** The newest values of one measure. Takes four bytes for each. */
class Ring {
  readonly #values = new Float32Array(samplesMax).fill(Number.NaN)
  #next = 0

  add(value: number | null): void {
    this.#values[this.#next] = value ?? Number.NaN
    this.#next = (this.#next + 1) % samplesMax
  }

  /** Rounded: nobody reads a chart more exactly, and it travels in fewer bytes. */
  read(): Series {
    const inOrder = [...this.#values.subarray(this.#next), ...this.#values.subarray(0, this.#next)]
    return inOrder.map((value) => (Number.isNaN(value) ? null : Math.round(value * 10) / 10))
  }

  /** Takes what another node heard in the place of what this one has not. */
  fill(series: Series): void {
    const own = this.read()
    const missing = samplesMax - series.length
    for (const [place, value] of own.entries()) this.add(value ?? series[place - missing] ?? null)
  }
}

type Rings = { readonly [Name in Measure]: Ring }

/** How the answers to shoppers were since the node started. */
export type AnswersToShoppers = { readonly durations: Durations; readonly failures: number }

type HistoryOptions = Environment & {
  readonly shop: ClusterRows
  readonly members: Pick<Members, 'list'>
  readonly presence: Pick<Presence, 'alive' | 'get' | 'says'>
  readonly voting: Pick<Voting, 'voters'>
  readonly diskSpace: () => DiskSpace
}

export class History {
  readonly #options: HistoryOptions
  readonly #orders = new Ring()
  /** By name: a node that joined anew is the same one to an operator. */
  readonly #members = new Map<string, Rings>()
  /** The last counts, to tell what was added since. */
  readonly #failures = new Map<string, number>()
  #ordersCount: number | null = null
  #answers: AnswersToShoppers = { durations: new Durations(), failures: 0 }
  #answered: readonly number[] = []
  #own: Vitals | undefined

  constructor(options: HistoryOptions) {
    this.#options = options
    options.presence.says(() => (this.#own === undefined ? {} : { vitals: this.#own }))
  }

  /** The door of the node counts there. */
  countsAnswers(answers: AnswersToShoppers): void {
    this.#answers = answers
  }

  start(): void {
    this.#own = this.#look()
    every(this.#options.clock, sampleIntervalMs, () => {
      this.#own = this.#look()
      this.#sample()
    })
  }

  read(): VitalsHistory {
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

  /** Adds the samples that another member took before this node started. */
  recall({ intervalMs, orders, members }: VitalsHistory): void {
    if (intervalMs !== sampleIntervalMs) return
    this.#orders.fill(orders)
    for (const { node, ...series } of members)
      for (const measure of measures) this.#ringsOf(node)[measure].fill(series[measure])
  }

  #look(): Vitals {
    const { selfId, shop, voting, diskSpace } = this.#options
    const { durations, failures } = this.#answers
    const slowMs = durations.quantileMs(slowShare, this.#answered)
    this.#answered = durations.counts()
    const { freeBytes, sizeBytes } = diskSpace()
    const isVoter = voting.voters().includes(selfId)
    return {
      orders: isVoter ? shop.orders.state().count : null,
      failures,
      slowMs,
      diskPercent: sizeBytes === 0 ? 0 : Math.round(1_000 * (1 - freeBytes / sizeBytes)) / 10,
    }
  }

  #sample(): void {
    const { members, presence } = this.#options
    const list = members.list()
    const heard = list.map(({ id, node }) => ({ node, info: presence.alive(id) ? presence.get(id) : null }))
    const counts = heard.flatMap(({ info }) => info?.vitals?.orders ?? [])
    const count = counts.length === 0 ? null : Math.max(...counts)
    this.#orders.add(
      count === null || this.#ordersCount === null ? null : Math.max(0, count - this.#ordersCount),
    )
    this.#ordersCount = count ?? this.#ordersCount
    for (const { node, info } of heard) {
      const rings = this.#ringsOf(node)
      const vitals = info?.vitals ?? null
      rings.loadPercent.add(info?.loadPercent ?? null)
      rings.slowMs.add(vitals?.slowMs ?? null)
      rings.diskPercent.add(vitals?.diskPercent ?? null)
      rings.failures.add(vitals === null ? null : this.#failuresSince(node, vitals.failures))
    }
    for (const node of this.#members.keys())
      if (!list.some((member) => member.node === node)) this.#forget(node)
  }

  /** A node that has started again counts from 0. */
  #failuresSince(node: string, count: number): number {
    const before = this.#failures.get(node) ?? count
    this.#failures.set(node, count)
    return count < before ? count : count - before
  }

  #ringsOf(node: string): Rings {
    const known = this.#members.get(node)
    if (known !== undefined) return known
    const rings = {
      slowMs: new Ring(),
      failures: new Ring(),
      loadPercent: new Ring(),
      diskPercent: new Ring(),
    }
    this.#members.set(node, rings)
    return rings
  }

  #forget(node: string): void {
    this.#members.delete(node)
    this.#failures.delete(node)
  }
}

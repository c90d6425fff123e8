/** Grows one cluster, and measures the time that its event loops spend. Waiting for a core does not count. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import type { Run } from '#bench/scenario.ts'
import { cycle } from '#bench/shop.ts'
import { sum } from '#bench/statistics.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { Visits, operationsPerVisit, type Visitor } from './visits.ts'

/** Nodes get these zones in turn. */
export const zones = ['a', 'b', 'c']
/** The arrival rate grows with the cluster, so that a node's own share is the same at every size. */
const visitsPerNodeSecond = 1.5
/** The visits that a new node gets before it is measured, so that its code is compiled. */
const warmUpVisits = 100
/** Longer than a visit, so that all its steps are under way when the measurement begins. */
const rampMs = 7_000
const steadyMs = 12_000
const idleMs = 4_000
/** The primary's fixed cost is a small difference from idling, so both need a larger sample. */
const idleBeforeBurstsMs = 10_000
const burstCount = 1_000
/** The time for the last replica of a cart to sync it: three times `--cart-sync-interval`. */
const deferredWorkMs = 6_000

/** Returns the highest value divided by the mean. */
function toSkew(values: readonly number[]): number {
  return (Math.max(...values) * values.length) / sum(values)
}

/** The steps of the scale-out benchmark for one cluster. */
export class Experiment {
  readonly visits: Visits
  readonly #cluster: Cluster
  readonly #scale: Run['scale']
  /** The share of a core that each idle node uses. */
  #idle: number[] = []
  #warmCount = 0

  constructor(cluster: Cluster, scale: Run['scale']) {
    this.#cluster = cluster
    this.#scale = scale
    this.visits = new Visits(cluster)
  }

  async growTo(size: number): Promise<void> {
    const cluster = this.#cluster
    while (cluster.urls.length < size) {
      cluster.launcher.env['SOUK_ZONE'] = cycle(zones, cluster.urls.length)
      await cluster.launch('add')
    }
    this.visits.urls = cluster.urls
  }

  /** Warms up the new nodes, and then measures what all nodes spend without visitors. */
  async warmUp(): Promise<void> {
    const { urls } = this.#cluster
    this.visits.urls = urls.slice(this.#warmCount)
    const count = this.#scale(warmUpVisits) * this.visits.urls.length
    await this.#cluster.measure({ count, connections: 12 }, (number) => this.visits.visit(number))
    this.visits.urls = urls
    this.#warmCount = urls.length
    await this.#measureIdle(idleMs)
  }

  async #settle(): Promise<void> {
    await until('the cluster has settled', async () => {
      // The second covers the next heartbeat, and keeps this poll from costing much.
      await sleep(this.#scale(1_000))
      const views = await this.#cluster.views()
      return views.every(({ settled, members }) => settled && members.every((one) => !one.undeliveredCarts))
    })
  }

  async #measureIdle(durationMs: number): Promise<void> {
    await this.#settle()
    this.#idle = []
    const { spentMs, elapsedMs } = await this.#watch(() => sleep(this.#scale(durationMs)))
    this.#idle = spentMs.map((ms) => ms / elapsedMs)
  }

  /** Returns what each node spent during `work`, above idle. */
  async #watch(work: () => Promise<unknown>): Promise<{ spentMs: number[]; elapsedMs: number }> {
    const before = this.#cluster.eventLoopsMs()
    const startedMs = performance.now()
    await work()
    const elapsedMs = performance.now() - startedMs
    const spentMs = this.#cluster
      .eventLoopsMs()
      .map((ms, place) => ms - (before[place] ?? 0) - elapsedMs * (this.#idle[place] ?? 0))
    return { spentMs, elapsedMs }
  }

  /** Measures a steady flow of visits at the current size. */
  async measureFlow() {
    const { urls } = this.#cluster
    let loadPercent = 0
    const perSecond = visitsPerNodeSecond * urls.length
    const { spentMs, elapsedMs } = await this.visits.whileArriving(perSecond, async () => {
      await sleep(this.#scale(rampMs))
      this.visits.changes = []
      const watched = await this.#watch(() => sleep(this.#scale(steadyMs)))
      const [view] = await this.#cluster.views()
      loadPercent = Math.max(...view!.members.map((member) => member.loadPercent ?? 0))
      return watched
    })
    const { changes } = this.visits
    const getZone = (url: string): string => cycle(zones, urls.indexOf(url))
    const inZone = changes.filter(({ enteredAt, home }) => getZone(enteredAt) === getZone(home))
    return {
      visitMs: sum(spentMs) / ((perSecond * elapsedMs) / 1_000),
      idlePercent: (100 * sum(this.#idle)) / urls.length,
      // An event loop that waits for a core counts as loaded, and an overloaded node passes shoppers on.
      loadPercent,
      skew: toSkew(spentMs),
      ownZonePercent: (100 * inZone.length) / changes.length,
    }
  }

  /**
   * Adds a node while visitors arrive. Returns the cart changes of the busiest home server against the mean,
   * from then on.
   */
  async measureJoin(): Promise<number> {
    // Many visits, because the shares of a few would differ by chance.
    await this.visits.whileArriving(20, async () => {
      await this.growTo(this.#cluster.urls.length + 1)
      this.visits.changes = []
      await sleep(this.#scale(steadyMs))
    })
    const byHome = Map.groupBy(this.visits.changes, ({ home }) => home)
    return toSkew(this.#cluster.urls.map((url) => byHome.get(url)?.length ?? 0))
  }

  /**
   * Takes all shoppers and requests from the primary, so that what it still spends is what no other server
   * can take over. Each operation runs in a burst, because a busy node batches its work and a calm one does
   * not.
   */
  async measureBursts() {
    const { http, urls, adminHeaders: headers } = this.#cluster
    const primary = await this.#cluster.primary()
    const request = { method: 'PATCH', headers, json: { capacity: 0 } }
    await http.expect(200, primary.url, `/api/admin/cluster/members/${primary.node}`, request)
    this.visits.urls = urls.filter((url) => url !== primary.url)
    const place = urls.indexOf(primary.url)
    await this.#runBursts(this.#scale(burstCount / 4), 0)
    await this.#measureIdle(idleBeforeBurstsMs)
    const spentMs = await this.#runBursts(this.#scale(burstCount), this.#scale(deferredWorkMs))
    if ((await this.#cluster.primary()).url !== primary.url) throw new Error('the primary has changed')
    const byOperation = [...spentMs].map(([operation, all]) => `${operation} ${all[place]?.toFixed(3)} ms`)
    console.error(`at the primary: ${byOperation.join(', ')}`)
    const split = (weights: { readonly [operation: string]: number }) => {
      const weigh = (pick: (all: number[]) => number): number =>
        sum([...spentMs].map(([operation, all]) => (weights[operation] ?? 0) * pick(all)))
      const atPrimary = (all: number[]): number => all[place] ?? Number.NaN
      // A negative cost means that the idle time was overestimated. It must not cancel the cost of another
      // operation.
      const fixedMs = weigh((all) => Math.max(0, atPrimary(all)))
      return { fixedMs, sharedMs: weigh(sum) - weigh(atPrimary) }
    }
    const primaryIdlePercent = 100 * (this.#idle[place] ?? Number.NaN)
    return { visit: split(operationsPerVisit), order: split({ order: 1 }), primaryIdlePercent }
  }

  /**
   * Returns, by operation, what one costs at each node. Includes the deferred work of `waitMs` after a burst
   * of writes.
   */
  async #runBursts(count: number, waitMs: number): Promise<Map<string, number[]>> {
    const { visits } = this
    const visitors: (Visitor | null)[] = []
    const costs = new Map<string, number[]>()
    for (const operation of ['browse', 'enter', 'add', 'readCart', 'order'] as const) {
      const { spentMs } = await this.#watch(async () => {
        await this.#cluster.measure({ count }, async (number) => {
          const visitor = visitors[number] ?? null
          if (operation === 'browse') await visits.browse()
          else if (operation === 'enter') visitors[number] = await visits.enter()
          else if (visitor !== null) await visits[operation](visitor)
        })
        if (operation === 'add' || operation === 'order') await sleep(waitMs)
      })
      costs.set(
        operation,
        spentMs.map((ms) => ms / count),
      )
    }
    return costs
  }
}

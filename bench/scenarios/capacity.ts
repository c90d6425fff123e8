/** The visits a second of a cluster, beside those of as many nodes that share nothing. */

import { range } from 'es-toolkit'
import { runLoad } from '#bench/cluster.ts'
import { limitCpu } from '#bench/cpu-limit.ts'
import { defineScenario, type Scenario } from '#bench/scenario.ts'
import { cycle } from '#bench/shop.ts'
import { sum } from '#bench/statistics.ts'
import { Storefront } from '#bench/visit/storefront.ts'

/** The share of a core that each node gets. Six nodes then leave half a core of two to the visitors. */
const coreShare = 0.25
const warmUpVisitsPerNode = 400
const visitorsPerNode = 10
const roundMs = 30_000
/** A node that has used up its share pauses, which must not cause an election. */
const env = { SOUK_ELECTION_TIMEOUT_MIN: '4s', SOUK_ELECTION_TIMEOUT_MAX: '6s' }

/** Nodes that serve visits: one shop with several nodes, or several shops with one. */
class Fleet {
  readonly #storefronts: readonly Storefront[]
  #visits = 0

  constructor(storefronts: readonly Storefront[]) {
    this.#storefronts = storefronts
  }

  /** Makes the next visit. A visitor stays at one node, as with DNS. */
  visit(): Promise<void> {
    const number = (this.#visits += 1)
    const storefront = cycle(this.#storefronts, number)
    return storefront.visit(number, storefront.cluster.randomUrl())
  }

  /** Serves as many visits as the nodes can with their shares of a core. */
  async measure(durationMs: number) {
    const clusters = this.#storefronts.map(({ cluster }) => cluster)
    const pids = clusters.flatMap(({ nodes }) => nodes.map(({ pid }) => pid!))
    const readCpuMs = (): number => sum(clusters.map((cluster) => cluster.cpuMs()))
    using limits = new DisposableStack()
    for (const pid of pids) limits.use(limitCpu(pid, coreShare))
    const beforeMs = readCpuMs()
    const connections = visitorsPerNode * pids.length
    const { count, perSecond } = await runLoad({ durationMs, connections }, () => this.visit())
    return { perSecond, cpuMs: (readCpuMs() - beforeMs) / count }
  }
}

/** Returns the scenario for a cluster of `size` nodes. */
export function createCapacity(size: number): Scenario {
  return defineScenario({
    ownBase: `${size} separate nodes`,
    figures: {
      perSecond: { name: 'visits', unit: '/s', showsRatio: true },
      cpuMs: { name: 'CPU time of a visit', unit: 'ms', showsRatio: true },
    },
    async run({ openShops, alternate, scale }) {
      const fleets: Fleet[] = []
      for (const sizes of [range(size).fill(1), [size]]) {
        const storefronts: Storefront[] = []
        for (const nodes of sizes)
          for (const { cluster } of await openShops(nodes, { disablesBudgets: true, env }))
            storefronts.push(await Storefront.open(cluster))
        const fleet = new Fleet(storefronts)
        await runLoad({ count: scale(size * warmUpVisitsPerNode), connections: 16 }, () => fleet.visit())
        fleets.push(fleet)
      }
      return await alternate(fleets, 3, (fleet) => fleet.measure(scale(roundMs)))
    },
  })
}

import { defineScenario, noise } from '#bench/scenario.ts'
import { sum } from '#bench/statistics.ts'
import { Storefront } from '#bench/visit/storefront.ts'

const counts = { warmUp: 400, round: 200 }
const visitors = 16

/** Changes a price, and makes `count` visits from number `first` on. Returns the cost of one visit. */
async function measureRound(storefront: Storefront, first: number, count: number) {
  const { cluster, traffic } = storefront
  const before = { ...traffic }
  await storefront.changePrice()
  const { cpuMs } = await cluster.measure({ count, connections: visitors }, (offset) =>
    storefront.visit(first + offset),
  )
  return {
    cpuMs,
    memoryMib: sum(cluster.privateByNodeMib()),
    requests: (traffic.requests - before.requests) / count,
    photos: (traffic.photos - before.photos) / count,
    retries: traffic.retries - before.retries,
  }
}

/**
 * The visit that Chromium makes, on three nodes: pages, suggestions, styles, scripts, photos, an addition,
 * and sometimes an order.
 */
export const visit = defineScenario({
  figures: {
    cpuMs: { name: 'CPU time of a visit', unit: 'ms', ratio: noise.cost },
    memoryMib: { name: 'memory of all nodes', unit: 'MiB', ratio: noise.cost },
    requests: { name: 'requests of a visit', unit: '' },
    photos: { name: 'of them photos', unit: '' },
    retries: { name: 'requests repeated after 503 or 504', unit: '', isCount: true },
  },
  async run({ openShops, alternate, scale }) {
    const warmUp = scale(counts.warmUp)
    const count = scale(counts.round)
    const storefronts: Storefront[] = []
    for (const { cluster } of await openShops(3, { disablesBudgets: true }))
      storefronts.push(await Storefront.open(cluster))
    for (const storefront of storefronts) await measureRound(storefront, 0, warmUp)
    return await alternate(storefronts, 3, (storefront, round) =>
      measureRound(storefront, warmUp + round * count, count),
    )
  },
})

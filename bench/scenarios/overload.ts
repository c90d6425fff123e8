import type { Cluster } from '#bench/cluster.ts'
import { getHeader } from '#bench/http.ts'
import { defineScenario, noise } from '#bench/scenario.ts'
import {
  createAddition,
  createGuests,
  createSearchPath,
  cycle,
  generateCatalog,
  importCatalog,
  type Guest,
} from '#bench/shop.ts'
import { quantile } from '#bench/statistics.ts'

const overloadConnections = 1_000

/**
 * Sends searches and additions in equal numbers. Both are costly, so serving only cheap requests cannot meet
 * the aim.
 */
async function offer(cluster: Cluster, guests: readonly Guest[], connections: number, durationMs: number) {
  const url = cycle(cluster.urls, 0)
  const servedMs: number[] = []
  let shed = 0
  let errors = 0
  await cluster.http.connect(url, connections)
  const { perSecond } = await cluster.measure({ connections, durationMs }, async (number) => {
    const sentMs = performance.now()
    const sending =
      number % 2 === 0
        ? cluster.http.send(url, createSearchPath(number))
        : cluster.http.send(url, '/api/cart/items', createAddition(cycle(guests, number >> 1), number))
    const response = await sending.catch(() => null)
    if (response?.status === 200) servedMs.push(performance.now() - sentMs)
    else if (response?.status === 503 && getHeader(response, 'retry-after') !== undefined) shed += 1
    else errors += 1
  })
  const sent = servedMs.length + shed + errors
  const goodput = (perSecond * servedMs.length) / sent
  return { goodput, p99Ms: quantile(servedMs, 0.99), shedPercent: (100 * shed) / sent, errors }
}

/** One node under far more requests than it can serve, from clients that retry at once. */
export const overload = defineScenario({
  figures: {
    goodput: { name: 'requests served', unit: '/s', ratio: noise.throughput },
    retained: { name: 'served under overload / at 32 connections', unit: '×', value: { min: 0.8 } },
    p99Ms: { name: 'p99 latency of those served', unit: 'ms', ratio: noise.latency },
    shedPercent: { name: 'shed: 503 with `Retry-After`', unit: '%' },
    errors: { name: 'other errors and timeouts', unit: '', value: { max: 0 }, isCount: true },
  },
  async run({ openShops, alternate, scale }) {
    const products = scale(500)
    const sides = []
    for (const { cluster } of await openShops(1, { disablesBudgets: true })) {
      await importCatalog(cluster, generateCatalog(0, products), products)
      const guests = await createGuests(cluster, scale(1_000))
      await offer(cluster, guests, 32, scale(4_000))
      sides.push({ cluster, guests })
    }
    return await alternate(sides, 3, async ({ cluster, guests }) => {
      const normal = await offer(cluster, guests, 32, scale(1_500))
      const overloaded = await offer(cluster, guests, overloadConnections, scale(2_500))
      cluster.http.disconnect()
      return { ...overloaded, retained: overloaded.goodput / normal.goodput }
    })
  },
})

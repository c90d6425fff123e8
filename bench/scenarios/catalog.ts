import { defineScenario, noise } from '#bench/scenario.ts'
import type { Shop } from '#bench/setup.ts'
import { generateCatalog, importCatalog, timeBroadcast } from '#bench/shop.ts'

/** Imports and single changes, each until every node serves them. */
export const catalog = defineScenario({
  figures: {
    imported: { name: 'products imported', unit: '/s', ratio: noise.throughput },
    broadcastMs: { name: 'until every node has a change', unit: 'ms', ratio: noise.latency },
  },
  async run({ openShops, alternate, scale }) {
    const shops = await openShops(3)
    const count = scale(2_000)
    const round = async ({ cluster }: Shop, number: number) => {
      const csv = generateCatalog(number * count, count)
      const startedMs = performance.now()
      await importCatalog(cluster, csv, count)
      const imported = (1_000 * count) / (performance.now() - startedMs)
      return { imported, broadcastMs: await timeBroadcast(cluster, scale(15)) }
    }
    await alternate(shops, 1, round)
    return await alternate(shops, 2, (shop, number) => round(shop, number + 1))
  },
})

import type { Cluster } from '#bench/cluster.ts'
import { defineScenario, noise } from '#bench/scenario.ts'
import { generateCatalog, importCatalog, timeBroadcast } from '#bench/shop.ts'

/** Imports and single changes, each until every node serves them. */
export const catalog = defineScenario({
  cluster: { nodes: 3 },
  figures: {
    imported: {
      name: 'products imported',
      unit: '/s',
      ratio: noise.throughput,
      ratioToFixedBase: { min: 0.85 },
    },
    broadcastMs: { name: 'until every node has a change', unit: 'ms', ratio: noise.latency },
  },
  async run({ scale, alternate }) {
    const count = scale(2_000)
    const round = async (cluster: Cluster, number: number) => {
      const csv = generateCatalog(number * count, count)
      const startedMs = performance.now()
      await importCatalog(cluster, csv, count)
      const imported = (1_000 * count) / (performance.now() - startedMs)
      return { imported, broadcastMs: await timeBroadcast(cluster, scale(15)) }
    }
    await alternate(1, round)
    return await alternate(3, (cluster, number) => round(cluster, number + 1))
  },
})

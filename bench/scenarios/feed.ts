/** Downloads of the product feed, while the shop changes. */

import type { Cluster } from '#bench/cluster.ts'
import { defineScenario, mapBoth, noise, type Figure } from '#bench/scenario.ts'
import { callAdmin, generateCatalog, importCatalog, putLamp } from '#bench/shop.ts'

const files = 4
const productsPerFile = 5_000

/** Returns the node's CPU time for one download, which must have `soldOut` sold-out items. */
async function download(cluster: Cluster, encoding: string, soldOut: number): Promise<number> {
  const beforeMs = cluster.cpuMs()
  const headers = { 'accept-encoding': encoding }
  const text = await (await fetch(`${cluster.urls[0]}/feeds/google.xml`, { headers })).text()
  const usedMs = cluster.cpuMs() - beforeMs
  if (!text.endsWith('</rss>\n') || text.split('out_of_stock').length - 1 !== soldOut)
    throw new Error('the feed is incomplete or out of date')
  return usedMs
}

function toFigure(name: string): Figure {
  return { name, unit: 'ms', ratio: noise.latency, ratioToFixedBase: { max: 0.05 } }
}

/** One node with 20,000 products. */
export const feed = defineScenario({
  cluster: { nodes: 1, disablesBudgets: true },
  figures: {
    firstMs: { name: 'CPU time of the first download', unit: 'ms', ratio: noise.cost },
    repeatedMs: toFigure('of a repeated one'),
    soldOutMs: toFigure('after a variant has sold out'),
    repricedMs: toFigure('after a change of a price'),
    firstPlainMs: { name: 'the first without compression', unit: 'ms', ratio: noise.latency },
    plainMs: toFigure('repeated, without compression'),
  },
  async run({ clusters, scale, alternate }) {
    const count = scale(productsPerFile)
    const sellOut = (cluster: Cluster, product: number) =>
      callAdmin(cluster, 'POST', 'stock', {
        changes: [{ sku: `SKU-${product}-S`, quantity: 0, expectedQuantity: '*' }],
      })
    await mapBoth(clusters, async (cluster) => {
      for (let file = 0; file < files; file += 1)
        await importCatalog(cluster, generateCatalog(file * count, count), count)
      await sellOut(cluster, 0)
      await cluster.waitForRest()
    })
    return await alternate(1, async (cluster) => {
      const firstMs = await download(cluster, 'gzip', 1)
      const repeatedMs = await download(cluster, 'gzip', 1)
      await sellOut(cluster, count)
      const soldOutMs = await download(cluster, 'gzip', 2)
      await putLamp(cluster)
      // Indexing the change is no part of a download.
      await cluster.waitForRest()
      const repricedMs = await download(cluster, 'gzip', 2)
      const firstPlainMs = await download(cluster, 'identity', 2)
      const plainMs = await download(cluster, 'identity', 2)
      return { firstMs, repeatedMs, soldOutMs, repricedMs, firstPlainMs, plainMs }
    })
  },
})

/** A shop with 10,000 products of ten attributes each, compared with the same shop without attributes. */

import type { Cluster } from '#bench/cluster.ts'
import { defineScenario } from '#bench/scenario.ts'
import { update } from '#bench/setup.ts'
import { cycle, generateCatalog, importCatalog, words } from '#bench/shop.ts'
import { sum } from '#bench/statistics.ts'
import { seededRandom } from '#test/sim/machines/random.ts'

const counts = { products: 10_000, warmUp: 500, round: 300 }
const names = 'Material Origin Care Fit Season Style Finish Room Pattern Model'.split(' ')

/** Makes each page's price limit new, so that no cache holds the page, its list or its facets. */
let serial = 0

/**
 * Adds ten attributes to each product of a CSV file. The material has two values, and the model is unique.
 */
function addAttributes(csv: string): string {
  const random = seededRandom(2)
  const [header, ...rows] = csv.trimEnd().split('\n')
  const titles = names.map((name) => `${name} (product.metafields.souk.${name.toLowerCase()})`)
  const lines = rows.map((row, at) => {
    const materials = `"${random.pick(words)}\n${random.pick(words)}"`
    const cells = [materials, ...names.slice(2).map(() => random.pick(words)), `M-${at}`]
    // Each product has two rows, and only the first has its attributes.
    return [row, ...cells.map((cell) => (at % 2 === 0 ? cell : ''))].join()
  })
  return `${[[header, ...titles].join(), ...lines].join('\n')}\n`
}

/** Requests `count` filtered pages, and returns the processor time of one. */
async function browse(cluster: Cluster, filter: 'option' | 'attribute', count: number): Promise<number> {
  const headers = { accept: 'text/html', 'accept-encoding': 'br' }
  const { cpuMs } = await cluster.measure({ count, connections: 8 }, async (number) => {
    const option =
      filter === 'option' ? `Size:${cycle(['S', 'L'], number)}` : `Material:${cycle(words, number)}`
    const path = `/products?option=${option}&maxPrice=${10_000_000 + (serial += 1)}`
    await cluster.http.expect(200, cycle(cluster.urls, 0), path, { headers })
  })
  return cpuMs
}

/**
 * One node for each shop. The shop without attributes is filtered by an option, and the other by an
 * attribute.
 */
export const attributes = defineScenario({
  ownBase: 'no attributes',
  figures: {
    cpuMs: {
      name: 'CPU time of an uncached filtered page',
      unit: 'ms',
      ratio: { max: 1.3 },
      showsRatio: true,
    },
    memoryMib: { name: 'memory of a node', unit: 'MiB', ratio: { max: 1.25 }, showsRatio: true },
  },
  async run({ openShops, alternate, scale }) {
    const products = scale(counts.products)
    const open = async (filter: 'option' | 'attribute') => {
      const { cluster } = cycle(await openShops(1, { disablesBudgets: true }), 0)
      const csv = generateCatalog(0, products)
      await importCatalog(cluster, filter === 'option' ? csv : addAttributes(csv), products)
      if (filter === 'attribute')
        await update(cluster, 'attributes', { filters: ['Size', ...names.slice(0, 5)] })
      await browse(cluster, filter, scale(counts.warmUp))
      return { cluster, filter }
    }
    return await alternate(
      [await open('option'), await open('attribute')],
      5,
      async ({ cluster, filter }) => ({
        cpuMs: await browse(cluster, filter, scale(counts.round)),
        memoryMib: sum(cluster.privateByNodeMib()),
      }),
    )
  },
})

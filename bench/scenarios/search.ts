import { stringify } from 'csv-stringify/sync'
import type { Cluster } from '#bench/cluster.ts'
import { defineScenario, mapBoth, noise } from '#bench/scenario.ts'
import { commonWords, createProductGenerator, hardSearches } from '#bench/search/catalog.ts'
import { cycle, importCatalog, putLamp } from '#bench/shop.ts'
import { median, sum } from '#bench/statistics.ts'

const files = 20
const rounds = 2
const header = (
  'Handle,Title,Body (HTML),Type,Tags,' +
  'Option1 Name,Option1 Value,Variant SKU,Variant Barcode,Variant Price'
).split(',')

/** Returns the CSV files of a catalog, each with `count` products. */
function generateFiles(count: number): string[] {
  const generate = createProductGenerator()
  const toRows = (number: number): string[][] => {
    const { title, description, category, tags, values, skus, barcodes } = generate(number)
    return values.map((value, at) => [
      `product-${number}`,
      ...(at === 0 ? [title, description, category, tags.join(', '), 'Color'] : ['', '', '', '', '']),
      value,
      skus[at] ?? '',
      barcodes[at] ?? '',
      `${5 * (1 + (number % 97) + at)}.00`,
    ])
  }
  return Array.from({ length: files }, (_, file) =>
    stringify([header, ...Array.from({ length: count }, (__, at) => toRows(file * count + at)).flat()]),
  )
}

/**
 * Returns the main thread's CPU time for a search that no cache holds. The median of three drops unrelated
 * work.
 */
async function timeSearch(cluster: Cluster, q: string, parameters: string): Promise<number> {
  const url = cycle(cluster.urls, 0)
  const timesMs: number[] = []
  while (timesMs.length < 3) {
    // A change voids the caches. The search after it waits until the change is indexed.
    await putLamp(cluster)
    await cluster.http.expect(200, url, '/api/products?limit=1&q=zzqx')
    const beforeMs = sum(cluster.eventLoopsMs())
    await cluster.http.expect(200, url, `/api/products?q=${encodeURIComponent(q)}${parameters}`)
    timesMs.push(sum(cluster.eventLoopsMs()) - beforeMs)
  }
  return median(timesMs)
}

async function timeSearches(cluster: Cluster, texts: readonly string[], parameters = ''): Promise<number[]> {
  const timesMs: number[] = []
  for (const q of texts) timesMs.push(await timeSearch(cluster, q, parameters))
  return timesMs
}

/** Kills the node after a change. Returns the time from its next start until a search has all its results. */
async function timeRestart(cluster: Cluster): Promise<number> {
  // Without `nearest`, a search waits for the whole index.
  const path = '/api/products?limit=1&q=lamp'
  const countResults = async (): Promise<number> =>
    (JSON.parse((await cluster.http.expect(200, cycle(cluster.urls, 0), path)).body) as { total: number })
      .total
  await putLamp(cluster)
  const total = await countResults()
  await cluster.launcher.command('kill', 'n1')
  const completeMs = await cluster.timeStart(path)
  if ((await countResults()) !== total) throw new Error('a search has other results after a restart')
  return completeMs
}

/** One node imports 100,000 products, and searches them. */
export const search = defineScenario({
  cluster: { nodes: 1, disablesBudgets: true },
  figures: {
    completeMs: {
      name: 'from a start until searches are complete',
      unit: 'ms',
      ratio: noise.latency,
    },
    imported: {
      name: 'products imported',
      unit: '/s',
      ratio: noise.throughput,
    },
    commonMs: {
      name: 'first search for a common word',
      unit: 'ms',
      ratio: noise.cost,
    },
    slowestMs: { name: 'slowest search, with near matches', unit: 'ms', value: { max: 25 } },
    withFacetsMs: { name: 'slowest search, with facets too', unit: 'ms' },
    memoryMib: { name: 'memory of the node', unit: 'MiB', ratio: noise.cost },
  },
  async run({ clusters, scale, alternate }) {
    const count = scale(100_000 / files)
    const csvs = generateFiles(count)
    // An import keeps one core busy, so both sides can run at once.
    const imported = await mapBoth(clusters, async (cluster) => {
      const startedMs = performance.now()
      for (const csv of csvs) {
        await importCatalog(cluster, csv, count)
        // An import is complete when its products can be found.
        await cluster.http.expect(200, cycle(cluster.urls, 0), '/api/products?limit=1&q=zzqx')
      }
      return (1_000 * count * files) / (performance.now() - startedMs)
    })
    const searches = await alternate(rounds, async (cluster) => ({
      commonMs: median(await timeSearches(cluster, commonWords)),
      slowestMs: Math.max(...(await timeSearches(cluster, hardSearches, '&nearest=true'))),
      withFacetsMs: Math.max(...(await timeSearches(cluster, hardSearches, '&nearest=true&facets=true'))),
      memoryMib: cluster.memoryMib(),
    }))
    const restarts = await alternate(rounds, timeRestart)
    const combine = (side: 'base' | 'head') =>
      searches[side].map((sample, round) => ({
        ...sample,
        imported: imported[side],
        completeMs: cycle(restarts[side], round),
      }))
    return { base: combine('base'), head: combine('head') }
  },
})

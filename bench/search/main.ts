/**
 * `npm run bench:search`: compares search engines in one process, without a cluster. See
 * bench/README.md.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import MiniSearch from 'minisearch'
import { median } from '#bench/statistics.ts'
import { findBase, findHead, type Tree } from '#bench/trees.ts'
import { measureQuality, toProduct, type Engine, type SampleProduct } from '#test/cases/search/judged-shop.ts'
import { loadRetailShop } from '#test/cases/search/retail.ts'
import { smallShops } from '#test/cases/search/small-shops.ts'
import { createSoukEngine } from '#test/cases/search/souk-engine.ts'
import type { ShopDatabase } from '#test/fixtures/stores.ts'
import { commonWords, createProductGenerator, hardSearches } from './catalog.ts'

const usage = 'usage: npm run bench:search -- quality|souk|minisearch [--against COMMIT] [--products COUNT]'

/** Returns a function that opens an empty in-memory `shop.db` of a tree. */
async function loadShop({ root }: Tree): Promise<() => ShopDatabase> {
  const load = async <T>(path: string): Promise<T> => (await import(join(root, path))) as T
  const { openStores } = await load<typeof import('#node/core/state/databases.ts')>(
    'node/core/state/databases.ts',
  )
  // Older trees have the application in other files.
  const modules = ['server/modules.ts', 'node/modules.ts', 'node/shop/modules.ts'].find((path) =>
    existsSync(join(root, path)),
  )!
  const { application } = await load<typeof import('#server/modules.ts')>(modules)
  const identity = { memberId: 'bench' as never, privateKey: new Uint8Array(1) }
  const options = {
    application,
    createIdentity: () => identity,
    createIncarnationId: () => '0'.repeat(32) as never,
  }
  return () => openStores({ memory: {} }, options).shop
}

function createMiniSearch(products: Iterable<SampleProduct>): MiniSearch {
  const index = new MiniSearch({
    fields: ['title', 'description', 'category', 'tags', 'values', 'skus', 'barcodes'],
  })
  for (const product of products) index.add({ ...product, id: index.documentCount })
  return index
}

function createMiniSearchEngine(options?: Parameters<MiniSearch['search']>[1]): Engine {
  return async ({ products }) => {
    const index = createMiniSearch(products)
    return (q) => index.search(q, options).map(({ id }) => id as number)
  }
}

async function compareQuality(trees: readonly Tree[]): Promise<void> {
  const engines = new Map<string, Engine>()
  for (const tree of trees) engines.set(`Souk ${tree.name}`, createSoukEngine(await loadShop(tree)))
  engines.set('MiniSearch, defaults', createMiniSearchEngine())
  engines.set('MiniSearch, tuned', createMiniSearchEngine({ prefix: true, fuzzy: 0.2, boost: { title: 3 } }))
  for (const [set, shops] of Object.entries({ retail: [loadRetailShop()], small: smallShops }))
    for (const [name, engine] of engines) {
      const { count, precisionAt5, meanReciprocalRank } = await measureQuality(engine, shops)
      console.log(
        `${set}, ${count} queries, ${name}: P@5 ${precisionAt5.toFixed(3)}, ` +
          `MRR ${meanReciprocalRank.toFixed(3)}`,
      )
    }
}

function measureCpuMs(work: () => unknown): number {
  const before = process.threadCpuUsage()
  const startedMs = performance.now()
  work()
  const { user, system } = process.threadCpuUsage(before)
  // The CPU time is coarse on some systems, and the duration includes waits for a core. Both only overstate.
  return Math.min(performance.now() - startedMs, (user + system) / 1_000 + 4)
}

function measureLiveMb(): number {
  // The second collection ends only when the first has freed its array buffers.
  for (let count = 0; count < 2; count += 1) globalThis.gc?.()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return (heapUsed + arrayBuffers) / 1e6
}

function reportBuild(name: string, build: () => unknown): void {
  const beforeMb = measureLiveMb()
  const cpuMs = measureCpuMs(build)
  console.log(`${name}: ${(cpuMs / 1_000).toFixed(1)} s, ${(measureLiveMb() - beforeMb).toFixed(0)} MB`)
}

function reportSearches(search: (q: string) => unknown, rounds: number): void {
  console.log(`a common word: ${median(commonWords.map((q) => measureCpuMs(() => search(q)))).toFixed(1)} ms`)
  for (const q of hardSearches) {
    const timesMs = Array.from({ length: rounds }, () => measureCpuMs(() => search(q)))
    console.log(
      `${q.slice(0, 50)}: first ${timesMs[0]?.toFixed(1)} ms, median ${median(timesMs).toFixed(1)} ms`,
    )
  }
}

async function measureSouk(tree: Tree, products: Iterable<SampleProduct>): Promise<void> {
  const shop = (await loadShop(tree))()
  shop.transaction((tables) =>
    [...products].forEach((one, number) => tables.products.put(toProduct(one, number))),
  )
  const search = (q: string): void => {
    const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: 24 } as const
    // Voids the caches, as a catalog change does.
    shop.products.invalidate()
    shop.lists.page(query)
    shop.facets.compute(query)
  }
  reportBuild('columns', () => search(''))
  reportBuild('text index', () => search('lamp'))
  reportSearches(search, 5)
}

function measureMiniSearch(products: readonly SampleProduct[]): void {
  let index = createMiniSearch([])
  reportBuild('text index', () => (index = createMiniSearch(products)))
  reportSearches((q) => index.search(q), 1)
}

const { values, positionals } = parseArgs({
  options: { against: { type: 'string' }, products: { type: 'string', default: '100000' } },
  allowPositionals: true,
})
const base = values.against === undefined ? [] : [findBase(values.against)]
const generate = createProductGenerator()
const products = () => Array.from({ length: Number(values.products) }, (_, number) => generate(number))
if (positionals[0] === 'quality') await compareQuality([...base, findHead()])
else if (positionals[0] === 'souk') await measureSouk(base[0] ?? findHead(), products())
else if (positionals[0] === 'minisearch') measureMiniSearch(products())
else {
  console.error(usage)
  process.exitCode = 2
}

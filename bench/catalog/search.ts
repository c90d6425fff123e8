import { setTimeout as sleep } from 'node:timers/promises'
import {
  benchmark,
  expect,
  fillCatalog,
  load,
  metric,
  onCluster,
  getPids,
  cpuTimeMs,
  repeat,
} from '../harness.ts'

/** Terms that occur in the title or description of every product. */
const common = ['lamp', 'thing', 'useful', 'every', 'home', 'many', 'office', 'number'] as const
/** Terms with one typo each. */
const mistyped = ['ambre', 'brsas', 'cedra', 'dennim', 'embre', 'fleeec', 'galss', 'hazle'] as const
const prefixes = ['amb', 'bra', 'ced', 'den', 'emb', 'fle', 'gla', 'haz'] as const
/** The time for the node to finish reading the catalog after startup. */
const restMs = 3_000

/** Measures the CPU time per page for one shopper on one node with a large catalog. */
export const search = benchmark({
  title: 'CPU time of pages and searches, one node',
  options: { products: 100_000, runs: 5, requests: 300 },
  quick: { products: 2_465, runs: 1, requests: 20 },
  minutesMax: 20,
  async run(report, { products, runs, requests }) {
    await onCluster({ nodes: 1 }, async (cluster) => {
      await fillCatalog(cluster, products)
      await sleep(restMs)
      const base = cluster.url('n1')
      const pids = await getPids(cluster)
      /** Returns the CPU time per request, averaged because the kernel counts in 10 ms ticks. */
      const costMs = async (paths: readonly string[]): Promise<number> => {
        const beforeMs = cpuTimeMs(pids)
        const left = [...paths]
        await load(1, { count: paths.length }, async () => {
          await expect(200, base, left.pop() ?? '/', { headers: { accept: 'text/html' } })
        })
        return (cpuTimeMs(pids) - beforeMs) / paths.length
      }
      const searches = (words: readonly string[]): string[] => words.map((word) => `/?q=${word}`)

      await costMs(['/'])
      const homes = await repeat(runs, async () => await costMs(Array<string>(requests).fill('/')))
      report.add(`home page, ${products.toLocaleString('en')} products`, 'ms', homes, {
        target: { below: 5 },
      })
      const first = await costMs(searches(common))
      report.add('first search for a word that all products have', 'ms', [first], { target: { below: 50 } })
      report.add('first search for a mistyped word', 'ms', [await costMs(searches(mistyped))])
      const suggested = await costMs(prefixes.map((word) => `/suggestions?q=${word}`))
      report.add('first suggestions for three letters', 'ms', [suggested])
      report.add('memory of the node', 'MiB', [
        (await metric(base, 'process_resident_memory_bytes')) / 2 ** 20,
      ])
    })
  },
})

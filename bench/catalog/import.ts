import { until } from '../../test/fixtures/real-cluster.ts'
import { seededRandom } from '../../test/sim/machines/random.ts'
import { benchmark, getJson, onCluster, getPids, residentMib, watch } from '../harness.ts'
import { quantile } from '../report.ts'

/** The interval of reads from each node during the import. */
const readEveryMs = 25
const memoryEveryMs = 500
const words =
  'amber brass cedar denim ember fleece glass hazel ivory jute khaki linen maple nylon olive pearl quartz rattan slate teak umber velvet walnut yarn zinc'
const columns =
  'Handle,Title,Body (HTML),Vendor,Type,Tags,Published,Option1 Name,Option1 Value,Variant SKU,Variant Price,Image Src,Status'

/** Generates a deterministic CSV file with two variants and about 600 bytes per product. */
function generateCsv(products: number): string {
  const random = seededRandom(1)
  const some = (count: number): string =>
    Array.from({ length: count }, () => random.pick(words.split(' '))).join(' ')
  const rows = Array.from({ length: products }, (_, number) => {
    const price = `${5 + random.below(200)}.${String(random.below(100)).padStart(2, '0')}`
    const described = `${some(2)} ${number},"<p>${some(40)}</p>",Vendor ${random.below(200)},Category ${random.below(50)}`
    return [
      `product-${number},${described},"${some(1)}, ${some(1)}",TRUE,Size,S,SKU-${number}-S,${price},https://example.com/${number}.jpg,active`,
      `product-${number},,,,,,,,L,SKU-${number}-L,${price},,`,
    ]
  })
  return `${[columns, ...rows.flat()].join('\n')}\n`
}

type View = { readonly catalog: { readonly version: number; readonly digest: string } }

export const importing = benchmark({
  title: 'Import of a large CSV into several nodes, and reads meanwhile',
  options: { products: 100_000, nodes: 3 },
  quick: { products: 1_000 },
  minutesMax: 20,
  async run(report, { products, nodes }) {
    const body = generateCsv(products)
    await onCluster({ nodes }, async (cluster, names) => {
      const views = (): Promise<View[]> =>
        Promise.all(names.map((name) => getJson<View>(cluster.url(name, '/api/cluster'))))
      const readers = names.map((name) =>
        watch(readEveryMs, async (number) => {
          const list = `/api/products?limit=24&category=Category%20${number % 50}`
          const path = number % 2 === 0 ? list : '/api/products/product-0'
          await (await fetch(cluster.url(name, path))).arrayBuffer()
        }),
      )
      const pids = [...(await getPids(cluster)).values()]
      let mostMib = 0
      const memory = watch(memoryEveryMs, async () => {
        mostMib = Math.max(mostMib, ...pids.map(residentMib))
      })
      const startedMs = performance.now()
      const headers = { ...cluster.adminHeaders(), 'content-type': 'text/csv' }
      const url = cluster.url(names[1] ?? 'n1', '/api/admin/import')
      const response = await fetch(url, { method: 'POST', headers, body })
      const result = (await response.json()) as { created: number; catalogVersion: number }
      const respondedMs = performance.now() - startedMs
      if (result.created !== products) throw new Error(`not imported: ${JSON.stringify(result)}`)
      const isNew = ({ catalog }: View): boolean => catalog.version >= result.catalogVersion
      await until('all nodes have it', async () => (await views()).every(isNew))
      const tookMs = performance.now() - startedMs
      await memory()
      const waitsMs = (await Promise.all(readers.map((stop) => stop()))).flat()
      if (new Set((await views()).map(({ catalog }) => catalog.digest)).size !== 1)
        throw new Error('the nodes have different catalogs')
      const perSecond = products / (tookMs / 1_000)
      report.add('products a second, until every node has them', '', [perSecond], {
        target: { least: 3_000 },
      })
      report.add('until the response', 's', [respondedMs / 1_000])
      report.add('reads meanwhile, p50', 'ms', [quantile(waitsMs, 0.5)])
      report.add('reads meanwhile, p99', 'ms', [quantile(waitsMs, 0.99)], { target: { below: 50 } })
      report.add('resident memory of a node, at the most', 'MiB', [mostMib])
      report.note(`The file has ${(body.length / 2 ** 20).toFixed(0)} MiB; ${waitsMs.length} reads.`)
    })
  },
})
